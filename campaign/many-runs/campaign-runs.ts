// How a campaign, or a hunt on real nodes, makes its runs: each is a `minos run` with a folder that a resume can find.
import { cpSync, existsSync, lstatSync, mkdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { operatingSystem, processFolder, sendSignal } from "../../cluster/index.js";
import { messageOf } from "../../common/index.js";
import { DamagedFile, exitCodes, orDamage, readStored, timeOfStamp, writeJson, foldersIn } from "../../run/index.js";
import { isStarved } from "../batch/parallel.js";
import { askMinos } from "../batch/process.js";
import type { RunSummary } from "../batch/run-summary.js";
import { findOf } from "../real-hunt/runner.js";
import { canaryResult, whyUnfinished } from "../record/canary-summary.js";
import { cellFlags, cellOf, isJob, isCanaryRun, runsOf, type CampaignWork, type Header } from "../record/header.js";
import { movedTo, runSchema, type BatchRecord } from "../record/record.js";
import type { Runner } from "../record/session.js";

interface Surroundings {
  readonly record: BatchRecord;
  /** The `minos` program's file. */
  readonly executable: string;
  note(text: string): void;
}

/** The arguments for options that are named in camel case. */
export const argsOfOptions = (options: CampaignWork["words"]): readonly string[] =>
  Object.entries(options).flatMap(([name, value]) => [
    `--${name.replaceAll(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}`,
    value,
  ]);

export function campaignRunner({ plans, words }: Pick<CampaignWork, "plans" | "words">, around: Surroundings): Runner {
  const { header, folder, tally } = around.record;
  const planFile = (entry: number): string => join(folder.directory, "plans", `${entry}.json`);
  // These files only repeat the header, so a resume repairs them.
  mkdirSync(join(folder.directory, "plans"), { recursive: true });
  plans.forEach((plan, entry) => writeJson(planFile(entry), plan));
  // The results folder of a job may be on a network. The nodes' syncs and the history must not wait for it,
  // so such a run works in a temporary folder, and moves to the results folder when it has ended.
  const resultsFolder = isJob(header) ? join(processFolder(), "runs") : folder.directory;
  return {
    requestOf(run) {
      const cell = tally.cellOf(run);
      const place = ["--results", resultsFolder, "--name", runNameOf(header, run)];
      return { args: ["--plan", planFile(cell.entry ?? 0), ...argsOfOptions(words), ...place, ...cellFlags(cell)] };
    },
    isFinal(run, result, interrupted) {
      const { canary } = cellOf(header, run);
      return canary === undefined ? isFinal(result, interrupted) : whyUnfinished(canaryResult(canary, result)) === null;
    },
    // The runs of a job leave nothing in its folder before they end, and their processes may be anywhere.
    ...(isJob(header)
      ? { collect: (run, result) => moveRun(resultsFolder, runNameOf(header, run), result, around) }
      : { cleanUp: () => cleanUp(around) }),
  };
}

export function runNameOf(header: Header, run: number): string {
  const { canary } = cellOf(header, run);
  return canary === undefined ? `run-${String(run + 1).padStart(4, "0")}` : `canary-${canary}`;
}

/** Interrupted or disturbed runs are repeated, except for violations. */
export function isFinal(result: RunSummary, interrupted: boolean): boolean {
  if (result.exit_code === exitCodes.violation) return true;
  if (interrupted || isStarved(result) || result.exit_code >= exitCodes.usage || result.error !== undefined)
    return false;
  return !(result.unknown ?? []).some(({ code }) => code === "interrupted" || code === "infrastructure");
}

function moveRun(resultsFolder: string, name: string, result: RunSummary, { record, note }: Surroundings): RunSummary {
  const from = join(resultsFolder, name);
  const { directory } = record.folder;
  try {
    if (existsSync(from))
      cpSync(from, join(directory, name), { recursive: true, verbatimSymlinks: true, filter: isData });
    return movedTo(directory, result);
  } catch (error) {
    // A nearly full results folder may still take the verdict, and a violation may never show again.
    const lost = `The files of ${name} could not be stored: ${messageOf(error)}`;
    note(lost);
    const { directory: _, report: __, history: ___, ...rest } = result;
    return { ...rest, summary: `${result.summary} ${lost}` };
  } finally {
    rmSync(from, { recursive: true, force: true });
  }
}

/** A killed node can leave sockets and pipes, which cannot be copied. */
function isData(path: string): boolean {
  const status = lstatSync(path);
  return !status.isSocket() && !status.isFIFO();
}

/** Prepares a resume: ends orphaned runs, cleans up, and keeps the violations they recorded. */
async function cleanUp({ record, executable, note }: Surroundings): Promise<void> {
  const { header, folder, tally } = record;
  const begun = [...(header.work.kind === "hunt" ? tally.drawn.keys() : runsOf(header, record.shard))]
    .map((run) => ({ ...tally.state(run), run, name: runNameOf(header, run) }))
    .filter(({ attempts, name }) => attempts > 0 || existsSync(join(folder.directory, name)));
  if (begun.length === 0) return;
  for (const { openPid, name } of begun) if (openPid !== null) await endProcess(openPid, folder.directory, name);
  const cleaned = await askMinos(["clean"], { executable });
  for (const thing of (cleaned.document?.["removed"] ?? []) as readonly string[]) note(`removed ${thing}`);
  for (const { run, name, attempts, openPid, final, last } of begun) {
    const crashed = last?.exit_code === exitCodes.crash || ["machine", "killed"].includes(last?.error?.code ?? "");
    // The violation of a canary run says nothing about the system.
    if (final || isCanaryRun(header, run) || (openPid === null && !crashed && attempts > 0)) continue;
    const left = await violationLeft(join(folder.directory, name), executable);
    const ended = !crashed ? "is missing from the record" : last?.exit_code === exitCodes.crash ? "crashed" : "failed";
    const what = openPid === null ? ended : "was under way";
    note(`run ${run + 1} ${what}: ${left === null ? "it is made again" : "it had recorded a violation, which stands"}`);
    if (left === null) continue;
    const find = header.work.kind === "hunt" && { find: findOf(left) };
    record.ended(run, { summary: "", ...left, ...find, exit_code: exitCodes.violation, duration_ms: 0 }, true);
  }
}

/** The violation of an orphaned run, from its verdict or its history; null if there is none. */
async function violationLeft(folder: string, executable: string): Promise<Partial<RunSummary> | null> {
  const stamps = foldersIn(folder).filter((name) => timeOfStamp(name) !== null);
  const latest = stamps.toSorted().at(-1);
  if (latest === undefined) return null;
  const directory = join(folder, latest);
  const stored = orDamage(() => readStored(join(directory, "verdict.json"), runSchema({})) as Partial<RunSummary>);
  if (!(stored instanceof DamagedFile) && stored.valid !== undefined)
    return stored.valid === false ? { ...stored, directory } : null;
  if (!existsSync(join(directory, "history.jsonl"))) return null;
  const { document, code } = await askMinos(["check", directory], { executable });
  if (code !== exitCodes.violation) return null;
  const [first] = (document?.["results"] ?? []) as readonly Partial<RunSummary>[];
  return { ...first, valid: false, directory };
}

const orphanMs = 60_000;
const orphanPollMs = 100;

/** Ends the process only if it is still that run, because process ids are reused. */
async function endProcess(pid: number, directory: string, name: string): Promise<void> {
  const isOurs = async (): Promise<boolean> => {
    const command = `${(await operatingSystem.processes([pid])).commandOf(pid)} `;
    return command.includes(` ${directory} `) && command.includes(` ${name} `);
  };
  // It began to end when its campaign died. Another signal would make it leave without a verdict.
  const limit = performance.now() + orphanMs;
  while ((await isOurs()) && performance.now() < limit) await setTimeout(orphanPollMs);
  if (await isOurs()) sendSignal({ pid }, "SIGKILL");
}
