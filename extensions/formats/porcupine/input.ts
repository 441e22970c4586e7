// Reads the "Input" of an operation in Porcupine's format: its function, its key and its value.
//
// Each program defines its own struct for inputs, and often names the function only by a number. The meaning of such a
// number is guessed from Porcupine's examples, and the file is refused if its data contradicts the guess.
import { excerptOf } from "../jepsen/entry.js";
import { functionsWithInput, knownFunction, MalformedHistory, type JsonValue } from "../../../history/index.js";
import { isZero, jsonOf, take, type Fields, type FieldNames, type RecordedOperation } from "./record.js";

/** What an operation's "Input" asks for. A part that the input lacks is undefined. */
export interface ParsedInput {
  readonly function: string;
  /** The text of the number or boolean from which the function was guessed. Null if the function has a name. */
  readonly guessedFrom: string | null;
  readonly key: JsonValue | undefined;
  readonly input: JsonValue | undefined;
  /** The version that a put expects to replace, as in the key-value server of MIT's course 6.5840. */
  readonly version: JsonValue | undefined;
  /** The fields of the input that the reader has not used. */
  readonly others: Fields;
}

/**
 * Common names for the two values of a cas. A Go program uses one struct for all inputs, so these fields also appear,
 * with zero values, in the inputs of other functions.
 */
const fromNames = ["from", "expected", "expect", "old", "oldvalue", "compare", "arg1"];
const toNames = ["to", "new", "newvalue", "swap", "arg2"];

/** `functions` maps the file's names of functions to those that the user has given. Throws MalformedHistory. */
export function parseInput(
  { input: form, place }: RecordedOperation,
  names: FieldNames,
  functions: ReadonlyMap<string, string>,
): ParsedInput {
  const others = names.fieldsOf(form);
  const op =
    jsonOf(take(others, "op", "operation", "optype", "type", "kind", "f", "function", "method", "name")) ?? null;
  const word = typeof op === "object" ? "" : String(op);
  const namedFunction = functions.get(word) ?? (typeof op === "string" ? op : null);

  // In Porcupine's examples, registerInput has false for put and true for get. etcdInput numbers read, write and cas
  // from 0, and kvInput numbers get, put and append.
  const guesses = ["get", "put", others.has("arg1") ? "cas" : "append"];
  let guess: string | undefined;
  if (typeof op === "boolean") guess = op ? "get" : "put";
  else if (typeof op === "number") guess = guesses[op];

  const name = (namedFunction === null ? guess : (knownFunction(namedFunction) ?? functions.get(word))) ?? null;
  if (name === null || name === "drain") {
    const advice = word === "" ? "" : `; say what it means, as in --function ${word}=delete`;
    throw new MalformedHistory(
      `expected an "Input" with an "Op" that is read, write, cas or append (or its number in Porcupine's examples), found ${excerptOf(form)}${advice}`,
      place,
    );
  }

  const key = jsonOf(take(others, "key", "k"));
  const version = jsonOf(take(others, "version"));
  const input = name === "cas" ? comparisonIn(others) : jsonOf(take(others, "value", "val", "v", "arg1", "arg"));
  if (name === "cas" && input === undefined)
    throw new MalformedHistory(`a cas needs the fields "Old" and "New", found ${excerptOf(form)}`, place);

  // Drop the fields of the struct that this function does not use.
  for (const unused of [...fromNames, ...toNames, "value"])
    if (others.size > 0 && isZero(jsonOf(others.get(unused)?.form ?? null))) others.delete(unused);
  return { function: name, guessedFrom: namedFunction === null ? word : null, key, input, version, others };
}

function comparisonIn(fields: Fields): JsonValue | undefined {
  const from = jsonOf(take(fields, ...fromNames));
  const to = jsonOf(take(fields, ...toNames, "value"));
  return from === undefined || to === undefined ? undefined : { expected: from, new: to };
}

/**
 * A clause that says why the guess of this operation's function is wrong, such as "it appends nothing", or null if the
 * guess fits. `answer` is the value of the operation's output.
 */
export function objectionToGuess(
  { function: name, input, others }: ParsedInput,
  answer: JsonValue | undefined,
): string | null {
  if (name === "get") return isZero(input) || input === answer ? null : "it is given a value";
  if (name === "append" && isZero(input)) return "it appends nothing";
  if (name === "append" && fromNames.some((field) => others.has(field))) return "it compares a value";
  return functionsWithInput.has(name) && isZero(input) && !isZero(answer) && answer !== true
    ? "it only answers a value"
    : null;
}
