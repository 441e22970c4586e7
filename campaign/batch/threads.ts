// Makes runs in worker threads. A thread keeps its system loaded, and takes one plan after another.
import type { Worker } from "node:worker_threads";
import { startWorker } from "../../history/index.js";
import { isModule, isVirtualBackend, patchFileOf } from "../../plan/index.js";
import { exitCodes, type Plan } from "../../run/index.js";
import type { Build } from "./build.js";
import type { RunSummary } from "./run-summary.js";

export interface ThreadOrder {
  readonly plan: Plan;
  /** The system that runs the plan. */
  readonly build: Build;
}

/** `stop` ends a real run cleanly. */
export type ToThread = ThreadOrder | "stop";

/** Runs create much short-lived garbage. A large young generation cuts GC time to a quarter. */
const resourceLimits = { maxYoungGenerationSizeMb: 192 };
/** Time for real nodes to stop cleanly after the signal. */
const stopWithinMs = 30_000;
/** A timer with a longer delay fires at once. */
export const longestTimerMs = 2 ** 31 - 1;

export class Threads {
  readonly #idle: Worker[] = [];

  constructor(
    private readonly signal: AbortSignal,
    private readonly hangMs: number,
  ) {}

  /** Null: the signal ended the run before it had a verdict. */
  async run({ plan, build }: ThreadOrder): Promise<RunSummary | null> {
    const { signal, hangMs } = this;
    const worker = this.#idle.pop() ?? this.#start();
    const send = (message: ToThread, port = worker): void => port.postMessage(message);
    const startedMs = performance.now();
    // An endless loop in a user's code is no fault of Minos.
    const hasForeignCode = isModule(plan.system) || patchFileOf(plan) !== null;
    const failed = (code: string, message: string): RunSummary => ({
      exit_code: code === "hung" && hasForeignCode ? exitCodes.unknown : exitCodes.crash,
      duration_ms: Math.round(performance.now() - startedMs),
      summary: message,
      seed: plan.seed,
      error: { code, message },
    });
    let release = (): void => undefined;
    let isFit = false;
    const run = await new Promise<RunSummary | null>((resolve) => {
      const hang = (): void => resolve(failed("hung", `the run did not end within ${hangMs / 1000} s`));
      const timers = [setTimeout(hang, Math.min(hangMs, longestTimerMs))];
      const onMessage = (answer: RunSummary): void => {
        isFit = true;
        resolve(answer);
      };
      const onError = (error: Error): void => resolve(failed("crash", error.stack ?? error.message));
      const onExit = (): void => resolve(failed("crash", "the run's thread ended before its time"));
      const onAbort = (): void => {
        // A simulation never looks at its messages, and leaves nothing behind.
        if (isVirtualBackend(plan.on)) return resolve(null);
        send("stop");
        timers.push(setTimeout(() => resolve(null), stopWithinMs));
      };
      worker.on("message", onMessage).on("error", onError).on("exit", onExit);
      signal.addEventListener("abort", onAbort, { once: true });
      release = () => {
        for (const timer of timers) clearTimeout(timer);
        worker.off("message", onMessage).off("error", onError).off("exit", onExit);
        signal.removeEventListener("abort", onAbort);
      };
      send({ plan, build });
    });
    release();
    if (isFit) this.#idle.push(worker);
    else await worker.terminate();
    return run;
  }

  async close(): Promise<void> {
    await Promise.all(this.#idle.splice(0).map((worker) => worker.terminate()));
  }

  #start(): Worker {
    const worker = startWorker("batch-worker", import.meta.url, { resourceLimits });
    // A thread that dies between two runs must not get another one.
    const forget = (): void => void (this.#idle.includes(worker) && this.#idle.splice(this.#idle.indexOf(worker), 1));
    return worker.on("error", forget).on("exit", forget);
  }
}
