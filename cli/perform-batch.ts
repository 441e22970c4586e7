// Prints the progress of a campaign or a hunt, a line for each run, and its summary. campaign/course/ steers the work.
import { realpathSync } from "node:fs";
import { join } from "node:path";
import {
  cellOf,
  cellTitle,
  conduct,
  interrupted,
  pageFileIn,
  pointLatestAtFind,
  type CourseObserver,
  classesOf,
  endsAtConfirmedFind,
  endsAtFirstBug,
  headingOfFind,
  isJob,
  isRealHunt,
  isCanaryRun,
  isShardDone,
  isSimulatedHunt,
  performRuns,
  prose,
  reportLine,
  resultsOfSummary,
  runsAsked,
  summarise,
  verbatim,
  type BatchRecord,
  type RunSummary,
  type Session,
  type SessionObserver,
  type Summary,
  type SummaryLine,
} from "../campaign/index.js";
import { formatDuration, fromHere, orElse, plural } from "../common/index.js";
import { defaultResultsFolder, exitCodes, frozenNote, interimNote, quoted, type ExitCode } from "../run/index.js";
import { causeOf, strengthOf } from "../checker/index.js";
import { BatchProgress, showProgress, loudLabelOf, openEvents, type Events } from "./batch-live.js";
import { laidOut, printSummary } from "./batch-text.js";
import { interruptible, keepResultFromSignals } from "./interrupt.js";
import type { Terminal } from "./terminal.js";

export interface BatchSession extends Session {
  /** The file of --events, or `-` for standard output. */
  readonly eventsTo?: string | undefined;
  /** The file that describes the system. GitHub's annotations point to it. */
  readonly file?: string | null;
  /** Further fields for the document of `--json`. */
  readonly documentOf?: (summary: Summary) => object;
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
  const reasons = (run.valid === false || run.interrupted ? [] : (run.unknown ?? [])).map(
    ({ code, message }) => `${code}: ${message}`,
  );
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
  if (run.interrupted) return `${loudLabelOf(run)}${effort}`;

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
  const { folder, isWorker, shard } = record;
  const events = openEvents(session.eventsTo);

  const notice = "ending the runs that are under way, and keeping what was found";
  const summary = await interruptible(terminal, notice, (signal) =>
    conduct(session, printing(session, signal, terminal, events)),
  );
  keepResultFromSignals();

  const { directory } = folder;
  if (!isWorker) pointLatestAtFind(summary, directory);
  printSummary(summary, isWorker ? null : directory, terminal, { isLatest: isLatestHunt(directory) });
  terminal.document({ ...summary, directory, ...session.documentOf?.(summary) });
  terminal.results(resultsOfSummary(summary, session.file ?? null));
  const { valid, exit_code, counts, not_run, stopped } = summary;
  events({ type: "campaign-ended", valid, exit_code, counts, not_run, stopped });

  if (!isWorker || shard === null) return exit_code;

  if (stopped === interrupted || !isShardDone(record, stopped)) {
    // Any exit code but 0 makes the engine, such as Kubernetes, start the worker again.
    terminal.err("this shard is not done; the same command resumes it");
    return exitCodes.unknown;
  }

  folder.close(shard);
  printProgress(verbatim("verdict", `minos merge ${quoted(fromHere(folder.directory))}`), terminal);
  return exitCodes.valid;
}

/** Whether a command that is typed here finds the hunt in this folder without its path. */
const isLatestHunt = (directory: string): boolean =>
  orElse(false, () => realpathSync(join(defaultResultsFolder, "hunts", "latest")) === realpathSync(directory));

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

/** Prints the plan of a session, and returns the observer that prints its progress and a line for each run. */
function printing(session: Session, signal: AbortSignal, terminal: Terminal, events: Events): CourseObserver {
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

  const { directory } = folder;
  printProgress(
    isJob(header) ? reportLine(directory, "folder") : reportLine(pageFileIn(directory), "live page"),
    terminal,
  );

  // In the status line, a hunt's run goes by its number, because its title would leave no room for its progress.
  const nameOf = (run: number): string => (isRealHunt(header) ? `run ${run + 1}` : titleOf(record, run));
  // A hunt may turn to the same failure many times, and says so once.
  const repeatedRuns = new Set<number>();
  const live = new BatchProgress(tally, parallelRuns, untilMs);
  const drawing = showProgress(live, terminal);
  const observer = runEvents(record, events);
  return {
    signal,
    onSearchEnd: () => drawing.stop(),
    onRetry(run, result) {
      observer.onEnd?.(run, result);
      printRetry(record, run, result, terminal);
    },
    onLine(run, line) {
      printIfFrozen(run, line, terminal);
      if (line.startsWith(interimNote)) printProgress(prose("so far", line.slice(interimNote.length)), terminal);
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
  };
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

  const find = summarise(tally).finds.find(({ runs }) => runs.length === 1 && runs[0] === run + 1);
  return reportLine(find?.report);
}

/** Says so if a turn of repeats has confirmed the find in this folder, because the user need not wait any longer. */
function confirmationLines({ header, tally }: BatchRecord, directory: string): readonly SummaryLine[] {
  const find = summarise(tally).finds.find((found) => found.directory === directory);
  if (find?.confirmed !== true) return [];

  const heading = headingOfFind(find);
  if (!endsAtFirstBug(header))
    return prose("confirmed", `${heading}. The hunt goes on, and Ctrl-C ends it with its summary.`);
  // Without runs under way, the summary comes next.
  return tally.unended.size === 0 ? [] : prose("confirmed", `${heading}. The hunt waits for its last runs.`);
}

function printRetry(record: BatchRecord, run: number, result: RunSummary, terminal: Terminal): void {
  printProgress(prose("repeated", runLine(titleOf(record, run), result)), terminal);
}

/** Makes starved runs again. Returns why it stopped early, or null. */
export function repeatRuns(session: Session, runs: readonly number[], signal: AbortSignal, terminal: Terminal) {
  return performRuns(session, runs, {
    signal,
    onEnd: (run, result) => printRetry(session.record, run, result, terminal),
    onLine: (run, line) => printIfFrozen(run, line, terminal),
  });
}
