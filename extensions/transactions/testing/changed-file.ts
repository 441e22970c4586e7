// One case of the property test of the readers of transactions: a small history with one change.
import { createRandom, type Random } from "../../../common/index.js";
import { type JsonValue } from "../../../history/index.js";
import { checkTransactions, type GivenTransactions } from "../check-transactions.js";
import { isolationLevels, type IsolationLevel } from "../../../checker/common/isolation.js";
import type { Validity } from "../../../checker/common/verdict.js";
import { formats, type Format } from "./formats.js";
import { smallSample } from "./generate.js";
import type { Row } from "./meanings.js";
import { satisfies } from "./oracle.js";

interface Changed {
  readonly how: string;
  readonly rows: readonly Row[];
  /** A field under another name has not lost its meaning. */
  readonly meant?: readonly Row[];
}

const without = (row: Row, name: string): Row =>
  Object.fromEntries(Object.entries(row).filter(([other]) => other !== name));

/** Changes the value itself, or any part of a list. Undefined drops it. */
function changed(random: Random, how: string, value: JsonValue): JsonValue | undefined {
  if (Array.isArray(value) && value.length > 0 && (how === "move" || random.chance(0.8))) {
    const items: readonly JsonValue[] = value;
    const at = random.integer(0, items.length - 1);
    const to = random.integer(0, items.length - 1);
    const item = items[at] ?? null;
    if (how === "move" && (!Array.isArray(item) || random.chance(0.5)))
      return items.toSpliced(at, 1).toSpliced(to, 0, item);
    const part = changed(random, how, item);
    return part === undefined ? items.toSpliced(at, 1) : items.with(at, part);
  }
  if (how === "drop") return undefined;
  if (how === "move") return value;
  if (typeof value === "string" && random.chance(0.5))
    return random.pick([`${value}x`, value.toUpperCase(), "r", "w", "ok", "info"]);
  return random.pick<JsonValue>([JSON.stringify(value), [value], null, false]);
}

function change(random: Random, rows: readonly Row[], { hasNames }: Format): Changed {
  const at = random.integer(0, rows.length - 1);
  const other = random.integer(0, rows.length - 1);
  const row = rows[at] ?? {};
  const target = rows[other] ?? {};
  const names = Object.keys(row);
  const name = random.pick(["", ...names, ...names, ...names.filter((one) => /value|steps/.test(one))]);
  const value = row[name];
  const how = random.pick(["swap", "drop", "retype", "move", ...(hasNames ? ["rename", "harmless"] : [])]);
  const said = `${how} ${name} of row ${at + 1}`;
  const isEverywhere = random.chance(0.3);
  const edited = (edit: (one: Row) => Row) => rows.map((one) => (isEverywhere || one === row ? edit(one) : one));
  if (how === "harmless") {
    const extra = random.pick(["node", "debug", "latency", "zone", "trace-id"]);
    return {
      how,
      rows: edited((one) => ({
        ...one,
        [extra]: extra === "node" ? "n1" : random.pick<JsonValue>(["n1", 7, true, [1]]),
      })),
    };
  }
  if (how === "swap" || value === undefined)
    return { how: `swap rows ${at + 1} and ${other + 1}`, rows: rows.with(at, target).with(other, row) };
  if (how === "rename") {
    const to = random.pick([`${name}x`, `my_${name}`, "data", "stuff"]);
    const renamed = edited((one) => (one[name] === undefined ? one : { ...without(one, name), [to]: one[name] }));
    return { how: `${said} to ${to}`, rows: renamed, meant: rows };
  }
  if (how === "move" && (!Array.isArray(value) || random.chance(0.3))) {
    // Without names, a field moves within its row.
    if (!hasNames) {
      const second = random.pick(names);
      return { how: said, rows: rows.with(at, { ...row, [name]: row[second] ?? null, [second]: value }) };
    }
    return { how: said, rows: rows.with(other, { ...target, [name]: value }).with(at, without(row, name)) };
  }
  const part = changed(random, how, value);
  return { how: said, rows: rows.with(at, part === undefined ? without(row, name) : { ...row, [name]: part }) };
}

async function verdictOf(
  format: Format,
  rows: readonly Row[],
  level: IsolationLevel,
  folder: string,
): Promise<Validity> {
  const given = format.read(rows, folder);
  if (given === null || given instanceof Error) return "unknown";
  return (await checkTransactions(given as GivenTransactions, { level, onlyLevel: true })).valid;
}

/**
 * Returns the verdict on case `number`. Throws if it is wrong for some meaning of the changed file.
 * `folder` is for formats with several files, and is emptied.
 */
export async function judgeChangedFile(name: keyof typeof formats, number: number, folder: string): Promise<Validity> {
  const random = createRandom(1, `${name}/${number}`);
  const format: Format = formats[name];
  const sample = smallSample(random, random.integer(2, 4), format.hasLists && random.chance(0.5));
  const level = random.pick([...isolationLevels, "strict-serializable", "strong-session-serializable"] as const);
  const before = format.rows(sample, random);
  const { how, rows, meant = rows } = change(random, before, format);
  const wrong = (problem: string) =>
    new Error([`case ${number}, ${level}, ${how}: ${problem}`, ...rows.map((row) => JSON.stringify(row))].join("\n"));
  const verdict = await verdictOf(format, rows, level, folder).catch((error: unknown) => {
    throw wrong(String(error));
  });
  if (how === "harmless" && verdict !== (await verdictOf(format, before, level, folder)))
    throw wrong(`the verdict has become ${verdict}`);
  if (verdict === "unknown") return verdict;
  const meanings = format.meanings(meant).filter((meaning) => meaning !== null);
  if (meanings.length === 0) throw wrong(`the verdict is ${verdict}, but the file has no meaning`);
  for (const meaning of meanings) {
    const needsClock = verdict && (level === "strict-serializable" || level === "strong-snapshot-isolation");
    if (satisfies(meaning, level) !== verdict || (needsClock && !meaning.hasClock))
      throw wrong(`the verdict is ${verdict}, but the file can mean ${JSON.stringify(meaning)}`);
  }
  return verdict;
}
