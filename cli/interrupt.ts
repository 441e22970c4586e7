// Ctrl-C: the first asks for a clean end (heal, stop, save, judge), a second one leaves at once.
import { setMaxListeners } from "node:events";
import type { Terminal } from "./terminal.js";

export interface Interrupt {
  readonly signal: AbortSignal;
  release(): void;
}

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

/** Calls `onFirst` and aborts on the first signal. The second throws LeftAtOnce. */
export function listenForInterrupt(onFirst: () => void = () => undefined): Interrupt {
  const controller = new AbortController();
  // A large cluster makes many engine calls at once, and each one listens.
  setMaxListeners(0, controller.signal);
  const listener = (): void => {
    if (controller.signal.aborted) throw new LeftAtOnce();
    onFirst();
    controller.abort();
  };
  for (const name of signals) process.on(name, listener);
  underWay.add(controller);
  return {
    signal: controller.signal,
    release: () => {
      underWay.delete(controller);
      for (const name of signals) process.off(name, listener);
    },
  };
}

/** Runs `work` with a signal that Ctrl-C aborts, printing `notice`. Then clears the status line. */
export async function interruptible<T>(
  { err, status }: Pick<Terminal, "err" | "status">,
  notice: string | null,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const interrupt = listenForInterrupt(() => {
    if (notice !== null) err(`\ninterrupted: ${notice}`);
  });
  try {
    return await work(interrupt.signal);
  } finally {
    interrupt.release();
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
