// Draws commands, and applies them to the keys of an object.
import type { JsonValue } from "../../../../cluster/index.js";
import type { Random } from "../../../../common/index.js";
import type { DrawContext } from "../../../../extensions/model-based/index.js";
import { keyNames, placeOf } from "../state.js";
import type { Command, Entry, Keys, Keyspace, Settings, Stream } from "../state.js";
import { hashes } from "./hashes.js";
import { keys, wholeDatabases } from "./keys.js";
import { lists } from "./lists.js";
import { Databases, Refusal, type Family, type Rule, type Supply } from "./rule.js";
import { sets } from "./sets.js";
import { sortedSets } from "./sorted-sets.js";
import { streams } from "./streams.js";
import { strings } from "./strings.js";

/** A family for one type of keys has the name of that type. */
const families = {
  string: strings,
  hash: hashes,
  list: lists,
  set: sets,
  zset: sortedSets,
  stream: streams,
  key: keys,
  database: wholeDatabases,
} satisfies Record<string, Family>;

export type FamilyName = keyof typeof families;

const rules = new Map(Object.values(families).flatMap(({ writes, reads }) => Object.entries({ ...writes, ...reads })));

export interface Outcome {
  readonly keys: Keys;
  readonly replies: readonly JsonValue[];
}

function replyTo(databases: Databases, { text }: Command): JsonValue {
  const [name = "", ...args] = text.split(" ");
  const rule = rules.get(name);
  if (rule === undefined) throw new Error(`the model has no command ${name}`);

  try {
    return rule.apply(databases, ...args);
  } catch (error) {
    if (error instanceof Refusal) return { error: error.message };
    throw error;
  }
}

function outcomesAfter(before: Outcome, command: Command): readonly Outcome[] {
  const outcomes: Outcome[] = [];
  let optionCount = 1;

  while (outcomes.length < optionCount) {
    const databases = new Databases(before.keys, command.database, outcomes.length);
    const reply = replyTo(databases, command);
    outcomes.push({ keys: databases.keys, replies: [...before.replies, reply] });
    optionCount = databases.optionCount;
  }
  return outcomes;
}

/** All that the commands may do. As in a transaction of Redis, an error of one does not keep the next from running. */
export function outcomesOf(initialKeys: Keys, commands: readonly Command[]): readonly Outcome[] {
  let outcomes: readonly Outcome[] = [{ keys: initialKeys, replies: [] }];
  for (const command of commands) outcomes = outcomes.flatMap((outcome) => outcomesAfter(outcome, command));
  return outcomes;
}

/** Six members are more than the switch `small-encodings` allows in a compact encoding. */
const memberCount = 6;
const maxElements = 10;
const maxCharacters = 30;
const chanceOfAnyType = 0.03;

/** By default, a hash, a set or a sorted set changes its encoding at 64 bytes, and a node of a list holds 8 KB. */
function wordFor(number: number, values: Settings["values"]): string {
  if (values === "integers") return String(number);
  if (values === "huge" && number % memberCount === 0) return `w${number}{9000}`;
  return values !== "short" && number % 3 === 1 ? `w${number}{70}` : `w${number}`;
}

function isLarge(entry: Entry | undefined): boolean {
  if (entry === undefined) return false;
  if (typeof entry.content === "string") return entry.content.length >= maxCharacters;

  const elements = entry.type === "stream" ? (entry.content as Stream).entries : Object.keys(entry.content);
  return elements.length >= maxElements;
}

/** Prefers a key that exists, so that the few keys get a long past. */
function drawKey(random: Random, family: FamilyName, entryOf: (key: string) => Entry | undefined): string | undefined {
  if (family === "database" || random.chance(chanceOfAnyType)) return random.pick(keyNames);

  const absent = keyNames.filter((key) => entryOf(key) === undefined);
  const fitting = keyNames.filter((key) => !absent.includes(key) && [entryOf(key)?.type, "key"].includes(family));
  const candidates = fitting.length > 0 && random.chance(0.8) ? fitting : [...fitting, ...absent];
  return candidates.length === 0 ? undefined : random.pick(candidates);
}

function drawSupply({ state, random, unique }: DrawContext<Keyspace>, family: FamilyName): Supply | undefined {
  const { settings } = state;
  const [database, otherDatabase] = random.shuffle(settings?.databases ?? []);
  if (settings === null || database === undefined || otherDatabase === undefined) return undefined;

  const entryOf = (name: string): Entry | undefined => state.keys[placeOf(database, name)];
  const key = drawKey(random, family, entryOf);
  if (key === undefined) return undefined;

  const otherKey = random.chance(0.3) ? random.pick(keyNames) : (drawKey(random, family, entryOf) ?? key);
  const member = (): string => wordFor(random.integer(0, memberCount - 1), settings.values);
  const value = wordFor(memberCount + unique, settings.values);
  const { acknowledges } = settings;
  return { random, key, otherKey, entry: entryOf(key), database, otherDatabase, member, value, acknowledges };
}

/**
 * Draws one command, and the read that shows its choice if it has one. Returns none if the family does not suit the
 * object now. The choices of several commands would multiply the possible states, so `allowsChoice` can forbid them.
 */
export function drawCommand(
  context: DrawContext<Keyspace>,
  family: FamilyName,
  kind: keyof Family,
  allowsChoice = true,
): readonly Command[] {
  const supply = drawSupply(context, family);
  if (supply === undefined) return [];

  const suits = ({ grows, choiceShownBy }: Rule): boolean =>
    !(grows === true && isLarge(supply.entry)) && (allowsChoice || choiceShownBy === undefined);
  const candidates = Object.entries(families[family][kind]).filter(([, rule]) => suits(rule));
  if (candidates.length === 0) return [];

  const [name, rule] = context.random.pickWeighted(candidates.map((named) => [named, named[1].weight ?? 1] as const));
  const texts = [`${name} ${rule.draw(supply)}`.replaceAll(/ +/g, " ").trim()];
  if (rule.choiceShownBy !== undefined) texts.push(`${rule.choiceShownBy} ${supply.key}`);
  return texts.map((text) => ({ database: supply.database, text }));
}
