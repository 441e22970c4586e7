// Carries out a batch (a campaign or a hunt), and prints its progress, a line for each run, and its summary.
//
// A session is the work of one process on a batch, which another process may resume later. A session adds its results
// to the batch's folder through a `BatchRecord`. A batch for many machines is a job, whose runs are divided into
// shards, and a worker is a session that runs one shard (see commands/jobs.ts). campaign/ schedules the runs, and this
// file prints.
import { realpathSync } from "node:fs";
import { join } from "node:path";
import {
  cellOf,
  cellTitle,
  classesOf,
  endsAtConfirmedFind,
  endsAtFirstBug,
  hasFound,
  headingOfFind,
  isJob,
  isRealHunt,
  isCanaryRun,
  isShardDone,
  isSimulatedHunt,
  openRuns,
  performRuns,
  performSession,
  prose,
  reportLine,
  resultsOfSummary,
  runsAsked,
  starvedRuns,
  summarise,
  summaryOfFolders,
  verbatim,
  type BatchRecord,
  type RunSummary,
  type Session,
  type SessionObserver,
  type Summary,
  type SummaryContext,
  type SummaryLine,
} from "../campaign/index.js";
import { withContext } from "../plan/index.js";
import { formatDuration, fromHere, orElse, plural } from "../common/index.js";
import { defaultResultsFolder, exitCodes, frozenNote, quoted, type ExitCode } from "../run/index.js";
import { causeOf, strengthOf } from "../checker/index.js";
import { BatchProgress, showProgress, loudLabelOf, openEvents, type Events } from "./batch-live.js";
import { laidOut, printSummary, writeSummary } from "./batch-text.js";
import { interruptible } from "./interrupt.js";
import { keepPageLive } from "./live-page.js";
import type { Terminal } from "./terminal.js";

export interface BatchSession extends Session {
  /** The file of --events, or `-` for standard output. */
  readonly eventsTo?: string | undefined;
  /** The file that describes the system. GitHub's annotations point to it. */
  readonly file?: string | null;
  /** Further work before the summary is printed, such as the shrinking of a simulated run. */
  after?(summary: Summary): Promise<SummaryAdditions>;
}

/** What a hunt adds to its summary. */
export interface SummaryAdditions extends Pick<SummaryContext, "shrunk" | "remarks"> {
  /** More fields for the document of `--json`. */
  readonly document: object;
}

/**
 * A run can be unknown for dozens of reasons at once, for example if it never had a leader. The line that is printed
 * for a run names at most this many.
 */
const maxReasons = 2;

const titleOf = ({ tally }: BatchRecord, run: number): string => cellTitle(tally.cellOf(run));

/** Formats the result of one run. The report and the summary page list all its reasons. */
function runLine(title: string, run: RunSummary): string {
  // If a run has a violation, the reasons why parts of it are unknown would only distract, so they are left out.
  const reasons = (run.valid === false ? [] : (run.unknown ?? [])).map(({ code, message }) => `${code}: ${message}`);
  const omitted = reasons.splice(maxReasons).length;
  if (omitted > 0) reasons.push(`and ${omitted} more`);
  const problem = run.error?.message ?? reasons.join("; ");
  const details = [classesOf(run).join(", "), problem].filter(Boolean).join(" | ");

  const { ok = 0, fail = 0, info = 0 } = run.counts ?? {};
  const faults = run.sizes?.faults ?? strengthOf(run).find(({ id }) => id === "confirmed_faults")?.value;
  // Some operations fail under any fault. Their number is worth its room only if they outnumber those that succeeded.
  const sizes = [`${ok} ok`, ...(fail > ok ? [`${fail} fail`] : []), `${info} info`];
  if (faults !== undefined) sizes.push(plural(faults, "fault"));

  return `${loudLabelOf(run)}  ${title}  ${sizes.join(", ")}, ${formatDuration(run.duration_ms)}  ${details}`.trim();
}

/** The result of a hunt's run in a few words. The user has not chosen its options, so only the page names them. */
function describeRunOfHunt(run: RunSummary): string {
  const trials = run.reached?.trials.filter(({ confirmed }) => confirmed).length;
  const effort = trials === undefined ? "" : ` after ${plural(trials, "trial")}`;
  const causes = run.unknown?.slice(0, 1).map(causeOf) ?? [];
  const why = run.valid === false ? classesOf(run).join(", ") : (run.error?.message ?? causes.join());
  return `${loudLabelOf(run)}${effort}${why === "" ? "" : `: ${why}`}`;
}

function printProgress(lines: readonly SummaryLine[], terminal: Terminal): void {
  for (const line of laidOut(lines)) terminal.err(line);
}

/**
 * Returns the exit code of the summary. A worker is different: it exits with 0 when its shard is done, whatever it has
 * found, because `minos merge` gives the verdict.
 */
export async function performBatch(session: BatchSession, terminal: Terminal): Promise<ExitCode> {
  const { record } = session;
  const { folder, header, isWorker, shard } = record;
  const events = openEvents(session.eventsTo);

  const notice = "finishing the runs that are under way, and starting no new ones";
  const stopped = await interruptible(terminal, notice, async (signal) => {
    const observer = { signal, ...runEvents(record, events) };
    const reason =
      (await performWithProgress(session, observer, terminal, events)) ??
      (await repeatAlone(session, observer, terminal));
    return signal.aborted ? "interrupted" : reason;
  }).finally(() => record.close());

  // If a person has resumed a job, its workers may have recorded more meanwhile, so the folder is read again.
  const summary = isJob(header) && !isWorker ? summaryOfFolders([folder], stopped) : summarise(record.tally, stopped);
  await concludeBatch(session, summary, terminal);
  terminal.results(resultsOfSummary(summary, session.file ?? null));
  const { valid, exit_code, counts, not_run } = summary;
  events({ type: "campaign-ended", valid, exit_code, counts, not_run, stopped });

  if (!isWorker || shard === null) return exit_code;

  if (stopped === "interrupted" || !isShardDone(record, stopped)) {
    // Any exit code but 0 makes the engine, such as Kubernetes, start the worker again.
    terminal.err("this shard is not done; the same command resumes it");
    return exitCodes.unknown;
  }

  folder.close(shard);
  printProgress(verbatim("verdict", `minos merge ${quoted(fromHere(folder.directory))}`), terminal);
  return exitCodes.valid;
}

/** Does the session's further work, and then prints the summary and writes its files. */
async function concludeBatch(session: BatchSession, summary: Summary, terminal: Terminal): Promise<void> {
  const { record } = session;
  const { directory } = record.folder;
  const filesFolder = record.isWorker ? null : directory;
  // The further work may take long, and the user may end it, so the files are written before it too.
  if (session.after !== undefined && filesFolder !== null) orElse(null, () => writeSummary(summary, filesFolder));

  const isLatest = isLatestHunt(directory);
  const resume = resumeCommandOf(record, summary);
  let additions: SummaryAdditions | undefined;
  try {
    additions = await session.after?.(summary);
  } finally {
    printSummary(summary, filesFolder, terminal, { ...additions, isLatest, resume });
  }
  terminal.document({ ...summary, directory, resume, ...additions?.document });
}

/** Whether a command that is typed here finds the hunt in this folder without its path. */
const isLatestHunt = (directory: string): boolean =>
  orElse(false, () => realpathSync(join(defaultResultsFolder, "hunts", "latest")) === realpathSync(directory));

/**
 * The command to resume, if runs are left. A hunt without --runs always has runs left, so it gets the command only after
 * an interrupt, or if it has found no violation yet.
 */
function resumeCommandOf(record: BatchRecord, summary: Summary): string | undefined {
  const { work } = record.header;
  const isInterrupted = summary.stopped === "interrupted";
  const hasOnlyRunOutOfTime =
    summary.exit_code < exitCodes.usage && summary.valid !== false && summary.suspects.runs === 0;
  const isCutShort = work.runs === null ? isInterrupted || hasOnlyRunOutOfTime : openRuns(record).next().done !== true;
  if (record.isWorker || !isCutShort || hasFound(record)) return undefined;

  // A hunt that has used up its time needs more time to go on.
  const moreTime = summary.hunt !== null && !isInterrupted ? " --budget 10m" : "";
  const folder = quoted(fromHere(record.folder.directory));
  return withContext(`minos ${summary.kind} --resume ${folder}${moreTime}`, work.words ?? {});
}

/**
 * With --on-violation freeze, a run stops at its first violation and waits for its user. This prints the run's message
 * on how to reach its nodes.
 */
function printIfFrozen(run: number, line: string, terminal: Terminal): void {
  if (line.startsWith(frozenNote)) terminal.err(`run ${run + 1} ${line}`);
}

/** Writes an event for the start and the end of each run. */
function runEvents(record: BatchRecord, events: Events): Pick<SessionObserver, "onStart" | "onEnd"> {
  const identityOf = (run: number) => {
    // The events number the runs from 1. A canary, which is a run with falsified answers, has its name instead.
    const { canary } = cellOf(record.header, run);
    return { ...(canary === undefined ? { run: run + 1 } : { canary }), title: titleOf(record, run) };
  };
  return {
    onStart: (run) => events({ type: "run-started", ...identityOf(run) }),
    onEnd: (run, { valid, exit_code, duration_ms, report }) =>
      events({ type: "run-ended", ...identityOf(run), valid, exit_code, duration_ms, report }),
  };
}

/** Makes the runs that have no result yet, and prints a line for each. Returns why it stopped early, or null. */
async function performWithProgress(session: Session, observer: SessionObserver, terminal: Terminal, events: Events) {
  const { record, workers, untilMs } = session;
  const { folder, header, shard, tally } = record;
  const parallelRuns = (): number => (typeof workers === "number" ? workers : workers.limit);

  const total = runsAsked(tally);
  const part = shard === null ? "" : ` of shard ${shard.index}/${shard.of}`;
  const endedBefore = tally.runs === 0 ? "" : `, ${tally.runs} ended before`;
  const openEnded =
    untilMs < Infinity ? `runs for ${formatDuration(Math.max(0, untilMs - performance.now()))}` : "endless runs";
  const atOnce = typeof workers === "number" ? `${workers} at a time` : "as many at a time as the machine can take";
  const amount = `${total === null ? openEnded : plural(total, "run")}${part}${endedBefore}`;
  const earlyEnd = endsAtConfirmedFind(header) ? ", or until a find is confirmed" : "";
  printProgress(prose("plan", `${amount}${earlyEnd}, ${atOnce}`), terminal);
  const left = total === null ? null : total - tally.runs;
  events({ type: "campaign-started", directory: folder.directory, name: header.work.name, runs: total, left });

  // The workers of a job share its folder, and each knows only its own shard. `minos merge` joins all of them.
  const page = isJob(header) ? null : keepPageLive(record);
  printProgress(page === null ? reportLine(folder.directory, "folder") : reportLine(page.path, "live page"), terminal);

  // In the status line, a hunt's run goes by its number, because its title would leave no room for its progress.
  const nameOf = (run: number): string => (isRealHunt(header) ? `run ${run + 1}` : titleOf(record, run));
  // A hunt may turn to the same failure many times, and says so once.
  const repeatedRuns = new Set<number>();
  const live = new BatchProgress(tally, parallelRuns, untilMs);
  const drawing = showProgress(live, terminal);
  return performSession(session, {
    ...observer,
    onLine(run, line) {
      printIfFrozen(run, line, terminal);
      live.printed(nameOf(run), line);
    },
    onStart(run) {
      live.started(nameOf(run));
      observer.onStart?.(run);
    },
    onRepeats(run) {
      if (repeatedRuns.has(run)) return;
      repeatedRuns.add(run);
      printProgress(prose("repeating", `the failure of run ${run + 1} with fewer faults`), terminal);
    },
    onRepeated(_run, directory) {
      printProgress(confirmationLines(record, directory), terminal);
      drawing.refresh();
    },
    onEnd(run, result) {
      live.ended(nameOf(run));
      observer.onEnd?.(run, result);
      // A simulated hunt has too many runs to print, so it prints only those with a violation. A run with an error
      // needs no line either, because the error ends the hunt and is shown in the summary.
      if (isSimulatedHunt(header) && result.exit_code !== exitCodes.violation) return;

      // The summary of a hunt names runs by their numbers, and they may end in another order.
      const isHunt = header.work.kind === "hunt";
      const number = isHunt ? run + 1 : tally.runs;
      // A hunt numbers the runs of all shards together, whereas the total counts only those of this shard.
      const showsTotal = total !== null && !(isHunt && shard !== null);
      const position = `${isHunt ? "run " : ""}${number}${showsTotal ? `/${total}` : ""}`;
      const label = isCanaryRun(header, run) ? "canary" : position;
      printProgress(
        [...prose(label, describeRun(record, run, result)), ...newReportLines(record, run, result)],
        terminal,
      );
      drawing.refresh();
    },
  }).finally(() => {
    drawing.stop();
    page?.stop();
  });
}

const describeRun = (record: BatchRecord, run: number, result: RunSummary): string =>
  record.header.work.kind === "hunt" ? describeRunOfHunt(result) : runLine(titleOf(record, run), result);

/**
 * Names the report of a violation as soon as its run has ended. A hunt on real nodes does so only for the first run of
 * each find. The story is left to the summary, because the repeats may still correct it.
 */
function newReportLines({ header, tally }: BatchRecord, run: number, result: RunSummary): readonly SummaryLine[] {
  if (result.valid !== false || isCanaryRun(header, run)) return [];
  if (!isRealHunt(header)) return reportLine(result.report);

  const find = summarise(tally, null).finds?.find(({ runs }) => runs.length === 1 && runs[0] === run + 1);
  return reportLine(find?.report);
}

/** Says so if a turn of repeats has confirmed the find in this folder, because the user need not wait any longer. */
function confirmationLines({ header, tally }: BatchRecord, directory: string): readonly SummaryLine[] {
  const find = summarise(tally, null).finds?.find((found) => found.directory === directory);
  if (find?.confirmed !== true) return [];

  const heading = headingOfFind(find);
  if (!endsAtFirstBug(header))
    return prose("confirmed", `${heading}. The hunt goes on, and Ctrl-C ends it with its summary.`);
  // Without runs under way, the summary comes next.
  return tally.unended.size === 0 ? [] : prose("confirmed", `${heading}. The hunt waits for its last runs.`);
}

/**
 * A run is starved if the machine was too busy for a verdict. If Minos has chosen how many runs share the machine, it
 * may have overloaded the machine itself. So each starved run gets one more try, with no other run beside it. This is
 * not done if the user has fixed --parallel, or in a worker, whose starved runs `minos merge` can repeat.
 */
async function repeatAlone(session: Session, observer: SessionObserver, terminal: Terminal): Promise<string | null> {
  if (session.record.isWorker || typeof session.workers === "number") return null;
  const runs = starvedRuns(session.record);
  return runs.length === 0 ? null : repeatRuns({ ...session, workers: 1 }, runs, observer, terminal);
}

/** Makes starved runs again. Returns why it stopped early, or null. */
export function repeatRuns(session: Session, runs: readonly number[], observer: SessionObserver, terminal: Terminal) {
  const onEnd = (run: number, result: RunSummary): void => {
    observer.onEnd?.(run, result);
    printProgress(prose("repeated", runLine(titleOf(session.record, run), result)), terminal);
  };
  const onLine = (run: number, line: string): void => printIfFrozen(run, line, terminal);
  return performRuns(session, runs, { ...observer, onEnd, onLine });
}
