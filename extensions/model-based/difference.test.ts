import { expect, test } from "vitest";
import type { JsonValue } from "../../cluster/index.js";
import { describeDifference } from "./difference.js";

test.each<[string, JsonValue, readonly JsonValue[], string]>([
  ["only the field that differs is named", { a: 1, b: { c: 2 } }, [{ a: 1, b: { c: 3 } }], "`b.c` is 2 instead of 3"],
  [
    "of a list, only the items that differ",
    [1, 3],
    [[1, 2]],
    "the answer lacks [2], and the answer should not have [3]",
  ],
  [
    "an item that a list has once too often is named",
    [null, null],
    [[null, 2]],
    "the answer lacks [2], and the answer should not have [null]",
  ],
  ["a list in another order is shown whole", [2, 1], [[1, 2]], "the answer is [2,1] instead of [1,2]"],
  [
    "the nearest of the allowed answers counts",
    [1],
    [
      [1, 2, 3],
      [1, 2],
    ],
    "the answer lacks [2]",
  ],
  ["an answer may be wrong whatever it is", 7, [], "the answer is 7, which no state of the object allows"],
])("%s", (_, seen, expected, text) => {
  expect(describeDifference(seen, expected)).toBe(text);
});
