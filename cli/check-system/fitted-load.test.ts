import { expect, test } from "vitest";
import { fittedRatePerS } from "./fitted-load.js";

const effectsEvery = (gapS: number, fromS = 0): number[] =>
  Array.from({ length: 50 }, (_, index) => (fromS + index * gapS) * 1e9);

test.each([
  ["a slow worker gets less than it can do", effectsEvery(0.1), 7],
  ["a slow start does not lower the rate", [0, ...effectsEvery(0.1, 20)], 7],
  ["an application that works late, but in one batch, gets the full rate", effectsEvery(0.001, 10), 50],
  ["even the slowest one gets enough requests for a fault to meet some", effectsEvery(2), 3],
  ["without effects, the rate stays", [], 50],
])("%s", (_, timesNs, ratePerS) => {
  expect(fittedRatePerS(timesNs, 50)).toBe(ratePerS);
});
