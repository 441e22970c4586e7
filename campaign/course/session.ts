// A session is the work of one process on a campaign or a hunt. It reads which runs have a result in the records (the
// logs of `record.ts`), makes the other runs, and records them. A first start, a resume, and a worker that makes one
// shard of a job (`folder.ts`) are all sessions. They differ only in which records are already there.
//
// A session stops early when the time is up, when a hunt has its first bug and should not go on, or when runs keep failing without
// a verdict, which would waste the rest of the time.
import { join } from "node:path";
import { UsageError } from "../../common/index.js";
import { exitCodes } from "../../run/index.js";
import { batch, type BatchOptions, type RunRequest } from "../batch/batch.js";
import { isStarved, type Parallel } from "../batch/parallel.js";
import { hasFailedChecker } from "../batch/account.js";
import { summaryOfError, suspicionOf, type RunSummary } from "../batch/run-summary.js";
import { longestTimerMs } from "../batch/threads.js";
import { BatchFolder } from "../record/folder.js";
import { cellOf, isCanaryRun, isSimulatedHunt, runsOf, type Header } from "../record/header.js";
import { describeChangedImage } from "../record/images.js";
import type { BatchRecord } from "../record/record.js";
import { hasFound, openRuns } from "../summary/resume.js";
import type { Summary } from "../summary/summary.js";
import { interrupted, timeIsUp } from "../record/state.js";
import type { CodeUnderTest } from "../repro/code-under-test.js";

/** How a campaign or a hunt makes its runs. */
export interface Runner {
  /** The request for a run, or null if the time that is left is too short for a run that could show anything. */
  requestOf(run: number, leftMs: number): RunRequest | null;
  /** Whether a result is kept for good. If not, the next session repeats its run. */
  isFinal(run: number, result: RunSummary, interrupted: boolean): boolean;
  /** Called first when a run has ended. If its process gave no verdict, returns what its files show. */
  rescue?(run: number, result: RunSummary): Promise<RunSummary>;
  /** Called when a run has ended. Returns the result that counts. */
  collect?(run: number, result: RunSummary): RunSummary;
  /** Deals with what a killed session left, before the first run starts. */
  cleanUp?(): Promise<void>;
}

/** Work that makes runs of its own beside those of a session, as a hunt does when it repeats its finds. */
export interface WorkBesideRuns {
  /** The limit for the session's runs, which leaves room for that work. */
  readonly roomOfRuns: Parallel;
  /** Works until `runs` has settled, and perhaps a little longer. `runs` resolves as `performRuns` does. */
  performBeside(runs: Promise<string | null>, observer: SessionObserver): Promise<void>;
}

export interface Session extends Pick<BatchOptions<unknown>, "workers" | "executable"> {
  /** Where the results go. It also has the results of earlier sessions. */
  readonly record: BatchRecord;
  readonly runner: Runner;
  readonly beside?: WorkBesideRuns;
  /** Work on the finds after the search, which adds to the record. After `signal`, it must keep them without delay. */
  readonly finish?: (summary: Summary, signal: AbortSignal) => Promise<void>;
  /** The code that each run loads anew. The session stops if the user changes it. */
  readonly code?: CodeUnderTest;
  /**
   * The deadline, as a value of `performance.now()`. After it, only the runs of canaries (runs with falsified answers)
   * still start. A simulated hunt also drops the runs that are under way then.
   */
  readonly untilMs: number;
}

export interface SessionObserver {
  readonly signal: AbortSignal;
  /** Called when the session has taken the folder over, before its first run. */
  onBegin?(): void;
  /** Called when the last run of the search has ended, with the reason if that was early. */
  onLastRun?(stopped: string | null): void;
  onStart?(run: number): void;
  onEnd?(run: number, result: RunSummary): void;
  /** Receives each line that a run on real nodes prints while it is under way. */
  onLine?(run: number, line: string): void;
  /** Called when a hunt begins a turn of repeats of this failed run. */
  onRepeats?(run: number): void;
  /** Called when a hunt has recorded the result of such a turn. `directory` is the folder of the run or repeat that has had it. */
  onRepeated?(run: number, directory: string): void;
}

/** This many consecutive runs without a verdict point to a broken machine. */
const maxFailuresInARow = 3;

/**
 * Whether other seeds would probably fail too, because the options, the system, its client or the machine is broken.
 */
const isHopeless = ({ valid, error, unknown = [] }: RunSummary): boolean =>
  ["usage", "module", "system", "machine"].includes(error?.code ?? "") ||
  (valid === "unknown" && unknown[0]?.cause === "client-broke-contract");

/** Marks a run that lacks a verdict only because its session was interrupted. Neither the system nor the machine is to blame. */
function afterInterruption(result: RunSummary): RunSummary {
  const { exit_code: code, error, unknown = [] } = result;
  const isCutShort = [error, ...unknown].some((reason) => reason?.code === "interrupted");
  const hasFinding = code !== exitCodes.unknown || suspicionOf(result) !== null || hasFailedChecker(result);
  if (hasFinding || !isCutShort) return result;
  return { ...result, interrupted: true, summary: "It was interrupted before it had a verdict." };
}

/** Opens a folder, or `latest`, for another session. Throws UsageError. */
export function folderToResume<Kind extends Header["work"]["kind"]>(resultsFolder: string, path: string, kind: Kind) {
  const folder = BatchFolder.at(path === "latest" ? join(resultsFolder, `${kind}s`, "latest") : path);
  const { work } = folder.header;
  if (work.kind !== kind)
    throw new UsageError(`${path} holds a ${work.kind}, not a ${kind}`, `resume it with minos ${work.kind} --resume`);
  return { folder, work: work as Extract<Header["work"], { readonly kind: Kind }> };
}

/** Throws UsageError if the system has changed since the first session. */
export function assertSameBuild({ work }: Header, build: string | null): void {
  if (build === work.build) return;
  const why = `the ${work.kind} was begun with another build of its system: its runs cannot be counted together`;
  throw new UsageError(why, `start a new ${work.kind} without --resume, or go back to the earlier build`);
}

/** Throws UsageError if this machine has another image under a name than the earlier runs have had. */
async function assertSameImages({ record, code }: Session): Promise<void> {
  const { images } = record.tally;
  for (const name of images.names) {
    const id = (await code?.imageIdOf?.(name)) ?? null;
    if (id === null || images.changedAmong({ [name]: id }) === undefined) continue;

    const advice = `start a new ${record.header.work.kind}, or go back to the earlier image`;
    throw new UsageError(describeChangedImage(name), advice);
  }
}

/** Makes and records the open runs. Returns why it stopped early, or null. */
export async function performSession(session: Session, observer: SessionObserver): Promise<string | null> {
  const { record, runner, beside } = session;
  await assertSameImages(session);
  await runner.cleanUp?.();
  record.begin();
  observer.onBegin?.();

  const workers = beside?.roomOfRuns ?? session.workers;
  const runs = performRuns({ ...session, workers }, openRuns(record), observer).then((stopped) => {
    observer.onLastRun?.(stopped);
    return stopped;
  });
  await beside?.performBeside(runs, observer);
  return runs;
}

/** Makes and records these runs. Returns why it stopped early, or null. */
export async function performRuns(
  { record, runner, code, untilMs, ...options }: Session,
  runs: Iterable<number>,
  { signal, onStart, onEnd, onLine }: SessionObserver,
): Promise<string | null> {
  const isHunt = record.header.work.kind === "hunt";
  const isSimulated = isSimulatedHunt(record.header);
  const leftMs = Math.ceil(Math.max(0, Math.min(untilMs - performance.now(), longestTimerMs)));
  // Why no further run starts, or null while runs may still start.
  let stopped: string | null = null;
  let failuresInARow = 0;

  /**
   * Runs that differ only in their seeds are of one kind. A kind maps to true once one of its runs has ended properly,
   * that is, without an error and not hopeless. It maps to false once it is given up, so that its other seeds are not
   * tried.
   */
  const kindGivesVerdicts = new Map<string, boolean>();
  const kindOf = (run: number): string => JSON.stringify({ ...cellOf(record.header, run), seed: null });
  const isGivenUp = (run: number): boolean => kindGivesVerdicts.get(kindOf(run)) === false;

  const recordResult = (run: number, result: RunSummary): void => {
    const final = runner.isFinal(run, result, signal.aborted);
    record.ended(run, result, final);
    onEnd?.(run, result);

    const hasFailed = result.error !== undefined || result.exit_code >= exitCodes.usage;
    // Giving up a kind skips its other seeds.
    // - A campaign gives up at a hopeless run (`isHopeless`), unless a run of this kind has already ended properly.
    // - A simulated hunt, whose runs are all of one kind, gives up at any error, because thousands of further seeds
    //   would only repeat that error.
    // - A hunt on real nodes never gives up a kind. A node may fail to boot just once, and each run draws other
    //   options anyway.
    const givesUp = isHunt ? isSimulated && hasFailed : isHopeless(result) && !kindGivesVerdicts.has(kindOf(run));
    if (givesUp) kindGivesVerdicts.set(kindOf(run), false);
    else if (!hasFailed && !isHopeless(result)) kindGivesVerdicts.set(kindOf(run), true);

    // A run was wasted if it failed, or if it is hopeless and has to be repeated. A hunt on real nodes repeats nothing, so
    // there any hopeless run is. The failures of a kind that is given up do not count, because it costs no further time.
    const isWasted = hasFailed || (isHopeless(result) && (!final || (isHunt && !isSimulated)));
    if (result.repeats_failure === true) return;
    failuresInARow = isWasted && !isGivenUp(run) ? failuresInARow + 1 : 0;
    if (failuresInARow >= maxFailuresInARow) stopped ??= `${failuresInARow} runs in a row came to no verdict`;
  };

  /**
   * The request for a run, or null if it cannot start. Drawing a plan may call the user's code. If that throws, the
   * error becomes the result of this run.
   */
  const requestOf = (run: number): RunRequest | null => {
    try {
      const request = runner.requestOf(run, untilMs - performance.now());
      if (request === null) stopped ??= timeIsUp;
      return request;
    } catch (thrown) {
      recordResult(run, { ...summaryOfError(thrown), duration_ms: 0 });
      return null;
    }
  };

  function* requests() {
    for (const run of runs) {
      // Canaries run even after the session has stopped, because without them the campaign could not be valid.
      const isCanary = isCanaryRun(record.header, run);
      if (!isCanary && performance.now() >= untilMs) stopped ??= timeIsUp;

      const mayStart = !isGivenUp(run) && !hasFound(record) && (stopped === null || isCanary);
      if (!mayStart) {
        // The runs of a hunt may be endless, so it ends here. A campaign goes on to its other kinds and its canaries.
        if (isHunt) return;
        continue;
      }

      const request = requestOf(run);
      if (request !== null) yield { ...request, run };
    }
  }

  // At the deadline, a simulated hunt aborts the runs under way. Otherwise a seed that hangs would keep it from ending.
  const cutOff = isSimulated ? AbortSignal.timeout(leftMs) : null;
  cutOff?.addEventListener("abort", () => {
    stopped ??= timeIsUp;
  });
  for await (const [{ run }, summary] of batch(requests(), {
    ...options,
    mayShedLoad: true,
    signal: cutOff === null ? signal : AbortSignal.any([signal, cutOff]),
    onStart: ({ run }, pid) => {
      if (pid !== null) record.started(run, pid);
      onStart?.(run);
    },
    onLine: ({ run }, line) => onLine?.(run, line),
  })) {
    // A run that has met changed code says nothing good about the earlier one, and a resume makes it again.
    const hasOtherCode = code?.hasChanged() === true;
    if (hasOtherCode)
      stopped = "the code under test has changed, so further runs cannot be counted with the earlier ones";
    const changedImage = record.tally.images.changedAmong(summary.images);
    if (changedImage !== undefined) stopped = describeChangedImage(changedImage);
    const isMixed = hasOtherCode || changedImage !== undefined;
    if (isMixed && summary.exit_code === exitCodes.valid) continue;

    const rescued = (await runner.rescue?.(run, summary)) ?? summary;
    const result = signal.aborted ? afterInterruption(rescued) : rescued;
    recordResult(run, runner.collect?.(run, result) ?? result);
    // The real runs that are still under way may have met another bug, so they go on to their verdicts.
    if ((isSimulated && hasFound(record)) || (isHunt && isGivenUp(run))) break;
  }

  if (signal.aborted) return interrupted;
  const hasGivenUp = [...kindGivesVerdicts.values()].includes(false);
  return (
    stopped ?? (hasGivenUp ? "a run came to no verdict, and other seeds would probably fail for the same reason" : null)
  );
}

/**
 * After this many sessions, a shard is closed, that is, marked as needing no further worker, even if its runs keep
 * crashing. The merge waits for all shards to be closed, and would otherwise wait in vain.
 */
const maxAttemptsOfShard = 3;

/** Whether this worker's shard can be closed, because another start of the worker would make no further run. */
export function isShardDone(record: BatchRecord, stopped: string | null): boolean {
  if (record.folder.records(record.shard).length >= maxAttemptsOfShard) return true;
  for (const run of openRuns(record)) if (stopped !== timeIsUp || isCanaryRun(record.header, run)) return false;
  return true;
}

/**
 * The runs to repeat because the machine was too busy for a verdict. Such a run says nothing about the system, so the
 * merge of a job, or the end of a campaign, makes it again. With `skipRepeated`, a run that has been repeated once
 * is left out, unless that repeat was interrupted.
 */
export function starvedRuns(record: BatchRecord, { skipRepeated = false } = {}): readonly number[] {
  // A hunt does not depend on any particular run, so it repeats none.
  if (record.header.work.kind === "hunt") return [];
  return [...runsOf(record.header, record.shard)].filter((run) => {
    const { last, final, starvedBefore } = record.tally.state(run);
    // `starvedBefore` is set if the run has been repeated. A repeat that is neither final nor starved was cut short.
    return skipRepeated && starvedBefore !== undefined ? !final && !isStarved(last) : isStarved(last);
  });
}
