// Says in words what a hunt on real nodes has reached (reach.ts), what it has not, and whether more time would help.
import { formatDuration, plural } from "../../common/index.js";
import { transitionKinds, type TransitionKind } from "../../history/index.js";
import { describeRuns } from "./find-text.js";
import type { HuntReach } from "../summary/reach.js";
import type { Pair } from "../record/header.js";
import { unfinishedAmong } from "../summary/request-reach.js";
import { requestLines } from "./request-text.js";
import { prose, type SummaryLine } from "./summary-line.js";
import { canHaveTransition, titleOfFamily } from "../record/system-traits.js";

export const trialCountOf = ({ trials }: HuntReach): number =>
  Object.values(trials).reduce((sum, count) => sum + count, 0);
const triedCountOf = (reach: HuntReach): number => reach.possible_pairs - reach.untried_pairs.length;

/** The part of the progress line that says how far the runs that have ended have come. */
export function reachSoFar(reach: HuntReach): string {
  const transitions = (["election", "catch-up"] as const)
    .filter((kind) => canHaveTransition(reach, kind))
    .map((kind) => plural(reach.transitions[kind].seen, kind));
  if (reach.possible_pairs === 0) return transitions.join(", ");

  const pairs = `${triedCountOf(reach)}/${reach.possible_pairs} pairs`;
  return [plural(trialCountOf(reach), "trial"), ...transitions, pairs].join(", ");
}

export const transitionTitles: Readonly<Record<TransitionKind, string>> = {
  election: "elections",
  "catch-up": "catch-ups",
  "snapshot-transfer": "catch-ups by snapshot",
  start: "starts",
  shutdown: "shutdowns",
};

/** The kinds of transitions that can happen in the hunt's system. */
export const transitionKindsOf = (reach: HuntReach): readonly TransitionKind[] =>
  transitionKinds.filter((kind) => canHaveTransition(reach, kind));

/** The lines about what the hunt has reached. The page shows the transitions as charts beside them. */
export function reachLines(reach: HuntReach): readonly SummaryLine[] {
  const totals = [plural(trialCountOf(reach), "trial"), `faults at ${plural(reach.crash_points, "crash point")}`];
  if (reach.longest_outage_ms !== undefined)
    totals.push(`outages of the outside service of up to ${formatDuration(reach.longest_outage_ms)}`);

  const byModel = [...Map.groupBy(reach.modelled_operations ?? [], (operation) => operation.split(".")[0])];
  const ofModels = byModel.map(([model, { length }]) => `${plural(length, "operation")} of ${model}`);

  return [
    ...prose("reached", totals.join(", ")),
    ...(ofModels.length === 0 ? [] : prose("models", `judged the answers to ${ofModels.join(", ")}`)),
    ...pairLines(reach),
  ];
}

function pairLines(reach: HuntReach): readonly SummaryLine[] {
  const { possible_pairs: possible, all_pairs_after_ms: allAfterMs } = reach;
  if (possible === 0) return [];

  const subject = "pairs of a workload and a family of faults were tried";
  return allAfterMs === null
    ? prose("pairs", `${triedCountOf(reach)} of ${possible} ${subject}`)
    : prose("pairs", `all ${possible} ${subject}, after ${formatDuration(allAfterMs)}`);
}

/** After this many attempts, a pair is not expected to work in a later run either. */
const maxAttempts = 2;

/** The lines about what the hunt has not reached. */
export function unreachedLines(reach: HuntReach): readonly SummaryLine[] {
  const waiting = reach.untried_pairs.filter(({ attempts }) => attempts < maxAttempts);
  const failed = reach.untried_pairs.filter(({ attempts }) => attempts >= maxAttempts);
  const why = "the faults showed no effect, or the workload got no verdict";
  const ineffective = reach.ineffective_kinds.map(
    ({ kind, faults, why: reason }) =>
      `the fault ${kind} never took effect, in ${plural(faults, "try", "tries")}: ${reason}`,
  );

  const unseen = transitionKindsOf(reach).filter((kind) => reach.transitions[kind].seen === 0);
  const blindSpot = "Minos sees elections only if the nodes, or the client's `status`, name a leader.";

  return [
    ...prose("untried", ...describePairs(waiting, reach)),
    ...prose("in vain", ...describePairs(failed, reach).map((pairs) => `${pairs}: ${why}`)),
    ...prose("missed", ...ineffective),
    ...prose("not seen", unseen.map((kind) => transitionTitles[kind]).join(", ")),
    ...(unseen.includes("election") ? prose("", blindSpot) : []),
    ...requestLines(reach.requests ?? []),
  ];
}

/** Describes pairs in few lines, as in `churn, clocks with set, watch`. Families with the same workloads share one. */
function describePairs(pairs: readonly Pair[], reach: HuntReach): readonly string[] {
  const workloadsOf = (ofFamily: readonly Pair[]) => [...new Set(ofFamily.map(({ workload }) => workload))].join(", ");
  const byFamily = [...Map.groupBy(pairs, ({ family }) => titleOfFamily(reach, family))];
  const byWorkloads = Map.groupBy(byFamily, ([, ofFamily]) => workloadsOf(ofFamily));
  return [...byWorkloads].map(
    ([workloads, families]) => `${families.map(([family]) => family).join(", ")} with ${workloads}`,
  );
}

/** Says in a few words which faults the hunt has left out. It is empty if the faults are no trials, and all have worked. */
export function describeGaps(reach: HuntReach): string {
  const { possible_families: possible, untried_families: families, untried_pairs: pairs } = reach;
  const idleKinds = reach.ineffective_kinds.map(({ kind }) => kind);

  const gaps = [];
  if (families.length > 0)
    gaps.push(`${families.length} of ${plural(possible, "fault family", "fault families")} untried`);
  else if (pairs.length > 0)
    gaps.push(`${pairs.length} of ${plural(reach.possible_pairs, "pair")} of a workload and a fault family untried`);
  if (idleKinds.length > 0)
    gaps.push(`the ${idleKinds.length === 1 ? "fault" : "faults"} ${idleKinds.join(", ")} hit nothing`);
  if (reach.has_chosen_faults === true) gaps.push("only the faults of --nemesis");

  return gaps.length === 0 && possible > 0 ? "every fault family" : gaps.join(", ");
}

/** A clause that says whether more time would help. The list is empty if the faults are no trials. */
export function adviceOnTime(reach: HuntReach): readonly string[] {
  const { untried_pairs: untried, late_crash_points: latePoints, possible_pairs: possible } = reach;
  const waitingCount = untried.filter(({ attempts }) => attempts < maxAttempts).length;
  const unfinishedCount = unfinishedAmong(reach.requests ?? []).length;
  const reasons = [
    ...(waitingCount > 0 ? [`it has ${plural(waitingCount, "pair")} left to try`] : []),
    ...(unfinishedCount > 0 ? [`it has not hit ${plural(unfinishedCount, "kind")} of requests in every way`] : []),
    ...(latePoints > 0 ? [`the last third of its time still reached ${plural(latePoints, "new crash point")}`] : []),
  ];

  if (reasons.length > 0) return [`more time would help this hunt: ${reasons.join(", and ")}`];
  return possible === 0 ? [] : ["more time would only repeat these pairs, with other timings"];
}

/**
 * The lines about the runs whose cluster did not start, although no node died. Such a run tests nothing, and does not fail
 * a hunt by itself.
 */
export function failedBootLines({ failed_boots: failedBoots }: HuntReach): readonly SummaryLine[] {
  return failedBoots.flatMap(({ nodes, runs, summary }) => {
    const size = nodes === null ? "" : ` of ${plural(nodes, "node")}`;
    return prose("no boot", `a cluster${size} did not start in ${describeRuns(runs)}`, summary);
  });
}
