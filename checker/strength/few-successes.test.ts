// Tests the warning for runs. Recorded histories have their cases in extensions/formats/tests/recorded-histories.test.ts.
import { expect, test } from "vitest";
import { faultSpans } from "../common/faults.js";
import { failing, judged, run } from "../testing/changed-runs.js";

const faults = faultSpans(run.events);
const isUnderFault = (timeNs: number): boolean =>
  faults.some(({ confirmedOn, healRequested }) => (confirmedOn ?? Infinity) < timeNs && timeNs <= (healRequested ?? 0));

test("a run in which every operation under its faults failed says so", () => {
  const refusing = failing(
    ({ time }) => isUnderFault(time),
    () => "no leader",
  );

  expect(judged(refusing).warnings.join()).toContain("says little about the system under faults");
});

test("a run that served under its faults gets no such warning", () => {
  expect(judged({}).warnings.join()).not.toContain("says little");
});
