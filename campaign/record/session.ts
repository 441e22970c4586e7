// A session makes the runs that its record lacks. A new campaign or hunt is the case of no records.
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
  /** Null: the time that is left has no room for a run that could show anything. */
  requestOf(run: number, leftMs: number): RunRequest | null;
  /** Whether a result stays. If not, the next session repeats its run. */
  isFinal(run: number, result: RunSummary, interrupted: boolean): boolean;
  /** Called when a run has ended. Returns the result that counts. */
  collect?(run: number, result: RunSummary): RunSummary;
  /** Deals with what a killed session left, before the first run starts. */
  cleanUp?(): Promise<void>;
}

export interface Session extends Pick<BatchOptions<unknown>, "workers" | "executable"> {
  readonly record: BatchRecord;
  readonly runner: Runner;
  /** No run starts after this value of `performance.now()`, and a simulated hunt ends then. The canary has no limit. */
  readonly untilMs: number;
}

export interface SessionObserver {
  readonly signal: AbortSignal;
  onStart?(run: number): void;
  onEnd?(run: number, result: RunSummary): void;
  onFrozen?(run: number, line: string): void;
}

export const timeIsUp = "the time is up";
/** This many consecutive runs without a verdict point to a broken machine. */
const failuresInARow = 3;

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

/** The runs that a session has to make. A worker leaves its starved runs to the last step of its job. */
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
  /** Runs that differ only in their seeds are of one kind. Says whether a run of it came to a verdict. */
  const works = new Map<string, boolean>();
  const kindOf = (run: number): string => JSON.stringify({ ...cellOf(record.header, run), seed: null });
  const isGivenUp = (run: number): boolean => works.get(kindOf(run)) === false;
  const take = (run: number, result: RunSummary): void => {
    const final = runner.isFinal(run, result, signal.aborted);
    record.ended(run, result, final);
    onEnd?.(run, result);
    const hasFailed = result.error !== undefined || result.exit_code >= exitCodes.usage;
    // A simulation would meet the same error in thousands of seeds. A real node may fail to boot just once, and
    // a hunt on real nodes draws another kind for its next run.
    const givesUp = isHunt ? isSimulated && hasFailed : isHopeless(result) && !works.has(kindOf(run));
    if (givesUp) works.set(kindOf(run), false);
    else if (!hasFailed && !isHopeless(result)) works.set(kindOf(run), true);
    const isWasted = (!final || (isHunt && !isSimulated)) && (hasFailed || isHopeless(result));
    failures = isWasted && !isGivenUp(run) ? failures + 1 : 0;
    if (failures >= failuresInARow) stopped ??= `${failures} runs in a row came to no verdict`;
  };
  /** A user's system takes part in drawing a plan. Its error costs only that run. */
  const requestOf = (run: number): readonly RunRequest[] => {
    try {
      const request = runner.requestOf(run, untilMs - performance.now());
      if (request === null) stopped ??= timeIsUp;
      return request === null ? [] : [request];
    } catch (thrown) {
      take(run, { ...summaryOfError(thrown), duration_ms: 0 });
      return [];
    }
  };
  function* requests() {
    for (const run of runs) {
      const isLimited = !isCanaryRun(record.header, run);
      if (isLimited && performance.now() >= untilMs) stopped ??= timeIsUp;
      if (!isGivenUp(run) && (stopped === null || !isLimited))
        yield* requestOf(run).map((request) => ({ ...request, run }));
      else if (isHunt) return;
    }
  }
  // A simulated hunt does not wait for its runs at the end, so a seed that hangs cannot hold it.
  const cutOff = isSimulated ? AbortSignal.timeout(leftMs) : null;
  cutOff?.addEventListener("abort", () => (stopped ??= timeIsUp));
  for await (const [{ run }, made] of batch(requests(), {
    ...options,
    signal: cutOff === null ? signal : AbortSignal.any([signal, cutOff]),
    onStart: ({ run }, pid) => {
      if (pid !== null) record.started(run, pid);
      onStart?.(run);
    },
    onFrozen: ({ run }, line) => onFrozen?.(run, line),
  })) {
    take(run, runner.collect?.(run, made) ?? made);
    if (hasFound(record) || (isHunt && isGivenUp(run))) break;
  }
  if (signal.aborted) return "interrupted";
  const hasGivenUp = [...works.values()].includes(false);
  return stopped ?? (hasGivenUp ? "a run came to no verdict, and other seeds may fail for the same cause" : null);
}

/** A shard whose runs crash is given up in this attempt, so that the last step need not wait for it. */
const lastAttempt = 3;

/** Whether another start of this worker is of no use. */
export function isShardDone(record: BatchRecord, stopped: string | null): boolean {
  if (record.folder.records(record.shard).length >= lastAttempt) return true;
  for (const run of openRuns(record)) if (stopped !== timeIsUp || isCanaryRun(record.header, run)) return false;
  return true;
}

/**
 * A starved run says nothing about the system, so it is repeated: by the last step of a job, or at the end of a
 * campaign. `skipRepeated` keeps only those without a second result; an aborted repeat is none.
 */
export function starvedRuns(record: BatchRecord, { skipRepeated = false } = {}): readonly number[] {
  // A hunt promises no single run, and draws the next one instead.
  if (record.header.work.kind === "hunt") return [];
  return [...runsOf(record.header, record.shard)].filter((run) => {
    const { last, final, starvedBefore } = record.tally.state(run);
    return skipRepeated && starvedBefore !== undefined ? !final && !isStarved(last) : isStarved(last);
  });
}
