// What the direct checks say about histories that no search could judge. The property test proves their verdicts.
import { expect, test } from "vitest";
import { createRandom } from "../../../common/index.js";
import { readHistory } from "../../formats/read-history.js";
import type { Operation } from "../../../history/index.js";
import { tickAtEachClockRead } from "../../../test/testing/clock.js";
import { linearizable } from "../../../checker/built-in.js";
import { check } from "../../../checker/check.js";
import { judge } from "../../../checker/judge.js";
import { checkLinearizability } from "../../../checker/linearizability/linearizability.js";
import { collectionHistory, type CollectionShape } from "../testing/collection-history.js";
import { eventsOf } from "../../../checker/testing/events-of.js";
import { failed, timedHistory, type Row } from "../../../checker/testing/timed-history.js";

const noSearch = { initial: null, budget: { configurations: 1 } };

const long = (shape: Pick<CollectionShape, "model"> & Partial<CollectionShape>): readonly Operation[] =>
  collectionHistory({ count: 2_000, spread: 4, unknownShare: 0.05, readShare: 0.5, ...shape }, createRandom(1, "long"));

test.each<[string, Parameters<typeof long>[0]]>([
  ["set", { model: "set", readShare: 0.005 }],
  ["counter that adds one", { model: "counter" }],
  ["counter that adds up to five", { model: "counter", amounts: [1, 2, 3, 4, 5] }],
  ["queue with drains", { model: "queue", isRich: true }],
  ["unordered queue", { model: "unordered-queue" }],
])("a long history of a %s with time-outs is linearized without a search", (_, shape) => {
  const { valid, keys, proved } = checkLinearizability(long(shape), shape.model, noSearch);
  expect([valid, keys[0]?.engine, proved]).toEqual([true, "no-search", undefined]);
});

test.each<[Parameters<typeof long>[0], wrong: Operation["output"], name: string]>([
  [{ model: "set", readShare: 0.005 }, [], "lost write"],
  [{ model: "counter", amounts: [1, 2, 3] }, 1, "lost write"],
  [{ model: "queue" }, 777_777, "value from nowhere"],
  [{ model: "unordered-queue", readShare: 0.2 }, null, "lost write"],
])("a wrong last answer in a long history of %j has a small counterexample", (shape, output, name) => {
  const right = long(shape);
  const last = right.findLast(({ input, outcome }) => input === null && outcome === "ok");
  const operations = right.map((one) => (one === last ? { ...one, output } : one));
  const [violation] = checkLinearizability(operations, shape.model, noSearch).violations;
  expect([violation?.class, violation?.culprit]).toEqual([name, last?.index]);
  expect(violation?.operations.length).toBeLessThanOrEqual(10);
});

test("a verdict that proves less than linearizability says so, and a search still refutes a short history", () => {
  const odd = timedHistory([1, "add", 2, null, 0, null], [2, "add", 5, null, 0, null], [3, "get", null, 3, 1, 2]);
  expect(checkLinearizability(odd, "counter", { initial: null }).valid).toBe(false);
  const verdict = judge({
    mode: "history",
    events: eventsOf(odd, createRandom(1, "events")),
    checker: linearizable("counter"),
    ...noSearch,
  });
  expect(verdict.summary).toMatch(
    /^Valid: 3 operations on 1 key pass a check that is weaker than linearizability. Linearizability is not proved, .* Minos proved that each answer lies between/,
  );
  expect(verdict.checkers[0]).toMatchObject({ proved: expect.stringContaining("each answer lies between") as string });
});

test("a search with little hope goes on for as long as the caller has asked", async () => {
  const history = timedHistory(
    ...Array.from({ length: 20 }, (_, at): Row => [10 + at, "add", at === 0 ? 1001 : 2 * at, null, 0, null]),
    ...Array.from({ length: 300 }, (_, at): Row => [1, "add", 2, null, at + 1, at + 1.5]),
    [2, "get", null, 641, 400, 401],
  );
  tickAtEachClockRead(10);
  const spentMs = async (budget: { timeMs?: number }) => {
    const { proved, keys } = await check(history, "counter", { budget });
    // A time limit that the caller has set leaves the result unknown.
    expect(proved === undefined).toBe(budget.timeMs !== undefined);
    return keys[0]?.durationMs;
  };
  expect(await spentMs({})).toBeLessThan(4_000);
  expect(await spentMs({ timeMs: 8_000 })).toBeGreaterThan(7_000);
});

const put = (value: number): Row => [1, "enqueue", value, null, value, value + 0.5];
const add = (value: number, at = value): Row => [1, "add", value, null, at, at + 0.5];
const answer = (name: string, output: Row[3], at: number): Row => [10 * at, name, null, output, at, at + 0.5];

test.each<[string, string, readonly Row[], string, string]>([
  [
    "one time-out explains one of two missing messages",
    "unordered-queue",
    [put(1), put(2), put(3), [2, "dequeue", null, null, 4, null], answer("dequeue", 1, 5), answer("dequeue", null, 6)],
    "lost write",
    "dequeue by process 60 returned null at 6.500 s, but enqueue 2 by process 1 was answered at 2.500 s, and no dequeue returned that message. In all, 2 acknowledged messages are missing, and indeterminate dequeues can have taken at most 1.",
  ],
  [
    "a message that comes out after an empty dequeue is not lost",
    "queue",
    [put(1), [2, "dequeue", null, null, 1, null], answer("dequeue", null, 2), answer("dequeue", 1, 3)],
    "stale read",
    "dequeue by process 20 returned null at 2.500 s, but enqueue 1 by process 1 was answered at 1.500 s, before the dequeue began at 2.000 s, and no dequeue that may have taken 1 had begun by then; dequeue by process 30 at 3.500 s shows it again.",
  ],
  [
    "a message overtakes an older one",
    "queue",
    [put(1), put(2), answer("dequeue", 2, 3), answer("dequeue", 1, 4)],
    "wrong answer",
    "dequeue by process 30 returned 2 at 3.500 s, but enqueue 1 by process 1 was answered at 1.500 s, before enqueue 2 by process 1 began at 2.000 s, and 1 came out only afterwards: dequeue by process 40 returned 1 at 4.500 s.",
  ],
  [
    "a set contains what no client added",
    "set",
    [[1, "contains", 5, true, 1, 2]],
    "value from nowhere",
    "contains 5 by process 1 returned true at 2.000 s, but no operation that could have left 5 there had begun by then.",
  ],
  [
    "a refused message comes out",
    "queue",
    [[1, "enqueue", 1, null, 0, 1, failed], answer("dequeue", 1, 2)],
    "read of a failed write",
    "dequeue by process 20 returned 1 at 2.500 s, but enqueue 1 by process 1 failed at 1.000 s, and no other operation that could have left 1 there had begun by then.",
  ],
  [
    "two reads of a set each lack an element of the other",
    "set",
    [[1, "add", 1, null, 0, null], [2, "add", 2, null, 0, null], answer("get", [1], 1), answer("get", [2], 1.1)],
    "wrong answer",
    "get by process 11 returned [2] at 1.600 s, which holds 2 but not 1, while get by process 10 at 1.500 s holds 1 but not 2.",
  ],
  [
    "a read of a set skips an older element",
    "set",
    [[2, "get", null, [2], 0, 3], add(1), add(2)],
    "wrong answer",
    "get by process 2 returned [2] at 3.000 s, which holds 2 but not 1, though add 1 by process 1 was answered at 1.500 s, before add 2 by process 1 began at 2.000 s.",
  ],
  [
    "a time-out that was counted once hides no later loss",
    "counter",
    [[2, "add", 1, null, 0, null], answer("get", 1, 1), add(1, 2), answer("get", 1, 3)],
    "stale read",
    "get by process 30 returned 1 at 3.500 s, but get by process 10 returned 1 at 1.500 s, and the additions that began after that and were acknowledged by then add 1, before the get began at 3.000 s.",
  ],
  [
    "a total far beyond all additions is garbage",
    "counter",
    [add(1), answer("get", 777, 2)],
    "value from nowhere",
    "get by process 20 returned 777 at 2.500 s, but at most 1 can have been there: every addition that may have happened counted, and every acknowledged subtraction.",
  ],
])("%s", (_, model, rows, name, message) => {
  const { violations } = checkLinearizability(timedHistory(...rows), model, { initial: null });
  expect(violations.map((violation) => [violation.class, violation.message, violation.certificate?.verified])).toEqual([
    [name, message, true],
  ]);
});

const line = (type: string, process: number, name: string, value: string): string =>
  `{:type :${type}, :process ${process}, :f :${name}, :value ${value}}`;

/** 1, 2 and 3 are enqueued in turn. Then all drains begin, and then they end. */
function drained(model: string, ...ends: readonly (readonly [type: string, value: string])[]) {
  const lines = [
    ...["1", "2", "3"].flatMap((value) => ["invoke", "ok"].map((type) => line(type, 0, "enqueue", value))),
    ...ends.map((_, at) => line("invoke", at + 1, "drain", "nil")),
    ...ends.map(([type, value], at) => line(type, at + 1, "drain", value)),
  ];
  const document = readHistory(lines.join("\n"), { model });
  if (document instanceof Error) throw document;
  return checkLinearizability(document.operations, model, noSearch).violations[0]?.class ?? "valid";
}

test.each<[string, Parameters<typeof drained>[1][], ordered: string, unordered: string]>([
  ["in order", [["ok", "[1 2 3]"]], "valid", "valid"],
  ["out of order", [["ok", "[3 1 2]"]], "wrong answer", "valid"],
  ["as a set", [["ok", "#{3 1 2}"]], "valid", "valid"],
  [
    "by two clients in turn",
    [
      ["ok", "[1 3]"],
      ["ok", "[2]"],
    ],
    "valid",
    "valid",
  ],
  [
    "by two clients, one out of order",
    [
      ["ok", "[3 1]"],
      ["ok", "[2]"],
    ],
    "wrong answer",
    "valid",
  ],
  [
    "by two clients, with a loss",
    [
      ["ok", "[1]"],
      ["ok", "[3]"],
    ],
    "lost write",
    "lost write",
  ],
  [
    "beside one that timed out",
    [
      ["info", "nil"],
      ["ok", "[3]"],
    ],
    "valid",
    "valid",
  ],
  [
    "beside one that timed out half-way",
    [
      ["info", "[1]"],
      ["ok", "[3]"],
    ],
    "valid",
    "valid",
  ],
  [
    "beside one that failed at once",
    [
      ["fail", "nil"],
      ["ok", "[3]"],
    ],
    "lost write",
    "lost write",
  ],
  [
    "beside one that timed out after the same message",
    [
      ["info", "[3]"],
      ["ok", "[3]"],
    ],
    "resurrected write",
    "resurrected write",
  ],
])("a drain %s", (_, ends, ordered, unordered) => {
  expect([drained("queue", ...ends), drained("unordered-queue", ...ends)]).toEqual([ordered, unordered]);
});
