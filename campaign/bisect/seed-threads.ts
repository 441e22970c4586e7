// A pool of threads that run seeds. It is reused from commit to commit.
import type { Worker } from "node:worker_threads";
import { startWorker } from "../../history/index.js";
import { resourceLimits } from "../hunt/hunt.js";
import type { Plan } from "../../run/plan.js";
import { isPath } from "../../plan/systems.js";
import type { LookAtCommit } from "./bisect.js";
import type { FromSeedThread, SeedResult, SeedThreadData, ToSeedThread } from "./seed-messages.js";
import { withSystemAt, type SystemAtCommitInput, type SystemReference } from "./system-at-commit.js";

export interface LookOptions {
  readonly system: SystemReference;
  /** The next seed; null: the recorded run; undefined: there are no more. */
  nextSeed(): number | null | undefined;
  /** Receives each result. True: stop after the current runs. `at once`: stop without waiting. */
  onResult(result: SeedResult): boolean | "at once";
  /** No run starts after this value of `performance.now()`. */
  readonly untilMs: number;
}

/** `unfit`: the system cannot be loaded, or hangs. */
export type Looked = { readonly kind: "done" } | { readonly kind: "unfit"; readonly reason: string };

export interface SeedThreadsOptions extends SeedThreadData {
  readonly threads: number;
  readonly signal: AbortSignal;
}

/** A simulated run takes hundredths of a second; one that takes this long hangs. */
const simulatedLimitMs = 180_000;
/** Time for the boot, quiet phase and check of a real run. */
const realGraceMs = 300_000;
const watchEveryMs = 500;
/** Time for real nodes to stop cleanly after an interrupt. */
const stopWithinMs = 30_000;

export class SeedThreads {
  #workers: readonly Worker[] = [];
  /** The threads loaded a user's module. Another commit's module needs fresh threads. */
  #used = false;
  #broken = false;
  #looks = 0;

  constructor(private readonly options: SeedThreadsOptions) {}

  /** Runs one batch of seeds at a time. Rejects with the signal's reason on abort. */
  async look(options: LookOptions): Promise<Looked> {
    const { plan, signal } = this.options;
    signal.throwIfAborted();
    const { system } = options;
    const isModule = system.kind === "named" && isPath(system.name);
    if (this.#broken || (this.#used && isModule)) await this.close();
    if (this.#workers.length === 0) this.#start();
    this.#used ||= isModule;
    this.#looks += 1;
    let isOver = false;
    try {
      const looked = await runSeeds(this.#workers, this.#looks, plan, options, signal);
      signal.throwIfAborted();
      isOver = looked.kind === "done";
      return looked;
    } finally {
      // Threads that hang or failed cannot be reused.
      if (!isOver) await this.close();
    }
  }

  async close(): Promise<void> {
    const workers = this.#workers;
    this.#workers = [];
    this.#used = false;
    this.#broken = false;
    await Promise.all(workers.map((worker) => worker.terminate()));
  }

  #start(): void {
    const { plan, threads } = this.options;
    const workerData: SeedThreadData = { plan };
    // Real clusters would disturb each other.
    this.#workers = Array.from({ length: plan.on === "simulation" ? threads : 1 }, () => {
      const worker = startWorker("seed-worker", import.meta.url, { workerData, resourceLimits });
      return worker.on("error", () => (this.#broken = true));
    });
  }
}

/** Builds the system of a commit, runs seeds on it, and removes the build. */
export const lookAtCommits =
  (threads: SeedThreads, input: Omit<SystemAtCommitInput, "commit">): LookAtCommit =>
  (commit, options) =>
    withSystemAt({ ...input, commit }, async (made) =>
      made.kind === "does not build"
        ? { kind: "unfit", reason: made.reason }
        : threads.look({ ...options, system: made.reference }),
    );

/** Runs the seeds of one look on all threads. */
async function runSeeds(
  workers: readonly Worker[],
  look: number,
  plan: Plan,
  options: LookOptions,
  signal: AbortSignal,
): Promise<Looked> {
  const isSimulated = plan.on === "simulation";
  const limitMs = isSimulated ? simulatedLimitMs : plan.time_limit_ms + realGraceMs;
  /** The start time of each busy thread. */
  const busy = new Map<Worker, number>();
  const cleanUps: (() => void)[] = [];
  let isEnough = false;
  const send = (port: Worker, message: ToSeedThread): void => port.postMessage(message);
  const ask = (worker: Worker, message: ToSeedThread): void => {
    busy.set(worker, performance.now());
    send(worker, message);
  };
  try {
    return await new Promise<Looked>((end, fail) => {
      const receive = (worker: Worker, message: FromSeedThread): void => {
        if (message.look !== look) return;
        if (message.kind === "unfit") return end({ kind: "unfit", reason: message.reason });
        busy.delete(worker);
        const enough = message.kind === "ran" && options.onResult(message.result);
        if (enough === "at once") end({ kind: "done" });
        isEnough ||= enough !== false;
        const seed = isEnough || performance.now() > options.untilMs ? undefined : options.nextSeed();
        if (seed !== undefined) ask(worker, { kind: "run", look, seed });
        if (busy.size === 0) end({ kind: "done" });
      };
      for (const worker of workers) {
        const onMessage = (message: FromSeedThread): void => receive(worker, message);
        worker.on("error", fail).on("message", onMessage);
        cleanUps.push(() => worker.off("error", fail).off("message", onMessage));
        ask(worker, { kind: "load", look, system: options.system });
      }
      const watch = setInterval(() => {
        const longest = performance.now() - Math.min(...busy.values());
        if (longest > limitMs) end({ kind: "unfit", reason: `a run did not end within ${limitMs / 1000} s` });
      }, watchEveryMs);
      const onAbort = (): void => {
        isEnough = true;
        if (isSimulated) return end({ kind: "done" });
        for (const worker of workers) send(worker, { kind: "stop" });
        setTimeout(() => end({ kind: "done" }), stopWithinMs).unref();
      };
      signal.addEventListener("abort", onAbort, { once: true });
      cleanUps.push(() => {
        clearInterval(watch);
        signal.removeEventListener("abort", onAbort);
      });
    });
  } finally {
    for (const cleanUp of cleanUps) cleanUp();
  }
}
