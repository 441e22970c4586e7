// The canary of `minos ci`: injects each lie in simulation, to show that the checker finds it.
import { workloadNamed } from "../../plan/names.js";
import { canaryOf, lying } from "../../lies/canary.js";
import { lieKinds, lieNames, whyNotApplicable, type LieName } from "../../lies/lies.js";
import { simulateAndJudge } from "../../plan/simulate-and-judge.js";
import { swarmName } from "../../run/simulated/swarm.js";
import type { Plan } from "../../run/plan.js";
import { seedPlan, type SimulatedSystem } from "./seed-trials.js";
import type { Outcome, Trial } from "./trial.js";

/** Duration of one run, measured with the store. */
const needMs = 400;
const loadMs = 5_000;
const ratePerS = 100;
/** Several seeds, because a lie may be a legal answer by chance. */
const seeds = [1, 2, 3] as const;

/** One trial for each lie that the system's functions allow. */
export function canaryTrials(simulated: SimulatedSystem): readonly Trial[] {
  const plan = planOf(simulated, 1);
  const functions = workloadNamed(plan.workload.name, simulated.system).functions;
  return lieNames
    .filter((lie) => whyNotApplicable(lie, functions) === null)
    .map((lie) => ({
      part: "canary",
      name: `canary ${lie}${simulated.suffix}`,
      title: `a client lies: ${lieKinds[lie].meaning}`,
      file: null,
      needMs,
      perform: () => injectLie(simulated, lie),
    }));
}

/** A plan without faults, so that only the lie can cause a violation. */
function planOf(simulated: SimulatedSystem, seed: number): Plan {
  const drawn = seedPlan(simulated, seed, { timeLimitMs: loadMs, ratePerS });
  return { ...drawn, nemesis: { name: swarmName, options: {}, faults: [] } };
}

async function injectLie(simulated: SimulatedSystem, lie: LieName): Promise<Outcome> {
  let told = 0;
  for (const seed of seeds) {
    const system = lying(simulated.system, lie);
    const { verdict } = await simulateAndJudge(planOf(simulated, seed), system, simulated.deterministic);
    const outcome = canaryOf(verdict);
    if (outcome?.caught === true) return { kind: "held", why: `found by ${outcome.caught_by}` };
    told += outcome?.told ?? 0;
  }
  const why = told === 0 ? "there was no opportunity to tell it" : `it was told ${told} times and never found`;
  return { kind: "ineffective", why: `${why}, in ${seeds.length} runs` };
}
