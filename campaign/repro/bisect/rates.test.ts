// Shows the statistics on values that are known from elsewhere.
import { expect, test } from "vitest";
import { chanceOfSilence, silenceNeeded, surelyAtLeast, wilson } from "./rates.js";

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
  expect(surelyAtLeast({ shown: 5, runs: 10 }, 0.025)).toBeCloseTo(0.1871, 4);
  // All of n: the n-th root of the doubt.
  expect(surelyAtLeast({ shown: 10, runs: 10 }, 0.025)).toBeCloseTo(0.025 ** 0.1, 9);
  expect(surelyAtLeast({ shown: 0, runs: 10 }, 0.025)).toBe(0);
  expect(surelyAtLeast({ shown: 20, runs: 20_000 }, 0.025)).toBeCloseTo(0.000611, 5);
});

test("the required silent runs are the fewest that reach the error probability", () => {
  for (const [rate, doubt] of [
    [0.3, 0.001],
    [0.01, 0.001],
    [0.9, 0.01],
  ] as const) {
    const runs = silenceNeeded(rate, doubt);
    expect(chanceOfSilence(rate, runs)).toBeLessThanOrEqual(doubt);
    expect(chanceOfSilence(rate, runs - 1)).toBeGreaterThan(doubt);
  }
  expect(silenceNeeded(0, 0.01)).toBe(Infinity);
});
