// A session is one process's turn at a campaign or a hunt: it makes the runs that the records lack, and records them.
// A first start, a resume and a worker of a job are all sessions. They differ only in which records are already there.
//
// A session stops early when the time is up, when a hunt has found a violation, or when runs keep failing without
// a verdict, which would waste the rest of the time.
import { join } from "node:path";
import { UsageError } from "../../common/index.js";
import { exitCodes } from "../../run/index.js";
import { batch, type BatchOptions, type RunRequest } from "../batch/batch.js";
import { isStarved } from "../batch/parallel.js";
import { summaryOfError, type RunSummary } from "../batch/run-summary.js";
import { longestTimerMs } from "../batch/threads.js";
import { BatchFolder } from "./folder.js";
import { cellOf, isCanaryRun, isSimulatedHunt, runsOf, type Header } from "./header.js";
import type { BatchRecord } from "./record.js";

/** How a campaign or a hunt makes its runs. */
export interface Runner {
  /** The request for a run, or null if the time that is left is too short for a run that could show anything. */
  requestOf(run: number, leftMs: number): RunRequest | null;
  /** Whether a result is kept for good. If not, the next session repeats its run. */
  isFinal(run: number, result: RunSummary, interrupted: boolean): boolean;
  /** Called when a run has ended. Returns the result that counts. */
  collect?(run: number, result: RunSummary): RunSummary;
  /** Deals with what a killed session left, before the first run starts. */
  cleanUp?(): Promise<void>;
}

export interface Session extends Pick<BatchOptions<unknown>, "workers" | "executable"> {
  readonly record: BatchRecord;
  readonly runner: Runner;
  /**
   * No run starts after this value of `performance.now()`, except those of canaries. A simulated hunt also drops the
   * runs that are under way then.
   */
  readonly untilMs: number;
}

export interface SessionObserver {
  readonly signal: AbortSignal;
  onStart?(run: number): void;
  onEnd?(run: number, result: RunSummary): void;
  /** Receives a run's lines about nodes that it has paused at a violation, for the user to inspect. */
  onFrozen?(run: number, line: string): void;
}

/** The reason for stopping that callers may compare with. */
export const timeIsUp = "the time is up";
/** This many consecutive runs without a verdict point to a broken machine. */
const maxFailuresInARow = 3;

/** Whether the run failed for a cause that is outside of Minos and that another seed does not remove. */
const isHopeless = ({ valid, error, unknown = [] }: RunSummary): boolean =>
  ["usage", "module", "system", "machine"].includes(error?.code ?? "") ||
  (valid === "unknown" && unknown[0]?.cause === "client-broke-contract");

/** Opens a folder, or `latest`, for another session. Throws UsageError. */
export function folderToResume<Kind extends Header["work"]["kind"]>(resultsFolder: string, path: string, kind: Kind) {
  const folder = BatchFolder.at(path === "latest" ? join(resultsFolder, `${kind}s`, "latest") : path);
  const { work } = folder.header;
  if (work.kind !== kind) throw new UsageError(`${path} is a ${work.kind}`, `use minos ${work.kind} --resume`);
  return { folder, work: work as Extract<Header["work"], { readonly kind: Kind }> };
}

/** Throws UsageError if the system has changed since the first session. */
export function assertSameBuild({ work }: Header, build: string | null): void {
  if (build === work.build) return;
  const why = `the ${work.kind} was begun with another build of its system: its runs cannot be counted together`;
  throw new UsageError(why, `start a new ${work.kind}`);
}

/** Whether a hunt has found what it looks for. */
const hasFound = ({ header: { work }, tally }: BatchRecord): boolean =>
  work.kind === "hunt" && !work.keep_going && tally.counts[exitCodes.violation] > tally.accepted;

/**
 * The runs that a session has to make. A worker leaves its starved runs (those on a machine that was too busy for
 * a verdict) to the last step of its job.
 */
export function* openRuns(record: BatchRecord): Generator<number> {
  if (hasFound(record)) return;
  for (const run of runsOf(record.header, record.shard)) {
    const { final, last } = record.tally.state(run);
    if (!final && !(record.isWorker && isStarved(last))) yield run;
  }
}

/** Makes and records the open runs. Returns why it stopped early, or null. */
export async function performSession(session: Session, observer: SessionObserver): Promise<string | null> {
  const { record, runner } = session;
  await runner.cleanUp?.();
  record.begin();
  return performRuns(session, openRuns(record), observer);
}

/** Makes and records these runs. Returns why it stopped early, or null. */
export async function performRuns(
  { record, runner, untilMs, ...options }: Session,
  runs: Iterable<number>,
  { signal, onStart, onEnd, onFrozen }: SessionObserver,
): Promise<string | null> {
  const isHunt = record.header.work.kind === "hunt";
  const isSimulated = isSimulatedHunt(record.header);
  const leftMs = Math.ceil(Math.max(0, Math.min(untilMs - performance.now(), longestTimerMs)));
  let stopped: string | null = null;
  let failures = 0;

  /**
   * Runs that differ only in their seeds are of one kind. A kind maps to true once one of its runs has ended properly,
   * and to false once it is given up, so that its other seeds are not tried.
   */
  const kindGivesVerdicts = new Map<string, boolean>();
  const kindOf = (run: number): string => JSON.stringify({ ...cellOf(record.header, run), seed: null });
  const isGivenUp = (run: number): boolean => kindGivesVerdicts.get(kindOf(run)) === false;

  const recordResult = (run: number, result: RunSummary): void => {
    const final = runner.isFinal(run, result, signal.aborted);
    record.ended(run, result, final);
    onEnd?.(run, result);

    const hasFailed = result.error !== undefined || result.exit_code >= exitCodes.usage;
    // A campaign gives up a kind whose first run is hopeless. A simulated hunt gives up at any failure, because it
    // would meet the same error in thousands of seeds. A hunt on real nodes never does: a node may fail to boot just
    // once, and the next run is of another kind anyway.
    const givesUp = isHunt ? isSimulated && hasFailed : isHopeless(result) && !kindGivesVerdicts.has(kindOf(run));
    if (givesUp) kindGivesVerdicts.set(kindOf(run), false);
    else if (!hasFailed && !isHopeless(result)) kindGivesVerdicts.set(kindOf(run), true);

    const isWasted = (!final || (isHunt && !isSimulated)) && (hasFailed || isHopeless(result));
    failures = isWasted && !isGivenUp(run) ? failures + 1 : 0;
    if (failures >= maxFailuresInARow) stopped ??= `${failures} runs in a row came to no verdict`;
  };

  /** A list of no or one request. A user's system takes part in drawing a plan, and its error costs only that run. */
  const requestOf = (run: number): readonly RunRequest[] => {
    try {
      const request = runner.requestOf(run, untilMs - performance.now());
      if (request === null) stopped ??= timeIsUp;
      return request === null ? [] : [request];
    } catch (thrown) {
      recordResult(run, { ...summaryOfError(thrown), duration_ms: 0 });
      return [];
    }
  };

  function* requests() {
    for (const run of runs) {
      const isLimited = !isCanaryRun(record.header, run);
      if (isLimited && performance.now() >= untilMs) stopped ??= timeIsUp;
      const mayStart = !isGivenUp(run) && (stopped === null || !isLimited);
      if (mayStart) yield* requestOf(run).map((request) => ({ ...request, run }));
      // A campaign skips to its other kinds and its canaries. The runs of a hunt may be endless.
      else if (isHunt) return;
    }
  }

  // A simulated hunt does not wait for its runs at the end, so a seed that hangs cannot hold it.
  const cutOff = isSimulated ? AbortSignal.timeout(leftMs) : null;
  cutOff?.addEventListener("abort", () => {
    stopped ??= timeIsUp;
  });
  for await (const [{ run }, summary] of batch(requests(), {
    ...options,
    signal: cutOff === null ? signal : AbortSignal.any([signal, cutOff]),
    onStart: ({ run }, pid) => {
      if (pid !== null) record.started(run, pid);
      onStart?.(run);
    },
    onFrozen: ({ run }, line) => onFrozen?.(run, line),
  })) {
    recordResult(run, runner.collect?.(run, summary) ?? summary);
    if (hasFound(record) || (isHunt && isGivenUp(run))) break;
  }

  if (signal.aborted) return "interrupted";
  const hasGivenUp = [...kindGivesVerdicts.values()].includes(false);
  return stopped ?? (hasGivenUp ? "a run came to no verdict, and other seeds may fail for the same cause" : null);
}

/**
 * After this many sessions, a shard whose runs keep crashing is given up, so that the last step need not wait for it.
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
 * last step of a job, or the end of a campaign, makes it again. With `skipRepeated`, a run that has been repeated once
 * is left out, unless that repeat was interrupted.
 */
export function starvedRuns(record: BatchRecord, { skipRepeated = false } = {}): readonly number[] {
  // A hunt promises no single run, and draws the next one instead.
  if (record.header.work.kind === "hunt") return [];
  return [...runsOf(record.header, record.shard)].filter((run) => {
    const { last, final, starvedBefore } = record.tally.state(run);
    return skipRepeated && starvedBefore !== undefined ? !final && !isStarved(last) : isStarved(last);
  });
}
