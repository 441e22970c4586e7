// A group hides what one member has lost. A fault with `behind_ms` kills the others around its
// injection, so that the group must rely on the target node.
import { allOrFirstError, type Random } from "../../common/index.js";
import { type Cluster, type NodeName } from "../../cluster/index.js";
import type { NodeControl } from "./node-control.js";
import { majoritySize, tiersOf, type ClusterView } from "./view.js";

/** The other members of the target nodes' groups. */
export interface Peers {
  /** They are killed before the injection, and so miss what comes last. */
  readonly behind: readonly NodeName[];
  /** They know all of it. They are killed after the injection, and return last. */
  readonly upToDate: readonly NodeName[];
  /** Whether each group has a majority without these. In a group of even size, it has not. */
  readonly canElect: boolean;
}

/** Splits the other members of the nodes' groups and tiers. Each serves on without those `behind`. */
export function peersOf(targeted: readonly NodeName[], view: ClusterView, random: Random): Peers {
  const tiers = view.groups.flatMap((layout) => tiersOf(layout, view.services));
  const groups = tiers.filter(({ members }) => members.some((node) => targeted.includes(node)));
  const lagging = groups.flatMap(({ group, members }) =>
    random
      .shuffle(members.filter((node) => !targeted.includes(node) && node !== view.leaders.get(group)))
      .slice(0, members.length - majoritySize(members.length)),
  );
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

/** Starts all nodes again. An up-to-date node that took part in the election would repair the loss. */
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
