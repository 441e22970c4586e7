// Tests `check` with models that users define.
import { describe, expect, test } from "vitest";
import { check } from "./check.js";
import { defineModel, replay, type OperationOf } from "./models/define-model.js";
import { deposit } from "./testing/account.js";

describe("a user's model", () => {
  test("may be nondeterministic: any choice that explains all answers will do", async () => {
    type Functions = {
      readonly draw: { readonly input: null; readonly output: null };
      readonly show: { readonly input: null; readonly output: number };
    };
    const card = defineModel<number, Functions>({
      name: "card",
      nondeterministic: true,
      initial: () => 0,
      step(state, operation) {
        if (operation.function === "draw") return { states: [1, 2, 3] };
        return operation.outcome === "info" || operation.output === state ? { state } : "illegal";
      },
      isRead: (operation) => operation.function === "show",
    });
    const draw = { process: 0, function: "draw", input: null, output: null, callNs: 0, returnNs: 1 } as const;
    const show = (output: number, callNs: number) =>
      ({ process: 1, function: "show", input: null, output, callNs, returnNs: callNs + 1 }) as const;
    expect((await check([draw, show(2, 2), show(2, 4)], card)).valid).toBe(true);
    expect((await check([draw, show(2, 2), show(3, 4)], card)).valid).toBe(false);
    expect((await check([draw, show(4, 2)], card)).valid).toBe(false);
    // The first read of the card must not commit the search to it while a second draw is still
    // open.
    const long = { ...draw, process: 2, callNs: 2, returnNs: 9 };
    expect((await check([draw, long, show(2, 3), show(3, 5)], card)).valid).toBe(true);
    expect(() => replay(card, [{ function: "show", key: null, input: null, outcome: "ok", output: 1 }])).toThrow(
      "show",
    );
    const steps: readonly OperationOf<Functions>[] = [
      { function: "draw", key: null, input: null, outcome: "ok", output: null },
      { function: "show", key: null, input: null, outcome: "ok", output: 3 },
    ];
    expect(replay(card, steps).map(({ states }) => states)).toEqual([[1, 2, 3], [3]]);
  });

  test("that answers several states without saying so is an error", async () => {
    const model = defineModel<number>({ name: "loose", initial: () => 0, step: () => ({ states: [1, 2] }) });
    await expect(check([deposit], model)).rejects.toThrow(/give the model nondeterministic: true/);
  });

  test("may partition the history more or less finely than by key", async () => {
    type Transfer = {
      readonly move: { readonly input: { readonly to: string; readonly sum: number }; readonly output: null };
      readonly total: { readonly input: null; readonly output: number };
    };
    const bank = defineModel<Readonly<Record<string, number>>, Transfer>({
      name: "bank",
      initial: () => ({ a: 5, b: 0 }),
      partition: () => "the bank",
      step(state, operation) {
        const own = String(operation.key);
        if (operation.function === "total")
          return operation.outcome === "info" || state[own] === operation.output ? { state } : "illegal";
        const { to, sum } = operation.input;
        return { state: { ...state, [own]: (state[own] ?? 0) - sum, [to]: (state[to] ?? 0) + sum } };
      },
      isRead: (operation) => operation.function === "total",
    });
    const move = {
      process: 0,
      function: "move",
      key: "a",
      input: { to: "b", sum: 3 },
      output: null,
      callNs: 0,
      returnNs: 1,
    } as const;
    const total = (key: string, output: number) =>
      ({ process: 1, function: "total", key, input: null, output, callNs: 2, returnNs: 3 }) as const;
    expect(await check([move, total("b", 3)], bank)).toMatchObject({ valid: true, keys: [{ key: "the bank" }] });
    expect((await check([move, total("b", 0)], bank)).valid).toBe(false);
  });

  test("unknown operations on different keys of one part do not stand for each other", async () => {
    type Functions = {
      readonly mark: { readonly input: null; readonly output: null };
      readonly marked: { readonly input: null; readonly output: boolean };
    };
    const board = defineModel<readonly string[], Functions>({
      name: "board",
      initial: () => [],
      partition: () => null,
      step(state, { function: name, key, output, outcome }) {
        if (name === "mark") return { state: [...new Set([...state, String(key)])].sort() };
        return outcome === "info" || output === state.includes(String(key)) ? { state } : "illegal";
      },
    });
    const mark = (key: string, process: number) =>
      ({ process, function: "mark", key, input: null, callNs: process, returnNs: null }) as const;
    const marked = {
      process: 9,
      function: "marked",
      key: "b",
      input: null,
      callNs: 5,
      returnNs: 6,
      output: true,
    } as const;
    const unmarked = { ...marked, key: "a", callNs: 7, returnNs: 8, output: false } as const;
    expect((await check([mark("a", 0), mark("b", 1), marked, unmarked], board)).valid).toBe(true);
  });

  test("may say itself when states are equal, with a hash and without", async () => {
    type Functions = {
      readonly add: { readonly input: number; readonly output: null };
      readonly has: { readonly input: number; readonly output: boolean };
    };
    for (const hash of [undefined, (state: ReadonlySet<number>) => state.size]) {
      const bag = defineModel<ReadonlySet<number>, Functions>({
        name: "bag",
        initial: () => new Set(),
        step(state, operation) {
          if (operation.function === "add") return { state: new Set([...state, operation.input]) };
          return operation.outcome === "info" || operation.output === state.has(operation.input)
            ? { state }
            : "illegal";
        },
        equal: (left, right) => left.size === right.size && [...left].every((item) => right.has(item)),
        ...(hash === undefined ? {} : { hash }),
      });
      const add = (input: number) =>
        ({ process: input, function: "add", input, output: null, callNs: 0, returnNs: 9 }) as const;
      const has = (input: number, output: boolean) =>
        ({ process: 20, function: "has", input, output, callNs: 10, returnNs: 11 }) as const;
      const adds = [1, 2, 3, 4, 5, 6, 7].map(add);
      expect((await check([...adds, has(3, true)], bag)).valid).toBe(true);
      const result = await check([...adds, has(8, true)], bag, { budget: { configurations: 2_000 } });
      // 7! orders, but only 2^7 different sets: equal states were recognised.
      expect(result.valid).toBe(false);
    }
  });

  test("whose states JSON cannot carry must say when they are equal", async () => {
    const model = defineModel<ReadonlySet<number>>({
      name: "bag",
      initial: () => new Set(),
      step: (state) => ({ state }),
    });
    await expect(check([deposit], model)).rejects.toThrow(
      /a state holds a value \(object\) that JSON cannot carry; to compare such states/,
    );
    const loose = defineModel<number>({ name: "nan", initial: () => NaN, step: (state) => ({ state }) });
    await expect(check([deposit], loose)).rejects.toThrow(/a state holds NaN/);
  });

  test("needs a name and exactly one way to compare states", () => {
    const base = { name: "fine", initial: () => 0, step: (state: number) => ({ state }) };
    expect(() => defineModel<number>({ ...base, name: "Not Fine" })).toThrow(/kebab-case/);
    expect(() => defineModel<number>({ ...base, hash: String })).toThrow(/define the function equal too/);
    expect(() => defineModel<number>({ ...base, identify: String, equal: Object.is })).toThrow(/not all three/);
  });

  test("refuses a misspelt field, which would change the verdict", () => {
    const misspelt = { name: "fine", initial: () => 0, step: (state: number) => ({ state }), partiton: () => 0 };
    expect(() => defineModel<number>(misspelt)).toThrow('a model has no field "partiton"');
  });
});
