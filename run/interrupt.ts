// Ctrl-C in a user's script. Each node has its own process group, so it would outlive the script.
import { setMaxListeners } from "node:events";
import { constants } from "node:os";

const names = ["SIGINT", "SIGTERM", "SIGHUP"] as const;
type Name = (typeof names)[number];

/** All runs of the process share it, so that a run which begins after Ctrl-C ends at once. */
let interrupt = new AbortController();
let runs = 0;

/** Ends the process as the signal would have, unless the script handles that signal itself. */
function leave(name: Name): void {
  if (process.listeners(name).every((one) => one === onSignal)) process.exit(128 + constants.signals[name]);
}

function onSignal(name: Name): void {
  if (interrupt.signal.aborted) leave(name);
  interrupt.abort(name);
}

/** Delays the effect of a signal until all such work has ended. A second signal does not wait. */
export async function untilInterrupted<T>(work: (signal: AbortSignal) => Promise<T>): Promise<T> {
  const { signal } = interrupt;
  setMaxListeners(0, signal);
  if (runs++ === 0) for (const name of names) process.on(name, onSignal);
  try {
    return await work(signal);
  } finally {
    if (--runs === 0) {
      for (const name of names) process.off(name, onSignal);
      interrupt = new AbortController();
      if (signal.aborted) leave(signal.reason as Name);
    }
  }
}
