// The default `delay` of a nemesis, on real timers.
//
// A run waits thousands of times on the same few signals. A listener for each wait would cost more than its timer, so
// each signal gets one listener, which ends all of its waits.

const waitsBySignal = new WeakMap<AbortSignal, Set<() => void>>();

function waitsOn(signal: AbortSignal): Set<() => void> {
  const known = waitsBySignal.get(signal);
  if (known !== undefined) return known;

  const waits = new Set<() => void>();
  waitsBySignal.set(signal, waits);
  signal.addEventListener("abort", () => waits.forEach((end) => end()), { once: true });
  return waits;
}

/** Resolves after `ms`, or early when `signal` aborts. */
export function delayWithTimer(ms: number, signal: AbortSignal): Promise<void> {
  if (signal.aborted) return Promise.resolve();

  return new Promise((resolve) => {
    const end = (): void => {
      clearTimeout(timer);
      waitsOn(signal).delete(end);
      resolve();
    };
    const timer = setTimeout(end, Math.max(0, ms));
    waitsOn(signal).add(end);
  });
}
