// Makes the runs of a campaign, or of a hunt on real nodes. Each is a `minos run` in another process, whose folder
// has a name that follows from the run's number, such as `run-0007`.
//
// A campaign logs each start and result in its record (`../record/record.ts`), from which it can be resumed. If it is
// killed, its runs live on as orphans for a moment, and may still find a violation that the record lacks. Such a
// violation may never come again, so a resume first waits for the orphans, and looks into their folders. The folder of
// a run whose process has crashed or was killed is looked into at once.
import { cpSync, existsSync, lstatSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { unknownReason } from "../../checker/index.js";
import {
  operatingSystem,
  processFolder,
  removeFolderOfRuns,
  sendSignal,
  type ProcessFacts,
} from "../../cluster/index.js";
import { messageOf, UsageError } from "../../common/index.js";
import {
  DamagedFile,
  exitCodeOf,
  exitCodes,
  hostCommand,
  orDamage,
  readStored,
  runDirectoryAt,
  timeOfStamp,
  writeJson,
  foldersIn,
} from "../../run/index.js";
import { isStarved } from "../batch/parallel.js";
import { hasFailedChecker } from "../batch/account.js";
import { removeLeftovers, runMinosCommand, type ProcessOptions } from "../batch/minos-process.js";
import { suspicionOf, type RunSummary } from "../batch/run-summary.js";
import { failureKeyOf } from "../summary/failure-key.js";
import { campaignSelfTest } from "../self-test.js";
import { cellFlags, cellOf, isJob, isCanaryRun, runNameOf, runsOf, type CampaignWork } from "../record/header.js";
import { withPathsIn, runSchema, type BatchRecord } from "../record/record.js";
import type { Runner } from "../course/session.js";
import type { RunState } from "../record/tally.js";

interface RunnerContext {
  readonly record: BatchRecord;
  /** The `minos` program's file. */
  readonly executable: string;
  /** Tells the user something that is not the result of a run. */
  note(text: string): void;
}

/** Turns options into arguments: `{ timeLimit: "20s" }` becomes `["--time-limit", "20s"]`. */
export const argsOfOptions = (options: CampaignWork["words"]): readonly string[] =>
  Object.entries(options).flatMap(([name, value]) => [
    `--${name.replaceAll(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}`,
    value,
  ]);

/** Tells `performSession` how to make a campaign's runs. `words` are the command-line options that every run gets. */
export function campaignRunner(
  { plans, words }: Pick<CampaignWork, "plans" | "words">,
  context: RunnerContext,
): Runner {
  const { header, folder, tally } = context.record;
  const planFile = (entry: number): string => join(folder.directory, "plans", `${entry}.json`);
  // The plans are also stored in the campaign's `batch.json`. So their files are simply written anew at each start,
  // which also repairs a damaged one.
  mkdirSync(join(folder.directory, "plans"), { recursive: true });
  plans.forEach((plan, entry) => writeJson(planFile(entry), plan));

  // The workers of a job (a campaign on many machines) may share their results folder over a network. The nodes' fsyncs
  // and the writing of the history must not wait for that network. So a run of a job writes to a local folder, and its
  // files are moved when it has ended.
  const resultsFolder = isJob(header) ? join(processFolder(), "runs") : folder.directory;

  return {
    requestOf(run) {
      const cell = tally.cellOf(run);
      const destination = ["--results", resultsFolder, "--name", runNameOf(header, run)];
      return {
        args: ["--plan", planFile(cell.entry ?? 0), ...argsOfOptions(words), ...destination, ...cellFlags(cell)],
        mayShareProcess: true,
      };
    },
    isFinal(run, result, interrupted) {
      const { canary } = cellOf(header, run);
      return canary === undefined ? isFinal(result, interrupted) : campaignSelfTest().isFinal(canary, result);
    },
    async rescue(run, result) {
      const hasDied = result.exit_code === exitCodes.crash || result.error?.code === "killed";
      if (!hasDied || isCanaryRun(header, run)) return result;
      return withVerdictLeftIn(join(resultsFolder, runNameOf(header, run)), result, context.executable);
    },
    // A resumed job needs no clean-up of orphans: their files never reached the job's folder, and their processes may
    // be on another machine.
    ...(isJob(header)
      ? { collect: (run, result) => moveRun(resultsFolder, runNameOf(header, run), result, context) }
      : { cleanUp: () => cleanUpKilledSession(context) }),
  };
}

/**
 * Whether a result is kept for good. A violation, a suspect or a failed checker is, because it may never come again.
 * Any other run is made again at a resume if it was interrupted, had an overloaded machine, or ended with an error or
 * a failure of the infrastructure.
 */
export function isFinal(result: RunSummary, interrupted: boolean): boolean {
  if (result.exit_code === exitCodes.violation || suspicionOf(result) !== null) return true;
  if (hasFailedChecker(result) && !interrupted) return true;
  const hasFailed = result.exit_code >= exitCodes.usage || result.error !== undefined;
  if (interrupted || isStarved(result) || hasFailed) return false;
  return !(result.unknown ?? []).some(({ code }) => code === "interrupted" || code === "infrastructure");
}

/**
 * Moves a run of a job from its temporary results folder into the job's folder. Returns its result with the new paths.
 */
function moveRun(resultsFolder: string, name: string, result: RunSummary, { record, note }: RunnerContext): RunSummary {
  const from = join(resultsFolder, name);
  const { directory } = record.folder;
  try {
    if (existsSync(from))
      cpSync(from, join(directory, name), { recursive: true, verbatimSymlinks: true, filter: isCopyable });
    return withPathsIn(directory, result);
  } catch (error) {
    // The violation of this run may never show again. So return its result without the paths of the lost files: even
    // a nearly full disk may have room to record that.
    const warning = `The files of ${name} could not be stored: ${messageOf(error)}`;
    note(warning);
    const { directory: _, report: __, history: ___, ...rest } = result;
    return { ...rest, summary: `${result.summary} ${warning}` };
  } finally {
    removeFolderOfRuns(from);
  }
}

/** A killed node can leave sockets and pipes, which cannot be copied. */
function isCopyable(path: string): boolean {
  const status = lstatSync(path);
  return !status.isSocket() && !status.isFIFO();
}

/**
 * Prepares a resume. It ends the orphaned runs, removes their leftover nodes with `minos clean`, and adds to the record
 * the violations and suspects that are found only in the runs' folders. Throws UsageError if the earlier session is
 * still alive.
 */
async function cleanUpKilledSession({ record, executable, note }: RunnerContext): Promise<void> {
  const { header, folder, tally } = record;
  // The runs of a hunt may be endless, so look only at those that it has drawn.
  const runs = header.work.kind === "hunt" ? tally.drawn.keys() : runsOf(header, record.shard);
  const begun = [...runs]
    .map((run) => ({ ...tally.state(run), run, name: runNameOf(header, run) }))
    .filter(({ attempts, name }) => attempts > 0 || existsSync(join(folder.directory, name)));
  if (begun.length === 0) return;

  for (const run of begun) {
    // A run is no orphan while the session that started it is still its parent.
    const { sessionPid } = run;
    const runProcess = await processOfRun(run, folder.directory);
    if (runProcess !== null && runProcess.parent === sessionPid)
      throw new UsageError(
        `the ${header.work.kind} in ${folder.directory} is still under way, in process ${sessionPid}`,
        `end that process first; if you meant another ${header.work.kind}, pass its folder to --resume`,
      );
  }

  for (const run of begun) await endProcess(run, folder.directory);
  const cleaned = await removeLeftovers(executable);
  for (const leftover of (cleaned.document?.["removed"] ?? []) as readonly string[]) note(`removed ${leftover}`);

  for (const { run, name, attempts, openPid, final, last } of begun) {
    // A canary's violation comes from answers that Minos has falsified, so it need not be rescued.
    if (final || isCanaryRun(header, run)) continue;
    const fate = describeLostResult({ attempts, openPid, last });
    if (fate === null) continue;

    const left = await verdictLeftIn(join(folder.directory, name), { executable });
    if (left?.isFailure !== true) {
      note(`run ${run + 1} ${fate}: it is made again`);
      continue;
    }

    const { verdict: failure } = left;
    const isViolation = failure.valid === false;
    note(`run ${run + 1} ${fate}: it had recorded ${isViolation ? "a violation" : "a suspicion"}, which stands`);

    // A hunt groups the runs that ended in the same failure by the key `find`.
    const find = header.work.kind === "hunt" ? { find: failureKeyOf(failure) } : {};
    const exitCode = isViolation ? exitCodes.violation : exitCodes.unknown;
    record.ended(run, { summary: "", ...failure, ...find, exit_code: exitCode, duration_ms: 0 }, true);
  }
}

/**
 * Says why the folder of a begun run may hold a violation that the record lacks, in words that continue "run 7 …".
 * Returns null if the record has all that the run has found.
 */
function describeLostResult({ attempts, openPid, last }: Omit<RunState, "final">): string | null {
  if (openPid !== null) return "was under way";
  if (last?.exit_code === exitCodes.crash) return "crashed";
  if (["machine", "killed"].includes(last?.error?.code ?? "")) return "failed";
  return attempts > 0 ? null : "is missing from the record";
}

/** What the folder of a run without a result shows. Only a violation, or the run's own suspicion, is a failure. */
interface LeftVerdict {
  readonly verdict: Partial<RunSummary>;
  readonly isFailure: boolean;
}

/** Returns null if the folder shows nothing before `signal` aborts. A failure gets the report that its run has not written. */
async function verdictLeftIn(folder: string, options: ProcessOptions): Promise<LeftVerdict | null> {
  // Each attempt of the run has a subfolder that is named by its start time.
  const stamps = foldersIn(folder).filter((name) => timeOfStamp(name) !== null);
  const latest = stamps.toSorted().at(-1);
  if (latest === undefined) return null;

  const { path, reportFile } = runDirectoryAt(join(folder, latest));
  const left = await readOrJudge(path, options);
  if (left?.isFailure !== true) return left;

  if (!existsSync(reportFile))
    await runMinosCommand(["report", path], {
      executable: options.executable,
      signal: AbortSignal.timeout(maxRescueMs),
    });
  return existsSync(reportFile) ? { ...left, verdict: { ...left.verdict, report: reportFile } } : left;
}

/** Reads the run's verdict, or else judges its history. */
async function readOrJudge(directory: string, options: ProcessOptions): Promise<LeftVerdict | null> {
  const stored = orDamage(() => readStored(join(directory, "verdict.json"), runSchema({})) as Partial<RunSummary>);
  if (!(stored instanceof DamagedFile) && stored.valid !== undefined)
    return { verdict: { ...stored, directory }, isFailure: stored.valid === false || suspicionOf(stored) !== null };

  if (!existsSync(join(directory, "history.jsonl"))) return null;
  const { document, code } = await runMinosCommand(["check", directory], options);
  const [first] = (document?.["results"] ?? []) as readonly Partial<RunSummary>[];
  if (code === exitCodes.violation) return { verdict: { ...first, valid: false, directory }, isFailure: true };
  if (first?.valid === undefined) return null;

  const hasSeenViolation = suspicionOf(first)?.cause === "unjudged-violation";
  return { verdict: { ...first, directory }, isFailure: hasSeenViolation };
}

/** The other runs wait for this check. If it needs longer, the run stays without a verdict until a resume. */
const maxRescueMs = 30_000;

/** The result of a run whose process has died, with what its folder shows. */
async function withVerdictLeftIn(folder: string, result: RunSummary, executable: string): Promise<RunSummary> {
  const left = await verdictLeftIn(folder, { executable, signal: AbortSignal.timeout(maxRescueMs) });
  if (left === null) return result;

  const { verdict, isFailure } = left;
  const { duration_ms: durationMs, summary, cut_off: cutOff } = result;
  const ofProcess = { summary, duration_ms: durationMs, exit_code: exitCodes.unknown };
  if (isFailure) return { ...ofProcess, ...verdict, exit_code: exitCodeOf({ valid: verdict.valid ?? "unknown" }) };

  // Minos itself has killed a run that was cut off, and its history is now judged like that of an interrupted run.
  if (cutOff === undefined || suspicionOf(verdict) !== null || hasFailedChecker(verdict)) return result;
  return { ...ofProcess, valid: "unknown", unknown: [unknownReason("cut-short", summary)], cut_off: cutOff };
}

/** How long an orphaned run may take to end by itself, before it is killed. */
const orphanGraceMs = 60_000;
const orphanPollMs = 100;

type BegunRun = Pick<RunState, "openPid" | "sessionPid"> & { readonly name: string };

/**
 * The process of a run, or null if it has ended. The id may belong to another process by now, so the command line must
 * be that of a host of the run's session, or have the campaign's `directory` and the run's name.
 */
async function processOfRun({ openPid, sessionPid, name }: BegunRun, directory: string): Promise<ProcessFacts | null> {
  if (openPid === null) return null;

  const table = await operatingSystem.processes([openPid]);
  const has = (words: string): boolean => `${table.commandOf(openPid)} `.includes(` ${words} `);
  return has(`${hostCommand} ${sessionPid}`) || (has(directory) && has(name)) ? table.factsOf(openPid) : null;
}

/** Waits for the process of an orphaned run to end, and kills it if that takes too long. */
async function endProcess(run: BegunRun, directory: string): Promise<void> {
  // An orphan notices the death of its campaign, and stops as after Ctrl-C. A SIGINT now would count as a second
  // Ctrl-C, and make it exit without a verdict. So it gets no signal while it still has time.
  const untilMs = performance.now() + orphanGraceMs;
  while ((await processOfRun(run, directory)) !== null && performance.now() < untilMs) await setTimeout(orphanPollMs);

  const survivor = await processOfRun(run, directory);
  if (survivor !== null) sendSignal(survivor, "SIGKILL");
}
