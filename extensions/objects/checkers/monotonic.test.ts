// The exact results of the checker of monotonic reads, including its limits.
import { expect, test } from "vitest";
import { failed, timedHistory as history } from "../../../checker/testing/timed-history.js";
import { withoutClaims } from "../../../checker/testing/without-claims.js";
import { checkMonotonic } from "./monotonic.js";

test("monotonic: at most five violations per key", () => {
  const result = checkMonotonic(
    history(
      [1, "add", 1, null, 0, 1],
      [2, "get", null, 9, 2, 3],
      [2, "get", null, 8, 4, 5],
      [2, "get", null, 7, 6, 7],
      [2, "get", null, 6, 8, 9],
      [2, "get", null, 5, 10, 11],
      [2, "get", null, 4, 12, 13],
      [2, "get", null, 3, 14, 15],
    ),
  );
  expect(withoutClaims(result)).toEqual({
    checker: "monotonic",
    valid: false,
    violations: [
      {
        class: "stale read",
        checker: "monotonic",
        message:
          "get by process 2 returned 8 at 5.000 s, though get by process 2 returned 9 at 3.000 s: the same process had seen more.",
        key: "k",
        operations: [1, 2],
        timeNs: 5000000000,
        fingerprint: "stale read/monotonic/less",
      },
      {
        class: "stale read",
        checker: "monotonic",
        message:
          "get by process 2 returned 7 at 7.000 s, though get by process 2 returned 8 at 5.000 s: the same process had seen more.",
        key: "k",
        operations: [2, 3],
        timeNs: 7000000000,
        fingerprint: "stale read/monotonic/less",
      },
      {
        class: "stale read",
        checker: "monotonic",
        message:
          "get by process 2 returned 6 at 9.000 s, though get by process 2 returned 7 at 7.000 s: the same process had seen more.",
        key: "k",
        operations: [3, 4],
        timeNs: 9000000000,
        fingerprint: "stale read/monotonic/less",
      },
      {
        class: "stale read",
        checker: "monotonic",
        message:
          "get by process 2 returned 5 at 11.000 s, though get by process 2 returned 6 at 9.000 s: the same process had seen more.",
        key: "k",
        operations: [4, 5],
        timeNs: 11000000000,
        fingerprint: "stale read/monotonic/less",
      },
      {
        class: "stale read",
        checker: "monotonic",
        message:
          "get by process 2 returned 4 at 13.000 s, though get by process 2 returned 5 at 11.000 s: the same process had seen more.",
        key: "k",
        operations: [5, 6],
        timeNs: 13000000000,
        fingerprint: "stale read/monotonic/less",
      },
    ],
    unknown: [],
    details: { compared: 6 },
  });
});

test("monotonic: unsorted, failed, empty and incomparable answers", () => {
  const result = checkMonotonic(
    history(
      [2, "get", null, 5, 6, 7],
      [1, "add", 1, null, 0, 1],
      [1, "add", 0, null, 0, 0],
      [1, "remove", 1, null, 0, 1, failed],
      [2, "get", null, 3, 2, 3],
      [2, "get", null, 9, 4, 5, failed],
      [2, "get", null, "many", 4, 5],
      [3, "get", null, [1], 1, 2],
      [3, "get", null, 0, 3, 4],
      [3, "get", null, [2], 5, 6],
    ),
  );
  expect(withoutClaims(result)).toEqual({
    checker: "monotonic",
    valid: true,
    violations: [],
    unknown: [],
    details: { compared: 2 },
  });
});
