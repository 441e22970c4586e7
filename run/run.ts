// Runs a test. All results go to its directory, so it can be judged even if this process dies.
import type { Verdict } from "../checker/index.js";
import { messageOf } from "../history/index.js";
import { quoted } from "./command-line.js";
import type { Plan } from "./plan.js";
import { createRunDirectory, writeJson, type RunDirectory } from "./stored-runs/store.js";
import type { Coverage } from "./coverage.js";
import { describeEnvironment, type Provenance } from "./environment.js";
import { untilInterrupted } from "./interrupt.js";
import { watchMachine, type MachineLoad } from "./machine-load.js";
import { prepare } from "./prepare.js";
import { silentObserver, type RunObserver } from "./progress.js";
import type { FrozenReport } from "./real/freeze.js";
import { realRun } from "./real/real-run.js";
import { simulatedRun } from "./simulated/simulated-run.js";
import type { PreparedTest, Test } from "./test.js";
import { trimData } from "./trim-data.js";

export interface RunOptions {
  /** The folder below which the run gets its own. Default: `store`. */
  readonly store?: string;
  /** Ends the run early: it heals, stops its nodes, and judges what there is. Default: Ctrl-C. */
  readonly signal?: AbortSignal;
  /** Gets notes and progress. Default: the run prints nothing. */
  readonly observer?: RunObserver;
  /** On a violation, freeze all nodes for this long after copying their data. Default: end the run. */
  readonly freezeForMs?: number | null;
  /** Where each value of the plan came from, for environment.json. */
  readonly provenance?: Provenance;
  /** The command that the report shows to repeat the run. Default: `minos run --plan FILE`. */
  readonly rerun?: (planFile: string) => string;
}

export type RunInput = PreparedTest & Required<RunOptions>;

export interface Run extends RunResult {
  /** The complete plan, with the seed and the drawn faults. */
  readonly plan: Plan;
  /** The path of the HTML report. */
  readonly report: string;
  /** How busy the machine was meanwhile. */
  readonly machine: MachineLoad;
}

export interface RunResult {
  /** The run's folder is `directory.path`. The other fields are the paths of its files. */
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

/**
 * Runs a test to its verdict, and stores the history and the report in a folder of their own.
 * A violation is a verdict, not an error. Rejects with UsageError before anything starts if the test
 * cannot run, and with ClusterError if the machine fails. It always stops its nodes.
 */
export async function run(test: Test | PreparedTest, options: RunOptions = {}): Promise<Run> {
  if (options.signal === undefined) return untilInterrupted((signal) => run(test, { ...options, signal }));
  const input: RunInput = {
    ...("plan" in test ? test : await prepare(test)),
    store: options.store ?? "store",
    signal: options.signal,
    observer: options.observer ?? silentObserver,
    freezeForMs: options.freezeForMs ?? null,
    provenance: options.provenance ?? {},
    rerun: options.rerun ?? ((planFile) => `minos run --plan ${quoted(planFile)}`),
  };
  const { plan, system, provenance, observer } = input;
  const startedAt = new Date();
  const directory = createRunDirectory(input.store, plan.name, startedAt);
  const id = runIdOf(directory, plan.seed);
  writeJson(directory.planFile, plan);
  writeJson(directory.environmentFile, describeEnvironment(input, null, provenance));
  observer.note(`run ${id} in ${directory.path}`);
  const perform = input.on.isVirtual === true ? simulatedRun : realRun;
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
  return { ...result, plan, report: directory.reportFile, machine };
}
