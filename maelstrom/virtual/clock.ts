// Virtual time for programs. All promises continue after each event, before time moves on.
import { splitMix, type Random } from "../../common/index.js";
import { EventQueue } from "../../cluster/simulation/index.js";
import type { Clock } from "../cluster/clock.js";
import { drain } from "../guest/index.js";

/** After so many events, the process attends to its signals and its progress line. */
const sliceLength = 2_000;

export class VirtualClock implements Clock {
  readonly queue = new EventQueue();
  readonly nowNs = (): number => this.queue.nowNs;

  after(delayMs: number, run: () => void): () => void {
    const planned = this.queue.after(delayMs * 1e6, run);
    return () => this.queue.cancel(planned);
  }

  afterOutput(run: () => void): void {
    run();
  }

  /**
   * A number depends on its time, and not on how many came before. So if shrinking removes a
   * request, the other messages keep their delays.
   */
  noise(random: Random): () => number {
    const salt = random.uint32();
    let lastNs = -1;
    let state = 0;
    return () => {
      const { nowNs } = this.queue;
      if (nowNs !== lastNs) state = splitMix(splitMix(salt + nowNs / 0x1_0000_0000) ^ nowNs);
      lastNs = nowNs;
      return splitMix((state += 0x9e37_79b9)) / 0x1_0000_0000;
    };
  }

  /** Lets time pass until `work` has settled. Rejects if an event or `afterEvent` throws. */
  drive<T>(work: Promise<T>, afterEvent: () => void): Promise<T> {
    const state = { isSettled: false };
    return new Promise((resolve, reject) => {
      void Promise.allSettled([work]).then(() => (state.isSettled = true));
      // Only a macrotask can drain the promises.
      const slice = (): void => {
        try {
          for (let count = 0; count < sliceLength && !state.isSettled; count += 1) {
            if (!this.queue.step()) throw new Error("nothing is planned, and the run is not over");
            afterEvent();
            drain();
          }
          if (state.isSettled) resolve(work);
          else setImmediate(slice);
        } catch (error) {
          reject(error);
        }
      };
      setImmediate(slice);
    });
  }
}
