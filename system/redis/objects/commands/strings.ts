// The commands for strings. A primary rewrites many of them into a SET, a PEXPIREAT or a DEL.
import { abbreviate, expand, noDeadline } from "../state.js";
import { deadlineFrom, drawTime, timeUnits } from "./keys.js";
import { bothKeys, drawFraction, onlyKey, pairsOf, sumOf } from "./rule.js";
import type { Databases, Family, Supply } from "./rule.js";

const keyAndValue = ({ key, value }: Supply): string => `${key} ${value}`;
const twoPairs = ({ key, otherKey, value, member }: Supply): string => `${key} ${value} ${otherKey} ${member()}`;

function drawOption({ random }: Supply, others: readonly string[]): string {
  const option = random.pick([...timeUnits, ...others]);
  return timeUnits.includes(option) ? `${option} ${drawTime(random, option)}` : option;
}

function set(databases: Databases, key: string, value: string, option = "", time = ""): string | null {
  if (option === (databases.entry(key) === undefined ? "XX" : "NX")) return null;

  const reply = option === "GET" ? (databases.read(key, "string") ?? null) : "OK";
  const deadline = timeUnits.includes(option) ? deadlineFrom(option, time) : noDeadline;
  databases.write(key, "string", value, option === "KEEPTTL" ? undefined : deadline);
  return reply;
}

const bytesOf = (databases: Databases, key: string): string => expand(databases.read(key, "string") ?? "");

/** Returns the new length. */
function writeBytes(databases: Databases, key: string, bytes: string): number {
  databases.write(key, "string", abbreviate(bytes));
  return bytes.length;
}

function add(databases: Databases, key: string, amount: string, kind: "integer" | "fraction"): number {
  const sum = sumOf(databases.read(key, "string"), amount, kind);
  databases.write(key, "string", String(sum));
  return sum;
}

export const strings: Family = {
  writes: {
    SET: {
      weight: 3,
      draw: (supply) => `${keyAndValue(supply)} ${drawOption(supply, ["", "NX", "XX", "GET", "KEEPTTL"])}`,
      apply: set,
    },
    SETEX: {
      draw: ({ key, value, random }) => `${key} ${drawTime(random, "EX")} ${value}`,
      apply: (databases, key, time, value) => set(databases, key, value, "EX", time),
    },
    GETSET: { draw: keyAndValue, apply: (databases, key, value) => set(databases, key, value, "GET") },
    GETEX: {
      draw: (supply) => `${supply.key} ${drawOption(supply, ["PERSIST"])}`,
      apply(databases, key, option, time = "") {
        const value = databases.read(key, "string");
        if (value !== undefined) set(databases, key, value, option, time);
        return value ?? null;
      },
    },
    GETDEL: {
      draw: onlyKey,
      apply(databases, key) {
        const value = databases.read(key, "string");
        databases.setEntry(key, undefined);
        return value ?? null;
      },
    },
    MSET: {
      draw: twoPairs,
      apply(databases, ...words) {
        for (const [key, value] of pairsOf(words)) set(databases, key, value);
        return "OK";
      },
    },
    MSETNX: {
      draw: twoPairs,
      apply(databases, ...words) {
        if (pairsOf(words).some(([key]) => databases.entry(key) !== undefined)) return 0;

        for (const [key, value] of pairsOf(words)) set(databases, key, value);
        return 1;
      },
    },
    // APPEND and SETRANGE add a letter, so that they make no number which is too long for the model's arithmetic.
    APPEND: {
      grows: true,
      draw: ({ key, value }) => `${key} v${value}`,
      apply: (databases, key, value) => writeBytes(databases, key, bytesOf(databases, key) + expand(value)),
    },
    SETRANGE: {
      draw: ({ key, random }) => `${key} ${random.integer(0, 4)} r`,
      apply(databases, key, offset, letter) {
        const bytes = bytesOf(databases, key).padEnd(Number(offset), "\0");
        return writeBytes(databases, key, bytes.slice(0, Number(offset)) + letter + bytes.slice(Number(offset) + 1));
      },
    },
    INCRBY: {
      draw: ({ key, random }) => `${key} ${random.integer(-9, 9)}`,
      apply: (databases, key, amount) => add(databases, key, amount, "integer"),
    },
    INCRBYFLOAT: {
      draw: ({ key, random }) => `${key} ${drawFraction(random)}`,
      apply: (databases, key, amount) => String(add(databases, key, amount, "fraction")),
    },
  },
  reads: {
    GET: { draw: onlyKey, apply: (databases, key) => databases.read(key, "string") ?? null },
    MGET: {
      draw: bothKeys,
      apply: (databases, ...keys) =>
        keys.map((key) => databases.entry(key)).map((entry) => (entry?.type === "string" ? entry.content : null)),
    },
    STRLEN: { draw: onlyKey, apply: (databases, key) => bytesOf(databases, key).length },
    GETRANGE: {
      draw: ({ key, random }) => `${key} ${random.integer(0, 3)} ${random.integer(3, 9)}`,
      apply: (databases, key, start, stop) =>
        abbreviate(bytesOf(databases, key).slice(Number(start), Number(stop) + 1)),
    },
  },
};
