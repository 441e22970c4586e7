// Makes runs in worker threads. A thread keeps its system loaded, and takes one plan after another.
import type { Worker } from "node:worker_threads";
import { Turns } from "../../cluster/index.js";
import { startWorker } from "../../common/index.js";
import { inRealTime, isModule, isVirtualBackend, patchFileOf, sourceOf, type Build } from "../../plan/index.js";
import { exitCodes, type Plan } from "../../run/index.js";
import type { RunSummary } from "./run-summary.js";
import { maxMemoryMb, tooMuchMemory, watchProgram } from "./watchdog.js";

export interface ThreadRequest {
  readonly plan: Plan;
  /** The system that runs the plan. */
  readonly build: Build;
  readonly knownBugs?: string | undefined;
  /** The summary of a simulated run gets the hash of its history. */
  readonly isHashed?: boolean;
}

/** `stop` ends a real run cleanly. */
export type ToThread = ThreadRequest | "stop";

/** Runs create much short-lived garbage. A large young generation cuts GC time to a quarter. */
const resourceLimits = { maxYoungGenerationSizeMb: 192 };
/** Time for real nodes to stop cleanly after the signal. */
const stopWithinMs = 30_000;
/** A timer with a longer delay fires at once. */
export const longestTimerMs = 2 ** 31 - 1;

/** A program may leave memory behind, which a later run must not be blamed for. So its thread is renewed. */
const renewAtMb = maxMemoryMb / 2;

interface Thread {
  readonly worker: Worker;
  /** The thread sends them as its first message. */
  turns: Turns | null;
}

type Failure = NonNullable<RunSummary["error"]>;

const isWatched = (plan: Plan): boolean => sourceOf(plan).watchdog !== undefined;

/** The watchdog has stopped a program. */
const stopped = (plan: Plan, why: string): Failure => ({
  code: "hung",
  message: `${plan.system} ${why}`,
  hint: inRealTime(plan),
});

function failureOfThread(plan: Plan, error: Error): Failure {
  const isFull = isWatched(plan) && "code" in error && error.code === "ERR_WORKER_OUT_OF_MEMORY";
  return isFull ? stopped(plan, tooMuchMemory) : { code: "crash", message: error.stack ?? error.message };
}

function summaryOfFailure(plan: Plan, error: Failure, tookMs: number): RunSummary {
  // An endless loop in a user's code is no fault of Minos.
  const hasForeignCode = isWatched(plan) || isModule(plan.system) || patchFileOf(plan) !== null;
  const exit_code = error.code === "hung" && hasForeignCode ? exitCodes.unknown : exitCodes.crash;
  return { exit_code, duration_ms: Math.round(tookMs), summary: error.message, seed: plan.seed, error };
}

/** A hunt tries, searches and shrinks a program on the same threads, because a new one needs seconds to get fast. */
const ofPrograms = { idle: [] as Thread[], users: new Set<Threads>() };

export class Threads {
  readonly #idle: Thread[] = [];
  #busy = 0;

  constructor(
    private readonly signal: AbortSignal,
    private readonly hangMs: number,
  ) {}

  /** Null: the signal ended the run before it had a verdict. */
  async run({ plan, build, isHashed = false, knownBugs }: ThreadRequest): Promise<RunSummary | null> {
    const { signal, hangMs } = this;
    const idle = this.#idleFor(plan);
    const thread = idle.pop() ?? this.#start(idle);
    const { worker } = thread;
    const send = (message: ToThread, port = worker): void => port.postMessage(message);
    const startedMs = performance.now();
    let release = (): void => undefined;
    let isFit = false;
    this.#busy += 1;
    const run = await new Promise<RunSummary | null>((resolve) => {
      const fail = (error: Failure): void => resolve(summaryOfFailure(plan, error, performance.now() - startedMs));
      const hang = (): void => fail({ code: "hung", message: `the run did not end within ${hangMs / 1000} s` });
      const timers = [setTimeout(hang, Math.min(hangMs, longestTimerMs))];
      let unwatch = this.#watch(thread, plan, fail);
      const onMessage = (answer: RunSummary | SharedArrayBuffer): void => {
        if (answer instanceof SharedArrayBuffer) {
          thread.turns = new Turns(answer);
          unwatch = this.#watch(thread, plan, fail);
          return;
        }
        isFit = (thread.turns?.memoryMb ?? 0) < renewAtMb;
        resolve(answer);
      };
      const onError = (error: Error): void => fail(failureOfThread(plan, error));
      const onExit = (): void => fail({ code: "crash", message: "the run's thread ended before its time" });
      const onAbort = (): void => {
        // A simulation never looks at its messages, and leaves nothing behind.
        if (isVirtualBackend(plan.on)) return resolve(null);
        send("stop");
        timers.push(setTimeout(() => resolve(null), stopWithinMs));
      };
      worker.on("message", onMessage).on("error", onError).on("exit", onExit);
      signal.addEventListener("abort", onAbort, { once: true });
      release = () => {
        unwatch?.();
        for (const timer of timers) clearTimeout(timer);
        worker.off("message", onMessage).off("error", onError).off("exit", onExit);
        signal.removeEventListener("abort", onAbort);
      };
      send({ plan, build, isHashed, knownBugs });
    });
    release();
    this.#busy -= 1;
    if (isFit) idle.push(thread);
    else await worker.terminate();
    return run;
  }

  async close(): Promise<void> {
    ofPrograms.users.delete(this);
    const unused = [...this.#idle.splice(0), ...(ofPrograms.users.size === 0 ? ofPrograms.idle.splice(0) : [])];
    await Promise.all(unused.map(({ worker }) => worker.terminate()));
  }

  #idleFor(plan: Plan): Thread[] {
    if (!isWatched(plan) || !isVirtualBackend(plan.on)) return this.#idle;
    ofPrograms.users.add(this);
    return ofPrograms.idle;
  }

  #watch({ turns }: Thread, plan: Plan, fail: (error: Failure) => void) {
    if (turns === null || !isWatched(plan)) return null;
    const watched = { turns, timeLimitMs: plan.time_limit_ms, others: () => this.#busy - 1 };
    return watchProgram(watched, (why) => fail(stopped(plan, why)));
  }

  #start(idle: Thread[]): Thread {
    const thread: Thread = { worker: startWorker("batch-worker", import.meta.url, { resourceLimits }), turns: null };
    // A thread that dies between two runs must not get another one.
    const forget = (): void => void (idle.includes(thread) && idle.splice(idle.indexOf(thread), 1));
    thread.worker.on("error", forget).on("exit", forget);
    return thread;
  }
}
