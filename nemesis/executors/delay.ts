// The default `delay` of a nemesis, on real timers.
import { setMaxListeners } from "node:events";
import { setTimeout } from "node:timers/promises";

/** Resolves after `ms`, or early when `signal` aborts. */
export function delayWithTimer(ms: number, signal: AbortSignal): Promise<void> {
  // All faults of a schedule may wait on this signal at once, so Node's warning about many listeners is turned off.
  setMaxListeners(0, signal);
  return setTimeout(Math.max(0, ms), undefined, { signal }).catch(() => undefined);
}
