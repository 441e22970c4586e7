// The core, culprit and class for models other than registers, and the fallback without a core.
import { describe, expect, test } from "vitest";
import type { Operation } from "../../../history/index.js";
import { modelNamed } from "../../../checker/models/index.js";
import { failed, second, timedHistory, type Row } from "../../../checker/testing/timed-history.js";
import type { Violation } from "../../../checker/common/verdict.js";
import { explainModel } from "../../../checker/explain/explain-model.js";
import { describeViolation } from "../../../checker/explain/describe-violation.js";

function explained(name: string, operations: readonly Operation[], timeMs = 10_000): Violation {
  const model = modelNamed(name);
  if (model === null) throw new Error(`invariant: no model ${name}`);
  const input = { key: "k", initial: null, attemptsOf: () => null, leaderChangesNs: [], settledNs: null, log: null };
  const undescribed = model.open((opened) => explainModel(opened, { ...input, operations, timeMs }, model.classify));
  return describeViolation(undescribed, operations);
}

test("a read out of line is a stale read, and it is to blame", () => {
  const operations = timedHistory(
    [0, "add", 9, null, 0, 0.5, failed],
    [0, "add", 1, null, 1, 2],
    [1, "get", null, null, 1, null],
    [2, "add", 4, null, 3, 4],
    [3, "get", null, 1, 5, 6],
    [4, "add", 1, null, 7, 8],
  );
  expect(explained("counter", operations)).toEqual({
    class: "stale read",
    checker: "linearizability",
    claims: [
      { says: "answer", operation: 4 },
      { says: "no order", operations: [3, 4] },
    ],
    message: "get by process 3 returned 1 at 6.000 s, which no order of it and 1 other operation explains.",
    key: "k",
    operations: [3, 4],
    related: [],
    culprit: 4,
    certificate: { kind: "core", context: "open-ended", minimal: true, verified: false },
    timeNs: 6 * second,
    fingerprint: "stale read/linearizability/counter/get",
  });
});

test("the culprit is the core's last operation to return, or the first of a tie", () => {
  const operations = timedHistory(
    [0, "enqueue", 1, null, 1, 2],
    [1, "dequeue", null, 1, 3, 9],
    [2, "dequeue", null, 1, 4, 9],
    [3, "dequeue", null, null, 10, 11],
  );
  expect(explained("queue", operations)).toMatchObject({
    class: "resurrected write",
    message:
      "dequeue by process 1 returned 1 at 9.000 s, which no order of it and 1 other operation explains, unless one of them took effect more than once.",
    operations: [1, 2],
    culprit: 1,
    timeNs: 9 * second,
    fingerprint: "resurrected write/linearizability/queue/dequeue",
  });
});

describe("an answer that no order explains", () => {
  const reported = (model: string, ...rows: readonly Row[]): readonly string[] => {
    const { class: name, message } = explained(model, timedHistory(...rows));
    return [name, message.replace(/^.*? at \d+\.\d+ s/, "…")];
  };

  test("can show a lock with two holders, or the release of a free lock", () => {
    expect(reported("mutex", [1, "acquire", null, null, 1, 2], [2, "acquire", null, null, 3, 4])).toEqual([
      "lock held twice",
      "…, though acquire by process 1 was answered at 2.000 s and no release had begun by then: the lock was held twice.",
    ]);
    expect(reported("mutex", [1, "release", null, null, 1, 2], [2, "acquire", null, null, 3, 4])).toEqual([
      "wrong answer",
      "…, though no process can have held the lock: 1 release had been answered by then, and no acquire begun.",
    ]);
  });

  test("can show a failed operation that took effect, or one that took effect twice", () => {
    const late = { ...failed, error: "timeout" };
    expect(reported("counter", [1, "add", 3, null, 0, 1, late], [2, "get", null, 3, 2, 3])).toEqual([
      "read of a failed write",
      "…, which no order of the operations explains, unless add 3 by process 1 took effect, which failed at 1.000 s (timeout). A time-out does not tell whether an operation happened: record it as info, not as fail.",
    ]);
    expect(reported("counter", [1, "add", 3, null, 0, 1], [2, "get", null, 6, 2, 3])).toEqual([
      "resurrected write",
      "…, which no order of the operations explains, unless one of them took effect more than once.",
    ]);
  });

  test("is only a wrong answer if other operations refute that", () => {
    const rows: readonly Row[] = [
      [1, "add", 3, null, 0, 1],
      [2, "add", 3, 9, 2, 3],
    ];
    expect(reported("counter", ...rows)[0]).toBe("resurrected write");
    expect(reported("counter", ...rows, [3, "get", null, 6, 4, 5])[0]).toBe("wrong answer");
  });
});

test("where looking for a core takes too long, all that may have happened is named, and counted", () => {
  const operations = timedHistory(
    [50, "add", 9, null, 0, 7, failed],
    [51, "get", null, null, 0, null],
    [52, "add", 500, null, 0, null],
    // They add up to as many values as there are sets of them.
    ...Array.from({ length: 16 }, (_, at): Row => [at, "add", 2 ** at, null, 1, 2]),
    [53, "get", null, -1, 1, 3],
  );
  const all = [2, ...Array.from({ length: 16 }, (_, at) => 3 + at), 19];
  expect(explained("counter", operations)).toEqual({
    class: "wrong answer",
    checker: "linearizability",
    claims: [{ says: "no linearization", operations: all }],
    message:
      "The 18 operations on this key have no linearization; there was no time to find out which of them contradict each other.",
    key: "k",
    operations: all,
    related: [],
    culprit: 19,
    certificate: { kind: "core", context: "open-ended", minimal: false, verified: false },
    timeNs: 3 * second,
    fingerprint: "wrong answer/linearizability/counter/get",
  });
});
