// Shows how the behaviours of earlier runs move the weights of two families. The results are made up.
import { expect, test } from "vitest";
import { countTransitions } from "../../nemesis/index.js";
import { weightedByNovelty } from "./novelty.js";

const families = [
  { name: "churn", weight: 8 },
  { name: "starts", weight: 2 },
];

/** A run with a single trial. */
function runOf(family: string, behaviours: readonly number[], durationMs = 30_000) {
  const trials = [{ trial: 1, family, begin_ns: 0, confirmed: true, behaviours }];
  return { duration_ms: durationMs, reached: { trials, workloads: [], transitions: countTransitions([]) } };
}

function weightsAfter(minutes: number, ...results: ReturnType<typeof runOf>[]) {
  const [churn = 0, starts = 0] = weightedByNovelty(families, results, minutes * 60_000).map(({ weight }) => weight);
  return { churn, starts };
}

test("a young hunt keeps the fixed weights", () => {
  expect(weightsAfter(2, runOf("churn", []), runOf("starts", [1, 2]))).toEqual({ churn: 8, starts: 2 });
});

test("a family with rare behaviours overtakes a heavier one that repeats itself, which keeps a part of its weight", () => {
  const { churn, starts } = weightsAfter(10, runOf("churn", [1, 2]), runOf("churn", [1, 2]), runOf("starts", [3]));

  expect(starts).toBeGreaterThan(churn);
  expect(churn).toBeGreaterThan(2);
  expect(churn + starts).toBeCloseTo(10);
});

test("a behaviour stops counting once a second run has shown it", () => {
  expect(weightsAfter(10, runOf("starts", [3]), runOf("churn", [3]))).toEqual({ churn: 8, starts: 2 });
});

test("a family that needs more time for the same news gets less weight", () => {
  const startsWith = (durationMs: number): number =>
    weightsAfter(10, runOf("churn", [1]), runOf("starts", [2], durationMs)).starts;

  expect(startsWith(90_000)).toBeLessThan(startsWith(10_000));
});
