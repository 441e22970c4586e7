// Limits how long asynchronous work may take, by a timeout or by an abort signal.
import { setMaxListeners } from "node:events";

/**
 * Runs `task` with a signal that aborts when `signal` does, or after `timeoutMs`.
 *
 * Combining `AbortSignal.any` with `AbortSignal.timeout` would keep the timer and the signals until the timeout, even if
 * the task has ended long before.
 *
 * Many tasks may share `signal`, and Node.js would warn of a leak once a signal has more than ten listeners. Each task
 * removes its listener, so nothing leaks, and the warning is turned off for `signal`.
 */
export async function withLimit<T>(
  signal: AbortSignal,
  timeoutMs: number,
  task: (limited: AbortSignal) => Promise<T>,
): Promise<T> {
  const controller = new AbortController();
  const forwardAbort = (): void => controller.abort(signal.reason);
  const timer = setTimeout(
    () => controller.abort(new DOMException(`not within ${timeoutMs} ms`, "TimeoutError")),
    timeoutMs,
  );
  setMaxListeners(0, signal);
  signal.addEventListener("abort", forwardAbort, { once: true });
  if (signal.aborted) forwardAbort();

  try {
    return await task(controller.signal);
  } finally {
    clearTimeout(timer);
    signal.removeEventListener("abort", forwardAbort);
  }
}

/** Waits for `promise`, but rejects as soon as the signal aborts. The work behind the promise is not stopped. */
export async function unlessAborted<T>(signal: AbortSignal, promise: Promise<T>): Promise<T> {
  let onAbort = (): void => undefined;
  const aborted = new Promise<never>((_, reject) => {
    onAbort = () => reject(signal.reason as Error);
    signal.addEventListener("abort", onAbort, { once: true });
    if (signal.aborted) onAbort();
  });
  return Promise.race([promise, aborted]).finally(() => signal.removeEventListener("abort", onAbort));
}

/** Resolves with the promise's value, or with null if that takes longer than `timeoutMs`. */
export async function within<T>(timeoutMs: number, promise: Promise<T>): Promise<T | null> {
  let timer: NodeJS.Timeout | undefined;
  const timeout = new Promise<null>((resolve) => {
    timer = setTimeout(resolve, timeoutMs, null);
  });
  return Promise.race([promise, timeout]).finally(() => clearTimeout(timer));
}
