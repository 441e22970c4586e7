// Shows what is read of the runner's lag from a history, and when a run counts as starved.
import { expect, test } from "vitest";
import type { HistoryEvent, RunnerDetails } from "../../history/index.js";
import { measureRun, type MeasureId } from "./measure.js";
import { runnerLag } from "./runner-lag.js";
import { isStarved, runnerStrain, missedRequirements } from "./test-strength.js";
import { runnerEvent } from "../testing/small-run.js";

const lag = (detail: RunnerDetails["lag"]): HistoryEvent => runnerEvent(1, "lag", detail);

test("the worst lag, its percentile and the throttled time are read from the runner's events", () => {
  const starved = runnerEvent(1, "node-starved", { node: "n1", waited_ms: 999, ran_ms: 1 });
  const load = runnerEvent(1, "runner-load", {
    lag_p99_ms: 4.5,
    throttled_ms: 70,
    throttled_periods: 2,
    busy_share: 0.5,
  });
  expect(runnerLag([lag({ lag_ms: 120 }), starved, load, lag({ lag_ms: 130, worst: true })])).toEqual({
    worstMs: 130,
    p99Ms: 4.5,
    throttledMs: 70,
    busy: 0.5,
  });
});

test("the worst lag replaces a missing percentile", () => {
  expect(runnerLag([lag({ lag_ms: 120 })])).toEqual({ worstMs: 120, p99Ms: 120, throttledMs: null, busy: null });
  expect(runnerLag([])).toEqual({ worstMs: 0, p99Ms: 0, throttledMs: null, busy: null });
});

test("above a limit of the runner's a run is starved, and its sentence says how long its quota held it back", () => {
  const measure = (id: MeasureId, value: number, max?: number) =>
    measureRun(id, value, max === undefined ? null : { kind: "at-most", value: max });
  const held = measure("runner_throttled_ms", 70);
  const late = measure("runner_lag_p99_ms", 5, 4);
  expect(isStarved([late])).toBe(true);
  expect(isStarved([measure("runner_lag_p99_ms", 4, 4), measure("runner_lag_ms", 9), held])).toBe(false);
  expect(isStarved([measure("info_share", 5, 4)])).toBe(false);
  expect(runnerStrain([measure("runner_lag_ms", 1, 4), measure("runner_lag_p99_ms", 0.1, 0.2), held])).toBe(0.5);
  expect(missedRequirements([late, held])).toMatchObject([
    {
      code: "starved",
      message: "p99 of the runner's lag: 5 ms, above the limit of 4; its processor quota held it back for 70 ms",
    },
  ]);
  expect(missedRequirements([late])).toMatchObject([
    { code: "starved", message: "p99 of the runner's lag: 5 ms, above the limit of 4" },
  ]);
});
