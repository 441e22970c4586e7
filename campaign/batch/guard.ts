// Guards against a user's Maelstrom program that never ends. In simulation such a program runs inside a thread of
// Minos, so an endless loop in the main thread could not be stopped. Each plan is therefore tried first in a worker
// thread, which a watchdog can end (`watchdog.ts`). A plan gives the same run again, so one that has ended there is
// safe in the main thread too, where a debugger can see it.
import { SystemFailed } from "../../cluster/index.js";
import { buildOf, isSimulated, sourceOf } from "../../plan/index.js";
import { UsageError } from "../../common/index.js";
import { type Plan } from "../../run/index.js";
import type { RunSummary } from "./run-summary.js";
import { Threads } from "./threads.js";
import { isDebugged } from "./watchdog.js";

/** Runs a plan in the guarded thread. If the watchdog ends the run, its summary has the error code `hung`. */
export type TryRun = (plan: Plan) => Promise<RunSummary>;

/**
 * Calls `use` with a guarded thread, which starts at the first run and ends with `use`. Its summaries have
 * `history_sha256`.
 */
export async function withGuard<T>(use: (tryRun: TryRun) => Promise<T>): Promise<T> {
  const threads = new Threads(new AbortController().signal, Infinity);
  try {
    return await use(async (plan) => {
      const run = await threads.run({ plan, build: buildOf(plan), isHashed: true });
      if (run === null) throw new Error("a run was aborted without a signal");
      return run;
    });
  } finally {
    await threads.close();
  }
}

/** Whether the plan runs a user's program inside a thread of Minos. */
export const needsGuard = (plan: Plan): boolean => sourceOf(plan).watchdog !== undefined && isSimulated(plan);

/** Throws the error that kept a run from its verdict, if there is one. */
export function assertHasVerdict(run: RunSummary): RunSummary {
  if (run.error === undefined) return run;
  const { code, message, hint = null } = run.error;
  if (code === "crash") throw new Error(message);
  throw code === "usage" ? new UsageError(message, hint) : new SystemFailed(message, hint);
}

/**
 * Throws SystemFailed if the plan would hold this thread forever. A debugger's user can stop it, and gets no such
 * check.
 */
export async function assertTerminates(plan: Plan): Promise<void> {
  if (!needsGuard(plan) || isDebugged()) return;
  const run = await withGuard((tryRun) => tryRun(plan));
  if (run.error?.code === "hung") assertHasVerdict(run);
}
