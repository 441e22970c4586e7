// Faults for a system that has no leader, such as Galera.
import type { GroupLayout } from "../../cluster/index.js";
import type { Random } from "../../common/index.js";
import type { Fault } from "./index.js";
import { needsLeader, shapeLinks } from "./partition-shapes.js";
import { assignRoles, namesOf, withRolesResolved, roleOf } from "./roles.js";

/** The shape, target or role that makes the fault wait for a leader; null if it needs none. */
export function partThatNeedsLeader(fault: Fault): string | null {
  if ("scope" in fault) return needsLeader(fault.shape) ? fault.shape : null;
  if ("target" in fault && ["leader", "follower", "followers"].includes(fault.target.by)) return fault.target.by;
  return namesOf(fault).find((name) => roleOf(name) !== null) ?? null;
}

/** Puts one random member of `tier` in the leader's place, in all faults that a template drew for the group. */
export function withoutLeader(faults: readonly Fault[], group: GroupLayout, random: Random, tier = group): Fault[] {
  const standIn = random.pick(tier.members);
  const others = random.shuffle(group.members.filter((member) => member !== standIn));
  const cast = assignRoles(group, standIn, random);
  const targets = new Map([
    ["leader", [standIn]],
    ["follower", [others.find((one) => tier.members.includes(one)) ?? others[0] ?? standIn]],
    ["followers", others],
  ]);
  return faults.map((fault): Fault => {
    if ("scope" in fault && needsLeader(fault.shape)) {
      const { shape, group: _group, scope: _scope, ...rest } = fault;
      const links = shapeLinks(shape, group.members, standIn, random).map(({ from, to }) => `${from}>${to}`);
      return { ...rest, shape: "custom", links };
    }
    if (!("target" in fault)) return withRolesResolved(fault, cast);
    const nodes = targets.get(fault.target.by);
    return nodes === undefined ? withRolesResolved(fault, cast) : { ...fault, target: { by: "name", nodes } };
  });
}
