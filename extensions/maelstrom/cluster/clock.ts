// The clock of a cluster of programs. The router, the network and the clients use no other source of time, so the same
// code runs in real time with `RealClock`, and in virtual time with the clock in extensions/maelstrom/virtual/clock.ts.
import type { Random } from "../../../common/index.js";
import { systemClock } from "../../../history/index.js";

export interface Clock {
  /** The present time. Only differences are meaningful. */
  readonly nowNs: () => number;
  /** Calls `run` once, after the delay. The returned function cancels the call. */
  after(delayMs: number, run: () => void): () => void;
  /** Calls `run` as soon as Minos has read what the nodes have written until now. */
  afterOutput(run: () => void): void;
  /** Returns a source of random numbers in [0, 1), for the delays and losses between one sender and one receiver. */
  noise(random: Random): () => number;
}

export class RealClock implements Clock {
  readonly nowNs = systemClock();
  readonly #timers = new Set<NodeJS.Timeout>();

  after(delayMs: number, run: () => void): () => void {
    const timer = setTimeout(() => {
      this.#timers.delete(timer);
      run();
    }, Math.round(delayMs));
    this.#timers.add(timer);
    return () => {
      this.#timers.delete(timer);
      clearTimeout(timer);
    };
  }

  /**
   * After a stall of this process, Node.js fires its timers before it reads its pipes, so a request could time out
   * while its reply waits in a pipe. So this waits for one round of the event loop, in which the pipes are read.
   */
  afterOutput(run: () => void): void {
    setImmediate(run);
  }

  noise(random: Random): () => number {
    return () => random.unit();
  }

  /** Cancels all calls that `after` has planned. */
  stop(): void {
    for (const timer of this.#timers) clearTimeout(timer);
    this.#timers.clear();
  }
}
