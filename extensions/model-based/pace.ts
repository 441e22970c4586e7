// Lets a model have as many operations as its system answers cheaply.
//
// The bursts around the faults suit a replicated system, whose answers take the processors from the hunt's other trials.
// An embedded store answers so cheaply that it would be idle nearly all the time. So some writers keep sending bursts while
// the answers are cheap, and rest about half of the time:
//
//   costly answers   ▮▮      ▮         ▮▮▮       ▮         ▮▮       a burst at each change, and one operation now and then
//   cheap answers    ▮▮ ▮▮▮ ▮ ▮▮▮▮ ▮▮ ▮▮▮ ▮ ▮▮ ▮▮▮▮ ▮ ▮▮▮ ▮▮
import { quantile } from "../../checker/index.js";

/** An answer is cheap if it keeps the machine busy for at most this long. */
const maxCheapMs = 8;
/** Sending and judging an operation takes Minos about this long, however fast the system is. */
const minCostMs = 1;
/** The cost follows from this many of the latest writes. */
const sampleSize = 15;

/** Estimates what an answer costs, from the latencies of one model's writes. */
export class Pace {
  readonly #latenciesMs: number[] = [];
  /** How many processes a write wakes: each node, and the proxy of each link for a message and for its reply. */
  readonly #wakeUps: number;

  constructor(nodeCount: number) {
    this.#wakeUps = nodeCount + 2 * nodeCount * (nodeCount - 1);
  }

  noteWrite(latencyMs: number): void {
    this.#latenciesMs.push(latencyMs);
    if (this.#latenciesMs.length > sampleSize) this.#latenciesMs.shift();
  }

  /** The time that one operation is given. Null if answers are costly, or if too few writes have shown their cost. */
  get msPerOperation(): number | null {
    if (this.#latenciesMs.length < sampleSize) return null;

    // The slower writes have also waited for a fault or for a processor, which is no cost of theirs.
    const costMs = this.#wakeUps * (quantile(Float64Array.from(this.#latenciesMs), 0.25) ?? Infinity);
    return costMs <= maxCheapMs ? Math.max(minCostMs, costMs) : null;
  }
}
