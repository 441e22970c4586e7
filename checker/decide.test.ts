// `decide` agrees with the full check under both register engines, and says why it is unknown.
import { expect, test } from "vitest";
import { hasOrder } from "./testing/has-order.js";
import { createRandom } from "../common/index.js";
import { type Operation } from "../history/index.js";
import { decide } from "./decide.js";
import { checkLinearizability } from "./linearizability/linearizability.js";
import { anyModel } from "./common/model.js";
import { get, operation, operations, put } from "./testing/builders.js";
import { tinyHistory } from "./testing/tiny-history.js";

test("300 tiny histories get the verdict that the whole check gives them", () => {
  const seen = { valid: 0, invalid: 0 };
  for (let seed = 0; seed < 300; seed++) {
    const { operations, initial } = tinyHistory(createRandom(seed));
    const valid = hasOrder(checkLinearizability(operations, "cas-register", { initial, explainMs: 1, explainKeys: 0 }));
    const engines = ["configuration-sets", "wing-gong", undefined] as const;
    for (const engine of engines)
      expect(decide(operations, "cas-register", { initial, ...(engine === undefined ? {} : { engine }) }).valid).toBe(
        valid,
      );
    if (valid === true) seen.valid += 1;
    else seen.invalid += 1;
  }
  expect(seen.valid).toBeGreaterThan(30);
  expect(seen.invalid).toBeGreaterThan(30);
});

test("a malformed history and a budget that runs out are unknown, with the reason", () => {
  const twice = [operation(0, "put", 1, null, 0, 5), operation(0, "put", 2, null, 6, 7)];
  expect(decide(twice, "register", { initial: null })).toMatchObject({
    valid: "unknown",
    reason: expect.stringMatching(/has the same index/),
  });
  const many = Array.from({ length: 40 }, (_, index) => operation(index, "put", index % 2, null, 0, 100));
  const never = operation(40, "get", null, 7, 0, 100);
  const decided = decide([...many, never], "register", {
    initial: null,
    engine: "wing-gong",
    budget: { configurations: 50 },
  });
  expect(decided).toMatchObject({ valid: "unknown", reason: expect.stringMatching(/50 configurations/) });
});

const on = (key: string, list: readonly Operation[]) => list.map((one) => ({ ...one, key }));

test("a wrong key is found wherever it stands, also if it is the only key", () => {
  const stale = operations(put(1, 0, 1), put(2, 2, 3), get(1, 4, 5));
  expect(decide(stale, "register", { initial: null })).toEqual({
    valid: false,
    engine: "no-search",
    reason: null,
  });
  const small = on("small", operations(get(7, 0, 1))).map((one) => ({ ...one, index: 10 }));
  expect(decide([...stale, ...small], "register", { initial: null })).toMatchObject({
    valid: false,
  });
  expect(decide([...small, ...stale], "register", { initial: null })).toMatchObject({
    valid: false,
  });
  const fine = on("fine", operations(put(7, 0, 1))).map((one) => ({ ...one, index: 10 }));
  expect(decide([...fine, ...stale], "register", { initial: null })).toMatchObject({
    valid: false,
  });
  expect(decide(fine, "register", { initial: null })).toMatchObject({ valid: true, reason: null });
  expect(decide([], "register", { initial: null })).toMatchObject({ valid: true, engine: null });
});

test("an engine that does not apply makes it unknown, for one key and for several", () => {
  const twice = operations(put(1, 0, 1), put(2, 2, 3), put(1, 4, 5), get(1, 6, 7));
  const other = on("other", operations(put(1, 0, 1))).map((one) => ({ ...one, index: 10 }));
  for (const list of [twice, [...twice, ...other], [...other, ...twice]])
    expect(decide(list, "register", { initial: null, engine: "no-search" })).toMatchObject({
      valid: "unknown",
      reason: expect.stringMatching(/^key "k": no-search cannot judge it: ./) as string,
    });
});

test("a model's error is rethrown", () => {
  const throws = (where: "step" | "validate") =>
    anyModel<number>({
      name: "throws",
      initial: () => 0,
      step: (state) => {
        if (where === "step") throw new Error("no step");
        return { state };
      },
      identify: String,
      validate: () => {
        if (where === "validate") throw new Error("no shape");
        return null;
      },
      isRead: () => false,
    });
  const list = operations(put(1, 0, 1));
  expect(() => decide(list, throws("step"), { initial: null })).toThrow("no step");
  expect(() => decide(list, throws("validate"), { initial: null })).toThrow("no shape");
});

test("a linearization holds indices, even where they differ from positions", () => {
  const operations = [
    operation(0, "put", 1, null, 0, 1),
    operation(1, "get", null, 1, 2, 3),
    operation(7, "put", 2, null, 4, 5),
    operation(9, "get", null, 2, 6, 7),
  ];
  expect(decide(operations, "register", { initial: null }).valid).toBe(true);
  const { keys } = checkLinearizability(operations, "register", { initial: null });
  expect(keys[0]?.linearization).toEqual([0, 1, 7, 9]);
});
