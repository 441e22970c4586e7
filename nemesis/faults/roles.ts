// Roles name the members of a group in a sequence of faults. Role 1 is the leader when the sequence
// begins; the others are drawn. A role means the same node for the whole series.
import type { GroupLayout, NodeName } from "../../cluster/index.js";
import type { Random } from "../../history/index.js";
import type { Fault } from "./index.js";

export interface Role {
  readonly group: number;
  /** From 1, the leader. */
  readonly place: number;
}

/** Maps each role to its node. */
export type Cast = ReadonlyMap<string, NodeName>;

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
export function groupOfRoles(fault: Fault): number | null {
  for (const name of namesOf(fault)) {
    const role = roleOf(name);
    if (role !== null) return role.group;
  }
  return null;
}

export function castRoles({ group, members }: GroupLayout, leader: NodeName, random: Random): Cast {
  const others = random.shuffle(members.filter((member) => member !== leader));
  return new Map([leader, ...others].map((node, index) => [roleName({ group, place: index + 1 }), node]));
}

/** Replaces the roles in a fault with nodes. */
export function played(fault: Fault, cast: Cast): Fault {
  const nodeOf = (name: string): string => cast.get(name) ?? name;
  if ("links" in fault) return { ...fault, links: fault.links.map((link) => link.split(">").map(nodeOf).join(">")) };
  if (!("target" in fault) || fault.target.by !== "name") return fault;
  return { ...fault, target: { by: "name", nodes: fault.target.nodes.map(nodeOf) } };
}
