// When the end of a run is cut short. The clock of these tests fires each timer at once.
import { expect, test } from "vitest";
import type { HistoryEvent } from "../../history/index.js";
import { limitEndAfterViolation } from "./end-after-violation.js";
import { Recording } from "./recording.js";

test.each([
  ["a run without a violation gets all its time to settle", "none", 1_000, null],
  ["a run with a violation is ended twelve seconds after its heal", "new", 1_000, 12],
  ["a run whose violation may be a known bug gets all its time too", "known", 1_000, null],
  ["a system with slow elections gets the time for four of them", "new", 6_000, 24],
])("%s", (_, violation, electionTimeoutMs, expectedS) => {
  const recording = new Recording(() => undefined);
  if (violation !== "none") recording.cut({ reason: "a violation was seen", cause: "violation" });
  let endedAfterS: number | null = null;
  const at = (dueNs: number, act: () => void) => {
    act();
    if (recording.brokenOff !== null) endedAfterS = dueNs / 1e9;
    return () => undefined;
  };
  const subscribe = (listener: (event: HistoryEvent) => void) => {
    listener({ type: "phase", phase: "quiet", time: 0 });
    return () => undefined;
  };

  limitEndAfterViolation({
    recorder: { subscribe },
    recording,
    driver: { now: () => 0, at },
    electionTimeoutMs,
    mayBeAccepted: () => violation === "known",
  });

  expect(endedAfterS).toBe(expectedS);
});
