// Lets an extension confirm the failure of an ordinary run by its own experiments, before any fault is shrunk. Hunts, `minos shrink`
// and `minos ci add` all try that first. If no experiment repeats the failure, they go on with the faults (shrink-run.ts).
//
// The result is kept in the run's folder, so the experiments are made only once, and a regression can still be added after the fix.
import { existsSync, mkdirSync, realpathSync } from "node:fs";
import { dirname, join, relative, resolve } from "node:path";
import * as v from "valibot";
import { confirmedAmong, type Experiment } from "../../checker/index.js";
import { orElse, orUsageError, UsageError } from "../../common/index.js";
import { confirmationFileName, confirmationOf } from "../../reports/index.js";
import { jsonLines, readJson, runDirectoryAt, writeJson, writeText } from "../../run/index.js";
import { batch } from "../batch/batch.js";
import type { RunSummary, SeenViolation } from "../batch/run-summary.js";
import { experimentKinds, type ExperimentKind, type PlanFields } from "../extension.js";
import { rebuildReport } from "../rebuild-report.js";
import { readRepro } from "./repro.js";
import { argsOfRepeats, type ShrinkRunOptions } from "./shrink-run.js";
import type { Find } from "./trials/find.js";
import { shrinkFolderOf } from "./trials/journal.js";
import { withPlanFile } from "./trials/repeater.js";

export interface ByExperimentOptions extends Pick<
  ShrinkRunOptions,
  "executable" | "signal" | "cluster" | "knownBugs" | "room" | "cutOff"
> {
  /** Called before the first run, with the `task` of the confirmer. */
  onExperiments?(task: string): void;
}

/** A run that has confirmed its violation by an experiment. */
export interface ConfirmingRun {
  readonly folder: string;
  readonly experiment: Experiment;
  readonly violation: SeenViolation;
}

export interface ConfirmedByExperiment {
  /** Null if no experiment has repeated the failure of the find itself. */
  readonly ofFind: ConfirmingRun | null;
  /** The runs that have confirmed further violations of the recorded run. */
  readonly others: readonly ConfirmingRun[];
  /** The reports of the runs that have just met a failure of another sort, such as a crash. */
  readonly reportsOfOtherFailures?: readonly string[];
}

const nothing: ConfirmedByExperiment = { ofFind: null, others: [] };

/** The folders are paths within that of the find. */
const storedSchema = v.object({ build: v.string(), of_find: v.nullable(v.string()), others: v.array(v.string()) });

const resultFileOf = (find: Pick<Find, "folder">): string => join(shrinkFolderOf(find), "experiments.json");

/** The way in which an extension can try to confirm this violation, if there is one. */
export const confirmerOf = (violation: SeenViolation | undefined): ExperimentKind["confirmer"] =>
  violation && experimentKinds().find(({ confirmer }) => confirmer?.suits(violation) === true)?.confirmer;

/** Throws UsageError if the run's folder cannot be written, or if the code under test changes meanwhile. */
export async function confirmByExperiment(find: Find, options: ByExperimentOptions): Promise<ConfirmedByExperiment> {
  if (find.violation?.experiment !== undefined) return { ofFind: confirmingRunAt(find.folder), others: [] };
  const confirmer = confirmerOf(find.violation);
  if (confirmer === undefined || confirmer.canTry?.(find) === false) return nothing;

  const folder = shrinkFolderOf(find);
  const file = resultFileOf(find);
  const earlier = storedIn(file, find);
  if (earlier !== null) return earlier;

  orUsageError(
    "the run's folder cannot be written",
    () => mkdirSync(folder, { recursive: true }),
    "copy the folder to a place that you can write to, and use the copy",
  );
  options.onExperiments?.(confirmer.task);
  const args = argsOfRepeats(join(folder, "experiments"), options);
  const reportsOfOtherFailures: string[] = [];
  const made = await confirmer.confirm(find, async (plan) => {
    const run = await runOf(plan, args, options);
    const hasOtherFailure = run?.violations?.some((violation) => !confirmer.suits(violation)) === true;
    if (hasOtherFailure && run.report !== undefined) reportsOfOtherFailures.push(run.report);
    return run;
  });
  if (find.code?.hasChanged() === true)
    throw new UsageError("the code under test has changed during the experiments", "run the same command again");

  const confirmingOf = (run: RunSummary | null) =>
    typeof run?.directory === "string" ? confirmingRunAt(run.directory) : null;
  const ofFind = confirmingOf(made.ofFind);
  const others = made.others.flatMap((run) => confirmingOf(run) ?? []);

  const pathOf = (run: ConfirmingRun): string => relative(find.folder, run.folder);
  if (ofFind !== null || !options.signal.aborted)
    writeJson(file, { build: find.build, of_find: ofFind && pathOf(ofFind), others: others.map(pathOf) });
  if (ofFind !== null) addStepsToReport(find, ofFind.experiment);
  return { ofFind, others, reportsOfOtherFailures };
}

/** The ordinary run whose failure the run in this folder has confirmed, or null. */
export function runConfirmedBy(confirming: string): string | null {
  const path = orElse(resolve(confirming), () => realpathSync(confirming));

  for (let folder = dirname(path); folder !== dirname(folder); folder = dirname(folder)) {
    const stored = readStored(resultFileOf({ folder }));
    if (stored !== null) return stored.of_find === relative(folder, path) ? folder : null;
  }
  return null;
}

const readStored = (file: string) =>
  existsSync(file) ? orElse(null, () => v.parse(storedSchema, readJson(file))) : null;

/** What earlier experiments have shown. That they have repeated nothing counts only for the build that they ran on. */
function storedIn(file: string, find: Find): ConfirmedByExperiment | null {
  const stored = readStored(file);
  if (stored === null) return null;

  const runAt = (path: string) => confirmingRunAt(join(find.folder, path));
  const ofFind = stored.of_find === null ? null : runAt(stored.of_find);
  const holds = stored.of_find === null ? stored.build === find.build : ofFind !== null;
  return holds ? { ofFind, others: stored.others.flatMap((path) => runAt(path) ?? []) } : null;
}

/** Null if the files of the run are gone. */
function confirmingRunAt(folder: string): ConfirmingRun | null {
  const [violation] = confirmedAmong(orElse(undefined, () => readRepro(folder).violations));
  return violation === undefined ? null : { folder, violation, experiment: violation.experiment };
}

/** Resolves to null if the run was not made, because the signal has aborted. */
async function runOf(plan: PlanFields, args: readonly string[], options: ByExperimentOptions) {
  const { executable, signal, room = 1, cutOff } = options;

  return withPlanFile(plan, async (planFile) => {
    const request = {
      args: ["--plan", planFile, "--allow-code", ...args],
      mayShareProcess: true,
      ...(cutOff && { cutOff }),
    };
    const [ended] = await Array.fromAsync(batch([request], { workers: room, executable, signal }));
    return ended?.[1] ?? null;
  });
}

/** Whoever opens the recorded run, or makes a bug report of it, gets the steps too. The find is confirmed even if that fails. */
function addStepsToReport({ folder, violation }: Find, experiment: Experiment): void {
  orElse(null, () => {
    // The story of a run is about its first violation.
    if (readRepro(folder).violations?.[0]?.message !== violation?.message) return null;

    writeText(join(folder, confirmationFileName), jsonLines([confirmationOf(experiment)]));
    return rebuildReport(runDirectoryAt(folder));
  });
}
