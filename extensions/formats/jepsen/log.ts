// Reads histories of Kafka-style logs. (For the file jepsen.log, see columns.ts.)
//
// Jepsen's tests of Kafka and Maelstrom's workload write sends and polls as the steps of transactions:
//
//   [[:send "k" 7] [:poll]]     completes as     [[:send "k" [12 7]] [:poll {"k" [[11 6] [12 7]]}]]
//
// This file turns them into operations of the model `offset-log`, where each key is a log of `[offset value]` messages.
// A poll does not say at which offset it began. So the reader follows each consumer through its polls, assignments and
// crashes, and records for each poll where it had to begin.
import {
  ednToJson,
  isLogPairs,
  isSameJson,
  logTransaction,
  MalformedHistory,
  printEdn,
  type Edn,
  type JsonValue,
  type LogAnswer,
  type LogBatch,
  type LogStep,
  type Mutable,
  type PackedValues,
} from "../../../history/index.js";
import type { Entries } from "./entries.js";
import { fieldIn, itemsIn, nameIn, pairOf, excerptOf, untag, type Entry } from "./entry.js";

/**
 * The range of offsets within which a consumer's next poll of a key begins. The range is wider than one offset after a
 * transaction that did not commit: the abort itself does not move the consumer back, but its client may do so.
 */
interface Position {
  readonly min: number;
  readonly max: number;
  /** The file does not say whether the consumer went back to the beginning. */
  readonly isUnclear?: boolean;
}

/** What the reader knows of one client's consumer. */
interface Consumer {
  /** By key: where its next poll begins. A key is missing if that is not known. */
  readonly positions: Map<string, Position>;
  /** Whether the consumer has subscribed, and so gets its keys from a consumer group. */
  readonly isMember: boolean;
  /** The `LogAnswer.finalKeys` of its next poll, or null if that is no final poll. */
  finalKeys: readonly string[] | null;
}

/** The functions that neither send nor poll, but may change what a consumer reads. They do not become operations. */
const consumerFunctions: ReadonlySet<string> = new Set(["assign", "subscribe", "crash", "debug-topic-partitions"]);

/** The text of a key. */
const nameOf = (key: Edn): string => (key.kind === "string" ? key.value : printEdn(key));
/** The items of a vector, a list or a set. Any other form has none. */
const listIn = (form: Edn | null | undefined) => itemsIn(form ?? null, "vector", "list", "set") ?? [];
/** The action of a step, such as "send" or "poll". */
const kindOf = (step: Edn | undefined): string | null => nameIn(listIn(step)[0] ?? null);
/** Whether the value of an entry is a list of sends and polls, or the empty list of a transaction. */
const hasSteps = ({ function: name, value }: Entry): boolean =>
  ["send", "poll"].includes(kindOf(listIn(value)[0]) ?? "") || (name === "txn" && excerptOf(value) === "[]");
/** Whether a poll has its answer, unlike `[:poll]` and `[:poll nil]`. */
const isAnswered = (step: Edn | undefined): boolean => (listIn(step)[1]?.kind ?? "nil") !== "nil";
const newConsumer = (isMember = false): Consumer => ({ positions: new Map(), isMember, finalKeys: null });

/**
 * Returns the entries as operations of logs, and packs their inputs and outputs into `values`. `entries` must not be
 * used afterwards. `hasFields` is true for EDN and JSON, whose events have further fields that record seeks and
 * rebalances. It is false for the text formats, which record neither. Throws MalformedHistory.
 */
export function asLog(entries: Entries, hasFields: boolean, values: PackedValues): Entries {
  const stepsAt = (index: number) => listIn(entries.at(index).value);
  const sends = (index: number) =>
    entries.shape(index).type === "invoke" && stepsAt(index).some((step) => kindOf(step) === "send");
  // The index of the last call with a send, or -1. Only the polls after it can be final ones.
  let lastSend = entries.length - 1;
  while (lastSend >= 0 && !sends(lastSend)) lastSend--;

  // Some clients record the answers of polls even in failed transactions. If this file has such an answer, then a poll
  // without an answer in a failed transaction never ran, and so took no messages.
  const keepsAnswers = entries.some(
    ({ type }) => type === "fail",
    (index) => stepsAt(index).some((step) => kindOf(step) === "poll" && isAnswered(step)),
  );

  // In a test with transactions, even a single poll is one, and its commit may fail after it has taken messages.
  // In any other test, a poll that failed did not happen.
  const hasTransactions = entries.some((shape) => shape.function === "txn");
  const listsAllPolls = ({ type, function: name }: Entry): boolean =>
    type === "fail" && (keepsAnswers || (name === "poll" && !hasTransactions));

  const consumers = new Map<number, Consumer>();
  /** By process: its open call, which either changes the consumer (`move`) or has steps. */
  const calls = new Map<number, { readonly move?: Entry; readonly steps?: readonly LogStep[] }>();
  // The first `count` items of `kept` are the indices of the entries that stay in the history.
  const kept = new Int32Array(entries.length);
  let count = 0;
  // By entry: its input or output, packed into one integer by `values`. The entry gets this as `Entry.steps`.
  const packed = new Int32Array(entries.length);
  entries.columns.steps = packed;
  for (let index = 0; index < entries.length; index++) {
    const entry = entries.at(index);
    const { process, type } = entry;
    if (process === null || !consumerFunctions.has(entry.function)) kept[count++] = index;
    if (process === null) continue;

    const call = calls.get(process);
    const consumer = consumers.get(process) ?? newConsumer();
    consumers.set(process, consumer);
    calls.set(process, {});
    if (consumerFunctions.has(entry.function)) {
      if (type === "invoke") calls.set(process, { move: entry });
      else consumers.set(process, consumerAfter(consumer, call?.move ?? entry, entry, hasFields, index > lastSend));
    } else if (type === "invoke" && hasSteps(entry)) {
      const steps = listIn(entry.value).map((step) => stepOf(step, entry));
      calls.set(process, { steps });
      packed[index] = values.pack(steps);
    } else if (type !== "invoke" && call?.steps !== undefined)
      packed[index] = values.pack(answerOf(call.steps, entry, consumer, hasFields, listsAllPolls(entry)));
  }

  return entries.pick(kept.subarray(0, count), true).withEdit((entry) => {
    if (entry.steps === null) return;
    entry.function = logTransaction;
    entry.value = null;
    // This error says that a consumer could not commit its offsets. It has still got its messages, so the operation
    // stays ok, and the error is dropped.
    if (entry.type === "ok" && entry.error?.startsWith("[:consumer-commit") === true) entry.error = null;
  });
}

/**
 * The state of a consumer after an assign, a subscribe or a crash. The consumer keeps the positions of the keys that it
 * still reads, unless it goes back to their beginning (a seek). `call` and `end` are the operation's call and
 * completion. `isAfterLastSend` says that no send is called after the operation, so that the polls that follow may be
 * final ones.
 */
function consumerAfter(
  consumer: Consumer,
  call: Entry,
  end: Entry,
  hasFields: boolean,
  isAfterLastSend: boolean,
): Consumer {
  const { function: name, type } = end;
  if (name === "debug-topic-partitions" || type === "fail") return consumer;
  const isMember = name === "subscribe";
  if (name === "crash" || type !== "ok") return newConsumer(isMember || consumer.isMember);
  const keys = listIn(call.value).map(nameOf);
  const seeks = [call, end].some((entry) => excerptOf(fieldIn(entry, "seek-to-beginning?")) === "true");

  const positions = new Map<string, Position>();
  for (const key of keys) {
    // A consumer that leaves its group loses the positions that it had there.
    const kept = consumer.isMember && !isMember ? undefined : consumer.positions.get(key);
    // In a text format, an assign may have included a seek that the file does not show.
    const maySeek = !hasFields && !isMember;
    // After the last send, such an assign of a key without a known position is taken to start at the beginning.
    const position = seeks || (isAfterLastSend && maySeek && kept === undefined) ? { min: 0, max: 0 } : kept;
    if (position !== undefined) positions.set(key, { ...position, isUnclear: maySeek });
  }

  const isFinal = (seeks || !hasFields) && !isMember && isAfterLastSend && keys.length > 0;
  return { positions, isMember, finalKeys: isFinal ? keys : null };
}

function stepOf(step: Edn, { place }: Entry): LogStep {
  if (kindOf(step) === "poll") return ["poll"];
  const { 1: key, 2: value } = listIn(step);
  if (kindOf(step) === "send" && key !== undefined && value !== undefined)
    return ["send", nameOf(key), ednToJson(value)];
  throw new MalformedHistory(`a step must be [:send key value] or [:poll], found ${excerptOf(step)}`, place);
}

/**
 * The output of an operation, from the steps of its call and from its completion `end`. Also advances the consumer.
 * `listsAllPolls` says that a poll without an answer did not run. `hasFields` is as for `asLog`.
 */
function answerOf(
  called: readonly LogStep[],
  end: Entry,
  consumer: Consumer,
  hasFields: boolean,
  listsAllPolls: boolean,
): LogAnswer {
  const steps = hasSteps(end) ? listIn(end.value) : [];
  if (steps.length > called.length || (end.type === "ok" && steps.length < called.length)) throw stepsDiffer(end);

  const offsets: (number | null)[] = [];
  // By key: the messages that each poll of this operation got.
  let polled: Map<string, LogBatch["pairs"][]> | undefined;
  let isPartial = false;
  for (let index = 0; index < called.length; index++) {
    const call = called[index] as LogStep;
    const step = steps[index];
    if (step !== undefined && kindOf(step) !== call[0]) throw stepsDiffer(end);
    if (call[0] === "send") offsets.push(step === undefined ? null : offsetOf(step, call[1], call[2], end));
    else if (step === undefined || !isAnswered(step)) isPartial ||= !listsAllPolls;
    else {
      for (const [key, pairs] of polledIn(step, end)) {
        if (pairs.length === 0) continue;
        polled ??= new Map();
        polled.set(key, [...(polled.get(key) ?? []), pairs]);
      }
    }
  }

  const batches = polled || end.fields.length > 0 ? batchesOf(polled ?? new Map(), end, consumer, hasFields) : [];
  // Only an operation with a poll, and whose messages are all known, can be a final poll.
  const finalKeys = isPartial || offsets.length === called.length ? null : consumer.finalKeys;
  // After a poll whose messages the file lacks, the consumer may stand anywhere, so its positions are forgotten.
  if (isPartial) {
    consumer.positions.clear();
    consumer.finalKeys = null;
  } else if (finalKeys !== null) consumer.finalKeys = [];

  const answer: Mutable<LogAnswer> = { offsets, batches };
  if (consumer.isMember) answer.isMember = true;
  if (isPartial) answer.isPartial = true;
  return finalKeys === null ? answer : { ...answer, finalKeys, isAfterSeek: hasFields };
}

const stepsDiffer = ({ place }: Entry) =>
  new MalformedHistory("this completion has other steps than its call: repeat each step, with its answer", place);

/**
 * The offset that a send has got, or null if it is not known. A send answers `[offset value]`, or repeats its value.
 */
function offsetOf(step: Edn, key: string, value: JsonValue, end: Entry): number | null {
  const { 1: name, 2: answer = null } = listIn(step);
  const repeats = (form: Edn | null): boolean => form !== null && isSameJson(ednToJson(form), value);
  // `form` is the offset, if the answer has one, and `sent` is the value that the answer repeats.
  const { 0: form = null, 1: sent = null } = repeats(answer) ? [null, answer] : (pairOf(answer) ?? []);
  if (name === undefined || nameOf(name) !== key || !repeats(sent)) throw stepsDiffer(end);
  const offset = form === null ? null : ednToJson(form);
  if (offset !== null && !Number.isSafeInteger(offset))
    throw new MalformedHistory(`an offset must be a whole number or nil, found ${excerptOf(form)}`, end.place);
  // Kafka's clients say -1 if they do not know the offset.
  return typeof offset === "number" && offset >= 0 ? offset : null;
}

/** The messages that a poll shows of each key. */
function polledIn(step: Edn, { place }: Entry): readonly (readonly [string, LogBatch["pairs"]])[] {
  const map = untag(listIn(step)[1] ?? step);
  const malformed = () =>
    new MalformedHistory(`a poll answers a map from keys to lists of [offset value], found ${excerptOf(map)}`, place);
  if (map.kind !== "map") throw malformed();
  return map.entries.map(([key, list]) => {
    const pairs = ednToJson(list) ?? [];
    if (!isLogPairs(pairs)) throw malformed();
    return [nameOf(key), pairs] as const;
  });
}

/** The keys that a consumer group has moved, from one item of an event's `:rebalance-log`. */
function keysOfRebalance(form: Edn): readonly string[] {
  const event = untag(form);
  return event.kind === "map" ? listIn(event.entries.find(([name]) => nameIn(name) === "keys")?.[1]).map(nameOf) : [];
}

/**
 * Makes the batches of an operation, and advances the consumer's positions. `polled` has, by key, the messages of each
 * poll. The polls of one transaction continue each other, so they are joined into one batch. They stay separate batches
 * if a rebalance has moved the key to another member of the group, or if the consumer is in a group and the format does
 * not record rebalances.
 */
function batchesOf(
  polled: ReadonlyMap<string, readonly LogBatch["pairs"][]>,
  end: Entry,
  { positions, isMember }: Consumer,
  hasFields: boolean,
): readonly LogBatch[] {
  const rebalanced = end.fields.length === 0 ? [] : listIn(fieldIn(end, "rebalance-log")).flatMap(keysOfRebalance);
  const batches: LogBatch[] = [];
  for (const [key, parts] of polled) {
    const isMoved = rebalanced.includes(key);
    // Each run of messages becomes one batch.
    const runs = parts.length === 1 || isMoved || (isMember && !hasFields) ? parts : [parts.flat()];
    // The consumer's position before the whole operation. `old` below is its position before one run.
    const before = positions.get(key);
    const ofKey = runs.map((pairs, index): LogBatch => {
      const firstOffset = pairs[0]?.[0] ?? 0;
      const nextOffset = (pairs.at(-1)?.[0] ?? 0) + 1;
      // Move the consumer behind these messages. Unless the transaction committed, its client may go back to where the
      // transaction began, so the position becomes a range.
      const old = positions.get(key);
      const min = end.type === "ok" ? nextOffset : Math.min(before?.min ?? firstOffset, firstOffset);
      positions.set(key, { min, max: end.type === "ok" ? nextOffset : Math.max(old?.max ?? nextOffset, nextOffset) });

      if (old === undefined) return { key, from: null, pairs };
      // The offset at which the consumer stood before this run.
      const position = index === 0 ? old.min : (runs[index - 1]?.at(-1)?.[0] ?? 0) + 1;
      if (old.isUnclear === true || (index > 0 && !isMoved))
        return { key, from: null, pairs, position, isUnclear: true };
      // A group may move its consumer at any time. Any other consumer must begin within its range, and `from` is the
      // offset of that range that is nearest to the first message.
      const from = isMember || isMoved ? null : Math.min(Math.max(firstOffset, old.min), old.max);
      return from === position ? { key, from, pairs } : { key, from, pairs, position };
    });
    batches.push(...ofKey);
  }
  if (!isMember) for (const key of rebalanced) positions.delete(key);
  return batches;
}
