// The virtual clock of a cluster of programs. Time jumps from one planned event to the next. After each event, all
// waiting promises run before time moves on, so the cluster's asynchronous code behaves the same in every run with the
// same seed.
import { splitMix, type Random } from "../../../common/index.js";
import { EventQueue } from "../../simulation/index.js";
import type { Clock } from "../cluster/clock.js";
import { drain } from "../guest/index.js";

/** After this many events the clock yields to Node.js, so that the process can handle signals and show its progress. */
const sliceLength = 2_000;

export class VirtualClock implements Clock {
  readonly queue = new EventQueue();
  readonly nowNs = (): number => this.queue.nowNs;

  after(delayMs: number, run: () => void): () => void {
    const planned = this.queue.after(delayMs * 1e6, run);
    return () => this.queue.cancel(planned);
  }

  /** In virtual time no output can be waiting unread. */
  afterOutput(run: () => void): void {
    run();
  }

  /**
   * Returns a source of random numbers in [0, 1). Each number depends on the time at which it is drawn, and not on how
   * many were drawn at earlier times. So if Minos shrinks a failing run by removing a request, the other messages keep
   * their delays.
   */
  noise(random: Random): () => number {
    const salt = random.uint32();
    let lastNs = -1;
    let state = 0;
    return () => {
      const { nowNs } = this.queue;
      // At each new time, the state starts from a hash of the salt and of the high and low 32 bits of that time.
      if (nowNs !== lastNs) state = splitMix(splitMix(salt + nowNs / 0x1_0000_0000) ^ nowNs);
      lastNs = nowNs;
      // This is the increment of SplitMix, which gives several draws at one time different numbers.
      state += 0x9e37_79b9;
      return splitMix(state) / 0x1_0000_0000;
    };
  }

  /** Lets time pass until `work` has settled. Rejects if an event or `afterEvent` throws. */
  drive<T>(work: Promise<T>, afterEvent: () => void): Promise<T> {
    const state = { isSettled: false };
    return new Promise((resolve, reject) => {
      void Promise.allSettled([work]).then(() => {
        state.isSettled = true;
      });

      // Each slice starts from `setImmediate`, because `drain` cannot run promises from inside of a promise's callback.
      const slice = (): void => {
        try {
          for (let count = 0; count < sliceLength && !state.isSettled; count += 1) {
            if (!this.queue.step())
              throw new Error("the simulation is stuck: the run has not ended, but no timer or message is pending");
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
