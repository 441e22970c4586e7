// Regressions on a real cluster: the number of clean repeats.
import { expect, test } from "vitest";
import { cleanRepeatsFor } from "./real-regression.js";

test.each([
  [5, 5, 6],
  [5, 10, 18],
  [5, 20, 41],
  [0, 20, Infinity],
])("a bug that shows in %i of %i repeats is fixed after %s clean ones", (reproduced, runs, needed) => {
  expect(cleanRepeatsFor({ reproduced, runs })).toBe(needed);
});

test.each([0.05, 0.2, 0.5, 0.9])("a bug of the rate %s passes for fixed with a chance below 5 in 100", (rate) => {
  // Sums over each way in which the measurement can end: at 5 failures, or after 20 repeats.
  const passes = (reproduced: number, runs: number): number => (1 - rate) ** cleanRepeatsFor({ reproduced, runs });
  let going = [1, 0, 0, 0, 0];
  let sum = 0;
  for (let runs = 1; runs <= 20; runs += 1) {
    sum += (going[4] ?? 0) * rate * passes(5, runs);
    going = going.map((chance, reproduced, all) => chance * (1 - rate) + (all[reproduced - 1] ?? 0) * rate);
  }
  expect(going.reduce((total, chance, reproduced) => total + chance * passes(reproduced, 20), sum)).toBeLessThan(0.05);
});
