import { setTimeout as elapse } from "node:timers/promises";
import { errorText } from "../../cluster/index.js";

const retryEveryMs = 150;

/**
 * Repeats a step until it succeeds, because new servers refuse requests for a while.
 * If the step fails after the signal has aborted, rejects with the text `failure`, followed by the step's error.
 */
export async function retry<T>(failure: string, signal: AbortSignal, step: () => Promise<T>): Promise<T> {
  for (;;) {
    try {
      return await step();
    } catch (error) {
      if (signal.aborted) throw new Error(`${failure}: ${errorText(error)}`, { cause: error });
    }
    await elapse(retryEveryMs);
  }
}
