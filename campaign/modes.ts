// The mode of runs on real nodes, and the way to the mode of any plan. `extension.ts` says what a mode is.
import { removeFolderOfRuns, scratchFolder, type System } from "../cluster/index.js";
import { storedTest } from "../plan/index.js";
import { run, type Plan, type SystemWithParts } from "../run/index.js";
import type { RunResult } from "./batch/threads.js";
import { modesOfExtensions, type Mode } from "./extension.js";
import { measureReal } from "./repro/regressions/cluster-runs.js";
import { draftRepeats, repeatsKind } from "./repro/regressions/repeats-kind.js";

const realMode: Mode = {
  takes: () => true,
  runnerOf:
    async (system, signal) =>
    ({ plan }) =>
      runOnRealCluster(plan, system, signal),
  regressionKinds: [repeatsKind],
  draftRegression: draftRepeats,
  meter: { isExact: false, band: 0.25, measure: measureReal },
};

/** All modes. The real one comes last, because it takes every backend. */
export const modes = (): readonly Mode[] => [...modesOfExtensions(), realMode];

export const modeOf = ({ on }: Pick<Plan, "on">, system?: SystemWithParts): Mode =>
  modes().find((mode) => mode.takes(on, system)) ?? realMode;

async function runOnRealCluster(plan: Plan, system: System, signal: AbortSignal): Promise<RunResult> {
  const resultsFolder = scratchFolder("run");
  try {
    const { verdict, reached } = await run(storedTest(plan, system), { results: resultsFolder, signal });
    return { verdict, reached };
  } finally {
    removeFolderOfRuns(resultsFolder);
  }
}
