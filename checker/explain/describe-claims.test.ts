// The exact wording of answers, claims and moments.
import { describe, expect, test } from "vitest";
import type { Operation } from "../../history/index.js";
import { operation } from "../testing/builders.js";
import { failed, timedHistory, type Row } from "../testing/timed-history.js";
import type { Claim } from "./claims.js";
import { secondsOf, withMoments, type Clock } from "./moments.js";
import { answers, line, subject, describeClaims } from "./describe-claims.js";

function one(...row: Row): Operation {
  const [operation] = timedHistory(row);
  if (operation === undefined) throw new Error("invariant: one was made");
  return operation;
}

const swap = { expected: 1, new: 2 };

test.each<[Operation, string]>([
  [one(3, "get", null, 7, 1, 1.203), "get by process 3 returned 7 at 1.203 s"],
  [one(3, "get", null, 7, 1, 2, { node: "n2" }), "get by process 3 (n2) returned 7 at 2.000 s"],
  [one(3, "get", "x", 7, 1, 2), 'get "x" by process 3 returned 7 at 2.000 s'],
  [one(3, "dequeue", null, 7, 1, 2), "dequeue by process 3 returned 7 at 2.000 s"],
  [one(3, "dequeue", null, null, 1, 2), "dequeue by process 3 returned null at 2.000 s"],
  [one(3, "acquire", null, null, 1, 2), "acquire by process 3 was answered at 2.000 s"],
  [one(3, "put", null, null, 1, 2), "put null by process 3 was answered at 2.000 s"],
  [one(3, "take", null, 1, 1, 2), "take by process 3 returned 1 at 2.000 s"],
  [one(3, "put", 9, { previous: 7 }, 1, 2), "put 9 by process 3 said at 2.000 s that it replaced 7"],
  [one(3, "delete", null, { status: "not-found" }, 1, 2), 'delete by process 3 answered "not-found" at 2.000 s'],
  [one(3, "add", 2, 5, 1, 2), "add 2 by process 3 returned 5 at 2.000 s"],
  [one(3, "cas", swap, { status: "ok" }, 1, 2), 'cas 1→2 by process 3 answered "ok" at 2.000 s'],
  [one(3, "cas", swap, { status: "ok", observed: 1 }, 1, 2), 'cas 1→2 by process 3 answered "ok" at 2.000 s'],
  [one(3, "cas", {}, { status: "mismatch" }, 1, 2), 'cas null→null by process 3 answered "mismatch" at 2.000 s'],
  [
    one(3, "cas", swap, { status: "mismatch", observed: 5 }, 1, 2),
    'cas 1→2 by process 3 answered "mismatch", having seen 5 at 2.000 s',
  ],
])("an answer: %#", (given, expected) => {
  expect(answers(given)).toEqual([expected]);
  expect(expected.startsWith(subject(given))).toBe(true);
});

test("long values are cut short", () => {
  const long = operation(0, "put", "x".repeat(80), null, 0, 1, { process: 4 });
  expect(subject(long)).toHaveLength("put  by process 4".length + 58);
});

describe("a line", () => {
  const reported = (clock: Clock, ...row: Row): string => withMoments((moments) => line(one(...row), moments), clock);

  test.each<[string, Row]>([
    ["get by process 3 returned 7, 10.000 s to 12.250 s", [3, "get", null, 7, 10, 12.25]],
    ["put 9 by process 3, indeterminate, 1.000 s to the end", [3, "put", 9, null, 1, null]],
    ["put 9 by process 3 failed, 1.000 s to 2.000 s", [3, "put", 9, null, 1, 2, failed]],
    [
      "put 9 by process 3 failed (no leader), 1.000 s to 2.000 s",
      [3, "put", 9, null, 1, 2, { ...failed, error: "no\nleader" }],
    ],
  ])("%s", (expected, row) => {
    expect(reported("times", ...row)).toBe(expected);
  });

  test("names the lines or the events of a file without times", () => {
    expect(reported("lines", 3, "get", null, 7, 4e-9, 6e-9)).toBe("get by process 3 returned 7, line 4 to line 6");
    expect(reported("events", 3, "put", 7, null, 4e-9, null)).toBe(
      "put 7 by process 3, indeterminate, event 4 to the end",
    );
  });
});

test("times are seconds, to the millisecond, or as exact as it takes to tell them apart", () => {
  expect(secondsOf(1_234_567_890)).toEqual(["1.235 s"]);
  expect(secondsOf(1_234_567_890, 1_234_567_890, 2e9)).toEqual(["1.235 s", "1.235 s", "2.000 s"]);
  expect(secondsOf(1_234_567_890, 1_234_600_000)).toEqual(["1.23457 s", "1.23460 s"]);
  expect(secondsOf(1, 2)).toEqual(["0.000000001 s", "0.000000002 s"]);
  const [get] = timedHistory([3, "get", null, 7, 1.2031, 1.2034]);
  if (get === undefined) throw new Error("invariant: one was made");
  const write = (): string =>
    withMoments((moments) => `${moments.at(get, "call")}, ${moments.by(get, "return")}, ${moments.span(get)}`);
  expect(write()).toBe("at 1.2031 s, by 1.2034 s, 1.2031 s to 1.2034 s");
});

describe("a claim", () => {
  const history = timedHistory(
    [3, "get", null, 7, 5, 6],
    [1, "put", 9, null, 1, 4, { node: "n2" }],
    [2, "put", 7, null, 0, null],
    [4, "put", 7, null, 2, 3, { ...failed, error: ":timeout" }],
    [5, "cas", { expected: 7, new: 8 }, { status: "mismatch", observed: 1 }, 5, 7],
    [6, "cas", { expected: 7, new: 9 }, { status: "ok" }, 5, 7],
    [7, "get", null, 9, 1, 4.5],
    [8, "acquire", null, null, 1, 2],
    [9, "release", null, null, 8, 9],
    [10, "get", null, [7, 7], 8, 9],
  );

  test.each<[string, Claim]>([
    [", which no order of the operations explains", { says: "no order", operations: [0] }],
    [", which no order of it and 1 other operation explains", { says: "no order", operations: [0, 1] }],
    [", which no order of it and 2 other operations explains", { says: "no order", operations: [0, 1, 2] }],
    [
      ", unless put 7 by process 4 took effect, which failed at 3.000 s (:timeout)",
      { says: "unless denied", operation: 3 },
    ],
    [", unless one of them took effect more than once", { says: "unless again" }],
    [", an answer that contradicts itself", { says: "contradicts itself", operation: 0 }],
    [
      ", but no operation that could have left 7 there had begun by then",
      { says: "from nowhere", value: 7, seenBy: 0 },
    ],
    [
      ", but put 7 by process 4 failed at 3.000 s (:timeout), and no other operation that could have left 7 there had begun by then",
      { says: "denied", value: 7, seenBy: 0, operation: 3 },
    ],
    [
      ', but cas 7→8 by process 5 answered "mismatch", having seen 1 at 7.000 s, and no other operation that could have left 8 there had begun by then',
      { says: "denied", value: 8, seenBy: 0, operation: 4 },
    ],
    [
      ". A time-out does not tell whether an operation happened: record it as info, not as fail",
      { says: "time-out", operation: 3 },
    ],
    [": it was sent 2 times, and an earlier attempt took effect", { says: "sent again", operation: 4, attempts: 2 }],
    [
      ", but 9 can only have come of that operation itself: it took effect more than once",
      { says: "saw itself", value: 9, operation: 5 },
    ],
    [
      ", but 8 can only have come of that operation itself: it took effect all the same",
      { says: "saw itself", value: 8, operation: 4 },
    ],
    [
      ", but put 9 by process 1 (n2) was over by 4.000 s, and since then 9 can only have come of that operation itself: it took effect more than once",
      { says: "saw itself", value: 9, operation: 5, since: 1 },
    ],
    [
      ", which only put 7 by process 2, which is indeterminate, can have led to",
      { says: "came of", value: 7, seenBy: 0, operation: 2 },
    ],
    [
      ", but put 9 by process 1 (n2) had replaced 7 by 4.000 s, before the get began at 5.000 s",
      { says: "replaced", value: 7, by: 1, before: 0 },
    ],
    [
      ", but put 9 by process 1 (n2) was over by 4.000 s, before the get began at 5.000 s, and nothing since then can have led to 7",
      { says: "left behind", value: 7, by: 1, before: 0 },
    ],
    [
      ", but get by process 7 had returned 9 by 4.500 s, before the get began at 5.000 s, and nothing since then can have led to 7",
      { says: "left behind", value: 7, by: 6, before: 0 },
    ],
    [
      ", but put 9 by process 1 (n2) was answered at 4.000 s, and nothing since then can have taken 9 away",
      { says: "still there", value: 9, since: 1, seenBy: 0 },
    ],
    [
      ", but 9 was there at first, and nothing can have taken it away",
      { says: "still there", value: 9, since: null, seenBy: 0 },
    ],
    [
      ", and so did cas 7→9 by process 6 at 7.000 s: both replaced the same 7",
      { says: "same replaced", value: 7, one: 4, other: 5, shownBy: null },
    ],
    [
      ", and put 7 by process 2, which is indeterminate, took effect too, because get by process 3 returned 7 at 6.000 s: both replaced the same 1",
      { says: "same replaced", value: 1, one: 4, other: 2, shownBy: 0 },
    ],
    [", and get by process 3 returned 7 at 6.000 s", { says: "seen too", value: 7, operation: 0 }],
    [": the acknowledged put 9 by process 1 (n2) is gone", { says: "gone", operation: 1, since: 1, shownBy: 5 }],
    ["; 9 was not seen again", { says: "not seen again", value: 9, after: 0 }],
    [
      "; put 7 by process 2, which wrote 7, was never acknowledged",
      { says: "never acknowledged", value: 7, operation: 2 },
    ],
    [
      ": put 7 by process 2, begun at 0.000 s, may have taken effect again, because it is indeterminate",
      { says: "may have come again", value: 7, operation: 2, attempts: null, since: 1 },
    ],
    [
      ": put 9 by process 1 (n2), begun at 1.000 s, may have taken effect again, because it was sent 3 times",
      { says: "may have come again", value: 9, operation: 1, attempts: 3, since: 1 },
    ],
    [
      ", though acquire by process 8 was answered at 2.000 s and no release had begun by then: the lock was held twice",
      { says: "held twice", operation: 0, other: 7, acquired: 2, released: 0, heldAtFirst: false },
    ],
    [
      ", the last of 3 acquires, though only 1 release had begun by then: the lock was held twice",
      { says: "held twice", operation: 0, other: 7, acquired: 3, released: 1, heldAtFirst: false },
    ],
    [
      ", though the lock was held at first and no release had begun by then: the lock was held twice",
      { says: "held twice", operation: 7, other: null, acquired: 1, released: 0, heldAtFirst: true },
    ],
    [
      ", though no process can have held the lock: 2 releases had been answered by then, and 1 acquire begun",
      { says: "no process held it", operation: 8, acquired: 1, released: 2, heldAtFirst: false },
    ],
    [
      ", but put 9 by process 1 (n2) was answered at 4.000 s, before the get began at 8.000 s, and no dequeue that may have taken 9 had begun by then",
      { says: "left in", operation: 9, value: 9, since: 1 },
    ],
    [
      ", as get by process 7 did at 4.500 s, though it was put in once at most",
      { says: "taken again", operation: 9, other: 6, value: 9, taken: 2, put: 1 },
    ],
    [
      ", as 2 others did, though it was put in 2 times at most",
      { says: "taken again", operation: 9, other: 6, value: 9, taken: 3, put: 2 },
    ],
    [", which holds 7 twice", { says: "holds twice", operation: 9, value: 7 }],
    [
      ", which lacks 9, but put 9 by process 1 (n2) was answered at 4.000 s, before the get began at 8.000 s",
      { says: "lacks", operation: 9, value: 9, since: 1 },
    ],
    ["; get by process 10 at 9.000 s shows it again", { says: "shown again", operation: 9, value: 7 }],
    ["; no later operation shows it", { says: "not shown again", after: 9, value: 9 }],
    [
      ", though get by process 7 returned 9 at 4.500 s: the same process had seen more",
      { says: "less than before", operation: 0, before: 6 },
    ],
    [
      ". The log that the group decided lacks an acknowledged write: put 9 by process 1 (n2) was answered at 4.000 s",
      { says: "log lacks", operation: 1 },
    ],
    [". The log that the group decided lacks an acknowledged write", { says: "log lacks", operation: null }],
  ])("says: %s", (expected, claim) => {
    expect(describeClaims([claim], history).message).toBe(`${expected}.`);
  });

  test("follows the one before, and names no operation again in full", () => {
    const reported = describeClaims(
      [
        { says: "answer", operation: 0 },
        { says: "replaced", value: 7, by: 1, before: 0 },
        { says: "gone", operation: 1, since: 1, shownBy: 0 },
      ],
      history,
    );
    expect(reported.message).toBe(
      "get by process 3 returned 7 at 6.000 s, but put 9 by process 1 (n2) had replaced 7 by 4.000 s, before the get began at 5.000 s: the acknowledged write is gone.",
    );
    expect(reported.named).toEqual([0, 1]);
  });

  test("names lines where there are no times", () => {
    const lines = timedHistory([1, "put", 9, null, 1e-9, 4e-9], [3, "get", null, 7, 5e-9, 6e-9]);
    const claims: readonly Claim[] = [
      { says: "answer", operation: 1 },
      { says: "replaced", value: 7, by: 0, before: 1 },
    ];
    expect(describeClaims(claims, lines, "lines").message).toBe(
      "get by process 3 returned 7 on line 6, but put 9 by process 1 had replaced 7 by line 4, before the get began on line 5.",
    );
    expect(describeClaims(claims, lines, "events").message).toMatch(
      /returned 7 at event 6, .* by event 4, .* began at event 5/,
    );
  });
});
