// Agreement: replicas of a group that decided the same number of entries decided the same entries.
import { seconds } from "../explain/moments.js";
import type { NodeDecisions, StatusSample } from "../common/judge-input.js";
import { resultOf, systemViolation, type CheckerResult } from "../common/verdict.js";

interface Seen {
  readonly node: string;
  readonly hash: string;
  readonly timeNs: number | null;
}

/** Checks that equal indices have equal hashes in logs and statuses. One violation per group. */
export function checkAgreement(decisions: readonly NodeDecisions[], statuses: readonly StatusSample[]): CheckerResult {
  const groups = new Map<number, Map<number, Seen>>();
  const first = new Map<number, { readonly index: number; readonly one: Seen; readonly other: Seen }>();
  let compared = 0;
  const look = (group: number, index: number, seen: Seen): void => {
    const known = groups.get(group) ?? new Map<number, Seen>();
    groups.set(group, known);
    const other = known.get(index);
    if (other === undefined) {
      known.set(index, seen);
      return;
    }
    if (other.node !== seen.node) compared += 1;
    const worst = first.get(group);
    if (other.hash !== seen.hash && (worst === undefined || index < worst.index))
      first.set(group, { index, one: other, other: seen });
  };
  for (const { timeNs, node, groups: of } of statuses)
    for (const { group, decidedIndex, logHash: hash = "" } of of)
      if (decidedIndex !== undefined && hash !== "") look(group, decidedIndex, { node, hash, timeNs });
  for (const { node, group, decisions: log } of decisions)
    for (const { index, hash } of log) look(group, index, { node, hash, timeNs: null });
  const violations = [...first].map(([group, { index, one, other }]) => {
    const when = [one.timeNs, other.timeNs].filter((time) => time !== null);
    const timeNs = when.length === 0 ? null : Math.max(...when);
    const at = timeNs === null ? "" : ` (seen at ${seconds(timeNs)})`;
    const who =
      one.node === other.node
        ? `node ${one.node} itself gave two`
        : `nodes ${one.node} and ${other.node} have different`;
    const sentence = `In group ${group}, ${who} logs of the first ${index} decisions: ${one.hash} and ${other.hash}${at}.`;
    return systemViolation("replica divergence", "agreement", "log", timeNs, sentence);
  });
  return resultOf("agreement", violations, { compared });
}
