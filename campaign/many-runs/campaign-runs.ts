// Performs the unfinished runs of a campaign, one process each, and records their results.
import { spawn } from "node:child_process";
import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { operatingSystem, sendSignal } from "../../cluster/index.js";
import type { CampaignRecord } from "./campaign-record.js";
import type { CanarySummary } from "./canary-summary.js";
import { exitCodes } from "../../run/exit-code.js";
import type { Cell } from "./matrix.js";
import { isStarved, type Parallel } from "../batch/parallel.js";
import { parseDocument, programWords, runCells, type CellResult, type RunDocument } from "./runs.js";
import { DamagedFile, orDamage, readStored } from "../../run/stored-runs/damage.js";
import { timeOfStamp } from "../../run/stored-runs/store.js";
import { runFolders } from "./run-folders.js";
import { offerStarved } from "./starved-runs.js";
import { runDocumentSchema } from "./stored-campaign.js";

export interface CampaignRunsOptions {
  readonly record: CampaignRecord;
  readonly parallel: Parallel;
  /** No run starts after this time, summed over all sessions; null: no limit. */
  readonly timeMs: number | null;
  /** The `minos` program's file. */
  readonly program: string;
  readonly signal: AbortSignal;
  note(text: string): void;
  /** `done` counts final results and the runs that ended in this session. */
  onResult(result: CellResult, done: number, all: number, place: number): void;
  onStart?(cell: Cell, place: number): void;
  /** The run was interrupted before it began. */
  onNothing?(cell: Cell): void;
}

/** This many consecutive runs without a verdict point to a broken machine. */
const failuresInARow = 3;
const orphanMs = 60_000;
const orphanLookMs = 100;

/** Why the campaign ended early; null if every run was started. */
export type StoppedEarly = string | null;
export const timeIsUp = "the time is up";

export async function performCampaign(options: CampaignRunsOptions): Promise<StoppedEarly> {
  const { record } = options;
  // The runs of a job leave nothing in its folder before they end, and their processes may be anywhere.
  if (record.job === null) await settle(options);
  record.beginSession(new Date());
  const onResult: CampaignRunsOptions["onResult"] = (result, done, all, place) => {
    if (isWorker(record) && isStarved(result.document)) offerStarved(record, place);
    options.onResult(result, done, all, place);
  };
  return performRuns({ ...options, onResult }, openPlaces(record));
}

/** Whether the record is that of one worker of a job. */
export const isWorker = ({ job, header }: CampaignRecord): boolean => job !== null && header.shard !== null;

/** The runs that a session has to make. A worker leaves its starved runs to other machines. */
export function openPlaces(record: CampaignRecord): readonly number[] {
  return record.places.filter((place) => {
    const { final, last } = record.state(place);
    return !final && !(isWorker(record) && isStarved(last?.document ?? null));
  });
}

/** A shard whose runs crash is given up in this attempt, so that the last step need not wait for it. */
const lastAttempt = 3;

/** Whether another start of this worker is of no use. The canary has no time limit. */
export function isShardDone(record: CampaignRecord, stopped: StoppedEarly, canary: CanarySummary | null): boolean {
  if (record.sessions >= lastAttempt) return true;
  return (stopped === timeIsUp || openPlaces(record).length === 0) && (canary?.not_finished.length ?? 0) === 0;
}

/** Makes the runs with these indexes, and records them. */
export async function performRuns(options: CampaignRunsOptions, open: readonly number[]): Promise<StoppedEarly> {
  const { record, signal, timeMs } = options;
  const cells = open.map((place) => cellAt(record, place));
  const placeOf = new Map(cells.map((cell, at) => [cell, open[at] ?? 0]));
  let stopped: StoppedEarly = null;
  let failures = 0;
  let done = record.places.length - open.length;
  await runCells({
    cells,
    parallel: options.parallel,
    program: options.program,
    signal,
    ...runFolders(record, (cell) => runNameOf(placeOf.get(cell) ?? 0), options.note),
    mayStart: () => {
      if (timeMs !== null && record.spentMs(new Date()) >= timeMs) stopped ??= timeIsUp;
      return stopped === null;
    },
    onStart: (cell, pid) => {
      record.started(placeOf.get(cell) ?? 0, pid);
      options.onStart?.(cell, placeOf.get(cell) ?? 0);
    },
    onFrozen: (cell, line) => options.note(`run ${(placeOf.get(cell) ?? 0) + 1} ${line}`),
    onResult: (result) => {
      const place = placeOf.get(result.cell) ?? 0;
      // The process was interrupted during startup, so nothing ran.
      if (signal.aborted && (result.document === null || result.document.error?.code === "interrupted")) {
        options.note(`run ${place + 1} was ended before it began`);
        options.onNothing?.(result.cell);
        return;
      }
      record.ended(place, result, signal.aborted);
      done += 1;
      options.onResult(result, done, record.places.length, place);
      const failed = result.exitCode === exitCodes.crash || result.exitCode === exitCodes.usage;
      failures = failed ? failures + 1 : 0;
      if (failures >= failuresInARow) stopped ??= `${failures} runs in a row came to no verdict`;
    },
  });
  return signal.aborted ? "interrupted" : stopped;
}

export function runNameOf(place: number): string {
  return `run-${String(place + 1).padStart(4, "0")}`;
}

function cellAt(record: CampaignRecord, place: number): Cell {
  const cell = record.header.cells[place];
  if (cell === undefined) throw new Error(`the campaign has no run ${place}`);
  return cell;
}

/** Prepares a resume: ends orphaned runs, cleans up, and keeps the violations they recorded. */
async function settle({ record, program, note }: CampaignRunsOptions): Promise<void> {
  const states = record.places.map((place) => ({ place, state: record.state(place) }));
  const isUnrecorded = (place: number): boolean =>
    record.state(place).attempts === 0 &&
    !record.state(place).final &&
    existsSync(join(record.directory, runNameOf(place)));
  if (states.every(({ place, state }) => state.attempts === 0 && !isUnrecorded(place))) return;
  for (const { place, state } of states)
    if (state.openPid !== null) await endProcess(state.openPid, join(record.directory), runNameOf(place));
  const cleaned = parseDocument((await output(program, ["clean", "--json"])).text);
  for (const thing of (cleaned?.["removed"] ?? []) as readonly string[]) note(`removed ${thing}`);
  for (const { place, state } of states) {
    const crashed = !state.final && state.last?.exitCode === exitCodes.crash;
    if (state.openPid === null && !crashed && !isUnrecorded(place)) continue;
    const left = await verdictLeft(record, program, place);
    const what = state.openPid !== null ? "was under way" : crashed ? "crashed" : "is missing from the record";
    note(
      `run ${place + 1} ${what}: ${left === null ? "it is made again" : "it had recorded a violation, which stands"}`,
    );
    if (left !== null)
      record.ended(place, { exitCode: exitCodes.violation, document: left, durationMs: 0, stderrTail: "" }, true);
  }
}

/** The violation of an orphaned run, from its verdict or its history; null if there is none. */
async function verdictLeft(record: CampaignRecord, program: string, place: number): Promise<RunDocument | null> {
  const folder = join(record.directory, runNameOf(place));
  const [latest] = existsSync(folder)
    ? readdirSync(folder)
        .filter((name) => timeOfStamp(name) !== null)
        .sort()
        .reverse()
    : [];
  if (latest === undefined) return null;
  const directory = join(folder, latest);
  const stored = orDamage(() => readStored(join(directory, "verdict.json"), runDocumentSchema) as RunDocument);
  if (!(stored instanceof DamagedFile) && stored.valid !== undefined)
    return stored.valid === false ? { ...stored, directory } : null;
  if (!existsSync(join(directory, "history.jsonl"))) return null;
  const { text, code } = await output(program, ["check", directory, "--json"]);
  if (code !== exitCodes.violation) return null;
  const [first] = (parseDocument(text)?.["results"] ?? []) as readonly RunDocument[];
  return { ...(first ?? { valid: false }), directory };
}

/** Ends the process only if it is still that run, because process ids are reused. */
async function endProcess(pid: number, directory: string, name: string): Promise<void> {
  const isOurs = async (): Promise<boolean> => {
    const command = `${(await operatingSystem.processes([pid])).commandOf(pid)} `;
    return command.includes(` ${directory} `) && command.includes(` ${name} `);
  };
  // It began to end when its campaign died. Another signal would make it leave without a verdict.
  const limit = performance.now() + orphanMs;
  while ((await isOurs()) && performance.now() < limit) await setTimeout(orphanLookMs);
  if (await isOurs()) sendSignal({ pid }, "SIGKILL");
}

function output(
  program: string,
  words: readonly string[],
): Promise<{ readonly text: string; readonly code: number | null }> {
  return new Promise((resolve) => {
    const child = spawn(process.execPath, [...programWords(program), ...words], {
      stdio: ["ignore", "pipe", "ignore"],
    });
    let text = "";
    child.stdout.setEncoding("utf8").on("data", (more: string) => (text += more));
    child.once("error", () => resolve({ text, code: null }));
    child.once("close", (code) => resolve({ text, code }));
  });
}
