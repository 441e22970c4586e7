// Finds the experiments in the folder of a run or of a regression, and repeats them for `minos replay`.
import { existsSync } from "node:fs";
import { basename, join } from "node:path";
import type { Experiment } from "../../../checker/index.js";
import type { Plan } from "../../../run/index.js";
import { experimentKindOf } from "../../extension.js";
import type { StoredRepro } from "../repro.js";
import { chosenFinds, kindToRepeat } from "./add-experiments.js";
import type { Outcome } from "./check.js";
import type { CiContext } from "./cluster-runs.js";
import { readExperimentRegression } from "./experiment-regression.js";
import { readRegression } from "./kinds.js";
import { repeatExperiments, type RepeatedExperiment } from "./repeat-experiments.js";

export type StoredExperiment = Pick<Experiment, "kind" | "design" | "title"> & Pick<RepeatedExperiment, "classes">;

/** Empty if the run has confirmed nothing by itself, or if the regression is of another kind. Throws UsageError. */
export function experimentsIn(repro: StoredRepro, find?: number): readonly StoredExperiment[] {
  const location = { name: basename(repro.path), folder: repro.path };
  const isRegression = existsSync(join(repro.path, "regression.json"));
  if (find !== undefined || !isRegression || experimentKindOf(readRegression(location).kind) === undefined)
    return chosenFinds(repro, find === undefined ? undefined : [find]).map((chosen) => ({
      ...chosen.experiment,
      classes: [chosen.class],
    }));

  // A replay shows the failure of a parked bug like any other.
  const { kind, design, title, classes } = readExperimentRegression(location);
  return [{ kind, design, title, classes }];
}

export async function replayExperiments(plan: Plan, all: readonly StoredExperiment[], context: CiContext) {
  const runs = Map.groupBy(all, (experiment) =>
    kindToRepeat(experiment.kind).repeatsAlone === true ? experiment : experiment.kind,
  );
  const replayed: (StoredExperiment & { readonly outcome: Outcome })[] = [];

  for (const experiments of runs.values()) {
    const kind = kindToRepeat(experiments[0]?.kind ?? "");
    const outcomes = await repeatExperiments({ kind, plan, experiments, knownBad: null }, context);
    for (const [index, experiment] of experiments.entries())
      replayed.push({ ...experiment, outcome: outcomes[index] ?? { kind: "skipped", why: "interrupted" } });
  }
  return replayed;
}
