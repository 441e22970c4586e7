// A check has one deadline. Each `Budget` that is made during the check ends with it, whoever
// makes it: an engine, an explanation, the verifier, or a measure of test strength. Code that asks
// no budget, such as a user's model in an endless loop, is stopped from outside a little later.
import { createContext, Script, type Context } from "node:vm";

export const defaultTimeMs = 60_000;
/** A violation that is found at the last moment still gets this long for its explanation. */
const lastExplanationMs = 1_000;
/** Passes that take linear time ask no budget. They get this long after the limit, and a tenth of the limit. */
const lastPassesMs = 3_000;

let endsAtMs = Infinity;

/** The time until the deadline of the check that is going on. Infinity outside of a check. */
export const timeLeftMs = (): number => (endsAtMs === Infinity ? endsAtMs : Math.max(0, endsAtMs - performance.now()));

export class Deadline {
  readonly #limitMs: number;

  /** The time starts now. Without `timeMs` the default holds, and nothing is stopped from outside. */
  constructor(private readonly timeMs: number | undefined) {
    this.#limitMs = performance.now() + (timeMs ?? defaultTimeMs);
  }

  /** Calls the synchronous `work`. No budget in it outlasts this deadline, or that of an outer check. */
  during<Result>(work: () => Result): Result {
    const outer = endsAtMs;
    endsAtMs = Math.min(outer, this.#limitMs + lastExplanationMs);
    try {
      return work();
    } finally {
      endsAtMs = outer;
    }
  }

  /** Like `during`, but it also stops work that asks no budget, and then returns null. It starts a thread for that. */
  enforced<Result>(work: () => Result): Result | null {
    const { timeMs = Infinity } = this;
    const timeout = Math.ceil(Math.max(0, this.#limitMs - performance.now()) + lastPassesMs + timeMs / 10);
    return this.during(() => (timeout < 2 ** 31 ? stoppable(work, { timeout }) : work()));
  }

  /** The reason for an unknown result after `enforced` has returned null. */
  missedBy(who: string): { readonly code: "budget"; readonly message: string } {
    const message = `${who} did not end within the time limit of ${Math.round(this.timeMs ?? 0)} ms, and was stopped`;
    return { code: "budget", message };
  }
}

let caller: { readonly script: Script; readonly context: Context } | undefined;

/**
 * Calls the synchronous `work`, and returns null if Node.js has stopped it: after `timeout` milliseconds, or on
 * SIGINT. No `catch` or `finally` in it runs then.
 */
export function stoppable<Result>(work: () => Result, when: { timeout: number } | { breakOnSigint: true }) {
  const { script, context } = (caller ??= { script: new Script("work()"), context: createContext() });
  const stopped = "timeout" in when ? "ERR_SCRIPT_EXECUTION_TIMEOUT" : "ERR_SCRIPT_EXECUTION_INTERRUPTED";
  context["work"] = work;
  try {
    return script.runInContext(context, { ...when, displayErrors: false }) as Result;
  } catch (error) {
    if ((error as NodeJS.ErrnoException | null)?.code === stopped) return null;
    throw error;
  } finally {
    context["work"] = null;
  }
}
