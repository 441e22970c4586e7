// Makes many runs, several at a time. Campaigns, hunts, `minos ci` and vitest all use this:
//
//   for await (const [request, summary] of batch(requests, { workers: 4, signal })) …
//
// A run that keeps its files is made in another process (`process.ts`), and any other goes to a worker thread (`threads.ts`).
import { setMaxListeners } from "node:events";
import { keepHosts } from "./hosts.js";
import type { ProcessOptions } from "./minos-process.js";
import { fixedParallel, type Parallel } from "./parallel.js";
import { runInProcess, type ProcessRequest } from "./process.js";
import type { RunSummary } from "./run-summary.js";
import { Threads, type ThreadRequest } from "./threads.js";
import { reportSetupWarnings } from "./setup-warnings.js";
import { requireFullLoad } from "./shed-load.js";

/**
 * One run to make. With `args` it is a `minos run` in another process, and keeps its files. With a `plan` it goes
 * to a thread, and keeps nothing. A caller may add fields of its own, because the request comes back with its summary.
 */
export type RunRequest = ProcessRequest | ThreadRequest;

/** `O` is the caller's type of request. */
export interface BatchOptions<O> {
  /** How many runs are under way at a time: a fixed number, or a limit that adapts to the machine. */
  readonly workers: number | Parallel;
  /** Ends the batch. A real run or a process is stopped cleanly and reported. A simulation in a thread is dropped. */
  readonly signal: AbortSignal;
  /** No run starts later than this after the start of the batch. */
  readonly budgetMs?: number;
  /** A run in a thread that takes longer ends as a crash with the error code `hung`. */
  readonly hangMs?: number;
  /** Whether a run stays valid if one of its trials has shed its load. Hunts and campaigns allow that. */
  readonly mayShedLoad?: boolean;
  /** The file of the `minos` program. Default: the built one. */
  readonly executable?: ProcessOptions["executable"];
  /** Called when a run starts. `pid` is that of its host or its own process, or null if it runs in a thread. */
  onStart?(request: O, pid: number | null): void;
  /** Called with each line that a run in another process prints on standard error, such as its progress. */
  onLine?(request: O, line: string): void;
}

/** How often a waiting batch asks again whether the machine has the resources for another run. */
const pollEveryMs = 250;

/**
 * Yields each request with its summary when its run ends. A run that fails has a summary too.
 *
 * `requests` may be endless. The batch takes the next request only when a worker is free and the caller has seen all
 * summaries so far, so a generator can choose it by those summaries. When the requests end, the runs under way still
 * finish. If the caller breaks out of its loop, they are stopped as by `options.signal`.
 */
export async function* batch<O extends RunRequest>(
  requests: Iterable<O>,
  options: BatchOptions<O>,
): AsyncGenerator<readonly [request: O, run: RunSummary]> {
  const { workers, budgetMs = Infinity, hangMs = Infinity, executable, onStart, onLine } = options;
  const parallel = typeof workers === "number" ? fixedParallel(workers) : workers;
  const untilMs = performance.now() + budgetMs;
  const callerHasLeft = new AbortController();
  const signal = AbortSignal.any([options.signal, callerHasLeft.signal]);
  // Each run under way listens to the signal, so turn off the warning of Node.js about many listeners.
  setMaxListeners(0, signal);
  const threads = new Threads(signal, hangMs);
  const hosts = keepHosts();

  const booting = new Set<O>();
  const needingMachine = new Set<O>();
  const start = (request: O): Promise<RunSummary | null> => {
    if ("plan" in request) {
      onStart?.(request, null);
      return threads.run(request);
    }
    booting.add(request);
    if (request.needsMachine === true) needingMachine.add(request);
    const endBoot = (): void => void booting.delete(request);
    const hooks = {
      onHeartbeat: endBoot,
      onStart: (pid: number) => onStart?.(request, pid),
      onLine: (line: string) => onLine?.(request, line),
    };
    return runInProcess(request, { executable, signal, ...hooks }).finally(endBoot);
  };

  const pending = requests[Symbol.iterator]();
  const underWay = new Set<Promise<void>>();
  /** The runs that have ended and are not yet yielded. A result of null means that the signal cancelled the run. */
  const ended: (readonly [O, Promise<RunSummary | null>])[] = [];
  // Ends the wait of the loop below.
  let wake = (): void => undefined;
  const timer = setInterval(() => wake(), pollEveryMs);
  // False once no further run will start: the requests have ended, the time is up, or the signal has aborted.
  let hasMore = true;

  try {
    // Each iteration does one thing: it yields a summary, or else starts a run, or else waits.
    while (hasMore || underWay.size + ended.length > 0) {
      parallel.note?.({ underWay: underWay.size, booting: booting.size, wantsMore: hasMore });
      const [request, result] = ended.shift() ?? [];
      if (request !== undefined && result !== undefined) {
        needingMachine.delete(request);
        const summary = await result;
        if (summary === null) continue;
        const run = options.mayShedLoad === true ? summary : requireFullLoad(summary);
        parallel.ended(run);
        reportSetupWarnings(run);
        yield [request, run];
      } else if (hasMore && needingMachine.size === 0 && parallel.allows(underWay.size, booting.size)) {
        const isOver = signal.aborted || performance.now() >= untilMs;
        const next = isOver ? null : pending.next();
        if (next === null || next.done === true) hasMore = false;
        else track(next.value, start(next.value));
      } else {
        await new Promise<void>((resolve) => {
          wake = resolve;
        });
      }
    }
  } finally {
    clearInterval(timer);
    callerHasLeft.abort();
    await Promise.all(underWay);
    parallel.note?.({ underWay: 0, booting: 0, wantsMore: false });
    await threads.close();
    await hosts.release();
  }

  /** Counts a run as under way until it settles, and then queues it for the loop. */
  function track(request: O, result: Promise<RunSummary | null>): void {
    const settled = Promise.allSettled([result]).then(() => {
      underWay.delete(settled);
      ended.push([request, result]);
      wake();
    });
    underWay.add(settled);
  }
}
