// Judges and names the replicas that stay behind their group while the load runs.
//
// After each trial, a run waits until all replicas have caught up, and records those that do not
// (run/execute/between-trials/catch-up.ts). At its end, the statuses show the same (../checkers/catch-up.ts). In both
// cases, a replica that has stood still goes to the judge of progress, and one that still moves gets only a warning.
//
// Between trials, a replica also gets only a warning if its group has stood still too. The load may rest there, and some
// followers learn of the last decision only with the next write. The end of a run has no later look to wait for.
//
// A stuck replica can also cause an outage, because the next fault of another node then takes the majority. The node
// with that fault looks guilty, and is not. So the verdict of an outage names the replicas that stood still.
import { plural } from "../../common/index.js";
import { runnerEvents, type RunnerDetails, type TimeNs } from "../../history/index.js";
import type { JudgeGroup } from "../common/judge-input.js";
import type { PackedRun } from "../common/packed-run.js";
import { resultOf, systemViolation, withWarnings } from "../common/verdict.js";
import type { CheckerResult, Violation } from "../common/verdict.js";
import { seconds } from "../explain/moments.js";
import { isOutOfService, judgeStall, resultOfStalls } from "./progress.js";

type LaggingReplica = RunnerDetails["lagging-replica"];

/** The violation of a replica that has stood still behind its group, between two trials or at the end. */
export const stuckReplica = (node: string, timeNs: TimeNs, message: string): Violation => ({
  ...systemViolation("unavailable", "catch-up", "replica", timeNs, message),
  replica: node,
});

/** The violation that a lagging replica is, unless something excuses it. Null if it deserves only a warning. */
export function violationOfLaggingReplica(
  replica: LaggingReplica,
  timeNs: TimeNs,
  groups: readonly unknown[],
): Violation | null {
  if (!replica.is_stuck || replica.group_position <= replica.target) return null;

  const message = `Node ${describeLag(replica, timeNs, groups)}. All faults were healed, and the load ran.`;
  return stuckReplica(replica.node, timeNs, message);
}

function describeLag(replica: LaggingReplica, timeNs: TimeNs, groups: readonly unknown[]): string {
  const { node, group, position, target, group_position: groupPosition, waited_ms: waitedMs } = replica;
  const peers = groups.length > 1 ? `group ${group}` : "the other replicas";
  const period = `from ${seconds(timeNs - waitedMs * 1e6)} to ${seconds(timeNs)}`;
  const own = replica.is_stuck
    ? `it stayed at ${plural(position, "decision")}`
    : `it came only to ${plural(position, "decision")}`;
  const others = groupPosition > target ? `went from ${target} to ${groupPosition}` : `had ${groupPosition}`;
  return `${node} did not catch up with ${peers} ${period}: ${own}, while another replica ${others}`;
}

export function checkLaggingReplicas(run: PackedRun): CheckerResult {
  const { history, groups = [] } = run;
  const violations: Violation[] = [];
  const warnings: string[] = [];

  for (const { time, detail } of runnerEvents(history.others, "lagging-replica")) {
    const violation = violationOfLaggingReplica(detail, time, groups);
    if (violation === null) warnings.push(describeLag(detail, time, groups));
    else violations.push(violation);
  }
  return judgeStuckReplicas(withWarnings(resultOf("catch-up", violations), warnings), run);
}

/** Takes a result whose violations are stuck replicas, whether they were seen between two trials or at the end. */
export function judgeStuckReplicas(result: CheckerResult, run: PackedRun): CheckerResult {
  const { checker, violations, details, warnings = [] } = result;
  const unpromised = run.isBoundAssumed === true ? {} : undefined;
  const findings = violations.map((violation) => {
    // A reason is a clause, without the capital letter and the full stop of a violation's message.
    const seen = violation.message.charAt(0).toLowerCase() + violation.message.slice(1, -1);
    return judgeStall({ seen, violation, unpromised, replica: violation.replica }, run);
  });
  return withWarnings(resultOfStalls(checker, findings, details), warnings);
}

/** The position that a replica had at some time, and when its status first showed that position. */
interface Standing {
  readonly node: string;
  readonly position: number;
  readonly sinceNs: TimeNs;
}

/**
 * Names the replicas that were behind their group at `atNs`, and had not moved for half of the recovery bound. The one
 * that has stood still for longest comes first. Null if there is none.
 */
export function replicasStuckAt(atNs: TimeNs, run: PackedRun): string | null {
  const { groups = [], recoveryBoundMs = Infinity } = run;
  const latestNs = atNs - (recoveryBoundMs / 2) * 1e6;

  const stuck = groups.flatMap((layout) => {
    const standings = standingsAt(atNs, layout, run).filter(({ node }) => !isOutOfService(node, run));
    const [ahead] = standings.toSorted((left, right) => right.position - left.position);
    if (ahead === undefined) return [];

    const behind = standings.filter(({ position, sinceNs }) => position < ahead.position && sinceNs <= latestNs);
    return behind.map((standing) => ({ ...standing, ahead, group: layout.group }));
  });

  const descriptions = stuck
    .toSorted((left, right) => left.sinceNs - right.sinceNs)
    .slice(0, maxNamedReplicas)
    .map(({ node, position, sinceNs, ahead, group }) => {
      const ofGroup = groups.length > 1 ? ` of group ${group}` : "";
      return `${node} had stayed at ${plural(position, "decision")}${ofGroup} since ${seconds(sinceNs)}, while ${ahead.node} had ${ahead.position}`;
    });
  return descriptions.length === 0 ? null : descriptions.join("; ");
}

const maxNamedReplicas = 3;

/** The standing of each member whose last status before `atNs` has a position. */
function standingsAt(atNs: TimeNs, { group, members }: JudgeGroup, { statuses = [] }: PackedRun): readonly Standing[] {
  const standings = new Map<string, Standing>();
  const silent = new Set<string>();

  for (const { timeNs, node, groups } of statuses) {
    if (timeNs > atNs || !members.includes(node)) continue;

    const position = groups.find((status) => status.group === group)?.decidedIndex;
    if (position === undefined) {
      silent.add(node);
      continue;
    }
    silent.delete(node);
    if (standings.get(node)?.position !== position) standings.set(node, { node, position, sinceNs: timeNs });
  }
  return [...standings.values()].filter(({ node }) => !silent.has(node));
}
