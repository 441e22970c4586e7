// The commands for keys of any type, and for whole databases.
import type { Random } from "../../../../common/index.js";
import { centuryMs, deadlineAfter, farFutureMs, keyNames, noDeadline, type Deadline } from "../state.js";
import { bothKeys, onlyKey, Refusal, type Databases, type Family, type Rule } from "./rule.js";

/** The ways to give a deadline, by the names that they have as options of SET. */
export const timeUnits = ["EX", "PX", "PXAT"];

export function drawTime(random: Random, unit: string): number {
  if (unit === "PXAT") return farFutureMs + random.integer(0, 9_999);

  const ttlMs = random.integer(1, 3) * centuryMs;
  return unit === "EX" ? ttlMs / 1_000 : ttlMs;
}

export function deadlineFrom(unit: string, time: string): Deadline {
  if (unit === "PXAT") return Number(time);
  return deadlineAfter(unit === "EX" ? Number(time) * 1_000 : Number(time));
}

const remove: Rule = {
  draw: bothKeys,
  apply(databases, ...keys) {
    const existing = [...new Set(keys)].filter((key) => databases.entry(key) !== undefined);
    for (const key of existing) databases.setEntry(key, undefined);
    return existing.length;
  },
};

/** A primary gives its replicas an absolute deadline, or a deletion if that has passed. */
const expire = (unit: string): Rule => ({
  draw({ key, random }) {
    const time = random.chance(0.15) ? -1 : drawTime(random, unit);
    return `${key} ${time} ${random.pick(["", "", "NX", "XX"])}`;
  },
  apply(databases, key, time, condition = "") {
    const entry = databases.entry(key);
    if (entry === undefined || condition === (entry.deadline === noDeadline ? "XX" : "NX")) return 0;

    databases.setEntry(key, Number(time) < 0 ? undefined : { ...entry, deadline: deadlineFrom(unit, time) });
    return 1;
  },
});

function rename(databases: Databases, key: string, newKey: string): void {
  const entry = databases.entry(key);
  if (entry === undefined) throw new Refusal("ERR");

  databases.setEntry(key, undefined);
  databases.setEntry(newKey, entry);
}

export const keys: Family = {
  writes: {
    DEL: remove,
    UNLINK: remove,
    EXPIRE: expire("EX"),
    PEXPIRE: expire("PX"),
    PEXPIREAT: expire("PXAT"),
    PERSIST: {
      draw: onlyKey,
      apply(databases, key) {
        const entry = databases.entry(key);
        if (entry === undefined || entry.deadline === noDeadline) return 0;

        databases.setEntry(key, { ...entry, deadline: noDeadline });
        return 1;
      },
    },
    RENAME: {
      draw: bothKeys,
      apply(databases, key, newKey) {
        rename(databases, key, newKey);
        return "OK";
      },
    },
    RENAMENX: {
      draw: bothKeys,
      apply(databases, key, newKey) {
        if (databases.entry(key) !== undefined && databases.entry(newKey) !== undefined) return 0;

        rename(databases, key, newKey);
        return 1;
      },
    },
    COPY: {
      draw: ({ key, otherKey, database, otherDatabase, random }) =>
        `${key} ${otherKey} DB ${random.pick([database, otherDatabase])} ${random.pick(["", "REPLACE"])}`,
      apply(databases, key, newKey, _, target, option = "") {
        if (key === newKey && Number(target) === databases.selected) throw new Refusal("ERR");

        const entry = databases.entry(key);
        const isInTheWay = option !== "REPLACE" && databases.entry(newKey, Number(target)) !== undefined;
        if (entry === undefined || isInTheWay) return 0;

        databases.setEntry(newKey, entry, Number(target));
        return 1;
      },
    },
    MOVE: {
      draw: ({ key, otherDatabase }) => `${key} ${otherDatabase}`,
      apply(databases, key, target) {
        const entry = databases.entry(key);
        if (entry === undefined || databases.entry(key, Number(target)) !== undefined) return 0;

        databases.setEntry(key, undefined);
        databases.setEntry(key, entry, Number(target));
        return 1;
      },
    },
  },
  reads: {
    EXISTS: {
      draw: bothKeys,
      apply: (databases, ...names) => names.filter((key) => databases.entry(key) !== undefined).length,
    },
    TYPE: { draw: onlyKey, apply: (databases, key) => databases.entry(key)?.type ?? "none" },
    PEXPIRETIME: { draw: onlyKey, apply: (databases, key) => databases.entry(key)?.deadline ?? -2 },
  },
};

/** Only an object that has its databases to itself may get these commands. */
export const wholeDatabases: Family = {
  writes: {
    FLUSHDB: {
      draw: ({ random }) => random.pick(["SYNC", "ASYNC"]),
      apply(databases) {
        for (const key of keyNames) databases.setEntry(key, undefined);
        return "OK";
      },
    },
    SWAPDB: {
      draw: ({ database, otherDatabase }) => `${database} ${otherDatabase}`,
      apply(databases, first, second) {
        for (const key of keyNames) {
          const ofFirst = databases.entry(key, Number(first));
          databases.setEntry(key, databases.entry(key, Number(second)), Number(first));
          databases.setEntry(key, ofFirst, Number(second));
        }
        return "OK";
      },
    },
  },
  reads: {},
};
