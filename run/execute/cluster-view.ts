// The current groups and leaders according to the nodes' recent statuses. Faults choose their targets from this view.
import type { GroupLayout, GroupStatus, NodeName, NodeStatus } from "../../cluster/index.js";
import { agreedLeader } from "../../nemesis/index.js";

/** A status older than this says nothing about now: its node is down, paused or busy. */
const staleAfterMs = 1000;

export class ClusterView {
  readonly #latest = new Map<NodeName, { readonly status: NodeStatus; readonly atMs: number }>();
  /** The greatest epoch that was reported of each group. A group's epoch grows with each change of its members. */
  readonly #epochs = new Map<number, number>();
  /**
   * The nodes that have sent a status with a group in it. If a node's first such status does not list the node itself
   * as a member, the node is a spare, which may join the group later.
   */
  readonly #nodesHeardFrom = new Set<NodeName>();
  /** The members of each group in its newest epoch. */
  groups: readonly GroupLayout[] = [];

  /** Takes a node's status, or null if the node did not answer. */
  update(node: NodeName, status: NodeStatus | null, atMs: number): void {
    if (status === null) this.#latest.delete(node);
    else this.#latest.set(node, { status, atMs });

    for (const reported of status?.groups ?? []) if (reported.members.length > 0) this.#updateMembers(node, reported);
  }

  /**
   * Takes the members of a group from a node's status. Once a group is known, only a report with a greater epoch
   * changes its members. A report without an epoch is not trusted with a change, because it may list just the members
   * that its node currently hears.
   */
  #updateMembers(node: NodeName, { group, epoch, members }: GroupStatus): void {
    const known = this.groups.find((layout) => layout.group === group);
    let layout = known ?? { group, members };

    const newestEpoch = this.#epochs.get(group);
    if (epoch !== undefined && epoch > (newestEpoch ?? -1)) {
      this.#epochs.set(group, epoch);
      layout = { ...layout, members };
    }

    const { spares = [] } = layout;
    if (epoch !== undefined && !this.#nodesHeardFrom.has(node) && !members.includes(node))
      layout = { ...layout, spares: [...spares, node].toSorted() };
    this.#nodesHeardFrom.add(node);

    if (layout !== known)
      this.groups = [...this.groups.filter((kept) => kept !== known), layout].toSorted((a, b) => a.group - b.group);
  }

  /** The node's last status in the group; null if it reported none. */
  statusOf(node: NodeName, group: number): GroupStatus | null {
    return this.#latest.get(node)?.status.groups.find((entry) => entry.group === group) ?? null;
  }

  /** Whether the nodes report leaders at all. */
  reportsLeaders(group: number): boolean {
    return [...this.#latest.values()].some(({ status }) =>
      status.groups.some((entry) => entry.group === group && entry.leader !== undefined),
    );
  }

  /** The groups without these nodes. Many systems go on listing a node that is no member any more. */
  groupsWithout(removed: readonly NodeName[]): readonly GroupLayout[] {
    if (removed.length === 0) return this.groups;
    return this.groups.map((layout) => ({
      ...layout,
      members: layout.members.filter((node) => !removed.includes(node)),
    }));
  }

  /** The leader that a majority of the members that are not `removed` names in fresh statuses, or null. */
  leaderOf(group: number, nowMs: number, removed: readonly NodeName[] = []): NodeName | null {
    const layout = this.groupsWithout(removed).find((candidate) => candidate.group === group);
    const fresh = [...this.#latest].filter(([, { atMs }]) => nowMs - atMs <= staleAfterMs);
    const statuses = fresh.map(([node, { status }]) => ({ node, groups: status.groups }));
    return layout === undefined ? null : agreedLeader(statuses, layout);
  }
}
