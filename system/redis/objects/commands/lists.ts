// The commands for lists. A primary rewrites LMPOP into a plain pop.
import { noDeadline } from "../state.js";
import { byBytes, keyAndMember, keyAndRange, onlyKey, rangeOf, Refusal } from "./rule.js";
import type { Databases, Family, Rule } from "./rule.js";

const ends = ["LEFT", "RIGHT"];

const listAt = (databases: Databases, key: string) => databases.read(key, "list") ?? [];

/** Returns the new length. */
function writeList(databases: Databases, key: string, list: readonly string[]): number {
  databases.write(key, "list", list);
  return list.length;
}

const pushed = (list: readonly string[], end: string, values: readonly string[]): readonly string[] =>
  end === "LEFT" ? [...values.toReversed(), ...list] : [...list, ...values];

function popped(list: readonly string[], end: string, count: number) {
  if (end === "LEFT") return { taken: list.slice(0, count), rest: list.slice(count) };
  return { taken: list.slice(-count).toReversed(), rest: list.slice(0, -count) };
}

/** Returns null if the key does not exist. */
function popFrom(databases: Databases, key: string, end: string, count: string): readonly string[] | null {
  const { taken, rest } = popped(listAt(databases, key), end, Number(count));
  writeList(databases, key, rest);
  return taken.length === 0 ? null : taken;
}

const push = (end: string): Rule => ({
  weight: 2,
  grows: true,
  draw: ({ key, value, member }) => `${key} ${value} ${member()} ${member()}`,
  apply: (databases, key, ...values) => writeList(databases, key, pushed(listAt(databases, key), end, values)),
});

const pop = (end: string): Rule => ({
  draw: ({ key, random }) => `${key} ${random.integer(1, 2)}`,
  apply: (databases, key, count) => popFrom(databases, key, end, count),
});

export const lists: Family = {
  writes: {
    LPUSH: push("LEFT"),
    RPUSH: push("RIGHT"),
    LPOP: pop("LEFT"),
    RPOP: pop("RIGHT"),
    LMPOP: {
      draw: ({ key, otherKey, random }) => `2 ${key} ${otherKey} ${random.pick(ends)} COUNT ${random.integer(1, 2)}`,
      apply(databases, _keyCount, first, second, end, _option, count) {
        const key = [first, second].find((candidate) => listAt(databases, candidate).length > 0);
        return key === undefined ? null : [key, popFrom(databases, key, end, count)];
      },
    },
    LMOVE: {
      draw: ({ key, otherKey, random }) => `${key} ${otherKey} ${random.pick(ends)} ${random.pick(ends)}`,
      apply(databases, source, target, fromEnd, toEnd) {
        const { taken, rest } = popped(listAt(databases, source), fromEnd, 1);
        const [value] = taken;
        if (value === undefined) return null;

        // A list that only turns is never empty, and so keeps its deadline.
        writeList(databases, target, pushed(source === target ? rest : listAt(databases, target), toEnd, taken));
        if (source !== target) writeList(databases, source, rest);
        return value;
      },
    },
    LINSERT: {
      grows: true,
      draw: ({ key, member, value, random }) => `${key} ${random.pick(["BEFORE", "AFTER"])} ${member()} ${value}`,
      apply(databases, key, side, pivot, value) {
        const list = listAt(databases, key);
        if (!list.includes(pivot)) return list.length === 0 ? 0 : -1;

        return writeList(databases, key, list.toSpliced(list.indexOf(pivot) + Number(side === "AFTER"), 0, value));
      },
    },
    LSET: {
      draw: ({ key, value, random }) => `${key} ${random.integer(-3, 3)} ${value}`,
      apply(databases, key, index, value) {
        const list = listAt(databases, key);
        if (list.at(Number(index)) === undefined) throw new Refusal("ERR");

        writeList(databases, key, list.with(Number(index), value));
        return "OK";
      },
    },
    LREM: {
      draw: ({ key, member, random }) => `${key} ${random.integer(-2, 2)} ${member()}`,
      apply(databases, key, count, value) {
        const list = listAt(databases, key);
        const matches = list.flatMap((element, index) => (element === value ? [index] : []));
        const removed = Number(count) > 0 ? matches.slice(0, Number(count)) : matches.slice(Number(count));

        const rest = list.filter((_, index) => !removed.includes(index));
        return list.length - writeList(databases, key, rest);
      },
    },
    LTRIM: {
      draw: keyAndRange,
      apply(databases, key, start, stop) {
        writeList(databases, key, rangeOf(listAt(databases, key), start, stop));
        return "OK";
      },
    },
    SORT: {
      draw: ({ key, otherKey }) => `${key} ALPHA STORE ${otherKey}`,
      apply(databases, source, _order, _option, target) {
        const type = databases.entry(source)?.type;
        const elements =
          type === "zset"
            ? Object.keys(databases.read(source, type) ?? {})
            : (databases.read(source, type === "set" ? type : "list") ?? []);

        databases.write(target, "list", elements.toSorted(byBytes), noDeadline);
        return elements.length;
      },
    },
  },
  reads: {
    LRANGE: { draw: keyAndRange, apply: (databases, key, start, stop) => rangeOf(listAt(databases, key), start, stop) },
    LINDEX: {
      draw: ({ key, random }) => `${key} ${random.integer(-6, 6)}`,
      apply: (databases, key, index) => listAt(databases, key).at(Number(index)) ?? null,
    },
    LPOS: {
      draw: keyAndMember,
      apply(databases, key, value) {
        const index = listAt(databases, key).indexOf(value);
        return index === -1 ? null : index;
      },
    },
    LLEN: { draw: onlyKey, apply: (databases, key) => listAt(databases, key).length },
  },
};
