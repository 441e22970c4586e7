// What the values of a lock's calls and answers mean in the files of other tools.
//
// The value of an acquire may be the owner, or the name of one of several locks. The answer of a successful acquire, a
// grant, may be an id, or a fencing token, which must rise from grant to grant. Where the file does not tell, the
// reader returns an `Ambiguity`: a question that the user must answer if the verdict depends on it.
import { canonical } from "../canonical.js";
import type { Ambiguity } from "../document.js";
import { orMalformed } from "../malformed.js";
import type { JsonValue } from "../operation.js";
import { fieldsIn, isErrorCode } from "./answers.js";
import type { StatedOperation, InterpreterOptions } from "./stated.js";

/**
 * Returns a test for whether the input of a release names an owner. The test decides in this order:
 * 1. If some acquire has the same input, it names an owner.
 * 2. If some acquire has answered that value, it names a grant, and no owner.
 * 3. Otherwise it names an owner only if it has the same type as the input of some acquire.
 */
export function createOwnerTest(acquires: readonly StatedOperation[]): (input: JsonValue) => boolean {
  const owners = new Set(acquires.map(({ input = null }) => canonical(input)));
  const grants = new Set(acquires.map(({ answer = null }) => canonical(answer)));
  const kinds = new Set(acquires.map(({ input = null }) => kindOf(input)).filter((kind) => kind !== null));
  return (input) => owners.has(canonical(input)) || (!grants.has(canonical(input)) && kinds.has(kindOf(input) ?? ""));
}

/**
 * The type of a value, for comparing it with the owners. Null for a list, and for a map with several fields, which may
 * hold more than the owner.
 */
function kindOf(value: JsonValue): string | null {
  const fields = fieldsIn(value);
  if (fields?.length === 1) return `{${fields[0]?.[0]}}`;
  if (typeof value !== "object") return typeof value;
  return canonical(value).startsWith('{"edn":":') ? "keyword" : null;
}

/**
 * The question for the user whether the values of the acquires are owners or names of locks. Undefined if the user has
 * said so already, or if the values are plainly owners: each process keeps to one value, or no two processes share one.
 */
export function ambiguityOfNames(
  acquires: readonly StatedOperation[],
  { keyed }: InterpreterOptions,
): Ambiguity | undefined {
  const calls = keyed === undefined ? acquires : [];
  const countDistinct = (valueOf: (call: StatedOperation) => JsonValue) =>
    new Set(calls.map((call) => canonical(valueOf(call)))).size;
  // The number of distinct pairs of a process and a value.
  const pairs = countDistinct(({ process, input = null }) => [process, input]);
  if (pairs === countDistinct(({ process }) => process) || pairs === countDistinct(({ input = null }) => input))
    return undefined;
  return {
    problem: `line ${calls[0]?.place.line}: the processes share the values of their acquires, which may be the names of several locks: record such a name as the key, or say --no-keyed if the values are the owners of one lock`,
    choices: [{ when: "the values are the owners of one lock", options: { keyed: false } }],
  };
}

/** The number in `7`, "7" or `{:token 7}`. Null if there is none. */
export function tokenIn(answer: JsonValue | undefined): number | null {
  const value = fieldsIn(answer)?.find(([name]) => /token|fenc/i.test(name))?.[1] ?? answer;
  const token = typeof value === "string" && /^\d+$/.test(value) ? Number(value) : value;
  return typeof token === "number" && Number.isSafeInteger(token) && token >= 0 ? token : null;
}

/**
 * Whether each acquire answers an HTTP status code, or no number at all. This tells whether an answer such as 409 is an
 * error: it could be a fencing token too, but then the other acquires would answer numbers that are no status codes.
 */
export const answersOnlyCodes = (acquires: readonly StatedOperation[]): boolean =>
  acquires.every(({ answer = null }) => isErrorCode(answer) || /^(?:null|20[0-4])$/.test(`${tokenIn(answer)}`));

/**
 * The question for the user whether the numbers that the grants answer are fencing tokens or ids. Undefined if the user
 * has said so already, or if the number never changes, in which case it is no token.
 */
export function ambiguityOfTokens(
  acquires: readonly StatedOperation[],
  options: InterpreterOptions,
): Ambiguity | undefined {
  const grants = acquires.filter(
    ({ outcome, input, answer }) => outcome === "ok" && answer !== input && tokenIn(answer) !== null,
  );
  const [first] = grants;
  if (options.writeAnswer !== undefined || grants.every(({ answer }) => tokenIn(answer) === tokenIn(first?.answer)))
    return undefined;
  return {
    problem: `line ${first?.place.line}: the grants of this lock answer numbers, and the verdict depends on what they are: say --write-answer token if they are fencing tokens, which must rise, or --write-answer ignored`,
    choices: [
      { when: "they are fencing tokens", options: { writeAnswer: "token" } },
      { when: "they need not rise", options: { writeAnswer: "ignored" } },
    ],
    other: () => orMalformed(() => options.readAgain({ writeAnswer: "token" })),
  };
}
