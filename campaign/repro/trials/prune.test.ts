// Tests which faults are left of a find's trials, and when they begin.
import { describe, expect, test } from "vitest";
import { trialsOfList, type Step, type Trial } from "../../../nemesis/index.js";
import { flatFaultsOf } from "../../../test/testing/schedules.js";
import { simulatedFind } from "../../testing/simulated-find.js";
import { plannedFaults } from "./find.js";
import { prunedTrials } from "./prune.js";

const pause: Step = { kind: "pause", target: { by: "all" }, for_ms: 1_000 };
const kill: Step = { ...pause, kind: "kill" };
const duties = { required: true, may_miss: true };

/** Keeps the faults with these indexes. In the recorded run, the first began after 50 s, and each further one 2 s later. */
function pruned(trials: readonly Trial[], indexes: readonly number[], { keepsTimes = false, changes = {} } = {}) {
  const plan = { ...simulatedFind.plan, nemesis: { name: "schedule", type: "trials", options: {}, trials } as const };
  const kept = plannedFaults(plan)
    .filter(({ index }) => indexes.includes(index))
    .map((planned) => ({
      ...planned,
      fault: { ...planned.fault, ...changes },
      startNs: (50 + 2 * planned.index) * 1e9,
    }));
  return prunedTrials({ ...simulatedFind, plan }, kept, keepsTimes);
}

const startsMsOf = (trials: readonly Trial[]) => flatFaultsOf({ type: "trials", trials }).map(({ at_ms }) => at_ms);

describe("trials with fixed times", () => {
  const trials = trialsOfList([
    { ...pause, at_ms: 30_000 },
    { ...pause, at_ms: 30_400 },
    { ...pause, at_ms: 60_000, series: "s" },
    { ...pause, at_ms: 69_000, series: "s" },
  ]);

  test("move to the start, but faults that overlap keep their distances", () => {
    expect(startsMsOf(pruned(trials, [0, 1, 2, 3]))).toEqual([2_000, 2_400, 6_600, 10_800]);
  });

  test("stay where they were planned if they keep their times, also without their first faults", () => {
    expect(startsMsOf(pruned(trials, [1, 3], { keepsTimes: true }))).toEqual([30_400, 69_000]);
  });
});

describe("spaced trials", () => {
  const steps = [
    { ...pause, series: "s" },
    { ...kill, series: "s", start_ms: 1_500 },
  ];
  const first: Trial = { family: "kill", gap_ms: 2_000, sequences: [{ steps: [kill] }] };
  const second: Trial = { family: "flapping", gap_ms: 2_500, sequences: [{ steps }] };

  test("keep their gaps, their offsets and their series", () => {
    expect(pruned([first, second], [1, 2])).toEqual([{ ...second, ...duties }]);
  });

  test("begin when they did in the recorded run if they keep their times", () => {
    expect(startsMsOf(pruned([first, second], [0, 1], { keepsTimes: true }))).toEqual([50_000, 52_000]);
  });

  test("do not wait once more for the offset of a fault whose predecessor was removed", () => {
    expect(startsMsOf(pruned([first, second], [2], { keepsTimes: true }))).toEqual([54_000]);
  });
});

describe("back-to-back trials", () => {
  const lateKill = { ...kill, start_ms: 300 };
  const trial: Trial = {
    family: "churn",
    background: [pause],
    sequences: [{ steps: [kill] }, { exact: true, idle_ms: 200, steps: [{ ...pause, start_ms: 0 }, lateKill] }],
  };

  test("lose the background and the sequences of which nothing is kept, and the time limit drops none", () => {
    expect(pruned([trial, trial], [3])).toEqual([
      { family: "churn", ...duties, sequences: [{ exact: true, idle_ms: 200, steps: [lateKill] }] },
    ]);
  });

  test("are unchanged if all their faults are kept", () => {
    expect(pruned([trial], [0, 1, 2, 3])).toEqual([{ ...trial, ...duties }]);
  });

  test("begin each sequence when it began in the recorded run if they keep their times", () => {
    expect(startsMsOf(pruned([trial], [1, 2], { keepsTimes: true }))).toEqual([52_000, 54_000]);
  });

  test("have each fault as it was injected, and not as it was planned", () => {
    const changes = { for_ms: 77, start_ms: 600 };
    expect(pruned([trial], [3], { changes })).toMatchObject([{ sequences: [{ steps: [changes] }] }]);
  });
});

test("a fault still stops the load when the other faults are gone", () => {
  const last = { ...kill, stops_load: true };

  const [trial] = pruned([{ family: "a", sequences: [{ steps: [pause] }, { steps: [pause, last] }] }], [2]);

  expect(trial?.sequences).toEqual([{ steps: [last] }]);
});
