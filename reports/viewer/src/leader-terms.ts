// Finds the terms of the leaders: the spans of time in which a node claimed to lead its replica group. The claims come
// from samples of each node's status, so two terms overlap while a replaced leader has not yet heard of its successor.
import type { GroupRecord, NodeLane } from "../../payload.js";
import type { Span } from "./faults.js";

export interface LeaderTerm extends Span {
  readonly group: number;
  readonly node: string;
  /** The ballot (Paxos' name for Raft's term number) that the node reported when it began to lead. */
  readonly ballot: string;
}

/** The terms of all groups, ordered by their start. A term that never ended lasts until `endNs`. */
export function leaderTerms(groups: readonly GroupRecord[], endNs: number): readonly LeaderTerm[] {
  const terms = groups.flatMap(({ group, nodes }) => nodes.flatMap((lane) => termsOfNode(group, lane, endNs)));
  return terms.sort((a, b) => a.fromNs - b.fromNs);
}

/** A term ends when the node reports another role, or stops answering. */
function termsOfNode(group: number, { node, records }: NodeLane, endNs: number): readonly LeaderTerm[] {
  const terms: LeaderTerm[] = [];
  for (const [index, { role, timeNs, ballot }] of records.entries()) {
    const beginsTerm = role === "leader" && records[index - 1]?.role !== "leader";
    if (!beginsTerm) continue;

    const end = records.slice(index).find((later) => later.role !== "leader");
    terms.push({ group, node, ballot, fromNs: timeNs, toNs: end?.timeNs ?? endNs });
  }
  return terms;
}
