// Handles Ctrl-C in a user's script that calls `run`. Each node has its own process group, so the terminal's signal
// does not reach it, and it would outlive the script. So the first signal only interrupts the runs, which heal their
// faults and stop their nodes. The process exits when the last of them has ended, or at once at a second signal.
import { setMaxListeners } from "node:events";
import { constants } from "node:os";

const signalNames = ["SIGINT", "SIGTERM", "SIGHUP"] as const;
type SignalName = (typeof signalNames)[number];

/** By the convention of shells, a process that a signal ends has this exit code plus the signal's number. */
const signalExitCodeBase = 128;

/**
 * Signals that arrive within this time count as one. A terminal sends Ctrl-C to each process of its group, and a wrapper
 * such as `npx` or `timeout` also passes the signal on. So one key press may reach Minos twice.
 */
export const duplicateSignalMs = 250;

/** All runs of the process share this controller, so that a run which begins after Ctrl-C ends at once. */
let interrupt = new AbortController();
/** When the first signal arrived, as a time of `performance.now()`. */
let interruptedAtMs = 0;
let activeRuns = 0;

/** Calls `work` with a signal that aborts at Ctrl-C, and keeps the process alive until all such work has ended. */
export async function untilInterrupted<T>(work: (signal: AbortSignal) => Promise<T>): Promise<T> {
  const { signal } = interrupt;
  setMaxListeners(0, signal);
  if (activeRuns === 0) for (const name of signalNames) process.on(name, onSignal);
  activeRuns += 1;

  try {
    return await work(signal);
  } finally {
    activeRuns -= 1;
    if (activeRuns === 0) {
      for (const name of signalNames) process.off(name, onSignal);
      interrupt = new AbortController();
      if (signal.aborted) exitUnlessHandled(signal.reason as SignalName);
    }
  }
}

function onSignal(name: SignalName): void {
  if (!interrupt.signal.aborted) interruptedAtMs = performance.now();
  else if (performance.now() - interruptedAtMs > duplicateSignalMs) exitUnlessHandled(name);
  interrupt.abort(name);
}

/** Ends the process as the signal would have, unless the script handles that signal itself. */
function exitUnlessHandled(name: SignalName): void {
  const isHandledByScript = process.listeners(name).some((listener) => listener !== onSignal);
  if (!isHandledByScript) process.exit(signalExitCodeBase + constants.signals[name]);
}
