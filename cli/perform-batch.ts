// Performs a session of a campaign or a hunt, and prints its progress and its summary.
import {
  cellOf,
  cellTitle,
  classesOf,
  isJob,
  isCanaryRun,
  isShardDone,
  isSimulatedHunt,
  openRuns,
  performRuns,
  performSession,
  resultsOfSummary,
  runsAsked,
  starvedRuns,
  summarise,
  summaryOfFolders,
  type BatchRecord,
  type RunSummary,
  type Session,
  type SessionObserver,
  type Summary,
} from "../campaign/index.js";
import { plural, formatDuration } from "../common/index.js";
import { exitCodes, quoted, type ExitCode } from "../run/index.js";
import { strengthOf } from "../checker/index.js";
import { BatchLive, draw, loudLabelOf, openEvents, type Events } from "./batch-live.js";
import { printSummary } from "./batch-text.js";
import { interruptible } from "./interrupt.js";
import type { Terminal } from "./terminal.js";

export interface BatchSession extends Session {
  /** Where events go; `-`: standard output. */
  readonly eventsTo?: string | undefined;
  /** The file that describes the system, for annotations. */
  readonly file?: string | null;
  /** Works on after the summary is written. Returns more fields for the document of `--json`. */
  after?(summary: Summary): Promise<object>;
}

/** A run without a leader is vacuous in dozens of ways. */
const maxReasons = 2;

const titleOf = ({ tally }: BatchRecord, run: number): string => cellTitle(tally.cellOf(run));

/** Formats the result of one run. The report and the summary page list all its reasons. */
function line(title: string, run: RunSummary): string {
  // Reasons for "unknown" are noise next to a violation.
  const reasons = (run.valid === false ? [] : (run.unknown ?? [])).map(({ code, message }) => `${code}: ${message}`);
  const more = reasons.splice(maxReasons).length;
  const why = [...reasons, ...(more > 0 ? [`and ${more} more`] : [])].join("; ");
  const what = [classesOf(run).join(", "), run.error?.message ?? why].filter(Boolean).join(" | ");
  const { ok = 0, info = 0 } = run.counts ?? {};
  const faults = run.sizes?.faults ?? strengthOf(run).find(({ id }) => id === "confirmed_faults")?.value;
  const sizes = [`${ok} ok`, `${info} info`, ...(faults === undefined ? [] : [`${faults} faults`])].join(", ");
  return `${loudLabelOf(run).padEnd(9)} ${title}  ${sizes}, ${formatDuration(run.duration_ms)}  ${what}`.trim();
}

/** Returns the summary's exit code. A worker returns whether its shard is done. */
export async function performBatch(session: BatchSession, terminal: Terminal): Promise<ExitCode> {
  const { record } = session;
  const { folder, header, isWorker, shard } = record;
  const events = openEvents(session.eventsTo);
  const notice = "runs under way end cleanly, nothing more is started";
  const stopped = await interruptible(terminal, notice, async (signal) => {
    const observer = { signal, ...runEvents(record, events) };
    const why =
      (await performShown(session, observer, terminal, events)) ?? (await repeatAlone(session, observer, terminal));
    return signal.aborted ? "interrupted" : why;
  }).finally(() => record.close());
  // Workers may have recorded more since a person resumed their job.
  const summary = isJob(header) && !isWorker ? summaryOfFolders([folder], stopped) : summarise(record.tally, stopped);
  printSummary(summary, isWorker ? null : folder.directory, terminal);
  terminal.document({ ...summary, directory: folder.directory, ...(await session.after?.(summary)) });
  terminal.results(resultsOfSummary(summary, session.file ?? null));
  const { valid, exit_code, counts, not_run } = summary;
  events({ type: "campaign-ended", valid, exit_code, counts, not_run, stopped });
  if (!isWorker || shard === null) {
    // A hunt without a number of seeds always has more.
    const isCutShort =
      header.work.runs === null ? stopped === "interrupted" || valid === true : openRuns(record).next().done !== true;
    const more = summary.hunt !== null && stopped !== "interrupted" ? " --search-time 10m" : "";
    if (isCutShort) terminal.err(`resume   minos ${summary.kind} --resume ${quoted(folder.directory)}${more}`);
    return exit_code;
  }
  if (stopped === "interrupted" || !isShardDone(record, stopped)) {
    // This exit code makes the engine start the worker again.
    terminal.err("this shard is not done; the same command resumes it");
    return exitCodes.unknown;
  }
  folder.close(shard);
  terminal.err(`verdict  minos merge ${quoted(folder.directory)}`);
  return exitCodes.valid;
}

/** A frozen run waits for its user, so it must say how to reach its nodes. */
const frozenTo = (terminal: Terminal) => (run: number, text: string) => terminal.err(`run ${run + 1} ${text}`);

/** Writes an event for the start and the end of each run. */
function runEvents(record: BatchRecord, events: Events): Pick<SessionObserver, "onStart" | "onEnd"> {
  const about = (run: number) => {
    const { canary } = cellOf(record.header, run);
    return { ...(canary === undefined ? { run: run + 1 } : { canary }), title: titleOf(record, run) };
  };
  return {
    onStart: (run) => events({ type: "run-started", ...about(run) }),
    onEnd: (run, { valid, exit_code, duration_ms, report }) =>
      events({ type: "run-ended", ...about(run), valid, exit_code, duration_ms, report }),
  };
}

/** Makes the open runs, and reports each. Returns why it stopped early, or null. */
async function performShown(session: Session, observer: SessionObserver, terminal: Terminal, events: Events) {
  const { record, workers, untilMs } = session;
  const { folder, header, shard, tally } = record;
  const limit = (): number => (typeof workers === "number" ? workers : workers.limit);
  const all = runsAsked(tally);
  const part = shard === null ? "" : ` of shard ${shard.index}/${shard.of}`;
  const before = tally.runs === 0 ? "" : `, ${tally.runs} ended before`;
  const open =
    untilMs < Infinity ? `runs for ${formatDuration(Math.max(0, untilMs - performance.now()))}` : "endless runs";
  terminal.err(
    `${all === null ? open : plural(all, "run")}${part}${before}, ${limit()} at a time, in ${folder.directory}`,
  );
  const left = all === null ? null : all - tally.runs;
  events({ type: "campaign-started", directory: folder.directory, name: header.work.name, runs: all, left });
  const live = new BatchLive(tally, limit, untilMs);
  const drawing = draw(live, terminal);
  return performSession(session, {
    ...observer,
    onFrozen: frozenTo(terminal),
    onStart(run) {
      live.started(titleOf(record, run));
      observer.onStart?.(run);
    },
    onEnd(run, result) {
      live.ended(titleOf(record, run));
      observer.onEnd?.(run, result);
      // An error ends a simulated hunt, and its summary names it.
      if (isSimulatedHunt(header) && result.exit_code !== exitCodes.violation) return;
      const head = isCanaryRun(header, run)
        ? "canary   "
        : `${String(tally.runs).padStart(4)}${all === null ? "" : `/${all}`}`;
      terminal.err(`${head} ${line(titleOf(record, run), result)}`);
      drawing.refresh();
    },
  }).finally(() => drawing.stop());
}

/** If Minos chose how many runs share the machine, it may have starved some itself. Each gets one more try, alone. */
async function repeatAlone(session: Session, observer: SessionObserver, terminal: Terminal): Promise<string | null> {
  if (session.record.isWorker || typeof session.workers === "number") return null;
  const runs = starvedRuns(session.record);
  return runs.length === 0 ? null : repeatRuns({ ...session, workers: 1 }, runs, observer, terminal);
}

/** Makes starved runs again. Returns why it stopped early, or null. */
export function repeatRuns(session: Session, runs: readonly number[], observer: SessionObserver, terminal: Terminal) {
  const onEnd = (run: number, result: RunSummary): void => {
    observer.onEnd?.(run, result);
    terminal.err(`repeated  ${line(titleOf(session.record, run), result)}`);
  };
  return performRuns(session, runs, { ...observer, onEnd, onFrozen: frozenTo(terminal) });
}
