// Chooses the plan with which a find on real nodes is bisected.
//
// The recorded run may fail in only one repeat of twelve, and a good commit would then need a hundred runs. So the
// bisection gets the plan that `minos shrink` has left, or else first looks for a way to repeat the find on the bad
// commit (`../trials/`). That plan loops the suspected trial, so most of its runs fail. The bisection then counts whole
// runs, which are independent of each other, as the trials within a cluster are not.
import { parseSchedule } from "../../../nemesis/index.js";
import { noRequirements, type Plan } from "../../../run/index.js";
import type { RunSummary } from "../../batch/run-summary.js";
import { planFileFor, type CandidatePlan } from "../trials/candidate.js";
import type { Find } from "../trials/find.js";
import { shrinkJournalOf } from "../trials/journal.js";
import { inSeries, Repeater, type RepeaterOptions } from "../trials/repeater.js";
import { Search } from "../trials/search.js";
import { Untestable, type AtCommit, type CommitRunner } from "./bisect.js";
import type { Commit } from "./repository.js";

export interface LoopedPlanOptions extends Omit<RepeaterOptions, "run"> {
  readonly atCommit: AtCommit<RunSummary>;
  readonly bad: Commit;
}

/** Returns null if the failure does not come again, or the bad commit cannot run. The bisection then says why. */
export async function loopedPlanOf(find: Find, options: LoopedPlanOptions): Promise<Plan | null> {
  const search = new Search(find);
  for (const attempt of shrinkJournalOf(find).withBug()) search.add(attempt);

  const reproduceWith = (runner: CommitRunner<RunSummary>): Promise<void> => {
    const run = async (plan: CandidatePlan): Promise<RunSummary | null> => {
      for await (const [, ended] of runner(completed(plan), [null])) return ended;
      return null;
    };
    return new Repeater(search, { ...options, run: inSeries(run) }).reproduce();
  };

  try {
    if (!search.isReproduced) await options.atCommit(options.bad, reproduceWith);
  } catch (error) {
    if (!(error instanceof Untestable)) throw error;
  }
  return search.isReproduced ? completed(planFileFor(find, search.result)) : null;
}

/** A plan file as a complete plan: its loop is expanded, and it asks for no minimum of test strength. */
function completed({ nemesis, ...fields }: CandidatePlan): Plan {
  return { ...fields, nemesis: parseSchedule(nemesis, null), requirements: noRequirements };
}
