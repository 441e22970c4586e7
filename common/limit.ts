import { setMaxListeners } from "node:events";

/**
 * Runs `task` with a signal that aborts when `signal` does, or after `ms`.
 * Node.js 20 can garbage-collect `AbortSignal.any` over `AbortSignal.timeout` before it fires, so
 * this avoids them. Many tasks may share `signal`. Each removes its listener, so the leak warning
 * is turned off.
 */
export async function withLimit<T>(
  signal: AbortSignal,
  ms: number,
  task: (limited: AbortSignal) => Promise<T>,
): Promise<T> {
  const controller = new AbortController();
  const pass = (): void => controller.abort(signal.reason);
  const timer = setTimeout(() => controller.abort(new DOMException(`not within ${ms} ms`, "TimeoutError")), ms);
  setMaxListeners(0, signal);
  signal.addEventListener("abort", pass, { once: true });
  if (signal.aborted) pass();
  try {
    return await task(controller.signal);
  } finally {
    clearTimeout(timer);
    signal.removeEventListener("abort", pass);
  }
}

/** Waits for a promise that ignores the signal, and rejects as soon as the signal aborts. */
export async function unlessAborted<T>(signal: AbortSignal, promise: Promise<T>): Promise<T> {
  let stop = (): void => undefined;
  const aborted = new Promise<never>((_, reject) => {
    stop = () => reject(signal.reason as Error);
    signal.addEventListener("abort", stop, { once: true });
    if (signal.aborted) stop();
  });
  return Promise.race([promise, aborted]).finally(() => signal.removeEventListener("abort", stop));
}

/** Resolves with the promise's value, or with null after `ms`. */
export async function within<T>(ms: number, promise: Promise<T>): Promise<T | null> {
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<null>((resolve) => (timer = setTimeout(resolve, ms, null)));
  return Promise.race([promise, late]).finally(() => clearTimeout(timer));
}
