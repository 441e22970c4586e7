// Roles name the members of a group in a sequence of faults. Role 1 is the leader when the sequence
// begins; the others are drawn. A role means the same node for the whole series.
import type { GroupLayout, NodeName } from "../../cluster/index.js";
import type { Random } from "../../common/index.js";
import type { Fault } from "./index.js";

export interface Role {
  readonly group: number;
  /** From 1, the leader. */
  readonly place: number;
}

/** Maps each role to its node. */
export type RoleAssignment = ReadonlyMap<string, NodeName>;

export const roleName = ({ group, place }: Role): string => `role-${place}-of-${group}`;

/** Parses a role; null for the name of a node. */
export function roleOf(name: string): Role | null {
  const [, place, group] = /^role-([1-9]\d*)-of-(\d+)$/.exec(name) ?? [];
  return place === undefined || group === undefined ? null : { group: Number(group), place: Number(place) };
}

/** Whether a node or role belongs to the group. */
export const isMember = (name: string, { group, members, spares = [] }: GroupLayout): boolean => {
  const role = roleOf(name);
  return role === null
    ? [...members, ...spares].some((member) => member === name)
    : role.group === group && role.place <= members.length;
};

/** The nodes and roles that a fault names. */
export function namesOf(fault: Fault): readonly string[] {
  if ("links" in fault) return fault.links.flatMap((link) => link.split(">"));
  return "target" in fault && fault.target.by === "name" ? fault.target.nodes : [];
}

/** The group whose roles a fault names, or null where it names none. */
export const groupOfRoles = (fault: Fault): number | null => namesOf(fault).map(roleOf).find(Boolean)?.group ?? null;

export function assignRoles({ group, members }: GroupLayout, leader: NodeName, random: Random): RoleAssignment {
  const others = random.shuffle(members.filter((member) => member !== leader));
  return new Map([leader, ...others].map((node, index) => [roleName({ group, place: index + 1 }), node]));
}

/** The fault on renamed nodes, without those that get no name. Empty if it has no target left. */
export function renamed(fault: Fault, nameOf: (name: string) => string | undefined): readonly Fault[] {
  if ("links" in fault) {
    const links = fault.links.map((link) => link.split(">").map(nameOf)).filter((ends) => !ends.includes(undefined));
    return links.length === 0 ? [] : [{ ...fault, links: links.map((ends) => ends.join(">")) }];
  }
  if (!("target" in fault) || fault.target.by !== "name") return [fault];
  const nodes = fault.target.nodes.flatMap((node) => nameOf(node) ?? []);
  return nodes.length === 0 ? [] : [{ ...fault, target: { by: "name", nodes } }];
}

/** No plan knows which nodes are jobs. Another node gets a fault that would only hit one that has finished. */
export function avoidFinishedJobs(fault: Fault, nodes: readonly NodeName[], jobs: readonly string[]): Fault {
  const job = namesOf(fault).find((one) => jobs.includes(one));
  const other = nodes.find((one) => !jobs.includes(one));
  if (job === undefined) return fault;
  const keep = (name: string) => (jobs.includes(name) ? undefined : name);
  const move = (name: string) => (name === job ? other : name === other ? undefined : keep(name));
  return renamed(fault, keep)[0] ?? renamed(fault, move)[0] ?? fault;
}

/** Replaces the roles in a fault with nodes. */
export const withRolesResolved = (fault: Fault, cast: RoleAssignment): Fault => renamed(fault, (name) => cast.get(name) ?? name)[0] ?? fault;

/** The groups that a fault may disturb, before its targets are resolved. */
export function groupsDisturbed(fault: Fault, groups: readonly GroupLayout[]): ReadonlySet<number> | "all" {
  if ("scope" in fault) return fault.scope === "all" || fault.group === "random" ? "all" : new Set([fault.group]);
  if ("target" in fault && fault.target.by !== "name") {
    const { target } = fault;
    return "group" in target && target.group !== "random" ? new Set([target.group]) : "all";
  }
  const names = namesOf(fault);
  return new Set(groups.filter((group) => names.some((name) => isMember(name, group))).map(({ group }) => group));
}
