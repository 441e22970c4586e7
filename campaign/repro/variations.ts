// Any change of a program shifts its timing, so one schedule may miss a bug that is still there.
// The variations of a case keep its requests and faults, and give the nodes and links other random numbers.
import { noFloors, type Plan } from "../../run/index.js";
import { demandVerdict, type TryRun } from "../batch/guard.js";
import { isOnlySmall } from "../batch/run-summary.js";
import type { ReplayFile } from "./replay-file.js";

const variations = 50;
const seedStep = 104_729;

/** Number 0 is the plan itself. */
export const variationOf = (plan: Plan, number: number): Plan => ({
  ...plan,
  seed: (plan.seed + number * seedStep) % 2 ** 32,
});

/** Counts the variations that show a violation. It ends at a run without a verdict, or after `limitMs`. */
export async function measureVariations(plan: Plan, tryRun: TryRun, limitMs: number) {
  const untilMs = performance.now() + limitMs;
  let [shown, runs] = [0, 0];
  for (; runs < variations && performance.now() < untilMs; runs += 1) {
    const { valid, error } = await tryRun(variationOf(plan, runs + 1));
    if (error !== undefined) break;
    shown += Number(valid === false);
  }
  return { shown, runs };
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
  /** `isCalm`: the case showed no violation, and `plan` is another load, without faults. */
  | { readonly kind: "violated"; readonly plan: Plan; readonly isCalm: boolean }
  | { readonly kind: "held" | "undecided"; readonly why: string };

/** Runs a case and its variations up to the first violation. Throws SystemFailed if a run has no verdict. */
export async function retryCase(file: Pick<ReplayFile, "plan" | "variations">, tryRun: TryRun): Promise<Retried> {
  let doubt: string | null = null;
  for (let number = 0; number <= variations; number += 1) {
    const plan = { ...variationOf(file.plan, number), floors: noFloors };
    const run = demandVerdict(await tryRun(plan));
    if (run.valid === false) return { kind: "violated", plan, isCalm: false };
    if (run.valid !== true && !isOnlySmall(run)) doubt ??= run.summary;
  }
  const tried = `the case and ${variations} variations of its timing`;
  // A correct program may refuse the few requests of a case. One that always refuses some type is not fixed.
  const calmPlan = withoutFaults(file.plan);
  const calm = demandVerdict(await tryRun(calmPlan));
  if (calm.valid === false) return { kind: "violated", plan: calmPlan, isCalm: true };
  if (calm.valid !== true) doubt ??= `no violation in ${tried}, but a run without faults is not valid. ${calm.summary}`;
  if (doubt !== null) return { kind: "undecided", why: doubt };
  const { shown = 0, runs = 0 } = file.variations ?? {};
  const before =
    shown > 0
      ? `before the change, the bug showed in ${shown} of ${runs}`
      : "no variation is known to show the bug, so this says little";
  return { kind: "held", why: `no violation in ${tried}; ${before}` };
}
