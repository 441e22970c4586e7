// Small histories under causal consistency and the session guarantees. Each step is "process function key value".
import { expect, test } from "vitest";
import type { HistoryEvent } from "../../../history/index.js";
import { guaranteeNames } from "../../../checker/common/isolation.js";
import { kv, register } from "../../../checker/models/index.js";
import { operation } from "../../../checker/testing/builders.js";
import { checkWeaker } from "./check-weaker.js";

const models = ["causal", ...guaranteeNames];

const operationsOf = (steps: string) =>
  steps.split(", ").map((step, index) => {
    const [process, name = "", key = "", text = ""] = step.split(" ");
    const value = text === "null" ? null : Number(text);
    const input = name === "put" ? value : null;
    const output = name === "get" ? value : null;
    return operation(index, name, input, output, 2 * index, 2 * index + 1, { process: Number(process), key });
  });

function brokenModels(steps: string): readonly string[] {
  const operations = operationsOf(steps);
  const events = operations.flatMap(() => [{ phase: "load" }, {}]) as HistoryEvent[];
  const input = { operations, events, others: [], initial: null };
  return models.filter((model) => checkWeaker(input, register, model).valid === false);
}

test.each([
  [
    "a flag without its data breaks monotonic writes",
    "0 put d 1, 0 put f 1, 1 get f 1, 1 get d null",
    ["causal", "monotonic-writes"],
  ],
  [
    "data that was seen before its flag and vanishes breaks only monotonic reads",
    "0 put d 1, 0 put f 1, 1 get d 1, 1 get f 1, 1 get d null",
    ["causal", "monotonic-reads"],
  ],
  [
    "a question that is missed through two sessions breaks writes follow reads",
    "0 put q 1, 1 get q 1, 1 put a 1, 2 get a 1, 2 put b 1, 3 get b 1, 3 get q null",
    ["causal", "writes-follow-reads"],
  ],
  [
    "a chain that needs two guarantees breaks neither alone",
    "0 put d 1, 0 put f 1, 1 get f 1, 1 put a 1, 2 get a 1, 2 get d null",
    ["causal"],
  ],
  ["a missed own write breaks read your writes", "0 put x 1, 0 put y 1, 0 get x null", ["causal", "read-your-writes"]],
  ["two sessions may disagree about concurrent writes", "0 put x 1, 1 put x 2, 0 get x 2, 1 get x 1", []],
  [
    "one session may not return to a replaced value",
    "0 put x 1, 1 put x 2, 2 get x 1, 2 get x 2, 2 get x 1",
    ["causal", "monotonic-reads"],
  ],
])("%s", (_claim, steps, broken) => {
  expect(brokenModels(steps)).toEqual(broken);
});

test("a delete that found nothing does not make a history sequential whose final read lacks a write", () => {
  const operations = [
    operation(0, "put", 1, null, 0, 1, { process: 0, key: "x", callEvent: 0 }),
    operation(1, "delete", null, { status: "not-found" }, 2, 3, { process: 1, key: "x", callEvent: 1 }),
    operation(2, "get", null, null, 4, 5, { process: 1, key: "x", callEvent: 2 }),
  ];
  const events = ["load", "load", "final-read"].map((phase) => ({ type: "invoke", phase })) as HistoryEvent[];

  expect(checkWeaker({ operations, events, others: [], initial: null }, kv, "sequential").valid).toBe(false);
});

test.each([
  ["causal", "0 put x 1, 0 put x 2, 1 get x 1"],
  ["sequential", "0 put x 1, 0 put y 1, 1 put y 2, 1 put x 2, 2 get x 1, 2 get y 2"],
  ["causal", "0 put x 1, 0 put y 1, 1 get y 1, 1 put x 2, 2 get x 1"],
])("a violation of %s that needs the final reads of %s rests on the recovery bound", (model, steps) => {
  const operations = operationsOf(steps).map((step) => ({ ...step, callEvent: step.index }));
  const lastProcess = operations.at(-1)?.process;
  const phases = operations.map(({ process }) => (process === lastProcess ? "final-read" : "load"));
  const events = phases.map((phase) => ({ type: "invoke", phase })) as HistoryEvent[];

  const result = checkWeaker({ operations, events, others: [], initial: null }, register, model);

  expect(result).toMatchObject({ valid: false, restsOnRecoveryBound: true });
});
