// Tells whether a bug is fixed if no known-bad build has it. A case is a failing run, mostly one that a hunt has shrunk. Any
// change of the system shifts its timing, so the case alone may pass although the bug is still there. So Minos also
// runs variations: the same requests and faults with other seeds, which give the nodes and links other random numbers.
import { noFailure, noRequirements, type Plan } from "../../../run/index.js";
import { assertHasVerdict, type TryRun } from "../hunt/guard.js";
import {
  allRuns,
  isOnlySmall,
  oneByOne,
  repeat,
  seedsFrom,
  suspicionOf,
  violatedRuns,
} from "../../../campaign/index.js";
import type { ReplayFile } from "./replay-file.js";
import { withoutFaults } from "../../../nemesis/index.js";

const variationCount = 50;
/** The distance between the seeds of variations. It is large, so that they are not the next seeds of the hunt. */
const seedStep = 104_729;

/** The plan's own seed, and then those of its variations: `count` in all. */
export const variationSeeds = ({ seed }: Plan, count: number) => seedsFrom(seed, { count, step: seedStep });

/**
 * Counts how many variations of a case show any violation while the system still has the bug. The case's replay file
 * stores that count. The more variations failed before a fix, the more it means if none fails after it. The count ends
 * early at a run that ends with an error, or when `signal` is aborted.
 */
export async function measureVariations(plan: Plan, tryRun: TryRun, signal: AbortSignal) {
  const runner = oneByOne(async (_, seed) => {
    const run = await tryRun({ ...plan, seed });
    return run.error === undefined ? run : null;
  });

  const seeds = [...variationSeeds(plan, variationCount + 1)].slice(1);
  const until = (): boolean => signal.aborted;
  const tally = await repeat({ plan, signature: noFailure }, { runner, seeds, until });
  return { shown: violatedRuns(tally), runs: allRuns(tally) };
}

/** The plan without faults and with a generated load, which lasts long enough for a slow election. */
const quietPlanOf = (plan: Plan): Plan => ({
  ...plan,
  workload: { ...plan.workload, options: {} },
  nemesis: withoutFaults({ ...plan.nemesis, options: {} }),
  time_limit_ms: 20_000,
  rate_per_s: 20,
});

/**
 * The result of running a case again. `undecided` means that there was no violation, but some run was unknown. If that
 * was for a reason in the system, the result is `suspect`.
 */
export type Retried =
  /** `plan` has failed. With `isWithoutFaults`, it is no variation of the case, but the extra run without faults. */
  | { readonly kind: "violated"; readonly plan: Plan; readonly isWithoutFaults: boolean }
  /** `plan` has got no verdict. */
  | { readonly kind: "undecided" | "suspect"; readonly why: string; readonly plan: Plan }
  | { readonly kind: "passed"; readonly why: string };

/** Runs a case and its variations up to the first violation. Throws SystemFailed if a run has no verdict. */
export async function retryCase(file: Pick<ReplayFile, "plan" | "variations">, tryRun: TryRun): Promise<Retried> {
  // The plan of the latest run: the runner below updates its seed. After a violation, it is the plan that has failed.
  let plan = { ...file.plan, requirements: noRequirements };
  // The first run with an unknown verdict. A run that is unknown only because it is small does not count.
  let unknown = null as { why: string; plan: Plan } | null;
  let suspect = null as { why: string; plan: Plan } | null;
  const runner = oneByOne(async (_, seed) => {
    plan = { ...plan, seed };
    return assertHasVerdict(await tryRun(plan));
  });

  const tally = await repeat(
    { plan, signature: noFailure },
    {
      runner,
      seeds: variationSeeds(plan, variationCount + 1),
      until: (soFar) => violatedRuns(soFar) > 0,
      onRun: (run) => {
        if (run.valid !== true && !isOnlySmall(run)) unknown ??= { why: run.summary, plan };
        if (suspicionOf(run) !== null) suspect ??= { why: run.summary, plan };
      },
    },
  );
  if (violatedRuns(tally) > 0) return { kind: "violated", plan, isWithoutFaults: false };

  const tried = `the case and ${variationCount} variations of its timing`;
  // A case has so few requests that a correct program may refuse them all. But a program that was "fixed" by refusing
  // every request of some type would pass in the same way. So a longer run without faults must be valid too.
  const faultlessPlan = quietPlanOf(file.plan);
  const faultless = assertHasVerdict(await tryRun(faultlessPlan));
  if (faultless.valid === false) return { kind: "violated", plan: faultlessPlan, isWithoutFaults: true };
  if (suspicionOf(faultless) !== null) suspect ??= { why: faultless.summary, plan: faultlessPlan };
  if (suspect !== null) return { kind: "suspect", ...suspect };
  if (faultless.valid !== true) {
    const why = `no violation in ${tried}, but a run without faults is not valid. ${faultless.summary}`;
    unknown ??= { why, plan: faultlessPlan };
  }
  if (unknown !== null) return { kind: "undecided", ...unknown };

  const { shown = 0, runs = 0 } = file.variations ?? {};
  const before =
    shown > 0
      ? `before the change, the bug was reproduced in ${shown} of ${runs}`
      : "no variation is known to reproduce the bug, so this result says little about whether the bug is fixed";
  return { kind: "passed", why: `no violation in ${tried}; ${before}` };
}
