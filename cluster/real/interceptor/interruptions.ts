// What is known about the calls that a signal has interrupted in one life of a node. The kernel lets that happen until
// the interceptor has received a call. If the handler lacks SA_RESTART, the call fails with EINTR, as on no local disk.
import { readdirSync, readFileSync } from "node:fs";
import { constants } from "node:os";
import type { Evidence } from "../../crashes.js";

/** A program that gives up over a failed call has ended by then. */
const endsWithinMs = 5_000;

export class Interruptions {
  /** A process has a handler without SA_RESTART. Go's runtime, whose signals interrupt calls all the time, has none. */
  canFail = false;
  #lastAtMs = -Infinity;
  #isAtExit = false;
  #wasPauseHarmless = false;

  /** `when` comes from the interceptor: `run`, `pause` or `end`. True at the first call that a living node may see fail. */
  note(when: string): boolean {
    this.#isAtExit ||= when === "end";
    if (!this.canFail || when === "end" || (when === "pause" && this.#wasPauseHarmless)) return false;
    const isFirst = this.#lastAtMs === -Infinity;
    this.#lastAtMs = performance.now();
    return isFirst;
  }

  beforePause(): void {
    this.#wasPauseHarmless = false;
  }

  /** A pause interrupts calls in every busy program. They simply begin anew, unless a handler runs at its end. */
  beforeResume(pids: readonly number[]): void {
    this.#wasPauseHarmless = pids.length > 0 && !pids.some(mayRunHandler);
  }

  get evidence(): Evidence["interruptedCall"] {
    if (!this.canFail) return undefined;
    return performance.now() - this.#lastAtMs < endsWithinMs ? "recently" : this.#isAtExit ? "at-exit" : "not-seen";
  }
}

/** Whether a stopped process catches SIGCONT, or a signal that waits for it. proc_pid_status(5) has the fields. */
function mayRunHandler(pid: number): boolean {
  try {
    return readdirSync(`/proc/${pid}/task`).some((thread) => {
      const status = readFileSync(`/proc/${pid}/task/${thread}/status`, "latin1");
      const mask = (field: string): bigint => BigInt(`0x${new RegExp(`^${field}:\\s*(\\w+)`, "m").exec(status)?.[1]}`);
      const waiting = mask("SigPnd") | mask("ShdPnd") | (1n << BigInt(constants.signals.SIGCONT - 1));
      return (waiting & mask("SigCgt")) !== 0n;
    });
  } catch {
    return true;
  }
}
