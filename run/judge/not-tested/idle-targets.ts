// The rule that every fault must pass to count as a test (witness.ts): it has hit something that did work. A cut of a
// link without traffic, a power cut of an empty disk, and a kill of a container that nobody talks to all succeed, and
// test nothing.
import { runnerEvents } from "../../../history/index.js";
import { diskActivityOf } from "./power-cuts.js";
import { testedNothing, type Candidate, type Rejection } from "./rule.js";
import { isLink, nodesOf, nodesOfTarget } from "./run-facts.js";

/** Why the node, its links or its disk took no part in the work. Returns null if they did. */
export function whyIdle(candidate: Candidate): Rejection | null {
  const { fault, node } = candidate;
  const links = fault.targets.filter((target) => isLink(target) && nodesOfTarget(target).includes(node));
  if (links.length > 0) return whyLinksIdle(candidate, links);

  const diskOf = (target: string) => diskActivityOf({ ...candidate, node: target });
  const withPowerCut = nodesOf(fault).filter((target) => diskOf(target) !== undefined);
  const withUnusedDisk = withPowerCut.filter((target) => diskOf(target)?.isWritten === false);
  // A power-cut fault may also kill nodes whose power it does not cut, but only to prepare the cut. If all disks that
  // lost their power were unused, those kills have tested nothing either.
  const areAllDisksUnused = withPowerCut.length > 0 && withUnusedDisk.length === withPowerCut.length;
  if (withUnusedDisk.includes(node) || areAllDisksUnused) {
    const nodes = withUnusedDisk.join(", ");
    return testedNothing(`${nodes} had written nothing to the disk that lost its power while clients wrote`);
  }

  return withPowerCut.includes(node) ? null : whyNodeIdle(candidate);
}

function whyLinksIdle({ node, facts }: Candidate, links: readonly string[]): Rejection | null {
  // Some of Maelstrom's workloads need no messages between nodes. A partition then rightly changes nothing. So the
  // fault is rejected without `testedNothing`, which would make the run unknown.
  const messagesSent = runnerEvents(facts.input.history.others, "message-counts").at(-1)?.detail.sent;
  if (messagesSent === 0) return { why: "the nodes sent each other nothing" };

  const { usedLinks } = facts;
  const mayBeUsed = usedLinks === null || links.some((link) => usedLinks.includes(link));
  return mayBeUsed ? null : testedNothing(`the links of ${node} that it hit carried nothing during the load`);
}

/** Only a system of several services, as in a compose file, can have a node that has nothing to do with the load. */
function whyNodeIdle({ fault, node, facts }: Candidate): Rejection | null {
  const { system, groups } = facts.input;
  const { usedLinks } = facts;
  if (system.services === undefined || facts.hasAnsweredClient(node)) return null;

  const hasTalkedToPeer = usedLinks?.some((link) => nodesOfTarget(link).includes(node)) === true;
  if (hasTalkedToPeer) return null;

  // If operations failed while only this node was away, the system needs the node.
  const { hitNs, healNs } = facts.timesOf(fault);
  if (nodesOf(fault).length === 1 && facts.operations.hasUnsuccessful(hitNs, healNs)) return null;

  // The node may have worked unseen: nothing counts the requests that it gets from clients that choose their nodes, or
  // from a server that is no node of the cluster, such as a load balancer.
  const nodes = groups.flatMap(({ members }) => members);
  const { servers = nodes, clientsRoute = false } = system;
  const mayGetUncountedRequests = servers.some(
    (server) => (clientsRoute && server === node) || !nodes.includes(server),
  );
  const mayHaveUncountedLinks = usedLinks === null && nodes.length > 1;
  if (mayGetUncountedRequests || mayHaveUncountedLinks) {
    return { why: `nothing shows that ${node} took part in the work` };
  }
  return testedNothing(`${node} answered no client, and exchanged nothing with another node`);
}
