// The exact results of the checkers that judge the clients' answers, including their limits.
import { expect, test } from "vitest";
import { History } from "../../history/index.js";
import { failed, timedHistory as history, type Row } from "../testing/timed-history.js";
import { withoutClaims } from "../testing/without-claims.js";
import { checkAcknowledged } from "./acknowledged.js";
import { checkFailedButSeen } from "./failed-but-seen.js";
import { checkStats } from "./stats.js";
import { splitByKey } from "../common/keys.js";
import { historyOf } from "../testing/events-of.js";
import { windowSince } from "../common/verdict.js";

const oneGroup = { groupOfKey: () => 0, gaps: [] };

test("failed-but-seen: the first failed writer and the first reader", () => {
  const result = checkFailedButSeen(
    splitByKey(
      history(
        [1, "put", 5, null, 0, 1, failed],
        [1, "put", 6, null, 1, 2, failed],
        [2, "put", 5, null, 1, 2, failed],
        [3, "get", null, 5, 2.5, 3, failed],
        [3, "get", null, 5, 3, 4],
        [4, "get", null, 5, 5, 6],
      ),
    ),
    [7],
  );
  expect(withoutClaims(result)).toEqual({
    checker: "failed-but-seen",
    valid: false,
    violations: [
      {
        class: "read of a failed write",
        checker: "failed-but-seen",
        message:
          "get by process 3 returned 5 at 4.000 s, but put 5 by process 1 failed at 1.000 s, and no other operation that could have left 5 there had begun by then.",
        key: "k",
        operations: [0, 4],
        timeNs: 4000000000,
        fingerprint: "read of a failed write/failed-but-seen/put",
      },
    ],
    unknown: [],
  });
});

test("failed-but-seen: what a comparison observed, and what a list held at first", () => {
  const result = checkFailedButSeen(
    splitByKey(
      history(
        [1, "enqueue", 7, null, 0, 1, failed],
        [1, "dequeue", null, 7, 2, 3],
        [2, "put", 5, null, 0, 1, failed],
        [3, "cas", { expected: 1, new: 2 }, { status: "mismatch", observed: 5 }, 2, 3],
      ),
    ),
    [7],
  );
  expect(withoutClaims(result)).toEqual({
    checker: "failed-but-seen",
    valid: false,
    violations: [
      {
        class: "read of a failed write",
        checker: "failed-but-seen",
        message:
          'cas 1→2 by process 3 answered "mismatch", having seen 5 at 3.000 s, but put 5 by process 2 failed at 1.000 s, and no other operation that could have left 5 there had begun by then.',
        key: "k",
        operations: [2, 3],
        timeNs: 3000000000,
        fingerprint: "read of a failed write/failed-but-seen/put",
      },
    ],
    unknown: [],
  });
});

test("stats: counts and latencies by function", () => {
  const result = checkStats(
    historyOf(
      history(
        ...Array.from({ length: 200 }, (_, at): Row => [1, "get", null, 0, at, at + (200 - at) / 1000]),
        [2, "put", 1, null, 0, null],
        [3, "put", 1, null, 0, 1, failed],
        [4, "put", 1, null, 0, 0.1234567],
        [5, "cas", 1, null, 0, null],
      ),
    ),
  );
  expect(withoutClaims(result)).toEqual({
    checker: "stats",
    valid: true,
    violations: [],
    unknown: [],
    details: {
      get: { ok: 200, fail: 0, info: 0, p50_ms: 101, p99_ms: 199, max_ms: 200 },
      put: { ok: 1, fail: 1, info: 1, p50_ms: 123.46, p99_ms: 123.46, max_ms: 123.46 },
      cas: { ok: 0, fail: 0, info: 1, p50_ms: null, p99_ms: null, max_ms: null },
    },
  });
});

test("stats: where the history says when operations were due, latencies count from then as well", () => {
  const { events } = historyOf(history([1, "get", null, 0, 0.05, 0.06], [2, "get", null, 0, 0.07, 0.08]));
  const due = [...events].map((event) => (event.type === "invoke" ? { ...event, intended: 10e6 } : event));
  const { details } = checkStats(History.of(due));
  const called = { p50_ms: 10, p99_ms: 10, max_ms: 10 };
  const waited = { since_due_p50_ms: 70, since_due_p99_ms: 70, since_due_max_ms: 70 };
  expect(details).toEqual({ get: { ok: 2, fail: 0, info: 0, ...called, ...waited } });
});

/** A final get. Every write that was answered before it must be in the log. */
const later = { id: "later", function: "get", key: "k", input: null };

test("acknowledged: writes that are surely missing come first", () => {
  const result = checkAcknowledged(
    historyOf(
      history(
        [1, "put", 1, null, 0, 1],
        [2, "put", 1, null, 1, 2],
        [3, "put", 2, null, 2, 3],
        [4, "put", 3, null, 3, 4, { key: "other" }],
        [5, "put", 4, null, 4, 5, { key: "fine" }],
        [6, "get", null, 1, 6, 7],
      ),
    ),
    {
      ...oneGroup,
      onKey: (key) =>
        key === "other"
          ? null
          : key === "fine"
            ? [{ id: "a", function: "put", key, input: 4 }]
            : [{ id: "b", function: "put", key, input: 1 }, later],
    },
  );
  expect(withoutClaims(result)).toEqual({
    checker: "acknowledged",
    valid: false,
    violations: [
      {
        class: "lost write",
        checker: "acknowledged",
        message:
          'The log that the group decided lacks 2 acknowledged writes of key "k"; among 3, the first of which: put 2 by process 3 was answered at 3.000 s.',
        key: "k",
        operations: [2, 0, 1],
        evidence: "decided-log",
        timeNs: 3000000000,
        window: windowSince(2e9),
        fingerprint: "lost write/acknowledged/missing",
      },
    ],
    unknown: [],
    details: { compared: 2, unknown: 1 },
  });
});

test("acknowledged: one write", () => {
  const result = checkAcknowledged(historyOf(history([1, "put", 1, null, 0, 1], [2, "get", null, null, 2, 3])), {
    ...oneGroup,
    onKey: () => [later],
  });
  expect(withoutClaims(result)).toEqual({
    checker: "acknowledged",
    valid: false,
    violations: [
      {
        class: "lost write",
        checker: "acknowledged",
        message:
          'The log that the group decided lacks an acknowledged write of key "k"; the first of them: put 1 by process 1 was answered at 1.000 s.',
        key: "k",
        operations: [0],
        evidence: "decided-log",
        timeNs: 1000000000,
        window: windowSince(0),
        fingerprint: "lost write/acknowledged/missing",
      },
    ],
    unknown: [],
    details: { compared: 1, unknown: 0 },
  });
});

test("acknowledged: two of two, and no more than twenty are named", () => {
  const result = checkAcknowledged(
    historyOf(
      history(...Array.from({ length: 22 }, (_, at): Row => [at, "put", at, null, at, at + 0.5]), [
        22,
        "get",
        null,
        null,
        22,
        23,
      ]),
    ),
    { ...oneGroup, onKey: () => [later] },
  );
  expect(withoutClaims(result)).toEqual({
    checker: "acknowledged",
    valid: false,
    violations: [
      {
        class: "lost write",
        checker: "acknowledged",
        message:
          'The log that the group decided lacks 22 acknowledged writes of key "k"; the first of them: put 0 by process 0 was answered at 0.500 s.',
        key: "k",
        operations: [0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19],
        evidence: "decided-log",
        timeNs: 500000000,
        window: windowSince(0),
        fingerprint: "lost write/acknowledged/missing",
      },
    ],
    unknown: [],
    details: { compared: 1, unknown: 0 },
  });
});
