// Resolves a target to nodes when its fault starts.
import type { GroupLayout, NodeName } from "../../cluster/index.js";
import type { Random } from "../../common/index.js";
import type { Target } from "./fields.js";
import { majoritySize, type ClusterView } from "./view.js";
import type { NoEffect } from "../../history/index.js";

/** Why a fault cannot be injected now. */
export interface NoTarget {
  readonly type: "void";
  readonly reason: string;
  /** Waiting may help, for example until there is a leader. */
  readonly transient: boolean;
  /** The cause for the history, if the verdict's advice depends on it. The default is `no-target`. */
  readonly cause?: NoEffect["cause"];
}

/** A value, or why there is none. */
export type Resolved<T> = { readonly type: "found"; readonly value: T } | NoTarget;

const found = <T>(value: T): Resolved<T> => ({ type: "found", value });
const none = (reason: string, transient: boolean): NoTarget => ({ type: "void", reason, transient });

export function resolveGroup(group: number | "random", view: ClusterView, random: Random): Resolved<GroupLayout> {
  if (view.groups.length === 0) return none("no group is known yet", true);
  if (group === "random") return found(random.pick(view.groups));
  const layout = view.groups.find((candidate) => candidate.group === group);
  return layout === undefined ? none(`there is no group ${group}`, true) : found(layout);
}

export function resolveLeader(layout: GroupLayout, view: ClusterView): Resolved<NodeName> {
  const leader = view.leaders.get(layout.group) ?? null;
  if (leader !== null) return found(leader);
  const reason = `group ${layout.group} has no leader that its members agree on`;
  return { ...none(reason, true), cause: "no-leader" };
}

function resolveInGroup(
  target: Extract<Target, { readonly group: unknown }>,
  view: ClusterView,
  random: Random,
): Resolved<readonly NodeName[]> {
  const group = resolveGroup(target.group, view, random);
  if (group.type === "void") return group;
  const { members, spares = [] } = group.value;
  if (target.by === "spare")
    return spares.length === 0 ? none(`group ${group.value.group} has no spare`, false) : found([random.pick(spares)]);
  if (target.by === "minority") {
    const size = members.length - majoritySize(members.length);
    return size === 0
      ? none(`group ${group.value.group} has ${members.length} member(s): no minority to take`, false)
      : found(random.shuffle(members).slice(0, size));
  }
  if (target.by === "majority") return found(random.shuffle(members).slice(0, majoritySize(members.length)));
  if (target.by === "ring-neighbours") {
    if (members.length < 2) return none(`group ${group.value.group} has no two neighbours`, false);
    const place = random.integer(0, members.length - 1);
    return found(members.filter((_, index) => index === place || index === (place + 1) % members.length));
  }
  const leader = resolveLeader(group.value, view);
  if (leader.type === "void") return leader;
  if (target.by === "leader") return found([leader.value]);
  const followers = members.filter((member) => member !== leader.value);
  if (followers.length === 0) return none(`group ${group.value.group} has no follower`, false);
  return found(target.by === "followers" ? followers : [random.pick(followers)]);
}

/** The nodes that a target means now, in the cluster's order. */
export function resolveTarget(target: Target, view: ClusterView, random: Random): Resolved<readonly NodeName[]> {
  const inOrder = (nodes: readonly NodeName[]): readonly NodeName[] =>
    view.nodes.filter((node) => nodes.includes(node));
  if ("group" in target) {
    const resolved = resolveInGroup(target, view, random);
    return resolved.type === "void" ? resolved : found(inOrder(resolved.value));
  }
  if (target.by === "all") return found(view.nodes);
  if (target.by === "name") {
    const unknown = target.nodes.filter((name) => !view.nodes.some((node) => node === name));
    return unknown.length > 0
      ? none(`there is no node ${unknown.join(", ")}`, false)
      : found(view.nodes.filter((node) => target.nodes.includes(node)));
  }
  if (target.count > view.nodes.length)
    return none(`${target.count} nodes asked for, ${view.nodes.length} there`, false);
  return found(inOrder(random.shuffle(view.nodes).slice(0, target.count)));
}
