// Resolves a fault's target, such as `{ by: "leader", group: 0 }`, to nodes.
//
// A plan cannot know who will lead, so this happens only when the fault is due, against a view of the cluster at that
// moment (`view.ts`). If the target means no node then, the result says why, and whether waiting may help.
import type { GroupLayout, NodeName } from "../../cluster/index.js";
import type { Random } from "../../common/index.js";
import { plural } from "../../common/index.js";
import type { Target } from "./fields.js";
import { majoritySize, type ClusterView } from "./view.js";
import type { NoEffect } from "../../history/index.js";

/** Why a fault cannot be injected now. */
export interface NoTarget {
  /** "void" is the stage under which the history records a fault that was not injected. */
  readonly type: "void";
  readonly reason: string;
  /** Waiting may help, for example until there is a leader. */
  readonly transient: boolean;
  /** The cause that the history records, from which the verdict chooses its advice. Default: `no-target`. */
  readonly cause?: NoEffect["cause"];
}

/** A value, or why there is none. */
export type Resolved<T> = { readonly type: "found"; readonly value: T } | NoTarget;

const found = <T>(value: T): Resolved<T> => ({ type: "found", value });
const noTarget = (reason: string, transient: boolean): NoTarget => ({ type: "void", reason, transient });

export function resolveGroup(group: number | "random", view: ClusterView, random: Random): Resolved<GroupLayout> {
  if (view.groups.length === 0) return noTarget("no group is known yet", true);
  if (group === "random") return found(random.pick(view.groups));
  const layout = view.groups.find((candidate) => candidate.group === group);
  return layout === undefined ? noTarget(`there is no group ${group}`, true) : found(layout);
}

export function resolveLeader(layout: GroupLayout, view: ClusterView): Resolved<NodeName> {
  const leader = view.leaders.get(layout.group) ?? null;
  if (leader !== null) return found(leader);
  const reason = `group ${layout.group} has no leader that its members agree on`;
  return { ...noTarget(reason, true), cause: "no-leader" };
}

function resolveInGroup(
  target: Extract<Target, { readonly group: unknown }>,
  view: ClusterView,
  random: Random,
): Resolved<readonly NodeName[]> {
  const group = resolveGroup(target.group, view, random);
  if (group.type === "void") return group;

  const layout = group.value;
  const { members, spares = [] } = layout;
  const groupLacks = (lack: string): NoTarget => noTarget(`group ${layout.group} has ${lack}`, false);

  if (target.by === "spare") return spares.length === 0 ? groupLacks("no spare") : found([random.pick(spares)]);
  if (target.by === "majority") return found(random.shuffle(members).slice(0, majoritySize(members.length)));
  if (target.by === "minority") {
    const size = members.length - majoritySize(members.length);
    if (size === 0) return groupLacks(`a group of ${plural(members.length, "member")} has no minority`);
    return found(random.shuffle(members).slice(0, size));
  }
  if (target.by === "ring-neighbours") {
    if (members.length < 2) return groupLacks("no two neighbours");
    const first = random.integer(0, members.length - 1);
    const second = (first + 1) % members.length;
    return found(members.filter((_, index) => index === first || index === second));
  }

  // The remaining targets depend on who leads.
  const leader = resolveLeader(layout, view);
  if (leader.type === "void") return leader;
  if (target.by === "leader") return found([leader.value]);

  const followers = members.filter((member) => member !== leader.value);
  if (followers.length === 0) return groupLacks("no follower");
  return found(target.by === "followers" ? followers : [random.pick(followers)]);
}

/** The nodes that a target means now, in the cluster's order. */
export function resolveTarget(target: Target, view: ClusterView, random: Random): Resolved<readonly NodeName[]> {
  const inClusterOrder = (nodes: readonly NodeName[]): readonly NodeName[] =>
    view.nodes.filter((node) => nodes.includes(node));

  if ("group" in target) {
    const resolved = resolveInGroup(target, view, random);
    return resolved.type === "void" ? resolved : found(inClusterOrder(resolved.value));
  }
  if (target.by === "all") return found(view.nodes);
  if (target.by === "name") {
    const unknown = target.nodes.filter((name) => !view.nodes.some((node) => node === name));
    return unknown.length > 0
      ? noTarget(`there is no node ${unknown.join(", ")}`, false)
      : found(view.nodes.filter((node) => target.nodes.includes(node)));
  }

  if (target.count > view.nodes.length)
    return noTarget(
      `the target asks for ${plural(target.count, "node")}, but the cluster has only ${view.nodes.length}`,
      false,
    );
  return found(inClusterOrder(random.shuffle(view.nodes).slice(0, target.count)));
}
