// The checks that `minos ci` makes besides its regressions. Each system or Maelstrom program that has a simulated
// regression also gets two checks that look for new bugs: one with fixed seeds, and one with seeds that are derived
// from the commit. A system, unlike a program, gets canaries too: runs in which Minos falsifies answers, to show that
// the checker would notice a bug.
import { simulateAndJudge } from "../run/simulate-and-judge.js";
import { sourceOf, subjectOf, systemNamed, workloadNamed } from "../../../plan/index.js";
import { defaultLoad, huntPlan, type HuntBase } from "../hunt/hunt-plan.js";
import { huntFromBase, huntOf, argsOfLoad, type Hunt } from "../hunt/hunt.js";
import { isOfKind, type Check, type CiContext, type Outcome, type Regression } from "../../../campaign/index.js";
import { commitSeedsCheck, fixedSeedsCheck } from "./seed-checks.js";
import { huntNemesisName } from "../../../nemesis/index.js";
import { installedSelfTest, requireSelfTest, type FalsifiedSystem, type Plan } from "../../../run/index.js";
import { formOf } from "../../../workloads/index.js";
import { caseKind } from "./case-regression.js";
import { scheduleKind } from "./schedule-regression.js";

export async function furtherChecks(
  regressions: readonly Regression[],
  commit: string | null,
  { signal }: CiContext,
): Promise<readonly Check[]> {
  const subjects = [...(await systemsOf(regressions)), ...(await programsOf(regressions))];

  return subjects.flatMap(({ name, hunt, canaries }, index) => {
    const seedSource = commit ?? `build ${hunt.system.buildHash ?? "without a hash"}`;
    // This subject and those after it share the remaining budget equally, so this one gets the fraction below.
    const commitSeeds = commitSeedsCheck(hunt, seedSource, 1 / (subjects.length - index), signal);
    const suffix = subjects.length === 1 ? "" : ` of ${name}`;
    return [...canaries, fixedSeedsCheck(hunt, signal), commitSeeds].map((check) => ({
      ...check,
      name: check.name + suffix,
    }));
  });
}

/** A system or a program that has simulated regressions, and so also gets checks of seeds. */
interface Subject {
  readonly name: string;
  /** Draws the plan of each seed. */
  readonly hunt: Hunt;
  readonly canaries: readonly Check[];
}

/** The systems that have a simulated regression, and are no Maelstrom programs. */
async function systemsOf(regressions: readonly Regression[]): Promise<readonly Subject[]> {
  const simulated = [...regressions.filter(isOfKind(scheduleKind)), ...regressions.filter(isOfKind(caseKind))];
  const plans = simulated.map(({ replay }) => replay.plan).filter((plan) => sourceOf(plan).isEditedInPlace !== true);
  const systemNames = new Set(plans.map(({ system }) => system));

  const subjects: Subject[] = [];
  for (const name of systemNames) {
    const system = await systemNamed(name);
    const deterministic = await system.deterministic?.();
    if (deterministic === undefined) continue;
    const base = { system, deterministic, ...defaultLoad };
    subjects.push({ name: subjectOf({ system: system.name }), hunt: huntFromBase(base), canaries: canaryChecks(base) });
  }
  return subjects;
}

/**
 * The Maelstrom programs that have a regression of the kind `case`, which is a failing run from a hunt. A program's
 * seeds run with the options of the hunt that found the case, and it is listed once for each distinct set of options.
 * Default options could report false violations, because the program need not tolerate faults that its user never
 * asked for.
 */
function programsOf(regressions: readonly Regression[]): Promise<readonly Subject[]> {
  const cases = regressions.filter(isOfKind(caseKind));
  const loads = cases.map(({ replay }) => replay.hunt).filter((load) => load !== undefined);
  const byArgs = new Map(loads.map((load) => [argsOfLoad(load, load.system).join(" "), load]));
  return Promise.all(
    [...byArgs].map(async ([name, load]) => ({ name, hunt: await huntOf({ load, first_seed: 0 }), canaries: [] })),
  );
}

/** The time that a canary's run takes, measured with the included store. */
const canaryNeedMs = 400;
const canaryLoadMs = 5_000;
const canaryRatePerS = 100;
/** A canary tries these seeds until it is caught, because a falsified answer may happen to be a legal one. */
const canarySeeds = [1, 2, 3] as const;

/** One check for each canary that the system's functions allow. There are none without an extension that brings them. */
function canaryChecks(base: HuntBase): readonly Check[] {
  const plan = planWithoutFaults(base, 1);
  const { functions } = formOf(workloadNamed(plan.workload.name, base.system), base.system, plan.workload.options);
  const canaries = installedSelfTest()?.falsifiedSystems(base.system, functions, plan.consistency) ?? [];
  return canaries.map((canary) => ({
    part: "canary",
    name: `canary ${canary.name}`,
    title: `a falsified answer: ${canary.meaning}`,
    file: null,
    needMs: canaryNeedMs,
    perform: () => runCanary(base, canary),
  }));
}

/** A plan without faults, so that only the canary can cause a violation. */
function planWithoutFaults(base: HuntBase, seed: number): Plan {
  const drawn = huntPlan(seed, { ...base, timeLimitMs: canaryLoadMs, ratePerS: canaryRatePerS });
  return { ...drawn, nemesis: { name: huntNemesisName, type: "overlapping", options: {}, faults: [] } };
}

async function runCanary(base: HuntBase, { system }: FalsifiedSystem): Promise<Outcome> {
  let falsified = 0;
  for (const seed of canarySeeds) {
    const { verdict } = await simulateAndJudge(planWithoutFaults(base, seed), system, base.deterministic);
    const outcome = requireSelfTest().outcomeOf(verdict);
    if (outcome?.caught === true) return { kind: "passed", why: `found by ${outcome.caught_by}` };
    falsified += outcome?.falsified ?? 0;
  }
  const why =
    falsified === 0
      ? "there was no opportunity to falsify an answer"
      : `no checker noticed any of ${falsified} falsified answers`;
  return { kind: "ineffective", why: `${why}, in ${canarySeeds.length} runs` };
}
