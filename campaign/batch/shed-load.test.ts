// What becomes of a run whose second trial has shed its load.
import { expect, test } from "vitest";
import { isStarved } from "./parallel.js";
import type { RunSummary } from "./run-summary.js";
import { requireFullLoad } from "./shed-load.js";

const runWith = (valid: boolean, trials: readonly object[]): RunSummary =>
  ({ valid, exit_code: valid ? 0 : 1, duration_ms: 1, summary: "", reached: { trials } }) as never;
const trials = [{ trial: 1 }, { trial: 2, shed_load: true }];

test("a valid run without its full load is starved, and so is no evidence for a fix", () => {
  expect(isStarved(requireFullLoad(runWith(true, trials)))).toBe(true);
});

test("a violation counts although the load was shed", () => {
  expect(requireFullLoad(runWith(false, trials)).valid).toBe(false);
});

test("a run with its full load stays valid", () => {
  expect(requireFullLoad(runWith(true, trials.slice(0, 1))).valid).toBe(true);
});
