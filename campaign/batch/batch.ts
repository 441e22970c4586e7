// Makes many runs, several at a time. Campaigns, hunts, bisect, `minos ci` and vitest all use this:
//
//   for await (const [request, summary] of batch(requests, { workers: 4, signal })) …
//
// A run that keeps its files gets a process (`process.ts`), and any other goes to a worker thread (`threads.ts`).
import { setMaxListeners } from "node:events";
import { fixedParallel, type Parallel } from "./parallel.js";
import { runInProcess, type ProcessOptions, type ProcessRequest } from "./process.js";
import type { RunSummary } from "./run-summary.js";
import { Threads, type ThreadRequest } from "./threads.js";

/**
 * One run to make. With `args` it is a `minos run` in a process of its own, and keeps its files.
 * With a `plan` it goes to a thread, and keeps nothing. Other fields come back with its summary.
 */
export type RunRequest = ProcessRequest | ThreadRequest;

export interface BatchOptions<O> {
  /** How many runs are under way at a time. */
  readonly workers: number | Parallel;
  /** Ends the batch. Real runs and processes end cleanly and are reported; simulated threads are dropped. */
  readonly signal: AbortSignal;
  /** No run starts after this time. */
  readonly budgetMs?: number;
  /** A run in a thread that takes longer ends as a crash with the error code `hung`. */
  readonly hangMs?: number;
  /** The file of the `minos` program. Default: the built one. */
  readonly executable?: ProcessOptions["executable"];
  /** Called when a run starts. `pid` is that of the run's process, or null if it runs in a thread. */
  onStart?(request: O, pid: number | null): void;
  /** Receives a run's lines about frozen nodes at once, while the user can inspect them. */
  onFrozen?(request: O, line: string): void;
}

/** How often to ask whether the machine has room again. */
const pollEveryMs = 1_000;

/**
 * Yields each request with its summary when its run ends. A run that fails has a summary too.
 *
 * `requests` may be endless. The batch takes the next one only when a worker is free and the caller
 * has seen all summaries so far. So a generator can decide by them; when it returns, the runs under
 * way finish. A caller that leaves its loop ends them as the signal does.
 */
export async function* batch<O extends RunRequest>(
  requests: Iterable<O>,
  options: BatchOptions<O>,
): AsyncGenerator<readonly [request: O, run: RunSummary]> {
  const { workers, budgetMs = Infinity, hangMs = Infinity, executable, onStart, onFrozen } = options;
  const parallel = typeof workers === "number" ? fixedParallel(workers) : workers;
  const untilMs = performance.now() + budgetMs;
  const onLeave = new AbortController();
  const signal = AbortSignal.any([options.signal, onLeave.signal]);
  setMaxListeners(0, signal);
  const threads = new Threads(signal, hangMs);

  const start = (request: O): Promise<RunSummary | null> => {
    if ("plan" in request) {
      onStart?.(request, null);
      return threads.run(request);
    }
    const hooks = {
      onStart: (pid: number) => onStart?.(request, pid),
      onFrozen: (line: string) => onFrozen?.(request, line),
    };
    return runInProcess(request, { executable, signal, ...hooks });
  };

  const pending = requests[Symbol.iterator]();
  const underWay = new Set<Promise<void>>();
  const ended: (readonly [O, Promise<RunSummary | null>])[] = [];
  // Ends the wait of the loop below.
  let wake = (): void => undefined;
  const timer = setInterval(() => wake(), pollEveryMs);
  let hasMore = true;

  try {
    // Each turn does one thing: hand out a summary, or else start a run, or else wait.
    while (hasMore || underWay.size + ended.length > 0) {
      const [request, result] = ended.shift() ?? [];
      if (request !== undefined && result !== undefined) {
        const run = await result;
        if (run === null) continue;
        parallel.ended(run);
        yield [request, run];
      } else if (hasMore && parallel.allows(underWay.size)) {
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
    onLeave.abort();
    await Promise.all(underWay);
    await threads.close();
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
