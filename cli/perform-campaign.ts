// Runs a campaign and its canary, and prints progress and the summary.
import { existsSync } from "node:fs";
import {
  campaignOfHeader,
  canaryFile,
  cellTitle,
  DamagedFile,
  exitCodes,
  formatDuration,
  isShardDone,
  isStarved,
  isWorker,
  openPlaces,
  leftoverNotes,
  orDamage,
  performCampaign,
  performRuns,
  readCanary,
  rowsOf,
  runFolders,
  runCanary,
  summarise,
  summaryOfFolder,
  takeStarved,
  writeJson,
  type CampaignRecord,
  type CanarySummary,
  type Cell,
  type CellResult,
  type ExitCode,
  type Parallel,
  type PreparedRun,
  quoted,
} from "../campaign/index.js";
import { strengthOf } from "../checker/index.js";
import { CampaignLive, draw, openEvents, type Events } from "./campaign-live.js";
import { printSummary } from "./campaign-text.js";
import { interruptible } from "./interrupt.js";
import type { Terminal } from "./terminal.js";

/** One invocation that starts or resumes a campaign. */
export interface CampaignSession {
  readonly record: CampaignRecord;
  readonly prepared: PreparedRun;
  readonly parallel: Parallel;
  /** No run starts after this time, summed over all sessions; null: no limit. */
  readonly timeMs: number | null;
  /** Where events go; `-`: standard output. */
  readonly eventsTo: string | undefined;
}

/** A run without a leader is vacuous in dozens of ways. */
const mostReasons = 2;

const word = { 0: "valid", 1: "VIOLATION", 2: "unknown", 254: "bad usage", 255: "crash" } as const;

/** Joins the first few reasons. The report and the summary page list all. */
function briefly(reasons: readonly string[]): string {
  const more = reasons.length - mostReasons;
  return [...reasons.slice(0, mostReasons), ...(more > 0 ? [`and ${more} more`] : [])].join("; ");
}

/** Formats the result of one run. */
function line({ cell, exitCode, document, durationMs, stderrTail }: CellResult): string {
  const classes = [...new Set((document?.violations ?? []).map((violation) => violation.class))].join(", ");
  const reasons = briefly((document?.unknown ?? []).map((reason) => `${reason.code}: ${reason.sentence}`));
  const trouble = document?.error?.message ?? (document === null ? stderrTail.trim().split("\n").at(-1) : undefined);
  const { ok = 0, info = 0 } = document?.counts ?? {};
  const faults = strengthOf(document ?? {}).find(({ id }) => id === "confirmed_faults")?.value;
  const what = [classes, reasons, trouble].filter(Boolean).join(" | ");
  return `${word[exitCode].padEnd(9)} ${cellTitle(cell)}  ${ok} ok, ${info} info${faults === undefined ? "" : `, ${faults} faults`}, ${formatDuration(durationMs)}${what === "" ? "" : `  ${what}`}`;
}

/** Runs a session, and returns the summary's exit code. */
export async function performSession(session: CampaignSession, terminal: Terminal): Promise<ExitCode> {
  const { record, parallel, timeMs } = session;
  const { header, directory } = record;
  for (const note of await leftoverNotes(session.prepared.on)) terminal.err(note);
  const events = openEvents(session.eventsTo);
  const startedMs = performance.now();
  const live = liveOf(session);
  const open = (): number => openPlaces(record).length;
  const all = record.places.length;
  const left = open();
  const part = header.shard === null ? "" : ` of shard ${header.shard.index}/${header.shard.of}`;
  const before = left === all ? "" : `, ${all - left} ended before`;
  terminal.err(`${all} runs${part}${before}, ${parallel.limit} at a time, in ${directory}`);
  events({ type: "campaign-started", directory, name: header.name, runs: all, left });
  const drawing = draw(live, terminal);
  const reporter: Reporter = { terminal, live, drawing, events };
  const perform = async (signal: AbortSignal): Promise<ExitCode> => {
    const ended = await performCampaign({
      record,
      parallel,
      timeMs,
      program: process.argv[1] ?? "",
      signal,
      note: (text) => terminal.err(text),
      onStart: (cell, place) => reportStart(cell, { run: place + 1 }, reporter),
      onNothing: (cell) => live.ended(cellTitle(cell), null),
      onResult: (result, done, all, place) =>
        reportResult(result, `${String(done).padStart(4)}/${all}`, { run: place + 1 }, reporter),
    });
    live.canary();
    const canary = await canaryOf(session, signal, reporter);
    drawing.stop();
    if (isWorker(record) && ended === null) await helpOthers(session, signal, terminal);
    const stopped = ended ?? (signal.aborted ? "interrupted" : null);
    const rows = rowsOf(header.cells, record.places, (place) => record.state(place));
    // Workers may have recorded more since a person resumed their job.
    const summary =
      record.job !== null && !isWorker(record)
        ? summaryOfFolder(directory, stopped)
        : summarise(campaignOfHeader(header), rows, { shard: header.shard, stopped, canary });
    printSummary(summary, isWorker(record) ? null : directory, performance.now() - startedMs, terminal);
    if (!isWorker(record) && (stopped !== null || open() > 0))
      terminal.err(`resume  minos campaign --resume ${quoted(directory)}`);
    const { valid, exit_code, counts, not_run } = summary;
    events({ type: "campaign-ended", valid, exit_code, counts, not_run, stopped });
    if (!isWorker(record)) return exit_code;
    return endWorker(record, !signal.aborted && isShardDone(record, stopped, canary), terminal);
  };
  try {
    return await interruptible(terminal, "runs under way end cleanly, nothing more is started", perform);
  } finally {
    drawing.stop();
    record.close();
  }
}

/** Closes the shard, or returns an exit code that makes the engine start the worker again. */
function endWorker({ job, header, directory }: CampaignRecord, isDone: boolean, terminal: Terminal): ExitCode {
  if (job === null || header.shard === null || !isDone) {
    terminal.err("this shard is not done; the same command resumes it");
    return exitCodes.unknown;
  }
  job.close(header.shard);
  terminal.err(`verdict  minos merge ${quoted(directory)}`);
  return exitCodes.valid;
}

/** Repeats the starved runs of other machines, unless this one is too busy as well. */
async function helpOthers(session: CampaignSession, signal: AbortSignal, terminal: Terminal): Promise<void> {
  const { record } = session;
  const starves = (place: number): boolean => isStarved(record.state(place).last?.document ?? null);
  if (record.places.some(starves)) return;
  while (!signal.aborted) {
    const place = takeStarved(record);
    if (place === null || (await repeatRuns(session, [place], signal, terminal)) !== null || starves(place)) return;
  }
}

/** Makes starved runs again. Returns why it stopped early, or null. */
export function repeatRuns(
  { record, parallel, timeMs }: CampaignSession,
  places: readonly number[],
  signal: AbortSignal,
  terminal: Terminal,
): Promise<string | null> {
  const onResult = (result: CellResult): void => terminal.err(`repeated  ${line(result)}`);
  const program = process.argv[1] ?? "";
  return performRuns({ record, parallel, timeMs, program, signal, note: terminal.err, onResult }, places);
}

function liveOf({ record, parallel, timeMs }: CampaignSession): CampaignLive {
  return new CampaignLive({
    all: record.places.length,
    ended: record.places.flatMap((place) => {
      const { final, last } = record.state(place);
      return final && last !== null ? [word[last.exitCode]] : [];
    }),
    parallel: () => parallel.limit,
    timeLeftMs: () => (timeMs === null ? null : Math.max(0, timeMs - record.spentMs(new Date()))),
    now: () => performance.now(),
  });
}

interface Reporter {
  readonly terminal: Terminal;
  readonly live: CampaignLive;
  readonly drawing: ReturnType<typeof draw>;
  readonly events: Events;
}

/** Identifies a run in events, by its number or its canary lie. */
type Which = { readonly run: number } | { readonly canary: string };

function reportStart(cell: Cell, which: Which, { live, drawing, events }: Reporter): void {
  const title = cellTitle(cell);
  live.started(title);
  drawing.refresh();
  events({ type: "run-started", ...which, title });
}

function reportResult(
  result: CellResult,
  head: string,
  which: Which,
  { terminal, live, drawing, events }: Reporter,
): void {
  const { cell, exitCode, document, durationMs } = result;
  const title = cellTitle(cell);
  live.ended(title, word[exitCode]);
  terminal.err(`${head} ${line(result)}`);
  drawing.refresh();
  const { valid, report } = document ?? {};
  events({
    type: "run-ended",
    ...which,
    title,
    valid,
    exit_code: exitCode,
    duration_ms: Math.round(durationMs),
    report,
  });
}

/** Runs the canary once per campaign, in the first shard. Stores the result for --resume. */
async function canaryOf(
  { record, prepared, parallel }: CampaignSession,
  signal: AbortSignal,
  reporter: Reporter,
): Promise<CanarySummary | null> {
  const { header, directory } = record;
  if (!header.canary || (header.shard !== null && header.shard.index !== 1)) return null;
  const file = canaryFile(directory);
  const stored = existsSync(file) ? orDamage(() => readCanary(file)) : null;
  if (stored instanceof DamagedFile) reporter.terminal.err(`${stored.brief}, so the canary runs again`);
  const before = stored instanceof DamagedFile ? null : stored;
  if (before?.not_finished.length === 0 || (before === null && signal.aborted)) return before;
  const whichOf = (cell: Cell): Which => ({ canary: cell.canary ?? "none" });
  const options = {
    cells: header.cells,
    parallel,
    program: process.argv[1] ?? "",
    signal,
    ...runFolders(record, (cell) => `canary-${cell.canary ?? "none"}`, reporter.terminal.err),
    onStart: (cell: Cell) => reportStart(cell, whichOf(cell), reporter),
    onResult: (result: CellResult) => reportResult(result, "canary   ", whichOf(result.cell), reporter),
  };
  const lies = await runCanary(options, prepared, before);
  writeJson(file, lies);
  return lies;
}
