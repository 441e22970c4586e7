// Makes the runs of a campaign, or of a hunt on real nodes. Each is a `minos run` in a process of its own, whose folder
// has a name that follows from the run's number, such as `run-0007`.
//
// If a campaign is killed, its runs live on as orphans for a moment, and may still find a violation that no record
// has. So a resume first waits for them, and looks into their folders: such a violation may never come again.
import { cpSync, existsSync, lstatSync, mkdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { operatingSystem, processFolder, sendSignal } from "../../cluster/index.js";
import { messageOf } from "../../common/index.js";
import { DamagedFile, exitCodes, orDamage, readStored, timeOfStamp, writeJson, foldersIn } from "../../run/index.js";
import { isStarved } from "../batch/parallel.js";
import { runMinosCommand } from "../batch/process.js";
import type { RunSummary } from "../batch/run-summary.js";
import { failureKeyOf } from "../real-hunt/runner.js";
import { canaryResult, whyUnfinished } from "../record/canary-summary.js";
import { cellFlags, cellOf, isJob, isCanaryRun, runsOf, type CampaignWork, type Header } from "../record/header.js";
import { withPathsIn, runSchema, type BatchRecord } from "../record/record.js";
import type { Runner } from "../record/session.js";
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

/** `words` are the command-line options that every run gets. */
export function campaignRunner(
  { plans, words }: Pick<CampaignWork, "plans" | "words">,
  context: RunnerContext,
): Runner {
  const { header, folder, tally } = context.record;
  const planFile = (entry: number): string => join(folder.directory, "plans", `${entry}.json`);
  // The plan files only repeat the header, so each session writes them anew, which also repairs them.
  mkdirSync(join(folder.directory, "plans"), { recursive: true });
  plans.forEach((plan, entry) => writeJson(planFile(entry), plan));

  // The results folder of a job may be on a network. The nodes' syncs and the history must not wait for it,
  // so such a run works in a temporary folder, and moves to the results folder when it has ended.
  const resultsFolder = isJob(header) ? join(processFolder(), "runs") : folder.directory;

  return {
    requestOf(run) {
      const cell = tally.cellOf(run);
      const destination = ["--results", resultsFolder, "--name", runNameOf(header, run)];
      return {
        args: ["--plan", planFile(cell.entry ?? 0), ...argsOfOptions(words), ...destination, ...cellFlags(cell)],
      };
    },
    isFinal(run, result, interrupted) {
      const { canary } = cellOf(header, run);
      return canary === undefined ? isFinal(result, interrupted) : whyUnfinished(canaryResult(canary, result)) === null;
    },
    // The runs of a job leave nothing in its folder before they end, and their processes may be anywhere.
    ...(isJob(header)
      ? { collect: (run, result) => moveRun(resultsFolder, runNameOf(header, run), result, context) }
      : { cleanUp: () => cleanUpKilledSession(context) }),
  };
}

export function runNameOf(header: Header, run: number): string {
  const { canary } = cellOf(header, run);
  return canary === undefined ? `run-${String(run + 1).padStart(4, "0")}` : `canary-${canary}`;
}

/**
 * Whether a result is kept for good. A run that was interrupted, starved or broken is made again, unless it has a
 * violation.
 */
export function isFinal(result: RunSummary, interrupted: boolean): boolean {
  if (result.exit_code === exitCodes.violation) return true;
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
    // Keep the result without its files. A nearly full disk may still take the record, and a violation may never show
    // again.
    const warning = `The files of ${name} could not be stored: ${messageOf(error)}`;
    note(warning);
    const { directory: _, report: __, history: ___, ...rest } = result;
    return { ...rest, summary: `${result.summary} ${warning}` };
  } finally {
    rmSync(from, { recursive: true, force: true });
  }
}

/** A killed node can leave sockets and pipes, which cannot be copied. */
function isCopyable(path: string): boolean {
  const status = lstatSync(path);
  return !status.isSocket() && !status.isFIFO();
}

/** Prepares a resume: ends orphaned runs, cleans up, and keeps the violations they recorded. */
async function cleanUpKilledSession({ record, executable, note }: RunnerContext): Promise<void> {
  const { header, folder, tally } = record;
  const runs = header.work.kind === "hunt" ? tally.drawn.keys() : runsOf(header, record.shard);
  const begun = [...runs]
    .map((run) => ({ ...tally.state(run), run, name: runNameOf(header, run) }))
    .filter(({ attempts, name }) => attempts > 0 || existsSync(join(folder.directory, name)));
  if (begun.length === 0) return;

  for (const { openPid, name } of begun) {
    if (openPid !== null) await endProcess(openPid, folder.directory, name);
  }
  const cleaned = await runMinosCommand(["clean"], { executable });
  for (const leftover of (cleaned.document?.["removed"] ?? []) as readonly string[]) note(`removed ${leftover}`);

  for (const { run, name, attempts, openPid, final, last } of begun) {
    // The violation of a canary run says nothing about the system.
    if (final || isCanaryRun(header, run)) continue;
    const fate = describeLostResult({ attempts, openPid, last });
    if (fate === null) continue;

    const violated = await violationLeftIn(join(folder.directory, name), executable);
    const consequence = violated === null ? "it is made again" : "it had recorded a violation, which stands";
    note(`run ${run + 1} ${fate}: ${consequence}`);
    if (violated === null) continue;

    const find = header.work.kind === "hunt" ? { find: failureKeyOf(violated) } : {};
    record.ended(run, { summary: "", ...violated, ...find, exit_code: exitCodes.violation, duration_ms: 0 }, true);
  }
}

/** Why a begun run's folder may hold a violation that the record lacks, as the end of "run 7 …". Null if it cannot. */
function describeLostResult({ attempts, openPid, last }: Omit<RunState, "final">): string | null {
  if (openPid !== null) return "was under way";
  if (last?.exit_code === exitCodes.crash) return "crashed";
  if (["machine", "killed"].includes(last?.error?.code ?? "")) return "failed";
  return attempts > 0 ? null : "is missing from the record";
}

/** The violation of an orphaned run, from its verdict or its history; null if there is none. */
async function violationLeftIn(folder: string, executable: string): Promise<Partial<RunSummary> | null> {
  const stamps = foldersIn(folder).filter((name) => timeOfStamp(name) !== null);
  const latest = stamps.toSorted().at(-1);
  if (latest === undefined) return null;

  const directory = join(folder, latest);
  const stored = orDamage(() => readStored(join(directory, "verdict.json"), runSchema({})) as Partial<RunSummary>);
  if (!(stored instanceof DamagedFile) && stored.valid !== undefined)
    return stored.valid === false ? { ...stored, directory } : null;

  if (!existsSync(join(directory, "history.jsonl"))) return null;
  const { document, code } = await runMinosCommand(["check", directory], { executable });
  if (code !== exitCodes.violation) return null;
  const [first] = (document?.["results"] ?? []) as readonly Partial<RunSummary>[];
  return { ...first, valid: false, directory };
}

/** How long an orphaned run may take to end by itself, before it is killed. */
const orphanGraceMs = 60_000;
const orphanPollMs = 100;

/** Waits for the process of an orphaned run to end. Process ids are reused, so its command line must name that run. */
async function endProcess(pid: number, directory: string, name: string): Promise<void> {
  const isOurs = async (): Promise<boolean> => {
    const command = `${(await operatingSystem.processes([pid])).commandOf(pid)} `;
    return command.includes(` ${directory} `) && command.includes(` ${name} `);
  };
  // The run began to end when its campaign died. A second signal would make it leave without a verdict.
  const untilMs = performance.now() + orphanGraceMs;
  while ((await isOurs()) && performance.now() < untilMs) await setTimeout(orphanPollMs);
  if (await isOurs()) sendSignal({ pid }, "SIGKILL");
}
