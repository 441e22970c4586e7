// Tries a run of a user's program in a watched thread. A plan gives the same run again, so one that
// has ended there is safe in this thread too, where a debugger sees it and nothing can stop it.
import { SystemFailed } from "../../cluster/index.js";
import { buildOf, isSimulated, sourceOf } from "../../plan/index.js";
import { UsageError } from "../../common/index.js";
import { type Plan } from "../../run/index.js";
import type { RunSummary } from "./run-summary.js";
import { Threads } from "./threads.js";
import { isDebugged } from "./watchdog.js";

export type TryRun = (plan: Plan) => Promise<RunSummary>;

/** Lends `use` a thread, which starts with the first run. Its summaries have `history_sha256`. */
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

export const needsGuard = (plan: Plan): boolean => sourceOf(plan).watchdog !== undefined && isSimulated(plan);

/** Throws the error that kept a run from its verdict, if there is one. */
export function assertHasVerdict(run: RunSummary): RunSummary {
  if (run.error === undefined) return run;
  const { code, message, hint = null } = run.error;
  if (code === "crash") throw new Error(message);
  throw code === "usage" ? new UsageError(message, hint) : new SystemFailed(message, hint);
}

/** Throws SystemFailed if the plan would hold this thread forever. A debugger's user can stop it, and gets no such check. */
export async function assertTerminates(plan: Plan): Promise<void> {
  if (!needsGuard(plan) || isDebugged()) return;
  const run = await withGuard((tryRun) => tryRun(plan));
  if (run.error?.code === "hung") assertHasVerdict(run);
}
