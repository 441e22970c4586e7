// A pool of worker threads for runs that keep no files. A simulated run takes hundredths of a second, far less than the
// start of a process. So a thread (`batch-worker.ts`) keeps its system loaded, and takes one plan after another.
// A thread that hangs, crashes or holds too much memory is ended, and a new one takes its place.
import type { Worker } from "node:worker_threads";
import { startWorker } from "../../common/index.js";
import { inRealTime, isModule, isVirtualBackend, patchFileOf, sourceOf, type Build } from "../../plan/index.js";
import { exitCodes, type Plan, type Watchdog } from "../../run/index.js";
import type { RunSummary } from "./run-summary.js";
import type { Verdict } from "../../checker/index.js";

export interface ThreadRequest {
  readonly plan: Plan;
  /** The system that runs the plan. */
  readonly build: Build;
  /** The user's list of known bugs, as the option `--known-bugs` gives it. */
  readonly knownBugs?: string | undefined;
  /** Asks for the hash of the history in the summary of a simulated run. */
  readonly isHashed?: boolean;
}

/** The verdict of a run, and the figures about it that go into its summary. */
export type RunResult = { readonly verdict: Verdict } & Pick<
  RunSummary,
  "sizes" | "reached" | "states" | "invariants" | "history_sha256" | "first_ok_ms"
>;

/** Runs the plan of a request on a system that is already loaded. */
export type PlanRunner = (request: ThreadRequest) => Promise<RunResult>;

/** A message to a thread: a run to make, or `stop`, which ends a real run cleanly. */
export type ToThread = ThreadRequest | "stop";

/** Runs create much short-lived garbage. A large young generation cuts GC time to a quarter. */
const resourceLimits = { maxYoungGenerationSizeMb: 192 };
/** After the signal, a thread with a real cluster gets this long to stop its nodes before it is terminated. */
const stopWithinMs = 30_000;
/** The longest delay of `setTimeout`. With a longer one, the timer fires at once. */
export const longestTimerMs = 2 ** 31 - 1;

type Failure = NonNullable<RunSummary["error"]>;

/** Whether the plan runs a user's code inside the thread, which a watchdog has to watch. */
const isWatched = (plan: Plan): boolean => sourceOf(plan).watchdog !== undefined;

/** The error of a run whose program the watchdog has stopped. */
const watchdogFailure = (plan: Plan, why: string): Failure => ({
  code: "hung",
  message: `${plan.system} ${why}`,
  hint: inRealTime(plan),
});

function failureOfThread(plan: Plan, error: Error, watchdog: Watchdog | undefined): Failure {
  const isOutOfMemory = "code" in error && error.code === "ERR_WORKER_OUT_OF_MEMORY";
  return isOutOfMemory && watchdog !== undefined
    ? watchdogFailure(plan, watchdog.tooMuchMemory)
    : { code: "crash", message: error.stack ?? error.message };
}

function summaryOfFailure(plan: Plan, error: Failure, tookMs: number): RunSummary {
  // If the run includes code of the user's, a hang is probably in that code. So it counts as unknown, and not as
  // a crash of Minos.
  const hasForeignCode = isWatched(plan) || isModule(plan.system) || patchFileOf(plan) !== null;
  const exit_code = error.code === "hung" && hasForeignCode ? exitCodes.unknown : exitCodes.crash;
  return { exit_code, duration_ms: Math.round(tookMs), summary: error.message, seed: plan.seed, error };
}

/**
 * The idle threads for simulations of a user's code, and the pools that use them. A hunt has one pool for its trial
 * runs, one for its search and one for shrinking, one after another. A new thread needs seconds until the JIT has made
 * it fast, so the pools share their threads for such code. The threads end when the last pool in `users` closes.
 */
const programPool = { idle: [] as Worker[], users: new Set<Threads>() };

/** A pool of worker threads. It has no limit: each run that finds no idle thread starts a new one. */
export class Threads {
  readonly #idle: Worker[] = [];
  /** How many runs are under way. */
  #busy = 0;

  /** A run that takes longer than `hangMs` ends with the error code `hung`. */
  constructor(
    private readonly signal: AbortSignal,
    private readonly hangMs: number,
  ) {}

  /** Makes a run in an idle or a new thread. Resolves to null if the signal ended the run before it had a verdict. */
  async run({ plan, build, isHashed = false, knownBugs }: ThreadRequest): Promise<RunSummary | null> {
    const { signal, hangMs } = this;
    const watchdog = await sourceOf(plan).watchdog?.load();
    if (signal.aborted) return null;

    const idle = this.#idleFor(plan);
    const worker = idle.pop() ?? this.#start(idle);
    const send = (message: ToThread, port = worker): void => port.postMessage(message);
    const startedMs = performance.now();
    /** Removes the timers and listeners of this run. */
    let release = (): void => undefined;
    // Stays false unless the thread answers. A thread that has hung, crashed or been aborted is terminated below.
    let isReusable = false;

    this.#busy += 1;
    const run = await new Promise<RunSummary | null>((resolve) => {
      const fail = (error: Failure): void => resolve(summaryOfFailure(plan, error, performance.now() - startedMs));
      const hang = (): void => fail({ code: "hung", message: `the run did not end within ${hangMs / 1000} s` });
      const timers = [setTimeout(hang, Math.min(hangMs, longestTimerMs))];
      let watched: { readonly memory: SharedArrayBuffer; readonly unwatch: () => void } | undefined;

      const onMessage = (answer: RunSummary | SharedArrayBuffer): void => {
        if (!(answer instanceof SharedArrayBuffer)) {
          isReusable = watched === undefined || watchdog?.isReusable(watched.memory) === true;
          resolve(answer);
        } else if (watchdog !== undefined) {
          // A thread that runs a user's code first sends its shared memory. Only then can the watchdog start.
          const thread = { memory: answer, timeLimitMs: plan.time_limit_ms, others: () => this.#busy - 1 };
          watched = { memory: answer, unwatch: watchdog.watch(thread, (why) => fail(watchdogFailure(plan, why))) };
        }
      };
      const onError = (error: Error): void => fail(failureOfThread(plan, error, watchdog));
      const onExit = (): void =>
        fail({ code: "crash", message: "the run's worker thread ended before it had reported a result" });
      const onAbort = (): void => {
        // A simulation would not read a "stop" before it ends. It has nothing to clean up, so drop its thread at once.
        if (isVirtualBackend(plan.on)) return resolve(null);
        send("stop");
        timers.push(setTimeout(() => resolve(null), stopWithinMs));
      };

      worker.on("message", onMessage).on("error", onError).on("exit", onExit);
      signal.addEventListener("abort", onAbort, { once: true });
      release = () => {
        watched?.unwatch();
        for (const timer of timers) clearTimeout(timer);
        worker.off("message", onMessage).off("error", onError).off("exit", onExit);
        signal.removeEventListener("abort", onAbort);
      };
      send({ plan, build, isHashed, knownBugs });
    });

    release();
    this.#busy -= 1;
    if (isReusable) idle.push(worker);
    else await worker.terminate();
    return run;
  }

  /** Ends the idle threads. Call it when no run is under way. */
  async close(): Promise<void> {
    programPool.users.delete(this);
    // `splice(0)` empties a list, and returns what it held.
    const unused = this.#idle.splice(0);
    if (programPool.users.size === 0) unused.push(...programPool.idle.splice(0));
    await Promise.all(unused.map((worker) => worker.terminate()));
  }

  /** The list of idle threads from which this plan takes one. */
  #idleFor(plan: Plan): Worker[] {
    if (!isWatched(plan) || !isVirtualBackend(plan.on)) return this.#idle;
    programPool.users.add(this);
    return programPool.idle;
  }

  /** Starts a thread. `idle` is the list in which it will wait between runs. */
  #start(idle: Worker[]): Worker {
    const worker = startWorker("batch-worker", import.meta.url, { resourceLimits });
    // A thread that dies between two runs must not get another one.
    const forget = (): void => {
      if (idle.includes(worker)) idle.splice(idle.indexOf(worker), 1);
    };
    return worker.on("error", forget).on("exit", forget);
  }
}
