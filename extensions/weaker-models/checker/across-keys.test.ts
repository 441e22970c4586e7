// Small histories of several keys, whose verdict under the models of one order is known.
import { expect, test } from "vitest";
import type { HistoryEvent, JsonValue, Operation } from "../../../history/index.js";
import { kv } from "../../../checker/models/index.js";
import { operation } from "../../../checker/testing/builders.js";
import { checkWeaker } from "./check-weaker.js";

type Mark = "final" | "timed out";
type OperationRow = readonly [
  session: number,
  name: string,
  key: string,
  input: JsonValue,
  output: JsonValue,
  mark?: Mark,
];
const put = (process: number, key: string, value: number): OperationRow => [process, "put", key, value, null];
const get = (process: number, key: string, value: number | null): OperationRow => [process, "get", key, null, value];
const finalGet = (key: string, value: number | null): OperationRow => [9, "get", key, null, value, "final"];
const emptyDelete = (process: number, key: string): OperationRow => [
  process,
  "delete",
  key,
  null,
  { status: "not-found" },
];

/** The steps run one after the other. After a time-out, the session goes on in a new process. */
function judged(steps: readonly OperationRow[], model: string) {
  const operations = steps.map(([session, name, key, input, output, mark], index): Operation => {
    const timeOuts = steps.slice(0, index).filter((step) => step[0] === session && step[5] === "timed out");
    const fields = { session, process: session + 10 * timeOuts.length, key, callEvent: index };
    const answered = operation(index, name, input, output, 2 * index, 2 * index + 1, fields);
    return mark === "timed out" ? { ...answered, outcome: "info", returnNs: null } : answered;
  });
  const events = steps.map((step) => ({ type: "invoke", phase: step[5] === "final" ? "final-read" : "load" }));
  return checkWeaker(
    { operations, events: events as HistoryEvent[], others: [], initial: null, clock: "lines" },
    kv,
    model,
  );
}

const eachMissesTheOther = [put(0, "x", 1), put(1, "y", 2), get(0, "y", null), get(1, "x", null)];
const writes = [put(0, "x", 1), put(1, "y", 2)];
const crossedWrites = [put(0, "x", 1), put(0, "y", 1), put(1, "y", 2), put(1, "x", 2)];

// The verdicts are those of ordered-sequential, sequential and sequential-per-key.
test.each<[string, readonly OperationRow[], readonly boolean[]]>([
  ["a stale read alone breaks no model", [...writes, get(2, "x", null), get(2, "x", 1)], [true, true, true]],
  [
    "only ordered-sequential forbids a stale read after a later write of the reader",
    [...writes, get(1, "x", null), get(1, "x", 1)],
    [false, true, true],
  ],
  [
    "two readers must see independent writes in one order",
    [
      ...writes,
      get(2, "x", 1),
      get(2, "y", null),
      get(3, "y", 2),
      get(3, "x", null),
      finalGet("x", 1),
      finalGet("y", 2),
    ],
    [false, false, true],
  ],
  [
    "the final values of two keys must fit one order",
    [...crossedWrites, finalGet("x", 1), finalGet("y", 2)],
    [false, false, true],
  ],
  [
    "a repeated value does not hide that each client misses the other",
    [
      ...writes,
      get(0, "y", null),
      get(1, "x", null),
      [0, "delete", "y", null, null],
      [1, "delete", "x", null, null],
      get(0, "y", null),
    ],
    [false, false, true],
  ],
  [
    "a delete that found nothing does not explain a lost write",
    [emptyDelete(0, "x"), put(1, "x", 1), get(1, "x", 1), finalGet("x", null)],
    [false, false, false],
  ],
  [
    "a delete that found nothing on a stale replica does not have to survive",
    [put(1, "x", 1), get(1, "x", 1), emptyDelete(0, "x"), finalGet("x", 1)],
    [true, true, true],
  ],
  [
    "a session keeps its past after a time-out on another key",
    [put(0, "x", 1), put(1, "x", 2), [0, "put", "y", 3, null, "timed out"], get(0, "x", 2), finalGet("x", 1)],
    [false, false, false],
  ],
])("%s", (_, steps, verdicts) => {
  const models = ["ordered-sequential", "sequential", "sequential-per-key"];
  expect(models.map((model) => judged(steps, model).valid)).toEqual(verdicts);
});

test("only a model that allows a tombstone lets a delete that found nothing erase a write", () => {
  const steps = [put(1, "x", 1), get(1, "x", 1), emptyDelete(0, "x"), finalGet("x", null)];

  expect(judged(steps, "sequential").violations).toMatchObject([{ class: "lost write", operations: [0, 3] }]);
  expect(judged(steps, "causal").valid).toBe(false);
  expect(judged(steps, "eventual").valid).toBe(true);
});

test("a violation across keys names the gets and puts, and the models that still hold", () => {
  const { violations, stillHolds } = judged([...eachMissesTheOther, finalGet("x", 1), finalGet("y", 2)], "sequential");

  expect(violations).toMatchObject([{ class: "stale read", key: null, operations: [0, 1, 2, 3] }]);
  expect(violations[0]?.message).toContain(
    "[0] precedes [2] in their session, [2] misses [1], [1] precedes [3] in their session, and [3] misses [0].",
  );
  expect(stillHolds).toEqual(expect.arrayContaining(["causal", "sequential-per-key"]));
  expect(stillHolds).not.toContain("ordered-sequential");
});
