// Decides when operations are due. An open loop follows the seed, even if the system lags. A closed
// loop stops sending while the system stalls, which hides the stall (coordinated omission).
import type { Random } from "../common/index.js";

/** An operation that is due, and the threads that may carry it out; at least one. */
export interface Arrival {
  /** Equal only for the operations of one burst. */
  readonly intendedMs: number;
  readonly threads: readonly number[];
}

export interface ArrivalSource {
  /** Queues all arrivals that are due by now. Continues past the end only with `keepGoing`. */
  advance(nowMs: number, keepGoing: boolean): void;
  /** Takes the earliest due arrival that one of these threads can serve, or null. */
  take(freeThreads: readonly number[]): Arrival | null;
  /** Reports that the thread has finished its arrival. */
  completed(thread: number, nowMs: number): void;
  /** When the next arrival is due; null if that depends on a completion. */
  readonly nextMs: number | null;
  readonly dropped: number;
}

/** The factor of the rate at a time, and when it changes next. */
export type RateAt = (atMs: number) => { readonly factor: number; readonly untilMs: number };

/** The end of a gap that starts at `fromMs`, with time scaled by the rate's factor. */
function afterGap(fromMs: number, gapMs: number, rate: RateAt | null): number {
  if (rate === null) return fromMs + gapMs;
  let atMs = fromMs;
  let leftMs = gapMs;
  // This ends because each round has a phase with a rate above 0.
  for (;;) {
    const { factor, untilMs } = rate(atMs);
    const lengthMs = untilMs - atMs;
    if (factor > 0 && leftMs <= lengthMs * factor) return atMs + leftMs / factor;
    leftMs -= lengthMs * factor;
    atMs = untilMs;
  }
}

/** An open loop: a Poisson stream, of single operations or of bursts, with a bounded backlog. */
export class Arrivals implements ArrivalSource {
  readonly #backlog: number[] = [];
  nextMs: number;
  dropped = 0;

  /** Arrivals beyond a backlog of `limit` are dropped and counted. `burst` arrive at once. */
  constructor(
    readonly random: Random,
    readonly meanGapMs: number,
    readonly endMs: number,
    readonly limit: number,
    readonly rate: RateAt | null = null,
    readonly burst = 1,
  ) {
    this.nextMs = this.#after(0);
  }

  #after(fromMs: number): number {
    return afterGap(fromMs, this.random.exponential(this.meanGapMs * this.burst), this.rate);
  }

  advance(nowMs: number, keepGoing = false): void {
    const endMs = keepGoing ? Number.POSITIVE_INFINITY : this.endMs;
    while (this.nextMs <= nowMs && this.nextMs < endMs) {
      for (let one = 0; one < this.burst; one += 1) {
        if (this.#backlog.length < this.limit) this.#backlog.push(this.nextMs);
        else this.dropped += 1;
      }
      this.nextMs = this.#after(this.nextMs);
    }
    if (nowMs >= endMs) {
      // Arrivals that still wait at the end of the load count as dropped.
      this.dropped += this.#backlog.length;
      this.#backlog.length = 0;
    }
  }

  take(freeThreads: readonly number[]): Arrival | null {
    if (freeThreads.length === 0) return null;
    const intendedMs = this.#backlog.shift();
    return intendedMs === undefined ? null : { intendedMs, threads: freeThreads };
  }

  completed(): void {
    // An open loop ignores completions.
  }
}

/** A closed loop: each thread pauses after its answer. Instant answers give the full rate. */
export class ClosedLoop implements ArrivalSource {
  /** When each thread is due; Infinity while it is at work. */
  readonly #dueMs: number[];
  #nowMs = 0;
  readonly dropped = 0;

  constructor(
    readonly random: Random,
    readonly meanPauseMs: number,
    concurrency: number,
    readonly rate: RateAt | null = null,
  ) {
    this.#dueMs = Array.from({ length: concurrency }, () => afterGap(0, random.exponential(meanPauseMs), rate));
  }

  advance(nowMs: number): void {
    this.#nowMs = nowMs;
  }

  take(freeThreads: readonly number[]): Arrival | null {
    let first: Arrival | null = null;
    for (const thread of freeThreads) {
      const intendedMs = this.#dueMs[thread] ?? Infinity;
      if (intendedMs <= this.#nowMs && (first === null || intendedMs < first.intendedMs))
        first = { intendedMs, threads: [thread] };
    }
    const [thread] = first?.threads ?? [];
    if (thread !== undefined) this.#dueMs[thread] = Infinity;
    return first;
  }

  completed(thread: number, nowMs: number): void {
    this.#dueMs[thread] = afterGap(nowMs, this.random.exponential(this.meanPauseMs), this.rate);
  }

  get nextMs(): number | null {
    const next = Math.min(...this.#dueMs);
    return next === Infinity ? null : next;
  }
}

/** As much as the system takes: each free thread starts its next operation at once. Only a phase of rate 0 is a pause. */
export class Saturation implements ArrivalSource {
  readonly dropped = 0;
  #nowMs = 0;
  #lastMs = -Infinity;
  #leftInBurst = 0;

  constructor(
    readonly rate: RateAt | null = null,
    readonly burst = 1,
  ) {}

  advance(nowMs: number): void {
    this.#nowMs = nowMs;
  }

  take(freeThreads: readonly number[]): Arrival | null {
    if (freeThreads.length === 0 || this.nextMs !== null) return null;
    if (this.#leftInBurst === 0) {
      this.#lastMs = this.#nowMs;
      this.#leftInBurst = this.burst;
    }
    this.#leftInBurst -= 1;
    return { intendedMs: this.#lastMs, threads: freeThreads };
  }

  completed(): void {
    // Threads become free one at a time, so a burst goes on with the next one.
  }

  get nextMs(): number | null {
    const phase = this.rate?.(this.#nowMs);
    return phase?.factor === 0 ? phase.untilMs : null;
  }
}
