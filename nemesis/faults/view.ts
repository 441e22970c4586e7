// The view is a snapshot of the cluster as seen from outside, against which a fault is planned when it is due. This
// file also has the arithmetic of links and majorities that planning needs.
import {
  linkName,
  type DirectedLink,
  type GroupLayout,
  type NodeName,
  type NodeStatus,
  type Parts,
  type ProcessObservation,
  type System,
  type Threads,
} from "../../cluster/index.js";

export interface ClusterView {
  readonly nodes: readonly NodeName[];
  /** The groups, each of which is a set of nodes that hold copies of the same keys. */
  readonly groups: readonly GroupLayout[];
  /** The service that each node runs, if the system has several, such as gateways and storage nodes. */
  readonly services?: System["services"];
  /** The leader that a group's members agree on; absent or null where they do not. */
  readonly leaders: ReadonlyMap<number, NodeName | null>;
  readonly processes: ReadonlyMap<NodeName, ProcessObservation["state"]>;
  /** Says on which nodes no thread can be held. */
  readonly threads?: Pick<Threads, "whyImpossible"> | undefined;
  /** The parts of the cluster, from which the fault of an extension learns what only that extension's part knows. */
  readonly parts?: Partial<Parts> | undefined;
  /** See `System.needsSurvivor`. Only the running cluster shows how many nodes the loss of a machine takes out. */
  readonly needsSurvivor?: boolean | undefined;
  /** Links ("n1>n2") that an active fault cuts, delays or throttles. */
  readonly busyLinks: ReadonlySet<string>;
  /** Nodes with damaged files, and those that have lost a disk and are not ready now. They may never serve again. */
  readonly lost?: ReadonlySet<NodeName>;
  /** Nodes that a fault adds, removes or replaces, until that is undone. */
  readonly changing?: ReadonlyMap<NodeName, Changing>;
  /**
   * Whether the fault to be planned is a step of an exact sequence (`../executors/exact-sequence.ts`). The steps
   * overlap, so others may have cut its links or stopped their nodes.
   */
  readonly isForStep?: boolean;
  /** For a step that has waited for a transition: the nodes behind `transition-node` and `transition-peer`. */
  readonly participants?: ReadonlyMap<string, NodeName> | undefined;
}

/** The membership change that a node undergoes. */
export interface Changing {
  readonly how: "add" | "remove" | "replace";
  readonly group: number;
}

export const majoritySize = (members: number): number => Math.floor(members / 2) + 1;

/** Splits a group into its tiers: the members that run the same service. Only those can stand in for each other. */
export const tiersOf = (layout: GroupLayout, services: System["services"]): readonly GroupLayout[] =>
  [...Map.groupBy(layout.members, (node) => services?.[node]).values()].map((members) => ({ ...layout, members }));

/**
 * Returns one problem if no group has three members or more, and otherwise none. `reason` says why the fault needs so
 * many.
 */
export function problemsUnlessThreeMembers({ groups }: Pick<ClusterView, "groups">, reason: string): readonly string[] {
  return groups.some(({ members }) => members.length >= 3) ? [] : [`${reason}, so use three nodes or more`];
}

export const uniqueLinks = (links: readonly DirectedLink[]): readonly DirectedLink[] => [
  ...new Map(links.map((link) => [linkName(link), link])).values(),
];

/** Every link between two different nodes of the list. */
export function linksAmong(nodes: readonly NodeName[]): readonly DirectedLink[] {
  return nodes.flatMap((from) => nodes.filter((to) => to !== from).map((to) => ({ from, to })));
}

/** Every link between a node of `left` and one of `right`, both ways, each once. */
export function linksBetween(left: readonly NodeName[], right: readonly NodeName[]): readonly DirectedLink[] {
  const forward = left.flatMap((from) => right.filter((to) => to !== from).map((to) => ({ from, to })));
  return uniqueLinks(forward.flatMap((link) => [link, { from: link.to, to: link.from }]));
}

/** The leader that a majority of the group's members name in their latest status, or null. */
export function agreedLeader(
  statuses: Iterable<Pick<NodeStatus, "node" | "groups">>,
  layout: GroupLayout,
): NodeName | null {
  const votes = new Map<NodeName, number>();
  for (const status of statuses) {
    if (!layout.members.includes(status.node)) continue;
    const leader = status.groups.find((group) => group.group === layout.group)?.leader;
    if (leader !== null && leader !== undefined) votes.set(leader, (votes.get(leader) ?? 0) + 1);
  }

  for (const [leader, count] of votes) if (count * 2 > layout.members.length) return leader;
  return null;
}

/** The members that stay, whatever becomes of the changes under way. */
export const stayingIn = ({ members, spares = [] }: GroupLayout, changing: ReadonlyMap<NodeName, Changing>) =>
  members.filter((member) => !changing.has(member) && !spares.includes(member));

/**
 * Why a group might lose its majority for good if the disks of the `harmed` nodes are damaged. Null if it cannot.
 * A node that is being replaced counts as a member that never votes. The reason is that the group may first add it
 * again under the id that it had with its old disk, and no node has that id any more.
 */
export function whyNoMajority(
  layout: GroupLayout,
  changing: ReadonlyMap<NodeName, Changing>,
  harmed: ReadonlySet<NodeName>,
): string | null {
  const { group } = layout;
  const staying = stayingIn(layout, changing);
  const replaced = [...changing]
    .filter(([, change]) => change.group === group && change.how === "replace")
    .map(([node]) => node);

  const neverVoting = [...staying.filter((member) => harmed.has(member)), ...replaced];
  if (2 * neverVoting.length < staying.length + replaced.length) return null;
  return `${neverVoting.join(", ")} would be harmed, which is not a minority of group ${group}`;
}
