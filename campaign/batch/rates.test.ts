// Shows the statistics on values that are known from elsewhere.
import { expect, test } from "vitest";
import { chanceOfMissing, cleanRunsNeeded, rateLowerBound, wilson } from "./rates.js";

test("the interval is Wilson's", () => {
  expect(wilson(0, 10).low).toBe(0);
  expect(wilson(0, 10).high).toBeCloseTo(0.2775, 4);
  expect(wilson(5, 10).low).toBeCloseTo(0.2366, 4);
  expect(wilson(5, 10).high).toBeCloseTo(0.7634, 4);
  expect(wilson(10, 10).low).toBeCloseTo(0.7225, 4);
  expect(wilson(10, 10).high).toBeCloseTo(1, 9);
  expect(wilson(0, 0)).toEqual({ low: 0, high: 1 });
});

test("the bound is the exact one of Clopper and Pearson", () => {
  expect(rateLowerBound({ reproduced: 5, runs: 10 }, 0.025)).toBeCloseTo(0.1871, 4);
  // All of n: the n-th root of the error probability.
  expect(rateLowerBound({ reproduced: 10, runs: 10 }, 0.025)).toBeCloseTo(0.025 ** 0.1, 9);
  expect(rateLowerBound({ reproduced: 0, runs: 10 }, 0.025)).toBe(0);
  expect(rateLowerBound({ reproduced: 20, runs: 20_000 }, 0.025)).toBeCloseTo(0.000611, 5);
});

test("the required clean runs are the fewest that reach the error probability", () => {
  for (const [rate, errorChance] of [
    [0.3, 0.001],
    [0.01, 0.001],
    [0.9, 0.01],
  ] as const) {
    const runs = cleanRunsNeeded(rate, errorChance);
    expect(chanceOfMissing(rate, runs)).toBeLessThanOrEqual(errorChance);
    expect(chanceOfMissing(rate, runs - 1)).toBeGreaterThan(errorChance);
  }
  expect(cleanRunsNeeded(0, 0.01)).toBe(Infinity);
});
