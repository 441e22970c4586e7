// Gathers the warnings about the set-up from all runs that a command makes (`warnsOfSetup` in checker/common/verdict.ts).
//
// A replay, a shrink and each kind of regression keep only what they need of a run. So the warnings do not travel with
// their results. `batch` reports them here, and they reach the command in whose asynchronous context the batch runs.
import { AsyncLocalStorage } from "node:async_hooks";
import type { RunSummary } from "./run-summary.js";

const maxWarnings = 100;

/** The different warnings of many runs. */
export class SetupWarnings {
  readonly #seen = new Set<string>();

  add({ setup_warnings: warnings = [] }: Pick<RunSummary, "setup_warnings">): void {
    for (const warning of warnings) if (this.#seen.size < maxWarnings) this.#seen.add(warning);
  }

  /** Each warning once, in an order that does not depend on that of the runs. */
  list(): readonly string[] {
    return [...this.#seen].toSorted();
  }

  /** Calls `work`, and adds the warnings of each run that it makes in a batch. */
  gather<Result>(work: () => Result): Result {
    return gathering.run(this, work);
  }
}

const gathering = new AsyncLocalStorage<SetupWarnings>();

export const reportSetupWarnings = (run: RunSummary): void => gathering.getStore()?.add(run);
