// A regression without a known-bad build: its number of clean repeats.
import { expect, test } from "vitest";
import { cleanRepeatsFor } from "./repeats-regression.js";

test.each([
  [5, 5, 6],
  [5, 10, 18],
  [5, 20, 41],
  [0, 20, Infinity],
])("a bug that shows in %i of %i repeats is fixed after %s clean ones", (shown, runs, needed) => {
  expect(cleanRepeatsFor({ shown, runs })).toBe(needed);
});

test.each([0.05, 0.2, 0.5, 0.9])("a bug of the rate %s passes for fixed with a chance below 5 in 100", (rate) => {
  // Sums over each way in which the measurement can end: at 5 failures, or after 20 repeats.
  const passes = (shown: number, runs: number): number => (1 - rate) ** cleanRepeatsFor({ shown, runs });
  let [going, sum] = [[1, 0, 0, 0, 0], 0];
  for (let runs = 1; runs <= 20; runs += 1) {
    sum += (going[4] ?? 0) * rate * passes(5, runs);
    going = going.map((chance, shown, all) => chance * (1 - rate) + (all[shown - 1] ?? 0) * rate);
  }
  expect(going.reduce((total, chance, shown) => total + chance * passes(shown, 20), sum)).toBeLessThan(0.05);
});
