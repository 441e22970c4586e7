// The family in which the load stops at each fault, so that the job which the fault hits is an application's last one.
// run/execute/load/stopped-load.ts explains why a steady load hides what happens to such a job.
import type { GroupLayout } from "../../cluster/index.js";
import { partsOf } from "../../workloads/index.js";
import {
  inTurn,
  isAllowed,
  single,
  survivesRestart,
  tiersOf,
  type ScheduleLimits,
  type Sequence,
  type Step,
  type TrialContext,
} from "../../nemesis/index.js";
import { faultOfOutsideService } from "./outside-service/families.js";
import { brokenServiceConnections, killedCallers } from "./requests/families.js";

/** A worker has taken a job after this much of a refusal, and no usual lease has run out yet. */
const killAfterMs = 300;
/** The load is off for the rest of each fault, so a longer one would hit nothing more. */
const faultMs = 500;
/** Each kill costs a restart and a lease, and the trial must leave time for other families. */
const maxTiers = 3;

/** Whether the system goes on working after its answers, and Minos can tell without a load when that work is done. */
function hasJobs({ workload, system, callingLinks = [] }: ScheduleLimits): boolean {
  const ruleCoversJobs = system.clientRule?.settles === true || callingLinks.length > 0;
  const parts = workload === undefined ? [] : partsOf(workload);
  return parts.some(({ awaitsEffects, asksRule }) => awaitsEffects === true || (asksRule === true && ruleCoversJobs));
}

/**
 * The tiers that may run the jobs, with the likeliest first. One that neither other nodes nor the clients call is a worker.
 * Without such a tier, the jobs may run in any that is not only called, as a database is.
 */
function tiersOfWorkers({ limits, group, random }: TrialContext): readonly GroupLayout[] {
  const { system, callingLinks = [] } = limits;
  const isCalled = ({ members }: GroupLayout): boolean => callingLinks.some(({ to }) => members.includes(to));
  const calls = ({ members }: GroupLayout): boolean => callingLinks.some(({ from }) => members.includes(from));
  const hasClients = ({ members }: GroupLayout): boolean => members.some((node) => system.servers?.includes(node));

  const all = tiersOf(group, system.services);
  const workers = all.filter((tier) => !isCalled(tier) && !hasClients(tier));
  if (workers.length > 0 && callingLinks.length > 0) return random.shuffle(workers);

  const possible = random.shuffle(all.filter((tier) => calls(tier) || !isCalled(tier)));
  return possible.toSorted((one, other) => Number(hasClients(one)) - Number(hasClients(other)));
}

/**
 * A job takes only milliseconds. So the outside service first refuses the calls of the workers, which then have jobs in
 * their hands when they are killed. That needs no knowledge of how they talk to their queue.
 */
function killWithJobsInHand(tier: GroupLayout, context: TrialContext): Sequence {
  const { limits, group } = context;
  const kill: Step = { kind: "kill", for_ms: 1, target: { by: "name", nodes: tier.members } };
  const refusals = faultOfOutsideService("refuse", faultMs, context).flatMap(({ steps }) => steps);
  const refusal = refusals.find((step) => isAllowed(step, limits, group));
  return refusal === undefined ? single(kill) : { steps: [refusal, { ...kill, start_ms: killAfterMs }] };
}

/** A worker that has acted on the answer may have finished its job, so this kill comes before that. */
const killAfterAnswer = (tier: GroupLayout, context: TrialContext): readonly Sequence[] =>
  killedCallers({ ...context, group: tier })
    .slice(0, 1)
    .map(({ steps }) => ({ steps: steps.map((step) => ({ ...step, may_act: false })) }));

/** The faults that a worker survives, and after which it has to try again by itself. */
function setback(context: TrialContext): readonly Sequence[] {
  const ofConnections = brokenServiceConnections(context).flatMap(({ steps }) => steps);
  return [
    ...ofConnections.map((step) => single({ ...step, for_ms: faultMs })),
    ...faultOfOutsideService(inTurn(["refuse", "lose-answer"], context), faultMs, context),
  ];
}

const stoppingLoad = ({ steps }: Sequence): Sequence => ({
  steps: steps.map((step, index) => (index === steps.length - 1 ? { ...step, stops_load: true } : step)),
});

export function lastJobs(context: TrialContext): readonly Sequence[] {
  if (!hasJobs(context.limits)) return [];

  // These kills may take a whole tier, which not every system promises to outlive.
  const mayKill = survivesRestart(context.limits.system, "kill");
  const tiers = mayKill ? tiersOfWorkers(context).slice(0, maxTiers) : [];
  const kills = tiers.flatMap((tier) => [killWithJobsInHand(tier, context), ...killAfterAnswer(tier, context)]);
  return [...kills, ...setback(context)].map(stoppingLoad);
}
