// Kubernetes does everything a little later, so much of this folder waits for a condition.
import { setTimeout as elapse } from "node:timers/promises";

type NotYet = false | null | undefined;

/** Calls `look` until it has a result, and returns that. Resolves with null after `limitMs`, and rejects if `look` does. */
export async function waitFor<T>(
  look: () => T | NotYet | Promise<T | NotYet>,
  limitMs: number,
  everyMs = 50,
): Promise<T | null> {
  const giveUpMs = performance.now() + limitMs;
  for (;;) {
    const result = await look();
    if (result !== false && result !== null && result !== undefined) return result;
    if (performance.now() >= giveUpMs) return null;
    await elapse(everyMs);
  }
}
