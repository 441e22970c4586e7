// Decides when the operations of a load are due. The moment at which an operation becomes due is its "arrival", as in
// queueing theory. There are three sources of arrivals:
//
// - `OpenLoop` draws all times from the seed, and keeps to them even if the system lags.
// - `ClosedLoop` lets each thread pause after its answer. Such a load stops sending while the system stalls, which
//   hides the stall from the latencies (coordinated omission).
// - `Saturation` starts an operation as soon as a thread is free.
//
// All times are milliseconds since the load began.
import type { Random } from "../common/index.js";

/** An operation that is due. */
export interface Arrival {
  /** When the operation became due. The operations of one burst share this time. */
  readonly intendedMs: number;
  /** The free threads that may carry the operation out. There is at least one. */
  readonly threads: readonly number[];
}

export interface ArrivalSource {
  /**
   * Queues all arrivals that are due by now. Arrivals continue past the end of the load only with `keepGoing`. The run
   * loop sets it while a fault is still in force or yet to come, so that no fault hits an idle system.
   */
  advance(nowMs: number, keepGoing: boolean): void;

  /** Lets nothing arrive until the next `advance`. Only a source with a backlog needs to know of that. */
  rest?(): void;

  /** Takes the earliest due arrival that one of these threads can serve, or null. */
  take(freeThreads: readonly number[]): Arrival | null;

  /** Reports that the thread has finished the work that it began for an arrival. */
  completed(thread: number, nowMs: number): void;

  /** When the next arrival is due; null if that depends on a completion. */
  readonly nextMs: number | null;

  /** How many arrivals were given up because no thread became free for them in time. */
  readonly dropped: number;
}

/**
 * For a rate that changes in phases: the factor by which the rate is multiplied at a time, and when that phase ends.
 */
export type RateAt = (atMs: number) => { readonly factor: number; readonly untilMs: number };

/**
 * Returns the end of a gap between two arrivals. `gapMs` is its length at the normal rate. The gap passes twice as fast
 * in a phase with the factor 2, and not at all in a phase with the factor 0.
 */
function afterGap(fromMs: number, gapMs: number, rate: RateAt | null): number {
  if (rate === null) return fromMs + gapMs;

  let atMs = fromMs;
  let gapLeftMs = gapMs;
  // The loop ends because the phases repeat, and the options require one of them to have a rate above 0.
  for (;;) {
    const { factor, untilMs } = rate(atMs);
    const phaseLeftMs = untilMs - atMs;

    if (factor > 0 && gapLeftMs <= phaseLeftMs * factor) return atMs + gapLeftMs / factor;
    gapLeftMs -= phaseLeftMs * factor;
    atMs = untilMs;
  }
}

/** An open loop: a Poisson stream, of single operations or of bursts, with a bounded backlog. */
export class OpenLoop implements ArrivalSource {
  /** The times of the arrivals that wait for a free thread, oldest first. */
  readonly #backlog: number[] = [];
  #isResting = false;
  nextMs: number;
  dropped = 0;

  /**
   * `meanGapMs` is the mean time between two operations, and `endMs` the end of the load. `burst` operations arrive at
   * once. An arrival that finds `limit` others in the backlog is dropped and counted.
   */
  constructor(
    readonly random: Random,
    readonly meanGapMs: number,
    readonly endMs: number,
    readonly limit: number,
    readonly rate: RateAt | null = null,
    readonly burst = 1,
  ) {
    this.nextMs = this.#drawArrivalAfter(0);
  }

  #drawArrivalAfter(fromMs: number): number {
    return afterGap(fromMs, this.random.exponential(this.meanGapMs * this.burst), this.rate);
  }

  rest(): void {
    this.#isResting = true;
    this.#backlog.length = 0;
  }

  advance(nowMs: number, keepGoing = false): void {
    if (this.#isResting) this.nextMs = this.#drawArrivalAfter(nowMs);
    this.#isResting = false;

    const endMs = keepGoing ? Number.POSITIVE_INFINITY : this.endMs;
    while (this.nextMs <= nowMs && this.nextMs < endMs) {
      for (let count = 0; count < this.burst; count += 1) {
        if (this.#backlog.length < this.limit) this.#backlog.push(this.nextMs);
        else this.dropped += 1;
      }
      this.nextMs = this.#drawArrivalAfter(this.nextMs);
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

/** A closed loop: each thread pauses after its answer. The load reaches its full rate only if answers take no time. */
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
    let earliest: Arrival | null = null;
    for (const thread of freeThreads) {
      const intendedMs = this.#dueMs[thread] ?? Infinity;
      if (intendedMs <= this.#nowMs && (earliest === null || intendedMs < earliest.intendedMs))
        earliest = { intendedMs, threads: [thread] };
    }

    const [thread] = earliest?.threads ?? [];
    if (thread !== undefined) this.#dueMs[thread] = Infinity;
    return earliest;
  }

  completed(thread: number, nowMs: number): void {
    this.#dueMs[thread] = afterGap(nowMs, this.random.exponential(this.meanPauseMs), this.rate);
  }

  get nextMs(): number | null {
    const next = Math.min(...this.#dueMs);
    return next === Infinity ? null : next;
  }
}

/**
 * Sends as much as the system takes: each free thread starts its next operation at once, except in a phase of rate 0.
 */
export class Saturation implements ArrivalSource {
  readonly dropped = 0;
  #nowMs = 0;
  /** When the current burst began. A burst is a group of `burst` operations that count as due at the same time. */
  #lastMs = -Infinity;
  /** How many operations of the current burst have yet to start. */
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
    // A completion changes nothing here. The thread is free again, and `take` gives it the next operation.
  }

  get nextMs(): number | null {
    const phase = this.rate?.(this.#nowMs);
    return phase?.factor === 0 ? phase.untilMs : null;
  }
}
