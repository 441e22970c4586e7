// Tracks a side effect of the interceptor, so that a node is not blamed for it. The interceptor is a helper process
// that sees the file calls of a node before they take effect (contract.ts).
//
// An intercepted file call waits until the interceptor receives it, and a signal can interrupt that wait. If the
// signal's handler was installed without SA_RESTART, the call then fails with EINTR, which never happens on a local
// disk. A correct program may give up over that error. So Minos keeps, for each life of a node (from a start to the
// next exit), whether such a call may have failed and when. cluster/crashes.ts takes that as evidence about an exit.
import { readdirSync, readFileSync } from "node:fs";
import { constants } from "node:os";
import type { Evidence } from "../../crashes.js";

/** A program that gives up because of a failed call is assumed to exit within this time. */
const endsWithinMs = 5_000;

export class Interruptions {
  /**
   * Whether an interrupted call can fail at all, because some handler lacks SA_RESTART. In Go programs, signals
   * interrupt calls all the time, but all handlers have the flag, so the kernel restarts each call.
   */
  canFail = false;
  /** When the last call was interrupted that may have failed. */
  #lastAtMs = -Infinity;
  /** Whether an interruption was noticed only after the node's exit, so that its time is unknown. */
  #isAtExit = false;
  /** Whether no signal handler ran at the end of the last pause, so that the pause has made no call fail. */
  #wasPauseHarmless = false;

  /**
   * Records an interrupted call. The interceptor says when it noticed the interruption: while the node ran (`run`),
   * after a pause (`pause`), or after the node's exit (`end`). Returns true for the first call that may have failed.
   */
  note(when: string): boolean {
    this.#isAtExit ||= when === "end";
    const isHarmless = !this.canFail || (when === "pause" && this.#wasPauseHarmless);
    if (isHarmless || when === "end") return false;

    const isFirst = this.#lastAtMs === -Infinity;
    this.#lastAtMs = performance.now();
    return isFirst;
  }

  /** Call this before the node is paused. The pause counts as harmful until `beforeResume` finds otherwise. */
  beforePause(): void {
    this.#wasPauseHarmless = false;
  }

  /**
   * Call this with the node's processes, just before they are resumed. A pause interrupts calls in any busy program.
   * The kernel restarts these calls, unless a signal handler runs when the process resumes. So the pause counts as
   * harmless if none of the processes will run a handler.
   */
  beforeResume(pids: readonly number[]): void {
    this.#wasPauseHarmless = pids.length > 0 && !pids.some(mayRunHandler);
  }

  /** What is known about interrupted calls, for judging an exit now. Undefined if no such call can fail. */
  get evidence(): Evidence["interruptedCall"] {
    if (!this.canFail) return undefined;
    if (performance.now() - this.#lastAtMs < endsWithinMs) return "recently";
    return this.#isAtExit ? "at-exit" : "not-seen";
  }
}

/** Reads a set of signals from the text of proc_pid_status(5). Signal n is bit n - 1. */
function signalMaskIn(status: string, field: string): bigint {
  const hex = new RegExp(`^${field}:\\s*(\\w+)`, "m").exec(status)?.[1];
  return BigInt(`0x${hex}`);
}

/** Whether a stopped process has a handler for SIGCONT or for a pending signal. True if that cannot be read. */
function mayRunHandler(pid: number): boolean {
  try {
    return readdirSync(`/proc/${pid}/task`).some((thread) => {
      const status = readFileSync(`/proc/${pid}/task/${thread}/status`, "latin1");
      const sigcont = 1n << BigInt(constants.signals.SIGCONT - 1);
      const pending = signalMaskIn(status, "SigPnd") | signalMaskIn(status, "ShdPnd") | sigcont;
      const caught = signalMaskIn(status, "SigCgt");
      return (pending & caught) !== 0n;
    });
  } catch {
    return true;
  }
}
