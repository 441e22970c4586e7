// Ctrl-C: the first asks for a clean end (heal, stop, save, judge), a second one leaves at once.
import { setMaxListeners } from "node:events";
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

/** Makes an unhandled signal throw Interrupted. A synchronous command sees it only at its end. */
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
