// The form in which the model describes one command of Redis: how to draw its arguments, and what it does to the keys.
import type { JsonValue } from "../../../../cluster/index.js";
import type { Random } from "../../../../common/index.js";
import { expand, noDeadline, placeOf } from "../state.js";
import type { Contents, Deadline, Entry, Keys, KeyType } from "../state.js";

/** What a rule can draw its arguments from. */
export interface Supply {
  readonly random: Random;
  /** The first key mostly has the type of the command, or does not exist. So does the second, which may be the same. */
  readonly key: string;
  readonly otherKey: string;
  readonly entry: Entry | undefined;
  readonly database: number;
  readonly otherDatabase: number;
  /** Returns one of a few words, so that commands often meet a member or a field that exists. */
  readonly member: () => string;
  /** A word that no earlier write has had. */
  readonly value: string;
  readonly acknowledges: boolean;
}

export interface Rule {
  /** Returns the arguments. */
  readonly draw: (supply: Supply) => string;
  /** Changes the databases as the command does, and returns its reply. Throws a Refusal for an error. */
  readonly apply: (databases: Databases, ...args: string[]) => JsonValue;
  /** How often the command is drawn, relative to the others of its family. Default: 1. */
  readonly weight?: number;
  /** The command is not drawn for a key that is large already. */
  readonly grows?: true;
  /** Redis has a choice in this command. The named one follows it, and shows the size that the key then has. */
  readonly choiceShownBy?: string;
}

/** The rules of one type of keys, by the names of their commands. */
export interface Family {
  readonly writes: Readonly<Record<string, Rule>>;
  readonly reads: Readonly<Record<string, Rule>>;
}

/** An error as a reply. Its message is the first word of that of Redis. */
export class Refusal extends Error {}

/** A copy of an object's keys, which one command changes. */
export class Databases {
  /** How many options the command has had. It is applied once for each. */
  optionCount = 1;
  readonly #entries: Map<string, Entry>;

  constructor(
    keys: Keys,
    readonly selected: number,
    private readonly chosenIndex: number,
  ) {
    this.#entries = new Map(Object.entries(keys));
  }

  get keys(): Keys {
    return Object.fromEntries(this.#entries);
  }

  entry(key: string, database = this.selected): Entry | undefined {
    return this.#entries.get(placeOf(database, key));
  }

  /** Replaces the key with its deadline, or deletes it. */
  setEntry(key: string, entry: Entry | undefined, database = this.selected): void {
    if (entry === undefined) this.#entries.delete(placeOf(database, key));
    else this.#entries.set(placeOf(database, key), entry);
  }

  /** Throws a Refusal if the key has another type. */
  read<Type extends KeyType>(key: string, type: Type): Contents[Type] | undefined {
    const entry = this.entry(key);
    if (entry !== undefined && entry.type !== type) throw new Refusal("WRONGTYPE");
    return entry?.content as Contents[Type] | undefined;
  }

  /** The key keeps its deadline, unless another is given. A collection ends with its last element, but a stream stays. */
  write<Type extends KeyType>(key: string, type: Type, content: Contents[Type], newDeadline?: Deadline): void {
    const deadline = newDeadline ?? this.entry(key)?.deadline ?? noDeadline;
    const isEmpty = typeof content === "object" && Object.keys(content).length === 0;
    this.setEntry(key, isEmpty ? undefined : { type, content, deadline });
  }

  /** Makes a choice that is up to Redis. A command may call this once. */
  choose<Option>(options: readonly Option[]): Option {
    const option = options[this.chosenIndex];
    if (option === undefined) throw new Error("a command has no option to choose");

    this.optionCount = options.length;
    return option;
  }
}

export const onlyKey = ({ key }: Supply): string => key;
export const bothKeys = ({ key, otherKey }: Supply): string => `${key} ${otherKey}`;
export const keyAndMember = ({ key, member }: Supply): string => `${key} ${member()}`;
export const keyAndMembers = ({ key, member }: Supply): string => `${key} ${member()} ${member()} ${member()}`;
export const keyAndRange = ({ key, random }: Supply): string =>
  `${key} ${random.integer(-3, 2)} ${random.integer(-3, 6)}`;

/** Quarters are exact in binary, so their sums are the same in Redis and here. */
export const drawFraction = (random: Random): number => random.integer(-20, 20) / 4;

/** Adds to a stored number, which is 0 if it is absent. */
export function sumOf(stored: string | undefined, amount: string, kind: "integer" | "fraction"): number {
  const form = kind === "integer" ? /^-?\d+$/ : /^-?\d+(?:\.\d+)?$/;
  if (stored !== undefined && !form.test(stored)) throw new Refusal("ERR");
  return Number(stored ?? 0) + Number(amount);
}

/** The elements from `start` to `stop`, both included. A negative index counts from the end. */
export function rangeOf<Element>(elements: readonly Element[], start: string, stop: string): Element[] {
  const indexOf = (text: string): number => (Number(text) < 0 ? elements.length + Number(text) : Number(text));
  return elements.filter((_, index) => index >= indexOf(start) && index <= indexOf(stop));
}

export function pairsOf(words: readonly string[]): (readonly [string, string])[] {
  return words.flatMap((word, index) => (index % 2 === 0 ? [[word, words[index + 1] ?? ""] as const] : []));
}

export function without<Value>(record: Readonly<Record<string, Value>>, names: readonly string[]) {
  return Object.fromEntries(Object.entries(record).filter(([name]) => !names.includes(name)));
}

/** Orders two words as Redis does. */
export const byBytes = (first: string, second: string): number =>
  Number(expand(first) > expand(second)) - Number(expand(first) < expand(second));
