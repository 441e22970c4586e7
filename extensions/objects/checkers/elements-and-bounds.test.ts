// The checkers that follow the elements of a set, the bounds of a counter, and the reads of each process.
import { describe, expect, test } from "vitest";
import { get, operations, put } from "../../../checker/testing/builders.js";
import { checkCounter } from "./counter.js";
import { checkMonotonic } from "./monotonic.js";
import { checkSet } from "./set.js";
import { add, remove, failed, by, reported, type Maker } from "../../../checker/testing/makers.js";

describe("set", () => {
  const judge = (...makers: readonly Maker[]) => checkSet(operations(...makers), null);

  test("an acknowledged element that no later read shows is lost", () => {
    const result = judge(add(1, 0, 1), get([1], 2, 3), get([], 4, 5), get([], 6, 7));
    expect(reported(result)).toEqual(["lost write: lost 0+2"]);
    expect(result.violations[0]?.message).toMatch(
      /^get by process \d+ returned \[\] at .* s, which lacks 1, but add 1 by process \d+ was answered at .* s, before the get began at .* s; no later operation shows it\.$/,
    );
    expect(result.details).toMatchObject({ elements: 1, lost: 1, stale: 0 });
  });

  test("an element that reappears shows a stale read, unless it is missing again at the end", () => {
    expect(reported(judge(add(1, 0, 1), get([], 2, 3), get([1], 4, 5)))).toEqual(["stale read: stale 0+1"]);
    expect(reported(judge(add(1, 0, 1), get([], 2, 3), get([1], 4, 5), get([], 6, 7)))).toEqual([
      "lost write: lost 0+3",
    ]);
  });

  test("an indeterminate element may be missing until a read has shown it, and is then recovered", () => {
    const fine = judge(add(1, 0, null), get([], 2, 3), get([1], 4, 5));
    expect([fine.valid, fine.details]).toMatchObject([true, { recovered: 1 }]);
    expect(reported(judge(add(1, 0, null), get([1], 2, 3), get([], 4, 5)))).toEqual(["dirty read: lost 1+2"]);
  });

  test("reads that overlap the add, or touch its end, prove nothing", () => {
    expect(judge(add(1, 0, 3), get([], 2, 5), get([1], 6, 7)).valid).toBe(true);
    expect(judge(add(1, 0, 3), get([], 3, 5)).valid).toBe(true);
  });

  test("an element with no add, a failed add or only a later add is a phantom", () => {
    expect(reported(judge(get([9], 0, 1)))).toEqual(["value from nowhere: phantom 0"]);
    expect(reported(judge(failed(add(9, 0, 1)), get([9], 2, 3)))).toEqual(["read of a failed write: phantom 0+1"]);
    expect(reported(judge(get([9], 0, 1), add(9, 2, 3)))).toEqual(["value from nowhere: phantom 1+0"]);
    expect(checkSet(operations(get([9], 0, 1), add(1, 2, 3)), [9]).valid).toBe(true);
  });

  test("an element shown twice by one read is duplicated", () => {
    expect(reported(judge(add("$&", 0, 1), get(["$&", "$&"], 2, 3)))).toEqual(["resurrected write: duplicated 1"]);
  });

  test("elements that may have been removed are skipped", () => {
    expect(judge(add(1, 0, 1), remove(1, 2, null), get([], 3, 4), get([1], 5, 6)).valid).toBe(true);
    expect(judge(add(1, 0, 1), failed(remove(1, 2, 3)), get([], 4, 5)).valid).toBe(false);
  });

  test("each key is a set of its own", () => {
    const [one, other] = operations(add(1, 0, 1), get([], 2, 3));
    if (one === undefined || other === undefined) throw new Error("two were made");
    expect(checkSet([one, { ...other, key: "other" }], null).valid).toBe(true);
  });
});

describe("counter", () => {
  const judge = (...makers: readonly Maker[]) => checkCounter(operations(...makers), null);

  test("an answer below what was acknowledged, or above what was asked for, is wrong", () => {
    expect(reported(judge(add(2, 0, 1), add(3, 0, 1), get(4, 2, 3)))).toEqual(["lost write: below 2"]);
    expect(reported(judge(add(2, 0, 1), add(3, 0, null), get(6, 2, 3)))).toEqual(["resurrected write: above 2"]);
    expect(judge(add(2, 0, 1), get(9, 2, 3)).violations[0]?.message).toMatch(
      /^get by process \d+ returned 9 at 0\.000 s, but at most 2 can have been there: every addition that may have happened/,
    );
  });

  test("additions that overlap or are unknown may count or not, those that failed never", () => {
    for (const value of [1, 3, 5, 7])
      expect(judge(add(1, 0, 1), add(2, 2, 5), add(4, 0, null), get(value, 3, 4)).valid).toBe(true);
    expect(judge(add(1, 0, 1), failed(add(2, 0, 1)), get(3, 3, 4)).valid).toBe(false);
  });

  test("subtractions widen the other bound", () => {
    for (const value of [3, 5]) expect(judge(add(5, 0, 1), add(-2, 2, 5), get(value, 3, 4)).valid).toBe(true);
    expect(judge(add(5, 0, 1), add(-2, 2, 3), get(5, 4, 5)).valid).toBe(false);
    expect(judge(add(5, 0, 1), add(-2, 0, null), get(2, 4, 5)).valid).toBe(false);
  });

  test("an add that answers the new value is held to it, its own amount included", () => {
    expect(judge(add(5, 0, 1, 5), add(-2, 2, 3, 3), add(1, 4, 5, 4)).valid).toBe(true);
    expect(reported(judge(add(5, 0, 1), add(1, 2, 3, 1)))).toEqual(["lost write: below 1"]);
    expect(reported(judge(add(5, 0, 1), add(-1, 2, 3, 5)))).toEqual(["resurrected write: above 1"]);
  });

  test("it starts at the initial value", () => {
    expect(checkCounter(operations(get(7, 0, 1)), 7).valid).toBe(true);
    expect(checkCounter(operations(get(7, 0, 1)), null).valid).toBe(false);
  });
});

describe("monotonic", () => {
  const judge = (...makers: readonly Maker[]) => checkMonotonic(operations(...makers));

  test("a process that sees less than before is reported", () => {
    expect(reported(judge(add(1, 0, 1), by(7, get(1, 2, 3)), by(7, get(0, 4, 5))))).toEqual(["stale read: less 1+2"]);
    expect(reported(judge(add(1, 0, 1), by(7, get([1, 2], 2, 3)), by(7, get([2, 3], 4, 5))))).toEqual([
      "stale read: less 1+2",
    ]);
  });

  test("another process may see less, and so may one whose reads touch", () => {
    expect(judge(add(1, 0, 1), by(7, get(1, 2, 3)), by(8, get(0, 4, 5))).valid).toBe(true);
    expect(judge(add(1, 0, 1), by(7, get(1, 2, 3)), by(7, get(0, 3, 5))).valid).toBe(true);
  });

  test("it skips values that may shrink", () => {
    const reads = [by(7, get(1, 2, 3)), by(7, get(0, 4, 5))];
    expect(judge(add(1, 0, 1), add(-1, 0, null), ...reads).valid).toBe(true);
    expect(judge(add(1, 0, 1), remove(1, 0, null), ...reads).valid).toBe(true);
    expect(judge(put(1, 0, 1), ...reads).valid).toBe(true);
  });
});
