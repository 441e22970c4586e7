// Starts a run. All results go to its directory, so it can be judged even if this process dies.
import type { Verdict } from "../checker/index.js";
import type { Cluster, ClusterOptions, System } from "../cluster/index.js";
import { messageOf } from "../history/index.js";
import type { Plan } from "./plan.js";
import type { Provenance } from "../plan/resolve-plan.js";
import { createRunDirectory, writeJson, type RunDirectory } from "./stored-runs/store.js";
import type { Coverage } from "./coverage.js";
import { describeEnvironment } from "./environment.js";
import { watchMachine, type MachineLoad } from "./machine-load.js";
import type { RunObserver } from "./progress.js";
import type { FrozenReport } from "./real/freeze.js";
import { realRun } from "./real/real-run.js";
import { simulatedRun } from "./simulated/simulated-run.js";
import { trimData } from "./trim-data.js";

export interface RunInput {
  readonly plan: Plan;
  readonly provenance: Provenance;
  readonly system: System;
  /** Not called for a run in virtual time. */
  readonly createCluster: (options: ClusterOptions) => Cluster;
  readonly storeRoot: string;
  readonly observer: RunObserver;
  /** Aborted by Ctrl-C: heal, stop, save, judge what there is. */
  readonly signal: AbortSignal;
  /** The command that repeats this run; null: derive it from the plan. */
  readonly rerun: string | null;
  /** On a violation, freeze all nodes for this long after copying their data; null: end the run. */
  readonly freezeForMs?: number | null;
}

export interface RunResult {
  readonly directory: RunDirectory;
  readonly verdict: Verdict;
  readonly bootMs: number;
  readonly teardownMs: number;
  /** What teardown could not remove. */
  readonly leftBehind: readonly string[];
  /** Which faults struck which operations. */
  readonly coverage: Coverage;
  /** Set if a violation froze the cluster. */
  readonly frozen?: FrozenReport | null;
}

/** A run that has its directory and nothing else yet. */
export interface BegunRun {
  readonly id: string;
  readonly directory: RunDirectory;
  readonly startedAt: Date;
}

export function runIdOf(directory: RunDirectory, seed: number): string {
  const stamp = directory.path.split(/[/\\]/).at(-1) ?? "";
  return `${stamp.toLowerCase().replaceAll(/[^a-z0-9]/g, "")}-${seed.toString(36)}-${process.pid.toString(36)}`;
}

/** Runs a plan to its verdict. Rejects with ClusterError if the machine cannot run it. */
export async function run(input: RunInput): Promise<RunResult & { readonly machine: MachineLoad }> {
  const { plan, system, provenance, observer } = input;
  const startedAt = new Date();
  const directory = createRunDirectory(input.storeRoot, plan.name, startedAt);
  const id = runIdOf(directory, plan.seed);
  writeJson(directory.planFile, plan);
  writeJson(directory.environmentFile, describeEnvironment(system, null, provenance));
  observer.note(`run ${id} in ${directory.path}`);
  const perform = plan.on === "simulation" ? simulatedRun : realRun;
  const loadSoFar = watchMachine();
  const result = await perform(input, { id, directory, startedAt });
  const machine = loadSoFar();
  if (result.verdict.valid === true) await trimData(directory.path, system.filesToCollect);
  try {
    writeJson(directory.machineFile, machine, { durable: false });
  } catch (error) {
    // A full disk must not cost the verdict.
    observer.note(`the machine's load was not stored: ${messageOf(error)}`);
  }
  return { ...result, machine };
}
