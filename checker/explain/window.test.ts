// Which trials fit a violation. The faults of trial N last from 10 N to 10 N + 2 seconds.
import { expect, test } from "vitest";
import { History, type HistoryEvent } from "../../history/index.js";
import type { FaultSpan } from "../common/faults.js";
import { systemViolation, windowSince, type CauseWindow } from "../common/verdict.js";
import { CauseWindows } from "./window.js";

const numbers = [1, 2, 3, 4];
const begins = numbers.map((trial): HistoryEvent => ({
  type: "runner",
  time: trial * 10e9,
  what: "trial-begin",
  detail: { trial, family: "churn" },
}));
const history = History.of([...begins, { type: "phase", time: 90e9, phase: "end" }]);
const faults = numbers.map(
  (trial) => ({ trial, requested: trial * 10e9, confirmedOff: trial * 10e9 + 2e9 }) as FaultSpan,
);

const between = (fromS: number, toS: number): CauseWindow => ({
  fromNs: fromS * 1e9,
  likelyNs: fromS * 1e9,
  toNs: toS * 1e9,
});

test.each<readonly [string, CauseWindow | undefined, number | undefined, readonly number[]]>([
  ["the trials after the window are innocent, although the violation was certain only later", between(11, 13), 1, [1]],
  ["a trial that was over before the first operation is innocent", between(19, 23), 2, [2]],
  ["the last trial before a window without faults may have had a late effect", between(24, 25), 2, [2]],
  ["damage before the first fault is blamed on no trial", between(1, 2), undefined, []],
  ["all trials after a write that nobody has looked for fit", windowSince(19e9), 2, [2, 3, 4]],
  ["a crash points to the last trial, and clears no earlier one", undefined, 3, [1, 2, 3]],
])("%s", (_, window, best, fitting) => {
  const violation = { ...systemViolation("crash", "crash", "exited", 35e9, "n1 exited."), ...(window && { window }) };

  const placed = new CauseWindows(history, faults).place(violation);

  expect(placed.trial?.trial).toBe(best);
  expect((placed.window?.trials ?? []).map(({ trial }) => trial)).toEqual(fitting);
});
