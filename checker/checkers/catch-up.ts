// Catch-up: after all faults are healed, each replica reaches its group's decisions within the
// bound. Clients do not notice a lagging replica, because it answers through the others. But the
// group then has one replica less, and the next crash takes its majority.
import { seconds } from "../explain/moments.js";
import type { JudgeGroup, StatusSample } from "../common/judge-input.js";
import { resultOf, systemViolation, type CheckerResult, type Violation } from "../common/verdict.js";

export interface CatchUpInput {
  readonly statuses: readonly StatusSample[];
  readonly groups: readonly JudgeGroup[];
  /** When everything was healed; null when the run never got there. */
  readonly quietSinceNs: number | null;
  readonly boundMs: number;
}

interface Progress {
  readonly timeNs: number;
  readonly decided: number;
}

/** Finds replicas whose last status lags their group by more than the bound, in the quiet phase. */
export function checkCatchUp({ statuses, groups, quietSinceNs, boundMs }: CatchUpInput): CheckerResult {
  const violations: Violation[] = [];
  let replicas = 0;
  let caughtUp = 0;
  for (const { group, members } of groups) {
    const progress = progressOf(statuses, group, members);
    for (const member of members) {
      const last = progress.get(member)?.at(-1);
      if (last === undefined || quietSinceNs === null) continue;
      replicas += 1;
      if (last.timeNs >= quietSinceNs && last.decided >= decidedBy(progress, quietSinceNs)) caughtUp += 1;
      const fromNs = last.timeNs - boundMs * 1e6;
      if (fromNs < quietSinceNs) continue;
      const target = decidedBy(progress, fromNs);
      const others = groups.length > 1 ? `group ${group}` : "the other replicas";
      if (last.decided < target) violations.push(behind(others, member, last, target, boundMs));
    }
  }
  return resultOf("catch-up", violations, { replicas, caught_up: caughtUp });
}

/** The highest decided index that any member had reported by a given time. */
const decidedBy = (progress: ReadonlyMap<string, readonly Progress[]>, atNs: number): number =>
  [...progress.values()]
    .flat()
    .reduce((max, { timeNs, decided }) => (timeNs <= atNs ? Math.max(max, decided) : max), 0);

function progressOf(statuses: readonly StatusSample[], group: number, members: readonly string[]) {
  const progress = new Map<string, Progress[]>(members.map((member) => [member, []]));
  for (const { timeNs, node, groups } of statuses)
    for (const { group: of, decidedIndex: decided } of groups)
      if (of === group && decided !== undefined) progress.get(node)?.push({ timeNs, decided });
  return progress;
}

function behind(others: string, node: string, last: Progress, target: number, boundMs: number): Violation {
  const message = `Node ${node} never caught up with ${others}: at ${seconds(last.timeNs)} it had ${last.decided} decisions, although all faults were healed and a replica had ${target} of them ${boundMs / 1000} s earlier.`;
  return systemViolation("unavailable", "catch-up", "replica", last.timeNs, message);
}
