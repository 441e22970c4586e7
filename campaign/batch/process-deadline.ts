// Ends the process of a run that is stuck, so that its batch does not wait for it for ever.
//
// The process first gets the signal of Ctrl-C. If it can still act, it then heals its faults and judges its history so
// far, so a violation is not lost. Only if that does not end it either, it is killed.
import { longestTimerMs } from "./threads.js";

/** After the first signal, the process gets this share of its time limit once more. */
const shareForCleanEnd = 0.25;

/** A run whose batch is interrupted gets this long to stop its nodes and to judge its history. */
export const afterInterruptionMs = 120_000;

/** When a process is told to end and when it is killed, whatever it does. Both are values of `performance.now()`. */
export interface CutOff {
  readonly interruptAtMs: number;
  readonly killAtMs: number;
}

export class ProcessDeadline {
  /** Sends a signal to the process, once that has started. */
  send: (signal: "SIGINT" | "SIGKILL") => unknown = () => undefined;
  /** The latest time limit. Null until the process has had one. */
  limitMs: number | null = null;
  hasPassed = false;
  /** Whether the process was killed because it did not end after an interruption. */
  hasOutlastedInterruption = false;
  /** Whether the process was still there at its `CutOff`. */
  isCutOff = false;
  #isInterrupted = false;
  #timer: NodeJS.Timeout | undefined;
  #cutOffTimer: NodeJS.Timeout | undefined;

  /** Ends the process at these times. No heartbeat postpones them. */
  cutOffAt({ interruptAtMs, killAtMs }: CutOff): void {
    const leftMs = interruptAtMs - performance.now();
    if (leftMs > longestTimerMs) return;

    this.#cutOffTimer = setTimeout(
      () => {
        this.isCutOff = true;
        // A second signal would make the process quit without a verdict.
        if (!this.hasPassed && !this.#isInterrupted) this.send("SIGINT");
        this.#isInterrupted = true;
        if (!this.hasPassed) clearTimeout(this.#timer);
        this.#cutOffTimer = setTimeout(() => this.send("SIGKILL"), killAtMs - interruptAtMs);
      },
      Math.max(0, leftMs),
    );
  }

  /** Lets a new time limit count from now, unless the process has already been told to end. */
  renew(limitMs: number): void {
    if (this.hasPassed) return;

    this.limitMs = limitMs;
    if (this.#isInterrupted) return;

    clearTimeout(this.#timer);
    if (limitMs > longestTimerMs) return;

    this.#timer = setTimeout(() => {
      this.hasPassed = true;
      this.send("SIGINT");
      this.#timer = setTimeout(() => this.send("SIGKILL"), shareForCleanEnd * limitMs);
    }, limitMs);
  }

  /**
   * Call this when the batch has told the process to end. A checker cannot handle a signal while it computes, and the
   * user may have given it hours.
   */
  interrupt(): void {
    this.#isInterrupted = true;
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => {
      this.hasOutlastedInterruption = true;
      this.send("SIGKILL");
    }, afterInterruptionMs);
  }

  /** Call this when the process has ended, because its id may then go to another one. */
  cancel(): void {
    clearTimeout(this.#timer);
    clearTimeout(this.#cutOffTimer);
  }
}
