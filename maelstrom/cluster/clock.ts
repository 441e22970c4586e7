// The time of a cluster of programs. Nothing between the nodes reads another clock.
import type { Random } from "../../common/index.js";
import { systemClock } from "../../history/index.js";

export interface Clock {
  /** Only differences are meaningful. */
  readonly nowNs: () => number;
  /** Calls back once. The returned function cancels the call. */
  after(delayMs: number, run: () => void): () => void;
  /** Calls back once Minos has read what the nodes have written until now. */
  afterOutput(run: () => void): void;
  /** Numbers in [0, 1) for the delays and losses of one path. */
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

  /** After a stall of this process, a line may already wait in its pipe. */
  afterOutput(run: () => void): void {
    setImmediate(run);
  }

  noise(random: Random): () => number {
    return () => random.unit();
  }

  /** Cancels all calls. */
  stop(): void {
    for (const timer of this.#timers) clearTimeout(timer);
    this.#timers.clear();
  }
}
