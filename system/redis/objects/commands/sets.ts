// The commands for sets. A primary rewrites SPOP into the removal of the members that it has chosen.
import { noDeadline } from "../state.js";
import { bothKeys, keyAndMembers, onlyKey, type Databases, type Family, type Rule } from "./rule.js";

type Members = readonly string[];
type Combination = (first: Members, second: Members) => Members;

const setAt = (databases: Databases, key: string): Members => databases.read(key, "set") ?? [];

const union: Combination = (first, second) => [...new Set([...first, ...second])].toSorted();
const intersection: Combination = (first, second) => first.filter((member) => second.includes(member));
const difference: Combination = (first, second) => first.filter((member) => !second.includes(member));

/** Returns by how many members the set has grown or shrunk. */
function change(databases: Databases, key: string, combine: Combination, members: Members): number {
  const before = setAt(databases, key);
  const after = combine(before, members);
  databases.write(key, "set", after);
  return Math.abs(after.length - before.length);
}

function subsetsOf(members: Members, size: number): readonly Members[] {
  if (size === 0) return [[]];
  return members.flatMap((member, index) =>
    subsetsOf(members.slice(index + 1), size - 1).map((rest) => [member].concat(rest)),
  );
}

const store = (combine: Combination): Rule => ({
  draw: ({ key, otherKey, random }) => `${random.pick([key, otherKey])} ${key} ${otherKey}`,
  apply(databases, target, first, second) {
    const members = combine(setAt(databases, first), setAt(databases, second));
    databases.write(target, "set", members, noDeadline);
    return members.length;
  },
});

const combined = (combine: Combination): Rule => ({
  draw: bothKeys,
  apply: (databases, first, second) => combine(setAt(databases, first), setAt(databases, second)),
});

export const sets: Family = {
  writes: {
    SADD: {
      weight: 4,
      draw: (supply) => `${keyAndMembers(supply)} ${supply.member()} ${supply.member()}`,
      apply: (databases, key, ...members) => change(databases, key, union, members),
    },
    SREM: { draw: keyAndMembers, apply: (databases, key, ...members) => change(databases, key, difference, members) },
    SPOP: {
      choiceShownBy: "SCARD",
      draw: ({ key, random }) => `${key} ${random.pick(["", "", "1", "2", "5"])}`,
      apply(databases, key, count = "") {
        const members = setAt(databases, key);
        const taken = databases.choose(subsetsOf(members, Math.min(members.length, Number(count || 1))));

        change(databases, key, difference, taken);
        return count === "" ? (taken[0] ?? null) : taken;
      },
    },
    SMOVE: {
      draw: ({ key, otherKey, member }) => `${key} ${otherKey} ${member()}`,
      apply(databases, source, target, member) {
        if (databases.entry(source) === undefined) return 0;

        const hasMember = setAt(databases, source).includes(member);
        const ofTarget = setAt(databases, target);
        if (!hasMember || source === target) return Number(hasMember);

        databases.write(target, "set", union(ofTarget, [member]));
        return change(databases, source, difference, [member]);
      },
    },
    SUNIONSTORE: store(union),
    SINTERSTORE: store(intersection),
    SDIFFSTORE: store(difference),
  },
  reads: {
    SMEMBERS: { draw: onlyKey, apply: setAt },
    SMISMEMBER: {
      draw: keyAndMembers,
      apply: (databases, key, ...members) => members.map((member) => Number(setAt(databases, key).includes(member))),
    },
    SCARD: { draw: onlyKey, apply: (databases, key) => setAt(databases, key).length },
    SUNION: combined(union),
    SINTER: combined(intersection),
    SDIFF: combined(difference),
  },
};
