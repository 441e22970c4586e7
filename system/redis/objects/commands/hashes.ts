// The commands for hashes.
import { drawFraction, keyAndMember, keyAndMembers, onlyKey, pairsOf, sumOf, without } from "./rule.js";
import type { Databases, Family } from "./rule.js";

const hashAt = (databases: Databases, key: string) => databases.read(key, "hash") ?? {};
const sizeAt = (databases: Databases, key: string): number => Object.keys(hashAt(databases, key)).length;

/** Returns how many of the fields are new. */
function setFields(databases: Databases, key: string, ...words: string[]): number {
  const sizeBefore = sizeAt(databases, key);
  databases.write(key, "hash", { ...hashAt(databases, key), ...Object.fromEntries(pairsOf(words)) });
  return sizeAt(databases, key) - sizeBefore;
}

function add(databases: Databases, key: string, field: string, amount: string, kind: "integer" | "fraction"): number {
  const sum = sumOf(hashAt(databases, key)[field], amount, kind);
  setFields(databases, key, field, String(sum));
  return sum;
}

export const hashes: Family = {
  writes: {
    HSET: {
      weight: 2,
      draw: ({ key, member, value }) => `${key} ${member()} ${value} ${member()} ${member()} ${member()} 1`,
      apply: setFields,
    },
    HSETNX: {
      draw: ({ key, member, value }) => `${key} ${member()} ${value}`,
      apply: (databases, key, field, value) =>
        field in hashAt(databases, key) ? 0 : setFields(databases, key, field, value),
    },
    HDEL: {
      draw: keyAndMembers,
      apply(databases, key, ...fields) {
        const sizeBefore = sizeAt(databases, key);
        databases.write(key, "hash", without(hashAt(databases, key), fields));
        return sizeBefore - sizeAt(databases, key);
      },
    },
    HINCRBY: {
      draw: ({ key, member, random }) => `${key} ${member()} ${random.integer(-9, 9)}`,
      apply: (databases, key, field, amount) => add(databases, key, field, amount, "integer"),
    },
    HINCRBYFLOAT: {
      draw: ({ key, member, random }) => `${key} ${member()} ${drawFraction(random)}`,
      apply: (databases, key, field, amount) => String(add(databases, key, field, amount, "fraction")),
    },
  },
  reads: {
    HGET: { draw: keyAndMember, apply: (databases, key, field) => hashAt(databases, key)[field] ?? null },
    HMGET: {
      draw: keyAndMembers,
      apply: (databases, key, ...fields) => fields.map((field) => hashAt(databases, key)[field] ?? null),
    },
    HLEN: { draw: onlyKey, apply: sizeAt },
    HKEYS: { draw: onlyKey, apply: (databases, key) => Object.keys(hashAt(databases, key)).toSorted() },
    HVALS: { draw: onlyKey, apply: (databases, key) => Object.values(hashAt(databases, key)).toSorted() },
  },
};
