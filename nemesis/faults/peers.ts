// Kills the other members of a group around a power cut or a crash point, for faults with `behind_ms`.
//
// Replication hides what one member has lost, because the others repair it. To show the loss, the group must be made to
// rely on the target alone. With three nodes:
//
//   behind       x killed                                 | starts |
//   target       --- acknowledges writes ---x the fault   | starts | the two elect a leader |
//   up to date   --- acknowledges writes -----x killed                                      | starts
//
// Of the two nodes that return first, only the target has had the last writes. If it has lost them, so has the group.
import { allOrFirstError, type Random } from "../../common/index.js";
import { type Cluster, type NodeName } from "../../cluster/index.js";
import type { NodeControl } from "./node-control.js";
import { majoritySize, tiersOf, type ClusterView } from "./view.js";
import { evidenceByNode, type PhraseParts, type ToldFault } from "./phrase.js";

/** The other members of the target nodes' groups. */
export interface Peers {
  /** A minority that is killed before the fault, and so misses the last writes. */
  readonly behind: readonly NodeName[];
  /** The rest, which has all writes. These nodes are killed after the fault, and return last. */
  readonly upToDate: readonly NodeName[];
  /** Whether each group has a majority without the nodes that are up to date. A group of even size may have none. */
  readonly canElect: boolean;
}

/**
 * Splits the other members of the targets' groups into those that fall behind and those that stay up to date. The nodes
 * that fall behind are a minority without the leader, so that their group can serve on. If the members run different
 * services, only those that run the service of a target count.
 */
export function peersOf(targeted: readonly NodeName[], view: ClusterView, random: Random): Peers {
  const tiers = view.groups.flatMap((layout) => tiersOf(layout, view.services));
  const groups = tiers.filter(({ members }) => members.some((node) => targeted.includes(node)));
  const lagging = groups.flatMap(({ group, members }) => {
    const candidates = members.filter((node) => !targeted.includes(node) && node !== view.leaders.get(group));
    const minoritySize = members.length - majoritySize(members.length);
    return random.shuffle(candidates).slice(0, minoritySize);
  });

  const others = view.nodes.filter(
    (node) => !targeted.includes(node) && groups.some(({ members }) => members.includes(node)),
  );
  const upToDate = others.filter((node) => !lagging.includes(node));
  const canElect = groups.every(
    ({ members }) => members.filter((node) => !upToDate.includes(node)).length >= majoritySize(members.length),
  );
  return { behind: others.filter((node) => lagging.includes(node)), upToDate, canElect };
}

export const killAll = (cluster: Cluster, nodes: readonly NodeName[]) =>
  allOrFirstError(nodes.map((node) => cluster.processes.kill(node)));

/**
 * Starts all nodes again. The nodes that are up to date start only after the targets and the nodes `behind` have
 * elected a leader. Otherwise a node that is up to date would win the election, and repair what the target has lost.
 */
export async function startUpToDateLast(
  control: NodeControl,
  targeted: readonly NodeName[],
  { behind, upToDate, canElect }: Peers,
): Promise<void> {
  const start = (nodes: readonly NodeName[]) => allOrFirstError(nodes.map((node) => control.startIfDown(node)));
  const first = [...targeted, ...behind];
  await start(first);
  if (upToDate.length > 0 && canElect) await control.waitForLeaderAmong(first);
  await start(upToDate);
}

/**
 * The phrase of faults that may have `behind_ms`. Such a fault also has the peers of its victim as targets, which it only
 * kills. So `phraseFor` gets only the victims, and the peers follow in brackets.
 */
export function phraseWithPeers(
  faults: readonly { readonly behind_ms?: number }[],
  { records, listed, listedByName }: PhraseParts,
  phraseFor: (victims: string) => string,
): string {
  const peers = records.flatMap((record, index) => (faults[index]?.behind_ms === undefined ? [] : peersIn(record)));
  const victims = records.flatMap(({ targets }) => targets).filter((node) => !peers.includes(node));

  const phrase = phraseFor(listedByName(victims));
  return peers.length === 0 ? phrase : `${phrase} (and killed ${listed(peers)} around that time)`;
}

/** The targets that were only killed. The evidence lists files for a victim, and for no other node. */
function peersIn(record: ToldFault): readonly string[] {
  const victims = record.targets.filter((node) => evidenceByNode(record)[node]?.files !== undefined);
  return victims.length === 0 ? [] : record.targets.filter((node) => !victims.includes(node));
}
