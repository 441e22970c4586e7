// Guards against a user's Maelstrom program that never ends. In simulation such a program runs inside a thread of
// Minos, so an endless loop in the main thread could not be stopped. Each plan is therefore tried first in a worker
// thread, which a watchdog can end (`SystemSource.watchdog`). A simulation is deterministic, so a plan that has come to an end
// there will also end in the main thread, where a debugger can see it and its whole history is at hand.
import { SystemFailed } from "../../../cluster/index.js";
import { buildOf, isVirtualBackend, sourceOf } from "../../../plan/index.js";
import { UsageError } from "../../../common/index.js";
import type { Plan } from "../../../run/index.js";
import { Threads, type RunSummary } from "../../../campaign/index.js";

/** Runs a plan in a worker thread. If the watchdog has to stop the run, its summary has the error code `hung`. */
export type TryRun = (plan: Plan) => Promise<RunSummary>;

/**
 * Calls `use` with a function that runs plans in a worker thread, where a watchdog stops a user's program that loops
 * forever or takes too much memory. The thread starts at the first run, and ends when `use` has settled. The summary
 * of each simulated run has the hash of its history, in `history_sha256`.
 */
export async function withWatchdog<T>(use: (tryRun: TryRun) => Promise<T>): Promise<T> {
  const threads = new Threads(new AbortController().signal, Infinity);
  try {
    return await use(async (plan) => {
      const run = await threads.run({ plan, build: buildOf(plan), isHashed: true });
      if (run === null) throw new Error("the run was aborted, although Minos gave it an AbortSignal that never fires");
      return run;
    });
  } finally {
    await threads.close();
  }
}

/** Whether the plan simulates a user's Maelstrom program, whose endless loop would block the thread that runs it. */
export const needsWatchdog = (plan: Plan): boolean =>
  sourceOf(plan).watchdog !== undefined && isVirtualBackend(plan.on);

/** Returns the summary, unless an error kept its run from a verdict. Then it throws that error. */
export function assertHasVerdict(run: RunSummary): RunSummary {
  if (run.error === undefined) return run;
  const { code, message, hint = null } = run.error;
  // The code `crash` means a bug in Minos itself, and not the crash of a node.
  if (code === "crash") throw new Error(message);
  throw code === "usage" ? new UsageError(message, hint) : new SystemFailed(message, hint);
}
