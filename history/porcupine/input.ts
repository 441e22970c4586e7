// Reads what an operation asks for. Each program defines its own inputs. Numbers of functions are
// guessed from Porcupine's examples, and refused if the data contradicts the guess.
import { short } from "../jepsen/entry.js";
import { MalformedHistory } from "../malformed.js";
import { knownFunction, takesValue } from "../meaning/functions.js";
import type { JsonValue } from "../operation.js";
import { isZero, jsonOf, take, type Fields, type Names, type Recorded } from "./record.js";

export interface Asked {
  readonly function: string;
  /** The number or boolean from which the function was guessed. */
  readonly guessedFrom: string | null;
  readonly key: JsonValue | undefined;
  readonly input: JsonValue | undefined;
  /** The version that a put expects to replace, as in the key-value server of MIT's course 6.5840. */
  readonly version: JsonValue | undefined;
  readonly others: Fields;
}

/** The fields of a cas, which all other inputs of the same struct have too. */
const fromNames = ["from", "expected", "expect", "old", "oldvalue", "compare", "arg1"];
const toNames = ["to", "new", "newvalue", "swap", "arg2"];

/** `functions` has the user's names for the file's. Throws MalformedHistory. */
export function askedBy({ input: form, place }: Recorded, names: Names, functions: ReadonlyMap<string, string>): Asked {
  const others = names.fieldsOf(form);
  const op =
    jsonOf(take(others, "op", "operation", "optype", "type", "kind", "f", "function", "method", "name")) ?? null;
  const word = typeof op === "object" ? "" : String(op);
  const told = functions.get(word) ?? (typeof op === "string" ? op : null);
  // registerInput: false puts, true gets. etcdInput: read, write, cas. kvInput: get, put, append.
  const guesses = ["get", "put", others.has("arg1") ? "cas" : "append"];
  const guess = typeof op === "boolean" ? (op ? "get" : "put") : typeof op === "number" ? guesses[op] : undefined;
  const name = (told === null ? guess : (knownFunction(told) ?? functions.get(word))) ?? null;
  if (name === null || name === "drain") {
    const way = word === "" ? "" : `; say what it means, as in --function ${word}=delete`;
    throw new MalformedHistory(
      `expected an "Input" with an "Op" that is read, write, cas or append (or its number in Porcupine's examples), found ${short(form)}${way}`,
      place,
    );
  }
  const key = jsonOf(take(others, "key", "k"));
  const version = jsonOf(take(others, "version"));
  const input = name === "cas" ? comparisonIn(others) : jsonOf(take(others, "value", "val", "v", "arg1", "arg"));
  if (name === "cas" && input === undefined)
    throw new MalformedHistory(`a cas needs the fields "Old" and "New", found ${short(form)}`, place);
  for (const unused of [...fromNames, ...toNames, "value"])
    if (others.size > 0 && isZero(jsonOf(others.get(unused)?.form ?? null))) others.delete(unused);
  return { function: name, guessedFrom: told === null ? word : null, key, input, version, others };
}

function comparisonIn(fields: Fields): JsonValue | undefined {
  const from = jsonOf(take(fields, ...fromNames));
  const to = jsonOf(take(fields, ...toNames, "value"));
  return from === undefined || to === undefined ? undefined : { expected: from, new: to };
}

/** What speaks against the guess of this operation's function, or null. `answer` is the value of its output. */
export function againstGuess({ function: name, input, others }: Asked, answer: JsonValue | undefined): string | null {
  if (name === "get") return isZero(input) || input === answer ? null : "it is given a value";
  if (name === "append" && isZero(input)) return "it appends nothing";
  if (name === "append" && fromNames.some((field) => others.has(field))) return "it compares a value";
  return takesValue.has(name) && isZero(input) && !isZero(answer) && answer !== true ? "it only answers a value" : null;
}
