// Ctrl-C: the first asks for a clean end (heal, stop, save, judge), a second one leaves at once.
import { setMaxListeners } from "node:events";
import { setImmediate } from "node:timers/promises";
import { stoppable } from "../checker/index.js";
import { removeFoldersIfKilled } from "../cluster/index.js";
import type { Terminal } from "./terminal.js";

const signals = ["SIGINT", "SIGTERM", "SIGHUP"] as const;

/** A signal ended a command that has no clean shutdown. */
export class Interrupted extends Error {
  constructor() {
    super("interrupted");
    this.name = "Interrupted";
  }
}

/** The user did not wait for a clean end. */
export class LeftAtOnce extends Error {
  readonly hint = "minos clean removes what is left behind";
  constructor() {
    super("left at once");
    this.name = "LeftAtOnce";
  }
}

const underWay = new Set<AbortController>();

/**
 * Runs `work` with a signal that Ctrl-C aborts, printing `notice`. A second Ctrl-C throws LeftAtOnce.
 * In the end it clears the status line.
 */
export async function interruptible<T>(
  { err, status }: Pick<Terminal, "err" | "status">,
  notice: string | null,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const controller = new AbortController();
  // A large cluster makes many engine calls at once, and each one listens.
  setMaxListeners(0, controller.signal);
  const listener = (): void => {
    if (controller.signal.aborted) throw new LeftAtOnce();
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

/**
 * Calls synchronous work that may take long and has no nodes to stop, such as a check. No handler of a signal could
 * run before its end. So Ctrl-C stops it, and it rejects with Interrupted; SIGTERM and SIGHUP end the process.
 */
export async function endedBySignals<T>(work: () => T): Promise<T> {
  // An outer command has more to clean up, and a process without handlers ends anyway.
  if (underWay.size > 1 || process.listenerCount("SIGTERM") === 0) return work();
  const [current] = underWay;
  const wasAborted = current?.signal.aborted;
  const keepFolders = removeFoldersIfKilled();
  // A signal that has already come would be lost with its handler. The second turn follows a poll for signals.
  await setImmediate().then(() => setImmediate());
  const handlers = (["SIGTERM", "SIGHUP"] as const).map((name) => ({ name, listeners: process.listeners(name) }));
  for (const { name } of handlers) process.removeAllListeners(name);
  try {
    const isLate = current?.signal.aborted !== wasAborted;
    const done = isLate ? null : stoppable(() => ({ result: work() }), { breakOnSigint: true });
    if (done !== null) return done.result;
    interruptAll();
    throw new Interrupted();
  } finally {
    for (const { name, listeners } of handlers) for (const listener of listeners) process.on(name, listener);
    keepFolders();
  }
}

/** Makes an unhandled signal throw Interrupted. Synchronous work needs `endedBySignals` to see it in time. */
export function endOnSignals(): void {
  const listener = (): void => {
    if (underWay.size === 0) throw new Interrupted();
  };
  for (const name of signals) process.on(name, listener);
}

/** Aborts all running work, as Ctrl-C does. Returns false if there is none. */
export function interruptAll(): boolean {
  for (const controller of underWay) controller.abort();
  return underWay.size > 0;
}
