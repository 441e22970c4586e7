// Checks that each replica catches up with its group after all faults are healed.
//
// Clients do not notice a lagging replica, because it passes their requests on to the other replicas. But the group
// then has one replica less, and the next crash can take its majority. A busy group always has some lag, so a replica's
// last status is compared with what the group had decided (committed) one recovery bound earlier. A replica that is
// further behind, but still moves, gets only a warning, as it does between trials (../recovery/lagging-replicas.ts).
import { plural } from "../../common/index.js";
import { seconds } from "../explain/moments.js";
import type { JudgeGroup, StatusSample } from "../common/judge-input.js";
import { resultOf, withWarnings, type CheckerResult, type Violation } from "../common/verdict.js";
import { stuckReplica } from "../recovery/lagging-replicas.js";

export interface CatchUpInput {
  readonly statuses: readonly StatusSample[];
  readonly groups: readonly JudgeGroup[];
  /** When all faults were healed. Null if the run never got there. */
  readonly quietSinceNs: number | null;
  /** The recovery bound: the time that a replica may take to catch up. */
  readonly boundMs: number;
}

/** How many log entries a replica had decided at one time. */
interface Sample {
  readonly timeNs: number;
  readonly decided: number;
}

/** Finds replicas whose last status lags their group by more than the bound, in the quiet phase. */
export function checkCatchUp({ statuses, groups, quietSinceNs, boundMs }: CatchUpInput): CheckerResult {
  const violations: Violation[] = [];
  const warnings: string[] = [];
  let replicas = 0;
  let caughtUp = 0;

  for (const { group, members } of groups) {
    const progress = progressOf(statuses, group, members);
    for (const member of members) {
      const samples = progress.get(member) ?? [];
      const last = samples.at(-1);
      if (last === undefined || quietSinceNs === null) continue;

      replicas += 1;
      // This count is only a figure for the report. It does not decide the result.
      if (last.timeNs >= quietSinceNs && last.decided >= decidedBy(progress, quietSinceNs)) caughtUp += 1;

      // A replica is judged only if its last status came at least one recovery bound after the heal.
      const oneBoundEarlierNs = last.timeNs - boundMs * 1e6;
      if (oneBoundEarlierNs < quietSinceNs) continue;
      // The replica must have at least the entries that any member of its group had one bound earlier.
      const target = decidedBy(progress, oneBoundEarlierNs);
      if (last.decided >= target) continue;

      const peers = groups.length > 1 ? `group ${group}` : "the other replicas";
      const lag = describeLag(peers, member, last, target, boundMs);
      if (stillMoves(samples, last, boundMs)) warnings.push(`${lag}, but it was still moving`);
      else violations.push(stuckReplica(member, last.timeNs, `Node ${lag}.`));
    }
  }

  return withWarnings(resultOf("catch-up", violations, { replicas, caught_up: caughtUp }), warnings);
}

/**
 * Whether the replica has come further in the last half of a bound. A whole bound of standstill is not required, because
 * a replica may get stuck a moment after the heal. A later move prolongs the run's last wait (run/execute/phases.ts).
 */
function stillMoves(samples: readonly Sample[], last: Sample, boundMs: number): boolean {
  const halfTimeNs = last.timeNs - (boundMs / 2) * 1e6;
  const earlier = samples.filter(({ timeNs }, index) => index === 0 || timeNs <= halfTimeNs);
  return earlier.every(({ decided }) => decided < last.decided);
}

/** The highest decided index that any member had reported by a given time. */
const decidedBy = (progress: ReadonlyMap<string, readonly Sample[]>, atNs: number): number =>
  [...progress.values()]
    .flat()
    .reduce((max, { timeNs, decided }) => (timeNs <= atNs ? Math.max(max, decided) : max), 0);

/** The samples of each member of a group, in time order. */
function progressOf(statuses: readonly StatusSample[], group: number, members: readonly string[]) {
  const progress = new Map<string, Sample[]>(members.map((member) => [member, []]));
  for (const { timeNs, node, groups } of statuses) {
    for (const status of groups) {
      if (status.group === group && status.decidedIndex !== undefined)
        progress.get(node)?.push({ timeNs, decided: status.decidedIndex });
    }
  }
  return progress;
}

function describeLag(peers: string, node: string, last: Sample, target: number, boundMs: number): string {
  return `${node} never caught up with ${peers}: at ${seconds(last.timeNs)} it had ${plural(last.decided, "decision")}, although all faults were healed and a replica had ${target} of them ${boundMs / 1000} s earlier`;
}
