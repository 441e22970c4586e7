// A verdict gives a typical cause only with evidence, and says where Maelstrom is more lenient.
import { expect, test } from "vitest";
import { resultsOf, type FaultSpan, type Recorded } from "../../../checker/index.js";
import type { JsonValue } from "../../../history/index.js";
import { last, runOf, shapeOf, type Row } from "../testing/rows.js";
import { programWorkloads } from "../workloads/registry.js";
import { recordedMistakes } from "./checkers.js";
import { checkWriteCycles } from "./write-cycles.js";

function messageOf(workload: string, run: Recorded): string {
  const checker = programWorkloads.get(workload)?.checker;
  const [first] = checker === undefined ? [] : resultsOf(checker, run).flatMap(({ violations }) => violations);
  if (first === undefined) throw new Error("the history has no violation");
  return first.message;
}

const causeOf = (workload: string, run: Recorded) =>
  /Typical cause: (.*)/.exec(messageOf(workload, run))?.[1] ?? "none";
const leniencyOf = (workload: string, run: Recorded) =>
  /Minos is stricter than Maelstrom here: (.*)/.exec(messageOf(workload, run))?.[1] ?? "none";

const partition = {
  kind: "partition",
  targets: [],
  requested: 5e8,
  confirmedOn: 5e8,
  healRequested: 9e9,
  confirmedOff: 9e9,
};
const faults = [partition as unknown as FaultSpan];
const stale: readonly Row[] = [
  [0, "put", 1],
  [0, "put", 2],
  [1, "get", null, 1],
];
const kept: Row = [0, "get", null, 2];
const refusedCas: Row = [0, "cas", { expected: 1, new: 2 }, { status: "mismatch" }];

test.each<readonly [claim: string, rows: readonly Row[], faults: readonly FaultSpan[], cause: string]>([
  ["a stale read of a write that is kept", [...stale, kept], [], "its own copy"],
  ["a stale read of a write that may be lost", stale, [], "none"],
  ["a stale read of a value that is written again", [...stale, [0, "put", 2], kept], [], "none"],
  ["a stale read through the node of the write", [[0, "put", 1], [0, "put", 2], [0, "get", null, 1], kept], [], "none"],
  ["a stale read of a node that cannot write", [...stale, [1, "put", 3, null, "info"]], faults, "its own copy"],
  ["a stale read of a second leader", [...stale, kept, [1, "put", 3]], faults, "none"],
  [
    "a lost write",
    [
      [0, "put", 1],
      [0, "put", 2],
      [1, "cas", { expected: 1, new: 3 }, { status: "ok" }],
    ],
    faults,
    "none",
  ],
  [
    "a read of a refused write",
    [
      [0, "put", 1, null, "fail"],
      [1, "get", null, 1],
    ],
    [],
    "a definite error",
  ],
  ["a cas that was applied again", [[0, "put", 1], refusedCas, [1, "get", null, 2]], [], "none"],
])("the typical cause of %s", (_, rows, spans, cause) => {
  expect(causeOf("lin-kv", { ...runOf(rows, { key: 0 }), faults: spans })).toContain(cause);
});

const txn = (node: number, ...steps: readonly (readonly [string, number, JsonValue])[]): Row => [
  node,
  "transaction",
  steps.map(([action, key, value]) => [action, key, action === "r" ? null : value]),
  steps,
];
const lostUpdate = [txn(0, ["r", 0, null], ["w", 0, 1]), txn(1, ["r", 0, null], ["w", 0, 2])];

test.each([
  ["that overlap", 2e9, [], "does not exclude the others"],
  ["that follow each other", 1e6, [], "none"],
  ["on two sides of a partition", 2e9, faults, "none"],
])("the typical cause of a lost update of transactions %s", (_, lastsNs, spans, cause) => {
  expect(causeOf("txn-rw-register", { ...runOf(lostUpdate, { lastsNs }), faults: spans })).toContain(cause);
});

const add = (value: number, outcome: Row[4] = "ok"): Row => [0, "add", value, null, outcome];
const sends: readonly Row[] = [
  [0, "send", "a", 0],
  [0, "send", "b", 1],
  [0, "send", "c", 2],
];
const poll = (from: number, offset: number, message: string): Row => [
  1,
  "poll",
  { k: from },
  { k: [[offset, message]] },
];

test.each<readonly [workload: string, claim: string, run: Recorded, leniency: string]>([
  ["lin-kv", "a stale read", runOf(stale, { key: 0 }), "none"],
  [
    "lin-kv",
    "a wrong error 20",
    runOf(
      [
        [0, "put", 1],
        [1, "get", null, null],
      ],
      { key: 0 },
    ),
    "errors 20 and 22",
  ],
  ["lin-kv", "a wrong error 22", runOf([[0, "put", 1], refusedCas], { key: 0 }), "errors 20 and 22"],
  ["g-set", "a loss at all nodes", runOf([add(1), ...last([], [])]), "none"],
  ["g-set", "a loss at one node", runOf([add(1), ...last([], [1])]), "only at the last read"],
  ["g-set", "a short wait", runOf([add(1), ...last([], [])], { pauseNs: 3e9 }), "for 10 s"],
  ["g-set", "a second addition", runOf([add(1), add(1), ...last([], [])]), "only once"],
  ["g-set", "an element from nowhere", runOf([add(1), ...last([1, 2], [1])]), "no client sent"],
  ["g-counter", "a wrong total", runOf([add(1), add(2, "fail"), ...last(2, 2)]), "none"],
  ["g-counter", "a refused addition", runOf([add(1), add(2, "fail"), ...last(3, 3)]), "refused addition"],
  ["kafka", "a skip", runOf([...sends, poll(0, 0, "a"), poll(1, 2, "c")]), "none"],
  ["kafka", "a skip in a first poll", runOf([...sends, poll(0, 1, "b")]), "first poll"],
  ["kafka", "a wrong commit", runOf([...sends, [0, "list-committed", ["k"], { k: 2 }]]), "committed offsets"],
  ["txn-rw-register", "a lost update", runOf(lostUpdate), "none"],
  [
    "txn-rw-register",
    "an order of blind writes",
    runOf([txn(0, ["w", 0, 1]), txn(0, ["w", 0, 2]), txn(1, ["r", 0, 1])]),
    "orders two writes",
  ],
  ["txn-rw-register", "an own write", runOf([txn(0, ["w", 0, 1], ["r", 0, null])]), "none"],
  [
    "txn-rw-register",
    "an own write at a weak level",
    { ...runOf([txn(0, ["w", 0, 1], ["r", 0, null])]), consistency: "read-committed" },
    "its own writes",
  ],
])("%s: what Maelstrom does about %s", (workload, _, run, leniency) => {
  expect(leniencyOf(workload, run)).toContain(leniency);
});

const crossing = (first: JsonValue, second: JsonValue): Recorded => ({
  ...runOf([txn(0, ["w", 0, 1], ["r", 1, first], ["w", 1, 2]), txn(1, ["w", 1, 1], ["r", 0, second], ["w", 0, 2])]),
  consistency: "read-uncommitted",
});

test.each([
  [1, 1, "overwritten"],
  [1, null, true],
  [null, 1, true],
])("two transactions that overwrite %j and %j of each other are %s at read-uncommitted", (first, second, expected) => {
  expect(shapeOf(checkWriteCycles(crossing(first, second)))).toBe(expected);
});

test("a cycle of writes counts in the stored history of a program, and in no other", () => {
  const run = crossing(1, 1);
  const counts = { type: "runner", time: 0, what: "message-counts", detail: { sent: 2, dropped: 0 } } as const;
  const valid = [run.events, [...run.events, counts]].map((events) => recordedMistakes.check({ ...run, events }).valid);
  expect(valid).toEqual([true, false]);
});
