// Checks ballots, using the status that the nodes report:
// - At most one node of a group leads under a ballot.
// - A restarted node does not lead under its old ballot, because it forgot what it proposed.
// - A node's ballot is its promise. It never decreases, even across restarts.
// - A node never returns to a ballot that it left. This covers ballots that are not numbers.
import { getOrCreate } from "../common/values.js";
import { seconds, secondsOf } from "../explain/moments.js";
import type { StatusSample } from "../common/judge-input.js";
import { resultOf, systemViolation, type CheckerResult, type Violation } from "../common/verdict.js";

interface Promised {
  ballot: string;
  readonly left: Set<string>;
}

/** Takes samples in time order. Reports at most one violation of each kind per group. */
export function checkBallots(statuses: readonly StatusSample[]): CheckerResult {
  // Each holds the first sample that showed it.
  const leaders = new Map<string, { readonly node: string; readonly timeNs: number }>();
  const terms = new Map<string, { readonly incarnation: number | string; readonly timeNs: number }>();
  const promises = new Map<string, Promised>();
  const violations = new Map<string, Violation>();
  let samples = 0;
  const found = (group: number, what: string, timeNs: number, message: string): void => {
    const name = `${what} ${group}`;
    if (violations.has(name)) return;
    violations.set(name, systemViolation("replica divergence", "ballots", what, timeNs, message));
  };
  for (const { timeNs, node, incarnation, groups } of statuses)
    for (const { group, leader = null, leads, ballot = "" } of groups) {
      // A node that knows no leader may not have joined its group yet.
      if (ballot === "" || leader === null) continue;
      samples += 1;
      const back = promise(promises, `${group} ${node}`, ballot);
      if (back !== null) {
        const message = `In group ${group}, node ${node} went from ballot ${back} to ${ballot} (seen at ${seconds(timeNs)}): it broke its promise.`;
        found(group, "ballot fell", timeNs, message);
      }
      if (leads === true && incarnation !== undefined) {
        // The node's own start count is not comparable with the process that Minos observed.
        const who = `${group} ${ballot} ${node} ${typeof incarnation}`;
        const term = getOrCreate(terms, who, () => ({ incarnation, timeNs }));
        if (term.incarnation !== incarnation) {
          const [before = "", now = ""] = secondsOf(term.timeNs, timeNs);
          const message = `In group ${group}, node ${node} led under ballot ${ballot} (at ${before}), was restarted, and led on under it (seen at ${now}): two logs of one ballot may exist.`;
          found(group, "led on after a restart", timeNs, message);
        }
      }
      // Only a leader's own status links it to a ballot. Other nodes promise a ballot before they
      // learn its leader.
      if (leader !== node) continue;
      const reign = getOrCreate(leaders, `${group} ${ballot}`, () => ({ node, timeNs }));
      if (reign.node === node) continue;
      const [before = "", now = ""] = secondsOf(reign.timeNs, timeNs);
      const message = `In group ${group}, nodes ${reign.node} (at ${before}) and ${node} (at ${now}) both led under ballot ${ballot}.`;
      found(group, "two leaders", timeNs, message);
    }
  return resultOf("ballots", [...violations.values()], { samples, reigns: leaders.size });
}

/** Records a node's promise. Returns the previous ballot if the change is illegal, else null. */
function promise(promises: Map<string, Promised>, who: string, ballot: string): string | null {
  const known = getOrCreate(promises, who, () => ({ ballot, left: new Set<string>() }));
  if (known.ballot === ballot) return null;
  const before = known.ballot;
  known.left.add(before);
  known.ballot = ballot;
  const [was, is] = [before, ballot].map((text) => /^\d+/.exec(text)?.[0]);
  const fell = was !== undefined && is !== undefined && Number(is) < Number(was);
  return fell || known.left.has(ballot) ? before : null;
}
