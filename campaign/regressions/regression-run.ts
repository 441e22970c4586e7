// The trials of `minos ci`, in order: regressions, canary, fixed seeds, and the commit's seeds.
import { join } from "node:path";
import { canaryTrials } from "./canary-trials.js";
import { performCampaignRegression } from "./campaign-regression.js";
import { performPerformance } from "./performance-regression.js";
import type { Regression } from "./regressions.js";
import { performSchedule } from "./schedule-regression.js";
import { commitSeedsTrial, fixedSeedsTrial, simulatedSystems, type SimulatedSystem } from "./seed-trials.js";
import { parts, type Outcome, type Part, type Trial } from "./trial.js";

/** What runs on real clusters need. */
export interface CiSurroundings {
  /** The `minos` program's file: each run is a process of its own. */
  readonly program: string;
  readonly storeRoot: string;
  readonly signal: AbortSignal;
}

export function regressionTrial(regression: Regression, surroundings: CiSurroundings): Trial {
  const { name, title, folder, took_ms: needMs } = regression;
  return {
    part: "regressions",
    name,
    title,
    file: join(folder, "regression.json"),
    needMs,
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
  const systems = await simulatedSystems([...names]);
  const all: Readonly<Record<Part, readonly Trial[]>> = {
    regressions: regressions.map((one) => regressionTrial(one, surroundings)),
    canary: systems.flatMap((system) => canaryTrials(system)),
    "fixed seeds": systems.map((system) => fixedSeedsTrial(system, signal)),
    "seeds of this commit": systems.map((system, place) =>
      commitSeedsTrial(system, commit ?? buildOf(system), 1 / (systems.length - place), signal),
    ),
  };
  return parts.filter((part) => choice.parts.includes(part)).flatMap((part) => all[part]);
}

const buildOf = ({ system }: SimulatedSystem): string => `build ${system.buildHash ?? "without a hash"}`;
