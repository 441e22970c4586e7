// Shows that a run's progress fits a terminal of 80 columns, however much is broken at a time.
import { expect, test } from "vitest";
import { progressLine, type Progress } from "./progress.js";

const progress: Progress = {
  phase: "load",
  elapsedMs: 5_700,
  timeLimitMs: 60_000,
  ok: 12_850,
  fail: 380,
  info: 17,
  active: [],
  faultsConfirmed: 1,
  faultsPlanned: 15,
};

const stage = "confirmed-on" as const;

test("shows the time, the operations and the active faults, with targets if they fit", () => {
  expect(progressLine(progress)).toBe("6 of 60 s  13,247 operations (12,850 ok)  1 of 15 faults");
  expect(progressLine({ ...progress, active: [{ kind: "kill", stage, targets: ["n3"] }] })).toMatch(/ {2}now kill n3$/);
  const links = [
    { kind: "latency", stage, targets: ["n1>n2", "n2>n1", "n1>n3", "n3>n1"] },
    { kind: "kill", stage, targets: ["n6"] },
  ];
  expect(progressLine({ ...progress, active: links })).toMatch(/ {2}now latency, kill$/);
  const many = Array.from({ length: 12 }, () => ({ kind: "partition", stage, targets: ["n1>n2"] }));
  expect(progressLine({ ...progress, active: many })).toMatch(/ {2}now 12 faults$/);
});

test("shows that a fault is over, and only its node is not back yet", () => {
  const active = [{ kind: "kill", stage: "heal-requested", targets: ["n3"] }] as const;

  expect(progressLine({ ...progress, active })).toMatch(/ {2}healing kill n3$/);
});

test.for([
  ["quiet", "41 s, recovering  "],
  ["final-read", "41 s, final reads  "],
] as const)("after the time limit, the line of the phase %s says what the run waits for", ([phase, start]) => {
  expect(progressLine({ ...progress, phase, elapsedMs: 41_000 })).toContain(start);
});

test("no line is longer than 79 characters", () => {
  const lines = [1, 5, 40].map((count) =>
    progressLine({
      ...progress,
      phase: "quiet",
      ok: 123_456_789,
      elapsedMs: 7_200_000,
      active: Array.from({ length: count }, () => ({ kind: "packet-loss", stage, targets: ["n1", "n2", "n3"] })),
    }),
  );
  expect(Math.max(...lines.map((line) => line.length))).toBeLessThan(80);
});
