// How many clean trials show that a failure is gone, and whether the stated confidence holds.
import { describe, expect, test } from "vitest";
import { createRandom, type Random } from "../../../common/index.js";
import { cases } from "../../../test/testing/cases.js";
import {
  cleanTrialsNeeded,
  confidenceAfter,
  isExactEnough,
  isGoodEnoughToKeep,
  measurementOf,
  passesFor,
} from "./measurement.js";
import type { Outcome } from "./outcome.js";

function runOf(end: Outcome["end"], ...trials: readonly (readonly string[])[]): Outcome {
  return { end, trials, seenAfterTrials: null, symptom: null, tookMs: 1, summary: "", report: null };
}
const trialsOf = (count: number, effects: readonly string[] = []) => Array.from({ length: count }, () => effects);

test.each([
  { failures: 5, trials: 5, clusters: 5, needed: { trials: 6, clusters: 6 } },
  { failures: 10, trials: 60, clusters: 11, needed: { trials: 43, clusters: 5 } },
  { failures: 0, trials: 60, clusters: 3, needed: { trials: Infinity, clusters: Infinity } },
])("$failures failures in $trials trials and $clusters clusters call for $needed", ({ needed, ...measured }) => {
  expect(cleanTrialsNeeded(measured)).toEqual(needed);
});

test("the needed trials give the confidence that a regression states, and half of them do not", () => {
  const measured = { failures: 10, trials: 60, clusters: 11, effects: [] };

  expect(confidenceAfter(cleanTrialsNeeded(measured), measured)).toBeGreaterThanOrEqual(0.95);
  expect(confidenceAfter({ trials: 21, clusters: 5 }, measured)).toBeLessThan(0.95);
  expect(confidenceAfter({ trials: 1_000, clusters: 1 }, measured)).toBeLessThan(0.8);
});

test("runs without a verdict, or with another failure, are no part of a measurement", () => {
  const runs = [runOf("failed", [], []), runOf("unknown", [], [], []), runOf("other", []), runOf("clean", [])];

  expect(measurementOf(runs)).toEqual({ failures: 1, trials: 3, clusters: 2, effects: [] });
});

test("a run that failed after the end of the final plan's loop counts as clean", () => {
  expect(measurementOf([runOf("failed", ...trialsOf(5))], 3)).toMatchObject({ failures: 0, trials: 3, clusters: 1 });
});

test("an effect is required if nearly all trials had it, and every failing one", () => {
  const usual = ["pause", "election", "kill"];
  const runs = [
    runOf("clean", ...trialsOf(8, usual), ["pause", "kill", "snapshot-transfer"]),
    runOf("failed", ["pause", "election"]),
  ];

  expect(measurementOf(runs)).toEqual({ failures: 1, trials: 9, clusters: 2, effects: ["pause", "election"] });
});

/** Draws the chance of each trial in one cluster, by the trial's number from 0. */
type Model = (random: Random) => (trial: number) => number;

function runOn(model: Model, passes: number, random: Random): Outcome {
  const chanceOf = model(random);
  const failing = trialsOf(passes).findIndex((_, trial) => random.chance(chanceOf(trial)));
  return failing < 0 ? runOf("clean", ...trialsOf(passes)) : runOf("failed", ...trialsOf(failing + 1));
}

const measuredPasses = 18;

/** Measures a bug as `minos ci add` does. */
function wholeMeasurementOf(model: Model, random: Random): readonly Outcome[] {
  const runs: Outcome[] = [];
  while (!isExactEnough(measurementOf(runs))) runs.push(runOn(model, measuredPasses, random));
  return runs;
}

/**
 * Measures a bug with four runs side by side, in a hunt whose time is over at the first moment at which `minos ci add` would keep the
 * rate. The runs that are still under way are lost. They are the longer ones, so the failure seems more frequent than it is.
 */
function cutShortMeasurementOf(model: Model, random: Random): readonly Outcome[] {
  const startAfter = (trialCount: number) => {
    const run = runOn(model, measuredPasses, random);
    return { run, endsAfterTrials: trialCount + run.trials.length };
  };

  const underWay = Array.from({ length: 4 }, () => startAfter(0));
  const ended: Outcome[] = [];
  while (!isGoodEnoughToKeep(measurementOf(ended))) {
    const first = underWay.reduce((earliest, next) =>
      next.endsAfterTrials < earliest.endsAfterTrials ? next : earliest,
    );
    ended.push(first.run);
    underWay[underWay.indexOf(first)] = startAfter(first.endsAfterTrials);
  }
  return ended;
}

/** Whether a bug that these runs have measured passes the trials of `minos ci`. */
function passesWithBug(model: Model, runs: readonly Outcome[], random: Random): boolean {
  const needed = cleanTrialsNeeded(measurementOf(runs));
  const passes = passesFor(needed, measuredPasses);
  const clusters = Math.max(needed.clusters, Math.ceil(needed.trials / passes));
  return trialsOf(clusters).every(() => runOn(model, passes, random).end === "clean");
}

describe.each<readonly [string, Model]>([
  ["comes in one trial of twelve", () => () => 1 / 12],
  ["comes in every second trial", () => () => 0.5],
  ["comes only in the first trial of a cluster", () => (trial) => (trial === 0 ? 0.4 : 0)],
  ["needs four earlier trials", () => (trial) => (trial >= 4 ? 0.7 : 0)],
  [
    "can come in only every third cluster",
    (random) => {
      const chance = random.chance(1 / 3) ? 0.6 : 0;
      return () => chance;
    },
  ],
])("a bug that %s is taken for fixed in fewer than 5 of 100 regressions", (_name, model) => {
  test.each([
    ["after a whole measurement", wholeMeasurementOf],
    ["after a measurement that the end of a hunt has cut short", cutShortMeasurementOf],
  ])("%s", (_, measure) => {
    const random = createRandom(1);
    const regressions = trialsOf(cases(200, 60));

    const passed = regressions.filter(() => passesWithBug(model, measure(model, random), random));

    expect(passed.length / regressions.length).toBeLessThan(0.05);
  });
});

test.each([
  ["seven failures in 17 trials are kept", { failures: 7, trials: 17, clusters: 7 }, true],
  ["four failures in four trials are kept", { failures: 4, trials: 4, clusters: 4 }, true],
  ["three failures in 20 trials are measured further", { failures: 3, trials: 20, clusters: 4 }, false],
  ["a find without a failure is measured", { failures: 0, trials: 0, clusters: 0 }, false],
])("when a regression is added, %s", (_, measured, isKept) => {
  expect(isGoodEnoughToKeep(measured)).toBe(isKept);
});
