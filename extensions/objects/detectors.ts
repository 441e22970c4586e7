// Recognises the histories of ids, banks, queues, locks, sets and counters in files that state no model.
import type { JsonValue } from "../../history/index.js";
import {
  certainly,
  listOf,
  needsChoice,
  noModel,
  readsOf,
  shapeOf,
  shapesOf,
  usesOnly,
  type Detector,
  type HistoryFacts,
  type ModelChoice,
  type ObjectKind,
} from "../../plan/index.js";

function detectIds(facts: HistoryFacts): ObjectKind | null {
  const generatesIds = facts.samples.length > 0 && usesOnly(facts, "generate");
  return generatesIds ? certainly("the operations generate ids", "unique-ids") : null;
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

export const detectors: readonly Detector[] = [
  { place: 10, detect: detectIds },
  { place: 70, detect: detectBank },
  { place: 80, detect: detectNativeObject },
  { place: 90, detect: detectQueueOrLock },
  { place: 100, detect: detectSetOrCounter },
];
