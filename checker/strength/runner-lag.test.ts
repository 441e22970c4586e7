// Shows what is read of the runner's lag from a history, what the median latency is, and when a run
// counts as starved.
import { expect, test } from "vitest";
import { History, type HistoryEvent, type JsonValue } from "../../history/index.js";
import { boundOf, measureRun, type MeasureId } from "../common/measure.js";
import { isStarved, medianLatencyMs, runnerLag, runnerStrain } from "./runner-lag.js";
import { weaknesses } from "./test-strength.js";

const ms = 1_000_000;
const lag = (detail: JsonValue): HistoryEvent => ({ type: "runner", time: 1, what: "lag", detail });

test("the worst lag, its percentile and the throttled time are read from any lag event", () => {
  const note: HistoryEvent = { type: "runner", time: 1, what: "note", detail: { lag_ms: 999 } };
  const load = lag({ lag_p99_ms: 4.5, throttled_ms: 70, throttled_periods: 2, busy_share: 0.5 });
  expect(runnerLag([lag({ lag_ms: 120 }), note, load, lag({ lag_ms: 130, worst: true })])).toEqual({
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

test("latency counts from when an operation was due, and only answers count", () => {
  const answered = (process: number, dueMs: number, callMs: number, returnMs: number | null): HistoryEvent[] => {
    const about = { process, function: "get", key: "k" };
    const node = { thread: process, node: "n1", input: null, intended: dueMs * ms };
    const call: HistoryEvent = { type: "invoke", time: callMs * ms, ...about, ...node };
    if (returnMs === null) return [call];
    return [call, { type: "ok", time: returnMs * ms, ...about, output: null }];
  };
  const events = [
    ...answered(0, 0, 8, 10),
    ...answered(1, 20, 20, 23),
    ...answered(2, 30, 30, null),
    ...answered(3, 40, 42, 46),
  ];
  // 10, 3 and 6 ms.
  expect(medianLatencyMs(History.of(events))).toBe(6);
  expect(medianLatencyMs(new History())).toBe(0);
});

test("above a limit of the runner's a run is starved, and its sentence says how long its quota held it back", () => {
  const measure = (id: MeasureId, value: number, most?: number) => measureRun(id, value, boundOf("at-most", most));
  const held = measure("runner_throttled_ms", 70);
  const late = measure("runner_lag_p99_ms", 5, 4);
  expect(isStarved([late])).toBe(true);
  expect(isStarved([measure("runner_lag_p99_ms", 4, 4), measure("runner_lag_ms", 9), held])).toBe(false);
  expect(isStarved([measure("info_share", 5, 4)])).toBe(false);
  expect(runnerStrain([measure("runner_lag_ms", 1, 4), measure("runner_lag_share", 0.1, 0.2), held])).toBe(0.5);
  expect(weaknesses([late, held])).toMatchObject([
    {
      code: "starved",
      sentence: "p99 of the runner's lag: 5 ms, above the limit of 4; its processor quota held it back for 70 ms",
    },
  ]);
  expect(weaknesses([late])).toMatchObject([
    { code: "starved", sentence: "p99 of the runner's lag: 5 ms, above the limit of 4" },
  ]);
});
