// Gives a whole check one deadline, however many searches it starts.
//
// The deadline works in two ways. First, no `Budget` (budget.ts) that is made during the check lasts beyond it, whoever
// makes the budget: a search, an explanation, the verifier, or a measure of test strength. Second, code that looks at
// no budget, such as a user's model in an endless loop, is stopped from outside a little later, by the time-out of
// `node:vm`.
import { createContext, Script, type Context } from "node:vm";

/** The time limit of a check for which the user sets none. */
export const defaultTimeMs = 60_000;
/** A violation that is found at the last moment still gets this long for its explanation. */
const explanationGraceMs = 1_000;
/**
 * Code that never looks at a budget, such as a linear pass over the history, is stopped by force. That happens this
 * long after the deadline, plus a tenth of the time limit.
 */
const hardStopGraceMs = 3_000;
/** A longer time-out does not fit the timers of Node.js. */
const maxTimeoutMs = 2 ** 31 - 1;

/**
 * When the running check must end, on the clock of `performance.now()`. One variable for the whole module is enough,
 * because it is set only around synchronous code.
 */
let currentDeadlineMs = Infinity;

/** The time until the deadline of the check that is going on. Infinity outside of a check. */
export function timeLeftMs(): number {
  return currentDeadlineMs === Infinity ? Infinity : Math.max(0, currentDeadlineMs - performance.now());
}

export class Deadline {
  readonly #endsAtMs: number;

  /** The time starts now. Without `timeMs`, budgets end after `defaultTimeMs`, and nothing is stopped from outside. */
  constructor(private readonly timeMs: number | undefined) {
    this.#endsAtMs = performance.now() + (timeMs ?? defaultTimeMs);
  }

  /** Calls the synchronous `work`. Its budgets end by this deadline plus `explanationGraceMs`, or by an outer one. */
  during<Result>(work: () => Result): Result {
    const outerDeadlineMs = currentDeadlineMs;
    currentDeadlineMs = Math.min(outerDeadlineMs, this.#endsAtMs + explanationGraceMs);
    try {
      return work();
    } finally {
      currentDeadlineMs = outerDeadlineMs;
    }
  }

  /**
   * Like `during`, but also stops work that never looks at a budget, and then returns null.
   * Node.js starts a watchdog thread for each such call, so do not make one for each small piece of work.
   */
  enforced<Result>(work: () => Result): Result | null {
    const { timeMs = Infinity } = this;
    const leftMs = Math.max(0, this.#endsAtMs - performance.now());
    const timeout = Math.ceil(leftMs + hardStopGraceMs + timeMs / 10);
    return this.during(() => (timeout <= maxTimeoutMs ? runStoppable(work, { timeout }) : work()));
  }

  /** The reason for an unknown result after `enforced` has returned null. */
  missedBy(subject: string): { readonly code: "budget"; readonly message: string } {
    const message = `${subject} did not end within the time limit of ${Math.round(this.timeMs ?? 0)} ms, and was stopped`;
    return { code: "budget", message };
  }
}

/**
 * The script through which `runStoppable` calls its work, because Node.js can stop synchronous code only inside a
 * script of `node:vm`. The script just calls the global variable `work` of its context. Both are made on first use.
 */
let trampoline: { readonly script: Script; readonly context: Context } | undefined;

/**
 * Calls the synchronous `work`, and returns null if Node.js has stopped it: after `timeout` milliseconds, or on
 * SIGINT. No `catch` or `finally` inside of `work` runs then.
 */
export function runStoppable<Result>(work: () => Result, when: { timeout: number } | { breakOnSigint: true }) {
  trampoline ??= { script: new Script("work()"), context: createContext() };
  const { script, context } = trampoline;
  const stopCode = "timeout" in when ? "ERR_SCRIPT_EXECUTION_TIMEOUT" : "ERR_SCRIPT_EXECUTION_INTERRUPTED";

  context["work"] = work;
  try {
    return script.runInContext(context, { ...when, displayErrors: false }) as Result;
  } catch (error) {
    if ((error as NodeJS.ErrnoException | null)?.code === stopCode) return null;
    throw error;
  } finally {
    context["work"] = null;
  }
}
