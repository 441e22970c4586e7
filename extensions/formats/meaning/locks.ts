// What the values of a lock's calls and answers mean in the files of other tools.
//
// The value of a call may be the owner, the name of one of several locks, or something that says nothing about the
// lock, such as the id of the request. The answer of a successful acquire, a grant, may be an id, or a fencing token,
// which must rise from grant to grant. Where the file does not tell, the reader returns an `Ambiguity`: a question that
// the user must answer if the verdict depends on it.
import {
  canonical,
  fieldsIn,
  historyDocument,
  isErrorCode,
  orMalformed,
  type Ambiguity,
  type HistoryDocument,
  type JsonValue,
} from "../../../history/index.js";
import type { StatedOperation, InterpreterOptions } from "./stated.js";

/** How the values of a lock's calls are read. */
export interface LockValues {
  /** The owner that an acquire or a release with this value names, or null if anybody may own the lock. */
  readonly ownerOf: (functionName: string, value: JsonValue) => JsonValue;
  /** Says what was guessed, if the values were not taken for owners. */
  readonly warning: string | null;
  readonly ambiguities: readonly Ambiguity[];
}

/**
 * Decides what the values of a lock's calls mean. `calls` are all acquires and releases, in their order.
 *
 * An owner names itself again when it releases the lock. So if a process acquires with 101 and releases with 102, the
 * values are no owners, and only mutual exclusion is judged. If the releases do not settle that, both readings count.
 */
export function lockValuesOf(calls: readonly StatedOperation[], options: InterpreterOptions): LockValues {
  const acquires = calls.filter(isAcquire);
  const mayNameOwner = createOwnerTest(acquires);
  const evidence = evidenceOfOwners(calls, mayNameOwner);

  // With `--no-keyed`, the user says that the values are the owners of one lock.
  if (evidence === "owners" || options.hasOwners === true || options.keyed === false) {
    const ownerOf: LockValues["ownerOf"] = (name, value) => (name === "acquire" || mayNameOwner(value) ? value : null);
    const mayBeNames = evidence === "owners" && options.keyed === undefined && options.hasOwners !== true;
    return { ownerOf, warning: null, ambiguities: mayBeNames ? ambiguitiesOfNames(calls, options) : [] };
  }

  const guess = `line ${acquires[0]?.place.line}: the releases of this lock do not repeat the values of its acquires, so these values may not name owners`;
  const ifOwners =
    options.keyed === undefined ? "pass --no-keyed if they are the owners of one lock" : "record the owner in both";
  const ambiguity: Ambiguity = {
    problem: `${guess}, and the verdict depends on that: ${ifOwners}, or record nil in their place`,
    choices: options.keyed === undefined ? [ownersOfOneLock] : [],
    other: () => orMalformed(() => options.readAgain({ hasOwners: true })),
  };
  return {
    ownerOf: () => null,
    warning: `${guess}, and any process may release it: ${ifOwners}`,
    ambiguities: evidence === "unclear" ? [ambiguity] : [],
  };
}

const isAcquire = (call: StatedOperation): boolean => call.function === "acquire";
const valueOf = ({ input = null }: StatedOperation): string => canonical(input);
const ownersOfOneLock = { when: "the values are the owners of one lock", options: { keyed: false } } as const;

/** What the releases that may name an owner show about the values. Without such a release, owners do no harm. */
function evidenceOfOwners(
  calls: readonly StatedOperation[],
  mayNameOwner: (input: JsonValue) => boolean,
): "owners" | "no owners" | "unclear" {
  const acquired = new Set(calls.filter(isAcquire).map(valueOf));
  const acquiredByProcess = new Map<number | null, Set<string>>();
  // The releases that repeat a value of their own process, those that do not, and those of a process without one.
  const releases = { repeating: 0, differing: 0, foreign: 0 };
  let namesAcquiredValue = false;

  for (const call of calls) {
    const { process, input = null, outcome } = call;
    const own = acquiredByProcess.get(process);
    if (isAcquire(call)) acquiredByProcess.set(process, (own ?? new Set<string>()).add(valueOf(call)));
    else if (input !== null && mayNameOwner(input)) {
      namesAcquiredValue ||= acquired.has(valueOf(call));
      if (own?.has(valueOf(call)) === true) releases.repeating += 1;
      else if (outcome !== "fail") releases[own === undefined ? "foreign" : "differing"] += 1;
    }
  }

  const { repeating, differing, foreign } = releases;
  if (differing + foreign === 0 || calls.every(({ process, input }) => input === process)) return "owners";
  if (namesAcquiredValue) return repeating >= differing ? "owners" : "unclear";
  return foreign === 0 ? "no owners" : "unclear";
}

/**
 * Returns a test for whether the input of a release names an owner. The test decides in this order:
 * 1. If some acquire has the same input, it names an owner.
 * 2. If some acquire has answered that value, it names a grant, and no owner.
 * 3. Otherwise it names an owner only if it has the same type as the input of some acquire.
 */
function createOwnerTest(acquires: readonly StatedOperation[]): (input: JsonValue) => boolean {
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

/** The question for the user whether the values of the calls are owners or names of locks, if they may be names. */
function ambiguitiesOfNames(calls: readonly StatedOperation[], options: InterpreterOptions): readonly Ambiguity[] {
  const sign = signOfNames(calls);
  if (sign === null) return [];

  const ambiguity = {
    problem: `line ${calls[0]?.place.line}: ${sign}, which may be the names of several locks: record such a name as the key, or pass --no-keyed if the values are the owners of one lock`,
    choices: [ownersOfOneLock],
  };
  // The locks can be told apart only if each call names one.
  const names = new Set(calls.filter(isAcquire).map(valueOf));
  if (names.has(canonical(null)) || calls.some((call) => !names.has(valueOf(call)))) return [ambiguity];
  return [{ ...ambiguity, other: () => orMalformed(() => withInputsAsKeys(options.readAgain({ hasOwners: true }))) }];
}

/** A clause that says why the values of the calls look like names of locks. Null if they are plainly owners. */
function signOfNames(calls: readonly StatedOperation[]): string | null {
  const acquires = calls.filter(isAcquire);
  const countDistinct = (partOf: (call: StatedOperation) => JsonValue) =>
    new Set(acquires.map((call) => canonical(partOf(call)))).size;
  const valueCount = countDistinct(valueOf);
  if (valueCount < 2) return null;

  const sharing = "the processes share the values of their acquires";
  // The number of distinct pairs of a process and a value.
  const pairs = countDistinct((call) => [call.process, valueOf(call)]);
  if (pairs > valueCount && pairs > countDistinct(({ process }) => process)) return sharing;

  // By process: the value of its latest grant, until it releases the lock.
  const held = new Map<number | null, string>();
  // By value: the process that has released it last. A process that replaces a crashed one is no rival of that one.
  const releasedBy = new Map<string, number | null>();
  const crashed = new Set(calls.filter(({ outcome }) => outcome === "info").map(({ process }) => process));
  for (const call of calls) {
    const { process, outcome } = call;
    const value = valueOf(call);
    if (!isAcquire(call)) {
      if (held.get(process) === value && !crashed.has(process)) releasedBy.set(value, process);
      held.delete(process);
    } else if (outcome === "ok") {
      if ((releasedBy.get(value) ?? process) !== process) return sharing;
      if ((held.get(process) ?? value) !== value) return "one process acquires several values at once";
      held.set(process, value);
    }
  }
  return null;
}

/** A copy of a history in which the input of each call is part of its key. */
function withInputsAsKeys(document: HistoryDocument): HistoryDocument {
  const keysByProcess = new Map<number, JsonValue>();
  const packed = document.packed.mapped((event) => {
    if (event.type === "invoke") keysByProcess.set(event.process, [event.key, event.input]);
    return "function" in event ? { ...event, key: keysByProcess.get(event.process) ?? null } : event;
  });
  return historyDocument(document, { packed, reading: { ...document.reading, keyed: "yes" } });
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
 * The question for the user whether the numbers that the grants answer are fencing tokens or ids. There is none if the
 * user has said so already, or if the number never changes, in which case it is no token.
 */
export function ambiguitiesOfTokens(
  acquires: readonly StatedOperation[],
  options: InterpreterOptions,
): readonly Ambiguity[] {
  const grants = acquires.filter(
    ({ outcome, input, answer }) => outcome === "ok" && answer !== input && tokenIn(answer) !== null,
  );
  const [first] = grants;
  if (options.writeAnswer !== undefined || grants.every(({ answer }) => tokenIn(answer) === tokenIn(first?.answer)))
    return [];
  const ambiguity: Ambiguity = {
    problem: `line ${first?.place.line}: the grants of this lock answer numbers, and the verdict depends on what they are: pass --write-answer token if they are fencing tokens, which must rise, or --write-answer ignored`,
    choices: [
      { when: "they are fencing tokens", options: { writeAnswer: "token" } },
      { when: "they need not rise", options: { writeAnswer: "ignored" } },
    ],
    other: () => orMalformed(() => options.readAgain({ writeAnswer: "token" })),
  };
  return [ambiguity];
}
