// The short rules that decide whether a fault is a witness: whether it would have exposed some kind of bug
// (witness.ts). Each rule asks whether a node has met the fault in the way that one entry of entries.ts needs. The
// longer rules are in power-cuts.ts and call-errors.ts.
import { isReadPoint } from "../../../cluster/index.js";
import { runnerEvents } from "../../../history/index.js";
import { testedNothing, type Candidate, type Rejection } from "./rule.js";
import { nodesOfTarget, serviceOf, type WitnessInput } from "./run-facts.js";

/**
 * A node that has lost data gets it back from its replicas, and no client ever notices. So a loss can show only if
 * more than half of the replicas have lost data. `losers` are the nodes that have.
 */
export function whyReplicasHideLoss({ node, facts }: Candidate, losers: readonly string[]): Rejection | null {
  const { system, groups } = facts.input;
  const includesNode = (nodes: readonly string[]): boolean => nodes.includes(node);

  const members = groups.find((group) => includesNode(group.members))?.members ?? [];
  const ofSameService = members.filter((member) => serviceOf(system, member) === serviceOf(system, node));
  // `routesTo` lists the nodes among which the clients choose. They are replicas of each other, even if they belong to
  // different services or get no faults.
  const { routesTo = [] } = system;
  const ofSameProgram = groups.length === 1 && includesNode(routesTo) ? routesTo : [];
  const replicas = [...new Set([...ofSameService, ...ofSameProgram])];

  const intact = replicas.filter((replica) => !losers.includes(replica));
  if (2 * intact.length < replicas.length) return null;
  return { why: `${intact.join(", ")} lost nothing, and may hide the loss` };
}

/** The fault must have hit more than half of the node's replicas. */
export function whyMostReplicasNotHit(candidate: Candidate): Rejection | null {
  return whyReplicasHideLoss(candidate, candidate.fault.targets);
}

/**
 * A fault that waits for a crash point kills its node even if the node never comes there. Such a kill is no test of a
 * crash point.
 */
export function whyCrashPointNotReached({ fault, node, facts }: Candidate): Rejection | null {
  const crashPoint = facts.evidenceAt(fault, "confirmed-on").nodes?.[node]?.crash_point ?? null;
  if (crashPoint === null) return { why: `${node} did not reach its crash point` };
  return isReadPoint(crashPoint) ? { why: `${node} was about to read, and not to change a file` } : null;
}

/** The node must have called itself leader before the fault. If no status ever names a leader, any node counts. */
export function whyNotLeader({ fault, node, facts }: Candidate): Rejection | null {
  const samplesWithLeader = facts.input.samples.filter((sample) => leadersIn(sample).length > 0);
  if (samplesWithLeader.length === 0) return null;

  const confirmedNs = fault.confirmedOn ?? 0;
  const lastSample = samplesWithLeader.findLast((sample) => sample.node === node && sample.time_ns <= confirmedNs);
  const wasLeader = lastSample !== undefined && leadersIn(lastSample).includes(node);
  return wasLeader ? null : { why: `${node} was no leader` };
}

function leadersIn({ status }: WitnessInput["samples"][number]): readonly string[] {
  return status?.groups.flatMap(({ leader }) => leader ?? []) ?? [];
}

/**
 * A partition must have left the nodes no other way to each other. A detour that was seen during any partition counts
 * for all that cut the same nodes, because a short cut may not have seen its traffic. But a partition that cuts
 * the detour too has closed it.
 */
export function whyBypassed({ fault, facts }: Pick<Candidate, "fault" | "facts">): Rejection | null {
  const cutPairs = new Set(fault.targets.map((link) => nodesOfTarget(link).toSorted().join()));
  const detours = runnerEvents(facts.input.history.others, "detour").map(({ detail }) => detail);
  const isCut = (pair: readonly string[]): boolean => cutPairs.has(pair.toSorted().join());
  const detour = detours.find(({ between, through }) => {
    const way = [...between.slice(0, 1), ...through, ...between.slice(1)];
    const hops = way.slice(1).map((_, index) => way.slice(index, index + 2));
    return isCut(between) && !hops.some(isCut);
  });
  if (detour === undefined) return null;

  const { between, through } = detour;
  return {
    why: `${between.join(" and ")} still reached each other through ${through.join(" and ")} during the cut`,
    advice: `close the way through ${through.join(" and ")}: a service can get faults too, in a partition with scope: all (docs/compose.md#detours)`,
  };
}

/** The node must have got held bytes from a peer, and newer ones from the same peer before them. */
export function whyNoLateMessage({ fault, node, facts }: Candidate): Rejection | null {
  const links = Object.entries(facts.evidenceAt(fault, "confirmed-off").links ?? {});
  const inbound = links.filter(([link]) => nodesOfTarget(link)[1] === node);
  const wasOvertaken = inbound.some(([, seen]) => (seen.late_bytes ?? 0) > 0 && (seen.overtaking_bytes ?? 0) > 0);
  return wasOvertaken ? null : { why: `${node} got no held bytes after newer ones` };
}

/** The only sign that a node has read damaged bytes is that it refused to serve: at its restart, or any time later. */
export function whyDamageNotRead({ fault, node, facts }: Candidate): Rejection | null {
  const refusedAtRestart = facts.evidenceAt(fault, "confirmed-off").nodes?.[node]?.refused_damage === true;
  const untilEndOfRun = { ...fault, confirmedOff: null };
  const refusedLater = facts.hasNodeEvent(node, "refused", untilEndOfRun);
  return refusedAtRestart || refusedLater ? null : { why: `nothing shows that ${node} read the damaged bytes` };
}

/** An error of a disk counts as tested once this many writes were acknowledged after it. */
const minWritesAfterError = 3;

/** A node that goes on after an error may lose just the writes that follow, so there must have been some. */
export function whyTooFewWritesAfterError(
  { fault, node, facts }: Candidate,
  stage: "confirmed-on" | "confirmed-off",
): Rejection | null {
  const writes = facts.evidenceAt(fault, stage).nodes?.[node]?.writes_after_error ?? 0;
  if (writes >= minWritesAfterError) return null;
  return { why: `fewer than ${minWritesAfterError} writes were acknowledged after the error` };
}

/** A node has noticed its full disk if it exited, or if an operation that it may have got did not succeed. */
export function whyFullDiskNotMet(candidate: Candidate): Rejection | null {
  const { fault, node, facts } = candidate;
  const { hitNs, healNs } = facts.timesOf(fault);
  // The history names no node for a client that routes its requests itself.
  const mayHaveReachedNode = (index: number): boolean => (facts.input.history.node(index) ?? node) === node;

  const hasFailedOperation = facts.operations.hasUnsuccessful(hitNs, healNs, mayHaveReachedNode);
  const hasExited = facts.hasNodeEvent(node, "exited", fault);
  if (hasExited) return null;
  if (hasFailedOperation) return whyTooFewWritesAfterError(candidate, "confirmed-off");
  return testedNothing(`nothing shows that a write of ${node} found its disk full`);
}
