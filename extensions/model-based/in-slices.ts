// Lets a long computation share the event loop with the workload, the faults and the other runs of its process.
import { setImmediate } from "node:timers/promises";

/** A computation that yields wherever it may be interrupted. */
export type Work<Result> = Generator<void, Result>;

/** A slice is short beside the lag from which a run counts as starved. */
const sliceMs = 5;

/** Performs the work, and lets the event loop turn after each slice of it. Rejects with what the work throws. */
export async function inSlices<Result>(work: Work<Result>): Promise<Result> {
  let sliceEndMs = performance.now() + sliceMs;
  for (;;) {
    const step = work.next();
    if (step.done === true) return step.value;
    if (performance.now() < sliceEndMs) continue;

    await setImmediate();
    sliceEndMs = performance.now() + sliceMs;
  }
}
