// A hunt: seed after seed on all processors until a violation, the time limit or the last seed.
import type { Worker } from "node:worker_threads";
import { startWorker } from "../../history/index.js";
import { isInShard, type Shard } from "../shards/shards.js";
import type { HuntResult, HuntThreadData } from "./hunt-messages.js";
import { HuntTally, type HuntProgress, type HuntReport } from "./tally.js";

export type { HuntResult } from "./hunt-messages.js";

export interface HuntOptions extends HuntThreadData {
  readonly firstSeed: number;
  /** Null: until the time is up. */
  readonly seeds: number | null;
  /** Only this part of the seeds is run. */
  readonly shard?: Shard | null;
  /** Infinity: until the last seed. */
  readonly limitMs: number;
  readonly threads: number;
  /** Go on after a violation. */
  readonly keepGoing: boolean;
  /** The results so far. Their seeds are not run again, and the new results join them. */
  readonly tally?: HuntTally;
  readonly signal: AbortSignal;
  /** False: start no more seeds, and let current runs finish. */
  mayStart?(): boolean;
  onResult(result: HuntResult, progress: HuntProgress): void;
}

/** Runs create much short-lived garbage. A large young generation cuts GC time to a quarter. */
export const resourceLimits = { maxYoungGenerationSizeMb: 192 };

/** A timer with a longer delay fires at once. */
const longestTimerMs = 2 ** 31 - 1;

export function hunt(options: HuntOptions): Promise<HuntReport> {
  return new Hunt(options).perform();
}

class Hunt {
  readonly #workers: Worker[] = [];
  readonly #tally: HuntTally;
  #counted = { atMs: performance.now(), cpu: process.cpuUsage() };
  /** The next seed, counted from the first. */
  #turn = 0;
  #running = 0;
  #over: boolean;

  constructor(private readonly options: HuntOptions) {
    this.#tally = options.tally ?? new HuntTally();
    this.#over = options.limitMs <= 0 || (!options.keepGoing && this.#tally.progress().violations > 0);
  }

  async perform(): Promise<HuntReport> {
    const { system, timeLimitMs, ratePerS, workload, isolation, settings, threads, limitMs, signal } = this.options;
    const workerData: HuntThreadData = { system, timeLimitMs, ratePerS, workload, isolation, settings };
    let timer: NodeJS.Timeout | undefined;
    try {
      await new Promise<void>((resolve, reject) => {
        const stop = (): void => {
          this.#over = true;
          resolve();
        };
        timer = setTimeout(stop, Math.max(0, Math.min(limitMs, longestTimerMs)));
        signal.addEventListener("abort", stop, { once: true });
        if (signal.aborted) stop();
        for (let thread = 0; thread < threads; thread += 1) {
          const first = this.#nextSeed();
          if (first === null) break;
          const worker = startWorker("hunt-worker", import.meta.url, { workerData, resourceLimits });
          this.#workers.push(worker);
          worker.once("error", reject);
          worker.once("exit", () => reject(new Error("a thread of the hunt ended before its time")));
          worker.on("message", (result: HuntResult) => {
            this.#running -= 1;
            this.#take(result);
            this.#feed(worker, this.#nextSeed());
            if (this.#over || this.#running === 0) stop();
          });
          this.#feed(worker, first);
        }
        if (this.#running === 0) stop();
      });
    } finally {
      clearTimeout(timer);
      await Promise.all(this.#workers.map((worker) => worker.terminate()));
    }
    this.#countTime();
    return this.#tally.report();
  }

  #nextSeed(): number | null {
    const { firstSeed, seeds, shard = null } = this.options;
    while (!this.#over && this.options.mayStart?.() !== false && this.#turn < (seeds ?? Infinity)) {
      const turn = this.#turn++;
      if (this.#tally.has(firstSeed + turn) || !isInShard(turn, shard)) continue;
      return firstSeed + turn;
    }
    return null;
  }

  #feed(port: Pick<Worker, "postMessage">, seed: number | null): void {
    if (seed === null) return;
    port.postMessage(seed);
    this.#running += 1;
  }

  #take(result: HuntResult): void {
    if (this.#over) return;
    this.#tally.take(result);
    this.#countTime();
    if (result.valid === false && !this.options.keepGoing) this.#over = true;
    this.options.onResult(result, this.#tally.progress());
  }

  #countTime(): void {
    const { user, system } = process.cpuUsage(this.#counted.cpu);
    const atMs = performance.now();
    this.#tally.spend(atMs - this.#counted.atMs, (user + system) / 1000);
    this.#counted = { atMs, cpu: process.cpuUsage() };
  }
}
