// The trials of `minos ci`, in order: regressions, canary, fixed seeds, and the commit's seeds.
import { join } from "node:path";
import { subjectOf, systemNamed } from "../../plan/index.js";
import { usualLoad, type HuntBase } from "../hunt/hunt-plan.js";
import { canaryTrials } from "./canary-trials.js";
import { performCampaignRegression } from "./campaign-regression.js";
import type { CiSurroundings } from "./cluster-runs.js";
import { performPerformance } from "./performance-regression.js";
import type { Regression } from "./regressions.js";
import { performRepeats } from "./repeats-regression.js";
import { performSchedule } from "./schedule-regression.js";
import { commitSeedsTrial, fixedSeedsTrial } from "./seed-trials.js";
import type { Outcome, Part, Trial } from "./trial.js";

export function regressionTrial(regression: Regression, surroundings: CiSurroundings): Trial {
  const { name, title, folder, took_ms: needMs } = regression;
  return {
    part: "regressions",
    name,
    title,
    file: join(folder, "regression.json"),
    needMs,
    lacksKnownBad: regression.kind === "repeats",
    perform: () => performRegression(regression, surroundings),
  };
}

/** Performs a regression. A rejection means that Minos failed, not the system. */
export function performRegression(regression: Regression, surroundings: CiSurroundings): Promise<Outcome> {
  switch (regression.kind) {
    case "schedule":
      return performSchedule(regression);
    case "campaign":
      return performCampaignRegression(regression, surroundings);
    case "repeats":
      return performRepeats(regression, surroundings);
    case "performance":
      return performPerformance(regression, surroundings);
  }
}

export interface TrialChoice {
  readonly regressions: readonly Regression[];
  readonly parts: readonly Part[];
  /** Decides the last seeds; null: the system's build does. */
  readonly commit: string | null;
}

export async function trialsOf(choice: TrialChoice, surroundings: CiSurroundings): Promise<readonly Trial[]> {
  const { regressions, commit } = choice;
  const { signal } = surroundings;
  const names = new Set(regressions.flatMap((one) => (one.kind === "schedule" ? [one.replay.plan.system] : [])));
  const bases: HuntBase[] = [];
  for (const name of names) {
    const system = await systemNamed(name);
    const deterministic = await system.deterministic?.();
    if (deterministic !== undefined) bases.push({ system, deterministic, ...usualLoad });
  }
  const simulated = bases.flatMap((base, place) => {
    const seedsOf = commit ?? `build ${base.system.buildHash ?? "without a hash"}`;
    const last = commitSeedsTrial(base, seedsOf, 1 / (bases.length - place), signal);
    const suffix = names.size === 1 ? "" : ` of ${subjectOf({ system: base.system.name })}`;
    return [...canaryTrials(base), fixedSeedsTrial(base, signal), last].map((one) => ({
      ...one,
      name: one.name + suffix,
    }));
  });
  const all = [...regressions.map((one) => regressionTrial(one, surroundings)), ...simulated];
  return choice.parts.flatMap((wanted) => all.filter(({ part }) => part === wanted));
}
