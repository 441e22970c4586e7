// Handles Ctrl-C, SIGTERM and SIGHUP.
//
// A run must not just die, because it has nodes to stop and a history worth judging. So the first signal only asks for
// a clean end, through an AbortSignal (`interruptible`), and a second one ends the process at once. Long synchronous
// work, such as a check, cannot see an AbortSignal, and has `endedBySignals` instead.
import { setMaxListeners } from "node:events";
import { setImmediate } from "node:timers/promises";
import { runStoppable } from "../checker/index.js";
import { removeFoldersIfKilled } from "../cluster/index.js";
import { duplicateSignalMs } from "../run/index.js";
import type { Terminal } from "./terminal.js";

const signals = ["SIGINT", "SIGTERM", "SIGHUP"] as const;

/** A signal ended a command that has no clean shutdown. */
export class Interrupted extends Error {
  constructor() {
    super("interrupted");
    this.name = "Interrupted";
  }
}

/** The user has pressed Ctrl-C a second time, instead of waiting for a clean end. */
export class LeftAtOnce extends Error {
  readonly hint = "run minos clean to remove the nodes and files that are left behind";
  constructor() {
    super("stopped at once, without cleaning up");
    this.name = "LeftAtOnce";
  }
}

/** One controller for each call of `interruptible` that has not ended. */
const underWay = new Set<AbortController>();

/**
 * Runs `work` with a signal that Ctrl-C aborts, and prints `notice` when that happens. A second Ctrl-C throws
 * LeftAtOnce as an uncaught error, which process.ts handles. The status line is cleared when the work ends.
 */
export async function interruptible<T>(
  { err, status, hosted }: Pick<Terminal, "err" | "status" | "hosted">,
  notice: string | null,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  // The signals of a host's process are not those of one run.
  if (hosted !== undefined) return work(hosted.signal);

  const controller = new AbortController();
  // A large cluster makes many calls to Docker at once, and each one listens to the signal.
  setMaxListeners(0, controller.signal);

  let signalledAtMs = -Infinity;
  const listener = (): void => {
    if (performance.now() - signalledAtMs <= duplicateSignalMs) return;
    if (controller.signal.aborted) throw new LeftAtOnce();

    signalledAtMs = performance.now();
    if (notice !== null) err(`\ninterrupted: ${notice}`);
    controller.abort();
  };

  for (const name of signals) process.on(name, listener);
  underWay.add(controller);
  try {
    return await work(controller.signal);
  } finally {
    underWay.delete(controller);
    for (const name of signals) process.off(name, listener);
    status("");
  }
}

/** Waits for two turns of the event loop, which are sure to include a poll for signals. */
export const handlePendingSignals = (): Promise<void> => setImmediate().then(() => setImmediate());

/**
 * Calls synchronous work that may take long and has no nodes to stop, such as a check. No signal handler could run
 * before such work ends. So while it runs, Ctrl-C breaks it off and makes this reject with Interrupted, and the
 * handlers of SIGTERM and SIGHUP are removed, so that these signals end the process.
 */
export async function endedBySignals<T>(work: () => T): Promise<T> {
  // In two cases the work is simply called. If one `interruptible` runs inside another, the outer one has something to
  // clean up, so a signal must not kill the process. And if no handlers are installed, signals end the process anyway.
  if (underWay.size > 1 || process.listenerCount("SIGTERM") === 0) return work();

  // The controller of the `interruptible` in which this call runs, if there is one.
  const [current] = underWay;
  const wasAborted = current?.signal.aborted;
  // A process that SIGTERM kills runs no exit handler, so a helper process removes its temporary folders then.
  const cancelRemoval = removeFoldersIfKilled();
  // A signal that has arrived but was not handled yet would be lost when its handler is removed.
  await handlePendingSignals();

  const handlers = (["SIGTERM", "SIGHUP"] as const).map((name) => ({ name, listeners: process.listeners(name) }));
  for (const { name } of handlers) process.removeAllListeners(name);

  try {
    const wasJustAborted = current?.signal.aborted !== wasAborted;
    // `runStoppable` returns null if Ctrl-C has broken the work off.
    const outcome = wasJustAborted ? null : runStoppable(() => ({ result: work() }), { breakOnSigint: true });
    if (outcome !== null) return outcome.result;
    interruptAll();
    throw new Interrupted();
  } finally {
    for (const { name, listeners } of handlers) for (const listener of listeners) process.on(name, listener);
    cancelRemoval();
  }
}

let hasResult = false;

/**
 * Call this when a command has its result, and only has to print it. A later signal is ignored, because its error would
 * replace the exit code, and so hide a violation.
 */
export function keepResultFromSignals(): void {
  hasResult = true;
}

/**
 * From now on, a signal outside of `interruptible` throws Interrupted, so that the process ends with a proper error.
 */
export function endOnSignals(): void {
  const listener = (): void => {
    if (underWay.size === 0 && !hasResult) throw new Interrupted();
  };
  for (const name of signals) process.on(name, listener);
}

/** Aborts all running work, as Ctrl-C does. Returns false if there is none. */
export function interruptAll(): boolean {
  for (const controller of underWay) controller.abort();
  return underWay.size > 0;
}
