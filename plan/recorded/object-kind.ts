// Detects which kind of object a history records, such as a register, a set or a queue. A wrong model gives wrong
// verdicts, so the detection is cautious. It looks at the names of the functions and at the shapes of the values
// (`shapes.ts`), and has three possible results:
//
// - certain: exactly one model fits. Reads, writes and cas of numbers are a `cas-register`.
// - a choice: the operations do not tell what was promised. A queue may be ordered or not, so the user must say.
// - no model: Minos has none for these operations.
import { some, filter, transactionModelOf, type History, type JsonValue, type Operation } from "../../history/index.js";
import {
  isCompound,
  isMicroOperation,
  isTransaction,
  listOf,
  samplesOf,
  shapeOf,
  shapesOf,
  shapesOverlap,
  valuesWrittenBy,
} from "./shapes.js";

/** A candidate model, and when it applies. */
export interface ModelChoice {
  readonly model: string;
  /** A condition that follows the word "if" in the advice, such as "a balance may be negative". */
  readonly when: string;
  /** The initial value, if the choice depends on it. */
  readonly initial?: JsonValue;
}

export interface ObjectKind {
  /** What the history looks like, as a sentence without a full stop: "the operations are those of a queue". */
  readonly found: string;
  /** An operation that shows what `found` says, for the message to quote. */
  readonly example: Operation | null;
  /** The model, if exactly one certainly fits. */
  readonly model: string | null;
  /** Candidate models; empty if Minos has none. */
  readonly choices: readonly ModelChoice[];
  /** Whether this result holds both if the history's pairs are `[key value]`, and if they are plain values. */
  readonly keyedOrNot: boolean;
}

/** What each detector looks at. */
interface HistoryFacts {
  readonly history: History;
  /** One sample of each sort of operation (see `samplesOf`), without those that failed. */
  readonly samples: readonly Operation[];
  /** The names of the samples' functions. */
  readonly functions: ReadonlySet<string>;
  readonly initial: JsonValue;
}

/** Each detector returns null if the history is not of its kind. The first result that is not null counts. */
const detectors: readonly ((facts: HistoryFacts) => ObjectKind | null)[] = [
  detectMessaging,
  detectTransactions,
  detectBank,
  detectNativeObject,
  detectQueueOrLock,
  detectSetOrCounter,
  detectAppends,
  detectRegisters,
];

/** Detects the kind of object from all operations that may have happened. */
export function objectKind(history: History, initial: JsonValue): ObjectKind {
  const samples = samplesOf(history).filter(({ outcome }) => outcome !== "fail");
  const facts = { history, samples, functions: new Set(samples.map(({ function: name }) => name)), initial };
  for (const detect of detectors) {
    const kind = detect(facts);
    if (kind !== null) return kind;
  }

  const names = [...facts.functions].map(jepsenNameOf).sort().join(", ");
  const found = `no object that Minos knows has the functions ${names} (--function NAME=read renames one, and --function NAME=ignored leaves one out)`;
  return { ...noModel(found, samples[0]), keyedOrNot: true };
}

/** The functions that put an element into a set or a queue. */
const addingFunctions = ["add", "set-add", "broadcast", "enqueue"];

/** Describes the mismatch if no element that a set or a queue returns is shaped like a written one. Otherwise null. */
export function describeElementMismatch(history: History, initial: JsonValue): string | null {
  if (!addingFunctions.some((name) => history.hasFunction(name))) return null;

  const samples = samplesOf(history);
  const added = samples.filter(({ function: name }) => addingFunctions.includes(name)).map(({ input }) => input);
  const writtenShapes = shapesOf([...(listOf(initial) ?? []), ...added]);
  const returnedShapes = shapesOf(samples.flatMap(elementsReturnedBy));
  if (writtenShapes.size === 0 || returnedShapes.size === 0 || shapesOverlap(returnedShapes, writtenShapes))
    return null;
  return `the answers hold ${joinShapes(returnedShapes)}, but ${joinShapes(writtenShapes)} are written`;
}

function elementsReturnedBy({ function: name, output }: Operation): readonly JsonValue[] {
  if (name === "dequeue") return [output];
  return name.endsWith("get") ? (listOf(output) ?? []) : [];
}

const joinShapes = (shapes: ReadonlySet<string>): string => [...shapes].join(" and ");

/** Translates Minos' name of a function to Jepsen's, which the user knows from the file. */
export function jepsenNameOf(name: string): string {
  if (name === "get") return "read";
  if (name === "put") return "write";
  return name;
}

/** A finding for which Minos has no model. */
const noModel = (found: string, example: Operation | undefined): ObjectKind => ({
  found,
  example: example ?? null,
  model: null,
  choices: [],
  keyedOrNot: false,
});

/** A finding that leaves the user to choose, or to confirm, the model. */
const needsChoice = (
  found: string,
  example: Operation | undefined,
  ...choices: readonly ModelChoice[]
): ObjectKind => ({
  ...noModel(found, example),
  choices,
});

/** A finding that exactly one model fits. */
const certainly = (found: string, model: string): ObjectKind => ({ ...noModel(found, undefined), model });

/** Whether the history has no other functions than these. */
const usesOnly = ({ functions }: HistoryFacts, ...allowed: readonly string[]): boolean =>
  [...functions].every((name) => allowed.includes(name));

const isReadOfValue = ({ function: name, outcome, output }: Operation): boolean =>
  name === "get" && outcome === "ok" && output !== null;
const readsOf = ({ samples }: HistoryFacts): readonly Operation[] => samples.filter(isReadOfValue);

const looksLikeTransaction = ({ function: name, key, input, output }: Operation): boolean =>
  name === "txn" || isTransaction(input) || isTransaction(output) || (key !== null && isMicroOperation(key));

function detectTransactions({ samples, history }: HistoryFacts): ObjectKind | null {
  // The few samples can quickly show that no model of transactions fits. To be sure that one does, all operations are
  // checked.
  if (transactionModelOf(samples) !== null) {
    const model = transactionModelOf([...history.where((index) => history.outcome(index) !== "fail")]);
    if (model !== null) {
      const choice = { model, when: "this is so" };
      return { ...needsChoice("the operations are transactions", undefined, choice), keyedOrNot: true };
    }
  }

  const example = samples.find(looksLikeTransaction);
  const found = "the operations are transactions, but not all are those of list-append or rw-register";
  return example === undefined ? null : { ...noModel(found, example), keyedOrNot: true };
}

function detectBank({ samples }: HistoryFacts): ObjectKind | null {
  const example = samples.find(({ function: name }) => name === "transfer");
  if (example === undefined) return null;

  const choices = [
    { model: "bank", when: "no balance may be negative" },
    { model: "bank-with-overdraft", when: "a balance may be negative" },
  ];
  return { ...needsChoice("the operations are transfers between accounts", example, ...choices), keyedOrNot: true };
}

/**
 * Detects Minos' own workloads for systems that have sets, counters, leases or buckets built in. No other workload uses these
 * names of functions, so the result is certain.
 */
function detectNativeObject({ functions }: HistoryFacts): ObjectKind | null {
  if (functions.has("set-add")) return certainly("the operations are those of a set", "native-set");
  if (functions.has("counter-add")) return certainly("the operations are those of a counter", "native-counter");
  if (functions.has("lease-acquire")) return certainly("the operations are those of leases", "lease");
  if (functions.has("bucket-put")) return certainly("the operations are those of buckets", "lifecycle");
  return null;
}

/** Detects watches, the workloads of Maelstrom, and their counterparts in Jepsen. */
function detectMessaging(facts: HistoryFacts): ObjectKind | null {
  const { samples, functions } = facts;
  const [example] = samples;
  if (example === undefined) return null;

  if (usesOnly(facts, "generate")) return certainly("the operations generate ids", "unique-ids");
  if (functions.has("put-entry") || functions.has("change-entries"))
    return certainly("the operations change and watch entries", "watch");
  if (usesOnly(facts, "echo")) return certainly("the operations are echoes", "echo");
  if (functions.has("broadcast") && usesOnly(facts, "broadcast", "get"))
    return needsChoice("the operations broadcast messages", example, eventualSet);

  const logOperation = samples.find(({ function: name }) => ["send", "poll", "subscribe", "assign"].includes(name));
  if (logOperation === undefined) return null;
  const log = { model: "offset-log", when: "each key is a log" };
  return { ...needsChoice("the operations send and poll messages", logOperation, log), keyedOrNot: true };
}

function detectQueueOrLock(facts: HistoryFacts): ObjectKind | null {
  const [example] = facts.samples;
  if (example === undefined) return null;

  if (usesOnly(facts, "enqueue", "dequeue", "drain", "is-empty")) {
    return needsChoice(
      "the operations are those of a queue",
      example,
      { model: "unordered-queue", when: "elements may come out in any order" },
      { model: "queue", when: "the oldest element comes out first" },
      { model: "at-least-once-queue", when: "an element may come out more than once" },
      { model: "total-queue", when: "the test drained the queue, and Jepsen's total-queue is the promise" },
    );
  }

  if (!usesOnly(facts, "acquire", "release")) return null;
  const mutex = { model: "mutex", when: "one process at a time may hold it, and none twice" };
  return needsChoice("the operations are those of a lock or a semaphore", example, mutex);
}

const set: ModelChoice = { model: "set", when: "each read returns all that was added before it" };
const counter: ModelChoice = { model: "counter", when: "each read returns the sum of all that was added before it" };

const eventualSet: ModelChoice = { model: "eventual-set", when: "only the final reads must show all elements" };
const setFull: ModelChoice = { model: "set-full", when: "reads may be stale, but no element may vanish for good" };
const eventualCounter: ModelChoice = { model: "eventual-counter", when: "only the final reads must show the sum" };

/** Both sets and counters have `add`. Their reads tell them apart: a collection of elements, or one number. */
function detectSetOrCounter(facts: HistoryFacts): ObjectKind | null {
  const { functions, samples } = facts;
  if (!["add", "remove", "contains"].some((name) => functions.has(name))) return null;
  if (!usesOnly(facts, "add", "remove", "contains", "get")) return null;

  const reads = readsOf(facts);
  const [example] = reads;
  if (example === undefined)
    return needsChoice("the operations are those of a set or a counter", samples[0], set, counter);

  const added = samples.filter(({ function: name }) => name !== "get").map(({ input }) => input);
  const outputs = reads.map(({ output }) => output);
  if (areReadsOfSet(outputs, added))
    return needsChoice("the operations are those of a set", example, set, eventualSet, setFull);

  const hasOnlyIntegers = [...outputs, ...added].every((value) => Number.isSafeInteger(value));
  if (hasOnlyIntegers) return needsChoice("the operations are those of a counter", example, counter, eventualCounter);
  return noModel("the reads return something other than what was added", example);
}

/**
 * Whether all reads return collections, and at least one may hold the added elements. One is enough, because a wrong
 * element in another read is a violation, and no reason to doubt the model.
 */
function areReadsOfSet(outputs: readonly JsonValue[], added: readonly JsonValue[]): boolean {
  const addedShapes = shapesOf(added);
  const mayBeAdded = (item: JsonValue): boolean => addedShapes.size === 0 || addedShapes.has(shapeOf(item) ?? "");

  // An EDN set is stored as its text, without parsed elements, so it counts as an empty list here.
  const collections = outputs.map((output) => listOf(output) ?? (shapeOf(output) === "sets" ? [] : null));
  if (collections.includes(null)) return false;
  return collections.some((items) => items?.length === 0 || items?.some(mayBeAdded));
}

/** Whether every read returns a set, or a list of distinct values that are shaped like the written ones. */
function returnSetsOfWritten(reads: Iterable<Operation>, written: readonly JsonValue[]): boolean {
  const writtenShapes = shapesOf(written);
  const returnsSomethingElse = ({ output }: Operation): boolean => {
    const items = listOf(output);
    if (items === null) return shapeOf(output) !== "sets";

    const hasDuplicates = new Set(items.map((item) => JSON.stringify(item))).size < items.length;
    return hasDuplicates || items.some((item) => !writtenShapes.has(shapeOf(item) ?? ""));
  };
  return !some(reads, returnsSomethingElse);
}

/** Detects values that grow by `append`. Minos has a model for texts, and none for lists outside of transactions. */
function detectAppends(facts: HistoryFacts): ObjectKind | null {
  const { samples, functions } = facts;
  // A read that returns the empty text also suggests a value that grows by `append`, because a register that was never
  // written would return nil.
  const mayAppend = functions.has("append") || readsOf(facts).some(({ output }) => output === "");
  if (!mayAppend || !usesOnly(facts, "get", "put", "append")) return null;

  const shapes = shapesOf(samples.flatMap(({ input, output }) => [input, output]));
  if ([...shapes].every((shape) => shape === "texts")) return certainly("the operations append to texts", "kv-append");

  const example = samples.find(({ function: name }) => name === "append");
  return noModel("the operations append to lists", example);
}

/** Detects registers, whose reads return values that are shaped like the written ones. */
function detectRegisters(facts: HistoryFacts): ObjectKind | null {
  const { history, samples, functions, initial } = facts;
  if (!usesOnly(facts, "get", "put", "cas", "delete")) return null;

  const reads = readsOf(facts);
  const [example] = reads;
  const readShapes = shapesOf(reads.map(({ output }) => output));
  const written = [initial, ...samples.flatMap(({ function: name, input }) => valuesWrittenBy(name, input))];
  const writtenShapes = shapesOf(written);
  const hasWrites = writtenShapes.size > 0;

  const readsFitWrites = hasWrites ? shapesOverlap(readShapes, writtenShapes) : ![...readShapes].some(isCompound);
  if (example === undefined || readsFitWrites) {
    return functions.has("delete")
      ? certainly("the operations are those of a store", "kv")
      : certainly("the operations are those of a register", "cas-register");
  }

  // Some tests record the adds of a set as writes. Their reads then return collections of the written values.
  if (hasWrites) {
    const found = `the reads return ${joinShapes(readShapes)}, but ${joinShapes(writtenShapes)} are written`;
    const isSet = returnSetsOfWritten(filter(history, isReadOfValue), written);
    return isSet ? needsChoice(found, example, set) : noModel(found, example);
  }

  // Nothing is written. If all reads agree, they may show the initial value.
  const found = `the reads return ${joinShapes(readShapes)} that no operation wrote`;
  const firstOutput = JSON.stringify(example.output);
  const readsDiffer = some(history, (read) => isReadOfValue(read) && JSON.stringify(read.output) !== firstOutput);
  if (readsDiffer) return noModel(found, example);

  const register = { model: "cas-register", when: "a register held this from the start", initial: example.output };
  return needsChoice(found, example, register);
}
