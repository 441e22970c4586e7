// Any change of a program shifts its timing, so one schedule may miss a bug that is still there.
// The variations of a case keep its requests and faults, and give the nodes and links other random numbers.
import { noRequirements, type Plan } from "../../run/index.js";
import { assertHasVerdict, type TryRun } from "../batch/guard.js";
import { isOnlySmall } from "../batch/run-summary.js";
import { allRuns, oneByOne, repeat, seedsFrom, violatedRuns } from "./repeat.js";
import type { ReplayFile } from "./replay-file.js";
import { noFailure } from "./signature.js";

const variations = 50;

/** The plan's own seed, and then those of its variations: `count` in all. */
export const variationSeeds = ({ seed }: Plan, count: number) => seedsFrom(seed, { count, step: 104_729 });

/** Counts the variations that have any violation, for a replay file. It ends at a run that fails itself, or after `limitMs`. */
export async function measureVariations(plan: Plan, tryRun: TryRun, limitMs: number) {
  const untilMs = performance.now() + limitMs;
  const runner = oneByOne(async (_, seed) => {
    const run = await tryRun({ ...plan, seed });
    return run.error === undefined ? run : null;
  });
  const seeds = [...variationSeeds(plan, variations + 1)].slice(1);
  const until = (): boolean => performance.now() >= untilMs;
  const tally = await repeat({ plan, signature: noFailure }, { runner, seeds, until });
  return { shown: violatedRuns(tally), runs: allRuns(tally) };
}

/** A drawn load that is long enough for a slow election. */
const withoutFaults = (plan: Plan): Plan => ({
  ...plan,
  workload: { ...plan.workload, options: {} },
  nemesis: { ...plan.nemesis, options: {}, faults: [] },
  time_limit_ms: 20_000,
  rate_per_s: 20,
});

export type Retried =
  /** `isWithoutFaults`: the case showed no violation, and `plan` is another load, without faults. */
  | { readonly kind: "violated"; readonly plan: Plan; readonly isWithoutFaults: boolean }
  | { readonly kind: "passed" | "undecided"; readonly why: string };

/** Runs a case and its variations up to the first violation. Throws SystemFailed if a run has no verdict. */
export async function retryCase(file: Pick<ReplayFile, "plan" | "variations">, tryRun: TryRun): Promise<Retried> {
  let plan = { ...file.plan, requirements: noRequirements };
  let unknownReason = null as string | null;
  const runner = oneByOne(async (_, seed) => assertHasVerdict(await tryRun((plan = { ...plan, seed }))));
  const tally = await repeat(
    { plan, signature: noFailure },
    {
      runner,
      seeds: variationSeeds(plan, variations + 1),
      until: (soFar) => violatedRuns(soFar) > 0,
      onRun: (run) => (unknownReason ??= run.valid === true || isOnlySmall(run) ? null : run.summary),
    },
  );
  if (violatedRuns(tally) > 0) return { kind: "violated", plan, isWithoutFaults: false };
  const tried = `the case and ${variations} variations of its timing`;
  // A correct program may refuse the few requests of a case. One that always refuses some type is not fixed.
  const quietPlan = withoutFaults(file.plan);
  const quiet = assertHasVerdict(await tryRun(quietPlan));
  if (quiet.valid === false) return { kind: "violated", plan: quietPlan, isWithoutFaults: true };
  if (quiet.valid !== true)
    unknownReason ??= `no violation in ${tried}, but a run without faults is not valid. ${quiet.summary}`;
  if (unknownReason !== null) return { kind: "undecided", why: unknownReason };
  const { shown = 0, runs = 0 } = file.variations ?? {};
  const before =
    shown > 0
      ? `before the change, the bug was reproduced in ${shown} of ${runs}`
      : "no variation is known to reproduce the bug, so this says little";
  return { kind: "passed", why: `no violation in ${tried}; ${before}` };
}
