// Detects which kind of object a history records, because a wrong model gives wrong verdicts.
import { some, filter, transactionModelOf, type History, type JsonValue, type Operation } from "../../history/index.js";
import {
  isCompound,
  isPart,
  isTransaction,
  listOf,
  mayMeet,
  samplesOf,
  shapeOf,
  shapesOf,
  writtenBy,
} from "./shapes.js";

/** A candidate model, and when it applies. */
export interface ModelChoice {
  readonly model: string;
  /** A condition that follows the word "if". */
  readonly when: string;
  /** The initial value, if the choice depends on it. */
  readonly initial?: JsonValue;
}

export interface ObjectKind {
  /** The finding, as a sentence without a full stop. */
  readonly found: string;
  /** An operation that shows it. */
  readonly example: Operation | null;
  /** The model, if exactly one certainly fits. */
  readonly model: string | null;
  /** Candidate models; empty if Minos has none. */
  readonly choices: readonly ModelChoice[];
  /** The finding holds whether or not the history has keys. */
  readonly keyedOrNot: boolean;
}

interface HistoryFacts {
  readonly history: History;
  /** One of each kind: see `samplesOf`. Excludes failed operations. */
  readonly operations: readonly Operation[];
  readonly names: ReadonlySet<string>;
  readonly initial: JsonValue;
}

/** Detects the kind of object from all operations that may have happened. */
export function objectKind(history: History, initial: JsonValue): ObjectKind {
  const operations = samplesOf(history).filter(({ outcome }) => outcome !== "fail");
  const facts = { history, operations, names: new Set(operations.map(({ function: name }) => name)), initial };
  for (const detect of [messages, transactions, bank, nativeObjects, queueOrLock, addedTo, strings, registers]) {
    const kind = detect(facts);
    if (kind !== null) return kind;
  }
  const names = [...facts.names].map(nameInFile).sort().join(", ");
  const found = `no object that Minos knows has the functions ${names} (--function NAME=read renames one, and --function NAME=ignored leaves one out)`;
  return { ...unjudged(found, operations[0]), keyedOrNot: true };
}

/** Says so if no element that a set or a queue returns is shaped like a written one. Else null. */
export function elementsInOtherShape(history: History, initial: JsonValue): string | null {
  const adding = ["add", "set-add", "broadcast", "enqueue"];
  if (!adding.some((name) => history.hasFunction(name))) return null;
  const operations = samplesOf(history);
  const adds = operations.filter(({ function: name }) => adding.includes(name));
  const written = shapesOf([...(listOf(initial) ?? []), ...adds.map(({ input }) => input)]);
  const returned = shapesOf(
    operations.flatMap(({ function: name, output }) =>
      name === "dequeue" ? [output] : name.endsWith("get") ? (listOf(output) ?? []) : [],
    ),
  );
  if (written.size === 0 || returned.size === 0 || mayMeet(returned, written)) return null;
  return `the answers hold ${[...returned].join(" and ")}, but ${[...written].join(" and ")} are written`;
}

/** Translates our name of a function to Jepsen's. */
export function nameInFile(name: string): string {
  return name === "get" ? "read" : name === "put" ? "write" : name;
}

const unjudged = (found: string, example: Operation | undefined): ObjectKind => ({
  found,
  example: example ?? null,
  model: null,
  choices: [],
  keyedOrNot: false,
});
const open = (found: string, example: Operation | undefined, ...choices: readonly ModelChoice[]): ObjectKind => ({
  ...unjudged(found, example),
  choices,
});
const certain = (found: string, model: string): ObjectKind => ({ ...unjudged(found, undefined), model });

const within = ({ names }: HistoryFacts, ...known: readonly string[]): boolean =>
  [...names].every((name) => known.includes(name));

const isRead = ({ function: name, outcome, output }: Operation): boolean =>
  name === "get" && outcome === "ok" && output !== null;
const readsOf = ({ operations }: HistoryFacts): readonly Operation[] => operations.filter(isRead);

const hasSteps = ({ function: name, key, input, output }: Operation): boolean =>
  name === "txn" || isTransaction(input) || isTransaction(output) || (key !== null && isPart(key));

function transactions({ operations, history }: HistoryFacts): ObjectKind | null {
  const isAll = transactionModelOf(operations) !== null;
  const model = isAll ? transactionModelOf([...history.where((at) => history.outcome(at) !== "fail")]) : null;
  if (model !== null)
    return { ...open("the operations are transactions", undefined, { model, when: "this is so" }), keyedOrNot: true };
  const example = operations.find(hasSteps);
  const found = "the operations are transactions, but not all are those of list-append or rw-register";
  return example === undefined ? null : { ...unjudged(found, example), keyedOrNot: true };
}

function bank({ operations }: HistoryFacts): ObjectKind | null {
  const example = operations.find(({ function: name }) => name === "transfer");
  if (example === undefined) return null;
  const choices = [
    { model: "bank", when: "no balance may be negative" },
    { model: "bank-with-overdraft", when: "a balance may be negative" },
  ];
  return { ...open("the operations are transfers between accounts", example, ...choices), keyedOrNot: true };
}

/** Only the native forms of Minos' workloads have these functions. */
function nativeObjects({ names }: HistoryFacts): ObjectKind | null {
  if (names.has("set-add")) return certain("the operations are those of a set", "native-set");
  if (names.has("counter-add")) return certain("the operations are those of a counter", "native-counter");
  return names.has("lease-acquire") ? certain("the operations are those of leases", "lease") : null;
}

/** Watches, the workloads of Maelstrom, and their counterparts in Jepsen. */
function messages(facts: HistoryFacts): ObjectKind | null {
  const [example] = facts.operations;
  if (example === undefined) return null;
  if (within(facts, "generate")) return certain("the operations generate ids", "unique-ids");
  if (facts.names.has("put-entry") || facts.names.has("change-entries"))
    return certain("the operations change and watch entries", "watch");
  if (within(facts, "echo")) return certain("the operations are echoes", "echo");
  if (facts.names.has("broadcast") && within(facts, "broadcast", "get"))
    return open("the operations broadcast messages", example, eventualSet);
  const ofLog = facts.operations.find(({ function: name }) => ["send", "poll", "subscribe", "assign"].includes(name));
  if (ofLog === undefined) return null;
  const log = { model: "offset-log", when: "each key is a log" };
  return { ...open("the operations send and poll messages", ofLog, log), keyedOrNot: true };
}

function queueOrLock(facts: HistoryFacts): ObjectKind | null {
  const [example] = facts.operations;
  if (example === undefined) return null;
  if (within(facts, "enqueue", "dequeue", "drain", "is-empty"))
    return open(
      "the operations are those of a queue",
      example,
      { model: "unordered-queue", when: "elements may come out in any order" },
      { model: "queue", when: "the oldest element comes out first" },
      { model: "at-least-once-queue", when: "an element may come out more than once" },
      { model: "total-queue", when: "the test drained the queue, and Jepsen's total-queue is the promise" },
    );
  if (!within(facts, "acquire", "release")) return null;
  const when = "one process at a time may hold it, and none twice";
  return open("the operations are those of a lock or a semaphore", example, { model: "mutex", when });
}

const set: ModelChoice = { model: "set", when: "each read returns all that was added before it" };
const counter: ModelChoice = { model: "counter", when: "each read returns the sum of all that was added before it" };

const eventualSet: ModelChoice = { model: "eventual-set", when: "only the final reads must show all elements" };
const setFull: ModelChoice = { model: "set-full", when: "reads may be stale, but no element may vanish for good" };
const eventualCounter: ModelChoice = { model: "eventual-counter", when: "only the final reads must show the sum" };

/** Both sets and counters have `add`. Their reads distinguish them. */
function addedTo(facts: HistoryFacts): ObjectKind | null {
  const { names, operations } = facts;
  if (!["add", "remove", "contains"].some((name) => names.has(name))) return null;
  if (!within(facts, "add", "remove", "contains", "get")) return null;
  const reads = readsOf(facts);
  const [example] = reads;
  if (example === undefined) return open("the operations are those of a set or a counter", operations[0], set, counter);
  const added = operations.flatMap(({ function: name, input }) => (name === "get" ? [] : [input]));
  // A wrong element in some read is a violation, and no reason to doubt the model.
  const shapes = shapesOf(added);
  const isAdded = (item: JsonValue): boolean => shapes.size === 0 || shapes.has(shapeOf(item) ?? "");
  const lists = reads.map(({ output }) => listOf(output) ?? (shapeOf(output) === "sets" ? [] : null));
  const isSet = !lists.includes(null) && lists.some((items) => items?.length === 0 || items?.some(isAdded));
  if (isSet) return open("the operations are those of a set", example, set, eventualSet, setFull);
  const numbers = [...reads.map(({ output }) => output), ...added].every((value) => Number.isSafeInteger(value));
  if (numbers) return open("the operations are those of a counter", example, counter, eventualCounter);
  return unjudged("the reads return something else than what was added", example);
}

/** Whether every read returns a set, or a list of distinct values shaped like written ones. */
function showParts(reads: Iterable<Operation>, written: readonly JsonValue[]): boolean {
  const shapes = shapesOf(written);
  return !some(reads, ({ output }) => {
    const items = listOf(output);
    if (items === null) return shapeOf(output) !== "sets";
    const distinct = new Set(items.map((item) => JSON.stringify(item)));
    return distinct.size < items.length || items.some((item) => !shapes.has(shapeOf(item) ?? ""));
  });
}

function strings(facts: HistoryFacts): ObjectKind | null {
  const values = facts.operations.flatMap(({ input, output }) => [input, output]);
  // An empty string suggests an initial value, because an absent register reads as nil.
  const grows = facts.names.has("append") || readsOf(facts).some(({ output }) => output === "");
  if (!grows || !within(facts, "get", "put", "append")) return null;
  if ([...shapesOf(values)].every((shape) => shape === "texts"))
    return certain("the operations append to texts", "kv-append");
  return unjudged(
    "the operations append to lists",
    facts.operations.find(({ function: name }) => name === "append"),
  );
}

function registers(facts: HistoryFacts): ObjectKind | null {
  if (!within(facts, "get", "put", "cas", "delete")) return null;
  const reads = readsOf(facts);
  const read = shapesOf(reads.map(({ output }) => output));
  const written = [facts.initial, ...facts.operations.flatMap(({ function: name, input }) => writtenBy(name, input))];
  const shapes = shapesOf(written);
  const [example] = reads;
  const fits = shapes.size === 0 ? ![...read].some(isCompound) : mayMeet(read, shapes);
  if (example === undefined || fits)
    return facts.names.has("delete")
      ? certain("the operations are those of a store", "kv")
      : certain("the operations are those of a register", "cas-register");
  const found = `the reads return ${[...read].join(" and ")}`;
  if (shapes.size > 0) {
    const both = `${found}, but ${[...shapes].join(" and ")} are written`;
    return showParts(filter(facts.history, isRead), written) ? open(both, example, set) : unjudged(both, example);
  }
  const unwritten = `${found} that no operation wrote`;
  const first = JSON.stringify(example.output);
  if (some(facts.history, (one) => isRead(one) && JSON.stringify(one.output) !== first))
    return unjudged(unwritten, example);
  const when = "a register held this from the start";
  return open(unwritten, example, { model: "cas-register", when, initial: example.output });
}
