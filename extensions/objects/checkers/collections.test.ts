// The exact results of the set and counter checkers, including their limits.
import { expect, test } from "vitest";
import { failed, timedHistory as history } from "../../../checker/testing/timed-history.js";
import { withoutClaims } from "../../../checker/testing/without-claims.js";
import { checkCounter } from "./counter.js";
import { checkSet } from "./set.js";

test("set: all that can become of an element", () => {
  const result = checkSet(
    history(
      [5, "get", null, ["stale", "late"], 6, 7],
      [1, "add", "lost", null, 0, 1],
      [1, "add", "late", null, 4, 5],
      [1, "add", "stale", null, 1, 2],
      [2, "add", "perhaps", null, 0, null],
      [3, "add", "failed", null, 0, 1, failed],
      [4, "add", "unseen", null, 0, null],
      [5, "get", null, ["perhaps", "failed", "twice", "twice", "late", "initial"], 2.5, 3],
    ),
    ["initial"],
  );
  expect(withoutClaims(result)).toEqual({
    checker: "set",
    valid: false,
    isValid: false,
    violations: [
      {
        class: "resurrected write",
        checker: "set",
        message:
          'get by process 5 returned ["perhaps","failed","twice","twice","late","initial"] at 3.000 s, which holds "twice" twice.',
        key: "k",
        operations: [7],
        timeNs: 3000000000,
        fingerprint: "resurrected write/set/duplicated",
      },
      {
        class: "lost write",
        checker: "set",
        message:
          'get by process 5 returned ["perhaps","failed","twice","twice","late","initial"] at 3.000 s, which lacks "lost", but add "lost" by process 1 was answered at 1.000 s, before the get began at 2.500 s; no later operation shows it.',
        key: "k",
        operations: [1, 7],
        timeNs: 3000000000,
        fingerprint: "lost write/set/lost",
      },
      {
        class: "value from nowhere",
        checker: "set",
        message:
          'get by process 5 returned ["perhaps","failed","twice","twice","late","initial"] at 3.000 s, but no operation that could have left "late" there had begun by then.',
        key: "k",
        operations: [2, 7],
        timeNs: 3000000000,
        fingerprint: "value from nowhere/set/phantom",
      },
      {
        class: "stale read",
        checker: "set",
        message:
          'get by process 5 returned ["perhaps","failed","twice","twice","late","initial"] at 3.000 s, which lacks "stale", but add "stale" by process 1 was answered at 2.000 s, before the get began at 2.500 s; get by process 5 at 7.000 s shows it again.',
        key: "k",
        operations: [3, 7],
        related: [0],
        timeNs: 3000000000,
        fingerprint: "stale read/set/stale",
      },
      {
        class: "dirty read",
        checker: "set",
        message:
          'get by process 5 returned ["stale","late"] at 7.000 s, which lacks "perhaps", but get by process 5 returned ["perhaps","failed","twice","twice","late","initial"] at 3.000 s, before the get began at 6.000 s; no later operation shows it.',
        key: "k",
        operations: [7, 0],
        timeNs: 7000000000,
        fingerprint: "dirty read/set/lost",
      },
      {
        class: "read of a failed write",
        checker: "set",
        message:
          'get by process 5 returned ["perhaps","failed","twice","twice","late","initial"] at 3.000 s, but add "failed" by process 3 failed at 1.000 s, and no other operation that could have left "failed" there had begun by then.',
        key: "k",
        operations: [5, 7],
        timeNs: 3000000000,
        fingerprint: "read of a failed write/set/phantom",
      },
      {
        class: "value from nowhere",
        checker: "set",
        message:
          'get by process 5 returned ["perhaps","failed","twice","twice","late","initial"] at 3.000 s, but no operation that could have left "twice" there had begun by then.',
        key: "k",
        operations: [7],
        timeNs: 3000000000,
        fingerprint: "value from nowhere/set/phantom",
      },
      {
        class: "lost write",
        checker: "set",
        message:
          'get by process 5 returned ["stale","late"] at 7.000 s, which lacks "initial", but get by process 5 returned ["perhaps","failed","twice","twice","late","initial"] at 3.000 s, before the get began at 6.000 s; no later operation shows it.',
        key: "k",
        operations: [7, 0],
        timeNs: 7000000000,
        fingerprint: "lost write/set/lost",
      },
    ],
    unknown: [],
    details: { elements: 8, lost: 3, stale: 1, phantom: 3, duplicated: 1, recovered: 1, never_read: 2 },
  });
});

test("set: initial, twice added and concurrently shown elements are legal", () => {
  const result = checkSet(
    history(
      [1, "add", "a", null, 2, 9],
      [2, "add", "a", null, 1, 3],
      [3, "get", null, ["a", "b"], 2, 2.5],
      [3, "get", null, ["b", "a"], 2.5, 2.6],
      [4, "get", null, ["b"], 1, 2],
      [6, "add", "c", null, 0, 1, failed],
      [7, "contains", "a", true, 8, 9],
      [8, "get", null, null, 0, null],
    ),
    ["b"],
  );
  expect(withoutClaims(result)).toEqual({
    checker: "set",
    valid: true,
    isValid: true,
    violations: [],
    unknown: [],
    details: { elements: 3, lost: 0, stale: 0, phantom: 0, duplicated: 0, recovered: 0, never_read: 1 },
  });
});

test("set: what a failed add and an unknown one left", () => {
  const result = checkSet(
    history(
      [1, "add", "a", null, 0, 1, failed],
      [2, "add", "a", null, 2, null],
      [3, "get", null, ["a"], 3, 4],
      [4, "add", "b", null, 0, 1, failed],
      [5, "add", "c", null, 0, 1],
      [6, "add", "c", null, 0, null],
      [7, "get", null, ["c", "a"], 5, 6],
    ),
    null,
  );
  expect(withoutClaims(result)).toEqual({
    checker: "set",
    valid: false,
    isValid: false,
    violations: [
      {
        class: "stale read",
        checker: "set",
        message:
          'get by process 3 returned ["a"] at 4.000 s, which lacks "c", but add "c" by process 5 was answered at 1.000 s, before the get began at 3.000 s; get by process 7 at 6.000 s shows it again.',
        key: "k",
        operations: [4, 2],
        related: [6],
        timeNs: 4000000000,
        fingerprint: "stale read/set/stale",
      },
    ],
    unknown: [],
    details: { elements: 3, lost: 0, stale: 1, phantom: 0, duplicated: 0, recovered: 1, never_read: 1 },
  });
});

test("counter: five violations per key are listed, and all are counted", () => {
  const result = checkCounter(
    history(
      [1, "add", 5, 5, 0, 1],
      [1, "add", -2, 5, 2, 3],
      [2, "get", null, 9, 4, 4.5],
      [2, "get", null, 9, 5, 5.5],
      [2, "get", null, 9, 6, 6.5],
      [2, "get", null, 9, 7, 7.5],
      [2, "get", null, 9, 8, 8.5],
      [2, "get", null, 2, 9, 9.5],
      [3, "get", null, 3, 22, 23],
      [3, "size", null, 77, 24, 25],
    ),
    0,
  );
  expect(withoutClaims(result)).toEqual({
    checker: "counter",
    valid: false,
    violations: [
      {
        class: "resurrected write",
        checker: "counter",
        message:
          "add -2 by process 1 returned 5 at 3.000 s, but at most 3 can have been there: every addition that may have happened counted, and every acknowledged subtraction.",
        key: "k",
        operations: [1],
        timeNs: 3000000000,
        fingerprint: "resurrected write/counter/above",
      },
      {
        class: "resurrected write",
        checker: "counter",
        message:
          "get by process 2 returned 9 at 4.500 s, but at most 3 can have been there: every addition that may have happened counted, and every acknowledged subtraction.",
        key: "k",
        operations: [2],
        timeNs: 4500000000,
        fingerprint: "resurrected write/counter/above",
      },
      {
        class: "resurrected write",
        checker: "counter",
        message:
          "get by process 2 returned 9 at 5.500 s, but at most 3 can have been there: every addition that may have happened counted, and every acknowledged subtraction.",
        key: "k",
        operations: [3],
        timeNs: 5500000000,
        fingerprint: "resurrected write/counter/above",
      },
      {
        class: "resurrected write",
        checker: "counter",
        message:
          "get by process 2 returned 9 at 6.500 s, but at most 3 can have been there: every addition that may have happened counted, and every acknowledged subtraction.",
        key: "k",
        operations: [4],
        timeNs: 6500000000,
        fingerprint: "resurrected write/counter/above",
      },
      {
        class: "resurrected write",
        checker: "counter",
        message:
          "get by process 2 returned 9 at 7.500 s, but at most 3 can have been there: every addition that may have happened counted, and every acknowledged subtraction.",
        key: "k",
        operations: [5],
        timeNs: 7500000000,
        fingerprint: "resurrected write/counter/above",
      },
    ],
    unknown: [],
    details: { answers: 9, wrong: 7 },
  });
});

test("counter: what is missing", () => {
  const result = checkCounter(
    history(
      [1, "add", 5, null, 0, 1],
      [2, "get", null, 4, 2, 3],
      [3, "add", 1, 1, 4, 5],
      [4, "add", 7, null, 0, 1, failed],
      [5, "add", "x", 6, 6, 7],
    ),
    "no number",
  );
  expect(withoutClaims(result)).toEqual({
    checker: "counter",
    valid: false,
    violations: [
      {
        class: "lost write",
        checker: "counter",
        message:
          "get by process 2 returned 4 at 3.000 s, but at least 5 was there: every acknowledged addition counted, and every subtraction that may have happened.",
        key: "k",
        operations: [1],
        timeNs: 3000000000,
        fingerprint: "lost write/counter/below",
      },
      {
        class: "lost write",
        checker: "counter",
        message:
          "add 1 by process 3 returned 1 at 5.000 s, but at least 6 was there: every acknowledged addition counted, and every subtraction that may have happened.",
        key: "k",
        operations: [2],
        timeNs: 5000000000,
        fingerprint: "lost write/counter/below",
      },
    ],
    unknown: [],
    details: { answers: 3, wrong: 2 },
  });
});

test("set: an initial element that no read shows is lost", () => {
  const { violations } = checkSet(history([1, "add", "a", null, 0, 1], [2, "get", null, ["a"], 2, 3]), ["b"]);
  expect(violations).toMatchObject([{ class: "lost write", message: 'The set began with "b", and no read shows it.' }]);
});

test("set: a history without a read, or without an acknowledged add, is unknown", () => {
  const histories = [history([1, "add", "a", null, 0, 1]), history([2, "get", null, [], 2, 3])];
  expect(histories.map((one) => checkSet(one, null).valid)).toEqual(["unknown", "unknown"]);
});

test("set: an answer to contains is a read", () => {
  expect(checkSet(history([1, "add", "a", null, 0, 1], [2, "contains", "a", true, 2, 3]), null).valid).toBe(true);
});
