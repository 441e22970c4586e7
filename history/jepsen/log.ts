// Jepsen's tests of Kafka and Maelstrom's workload write sends and polls as steps of transactions. This
// turns them into operations of the model `offset-log`. A poll names no offset, so this follows each
// consumer, and adds where the poll had to begin.
import { same } from "../canonical.js";
import type { Edn } from "../edn/cells.js";
import { ednToJson, printEdn } from "../edn/values.js";
import { MalformedHistory } from "../malformed.js";
import type { JsonValue } from "../operation.js";
import type { Open } from "../table/history.js";
import type { PackedValues } from "../table/packed-values.js";
import type { Entries } from "./entries.js";
import { fieldIn, itemsIn, nameIn, pairOf, short, untag, type Entry } from "./entry.js";

/** Its input is a list of `LogStep`. Its output is a `LogAnswer`, whatever its outcome. */
export const logTransaction = "log-transaction";

export type LogStep = readonly ["send", key: string, value: JsonValue] | readonly ["poll"];

/** What the polls of one operation got from one log. */
export type LogBatch = {
  readonly key: JsonValue;
  /** Null if the poll may begin anywhere. */
  readonly from: number | null;
  readonly pairs: readonly (readonly [offset: number, value: JsonValue])[];
  /** Where the consumer was, if Kafka lets it go on elsewhere. */
  readonly position?: number;
  /** The file does not say whether the consumer could go on elsewhere. */
  readonly isUnclear?: true;
};

export type LogAnswer = {
  /** One for each send. Null if the client did not learn it. */
  readonly offsets: readonly (number | null)[];
  readonly batches: readonly LogBatch[];
  /** Its consumer is a member of a group, which hands its keys over at any time. */
  readonly isMember?: true;
  /** A poll may have taken messages that the file does not list. */
  readonly isPartial?: true;
  /** It is a final poll. The first one of a consumer lists the keys, and the others have an empty list. */
  readonly finalKeys?: readonly string[];
  /** False if the format does not say whether the consumer of a final poll went back to the beginning. */
  readonly isAfterSeek?: boolean;
};

/** An abort does not move a consumer back, but its client may. So its next poll begins within a range. */
interface Position {
  readonly min: number;
  readonly max: number;
  readonly isUnclear?: boolean;
}

interface Consumer {
  readonly positions: Map<string, Position>;
  readonly isMember: boolean;
  finalKeys: readonly string[] | null;
}

const moves: ReadonlySet<string> = new Set(["assign", "subscribe", "crash", "debug-topic-partitions"]);
const nameOf = (key: Edn): string => (key.kind === "string" ? key.value : printEdn(key));
const listIn = (form: Edn | null | undefined) => itemsIn(form ?? null, "vector", "list", "set") ?? [];
const kindOf = (step: Edn | undefined): string | null => nameIn(listIn(step)[0] ?? null);
const hasSteps = ({ function: name, value }: Entry): boolean =>
  ["send", "poll"].includes(kindOf(listIn(value)[0]) ?? "") || (name === "txn" && short(value) === "[]");
const isAnswered = (step: Edn | undefined): boolean => (listIn(step)[1]?.kind ?? "nil") !== "nil";
const newConsumer = (isMember = false): Consumer => ({ positions: new Map(), isMember, finalKeys: null });

/**
 * It uses up `entries`, and packs their steps into `values`. `hasFields` is false for the text
 * formats, which lack seeks and rebalances. Throws MalformedHistory.
 */
export function asLog(entries: Entries, hasFields: boolean, values: PackedValues): Entries {
  const stepsAt = (at: number) => listIn(entries.at(at).value);
  const sends = (at: number) =>
    entries.shape(at).type === "invoke" && stepsAt(at).some((step) => kindOf(step) === "send");
  let lastSend = entries.length - 1;
  while (lastSend >= 0 && !sends(lastSend)) lastSend--;
  // A client that keeps the answers of failed transactions has not run a poll that lacks one.
  const keepsAnswers = entries.some(
    ({ type }) => type === "fail",
    (at) => stepsAt(at).some((step) => kindOf(step) === "poll" && isAnswered(step)),
  );
  const consumers = new Map<number, Consumer>();
  /** By process: the call of a move, or the steps of a transaction. */
  const calls = new Map<number, { readonly move?: Entry; readonly steps?: readonly LogStep[] }>();
  const kept = new Int32Array(entries.length);
  let count = 0;
  const packed = (entries.columns.steps = new Int32Array(entries.length));
  for (let at = 0; at < entries.length; at++) {
    const entry = entries.at(at);
    const { process, type } = entry;
    if (process === null || !moves.has(entry.function)) kept[count++] = at;
    if (process === null) continue;
    const call = calls.get(process);
    const consumer = consumers.get(process) ?? newConsumer();
    consumers.set(process, consumer);
    calls.set(process, {});
    if (moves.has(entry.function)) {
      if (type === "invoke") calls.set(process, { move: entry });
      else consumers.set(process, moved(consumer, call?.move ?? entry, entry, hasFields, at > lastSend));
    } else if (type === "invoke" && hasSteps(entry)) {
      const steps = listIn(entry.value).map((step) => stepOf(step, entry));
      calls.set(process, { steps });
      packed[at] = values.pack(steps);
    } else if (type !== "invoke" && call?.steps !== undefined)
      packed[at] = values.pack(answerOf(call.steps, entry, consumer, hasFields, keepsAnswers && type === "fail"));
  }
  return entries.picked(kept.subarray(0, count), true).edited((entry) => {
    if (entry.steps === null) return;
    entry.function = logTransaction;
    entry.value = null;
    // Such an error says that a consumer could not commit its offsets. It has still got its messages.
    if (entry.type === "ok" && entry.error?.startsWith("[:consumer-commit") === true) entry.error = null;
  });
}

/** A consumer keeps the positions of the keys that stay, unless it goes back to their beginning. */
function moved(consumer: Consumer, call: Entry, end: Entry, hasFields: boolean, isLast: boolean): Consumer {
  const { function: name, type } = end;
  if (name === "debug-topic-partitions") return consumer;
  const isMember = name === "subscribe";
  if (name === "crash" || type !== "ok") return newConsumer(isMember || consumer.isMember);
  const keys = listIn(call.value).map(nameOf);
  const seeks = [call, end].some((entry) => short(fieldIn(entry, "seek-to-beginning?")) === "true");
  const positions = new Map<string, Position>();
  for (const key of keys) {
    const kept = consumer.isMember && !isMember ? undefined : consumer.positions.get(key);
    const maySeek = !hasFields && !isMember;
    const position = seeks || (isLast && maySeek && kept === undefined) ? { min: 0, max: 0 } : kept;
    if (position !== undefined) positions.set(key, { ...position, isUnclear: maySeek });
  }
  const isFinal = (seeks || !hasFields) && !isMember && isLast && keys.length > 0;
  return { positions, isMember, finalKeys: isFinal ? keys : null };
}

function stepOf(step: Edn, { place }: Entry): LogStep {
  if (kindOf(step) === "poll") return ["poll"];
  const { 1: key, 2: value } = listIn(step);
  if (kindOf(step) === "send" && key !== undefined && value !== undefined)
    return ["send", nameOf(key), ednToJson(value)];
  throw new MalformedHistory(`a step must be [:send key value] or [:poll], found ${short(step)}`, place);
}

/** `isWhole`: a poll without an answer did not run. Also moves the consumer. */
function answerOf(
  called: readonly LogStep[],
  end: Entry,
  consumer: Consumer,
  hasFields: boolean,
  isWhole: boolean,
): LogAnswer {
  const steps = hasSteps(end) ? listIn(end.value) : [];
  if (steps.length > called.length || (end.type === "ok" && steps.length < called.length)) throw otherSteps(end);
  const offsets: (number | null)[] = [];
  let polled: Map<string, LogBatch["pairs"][]> | undefined;
  let isPartial = false;
  for (let at = 0, call; (call = called[at]) !== undefined; at++) {
    const step = steps[at];
    if (step !== undefined && kindOf(step) !== call[0]) throw otherSteps(end);
    if (call[0] === "send") offsets.push(step === undefined ? null : offsetOf(step, call[1], call[2], end));
    else if (step === undefined || !isAnswered(step)) isPartial ||= !isWhole;
    else
      for (const [key, pairs] of polledIn(step, end))
        if (pairs.length > 0) (polled ??= new Map()).set(key, [...(polled.get(key) ?? []), pairs]);
  }
  const batches = polled || end.fields.length > 0 ? batchesOf(polled ?? new Map(), end, consumer, hasFields) : [];
  const finalKeys = isPartial || offsets.length === called.length ? null : consumer.finalKeys;
  // Nothing is known of a consumer after a poll whose messages the file lacks.
  if (isPartial) {
    consumer.positions.clear();
    consumer.finalKeys = null;
  } else if (finalKeys !== null) consumer.finalKeys = [];
  const answer: Open<LogAnswer> = { offsets, batches };
  if (consumer.isMember) answer.isMember = true;
  if (isPartial) answer.isPartial = true;
  return finalKeys === null ? answer : { ...answer, finalKeys, isAfterSeek: hasFields };
}

const otherSteps = ({ place }: Entry) =>
  new MalformedHistory("this completion has other steps than its call: repeat each step, with its answer", place);

/** A send answers `[offset value]`, or repeats its value. */
function offsetOf(step: Edn, key: string, value: JsonValue, end: Entry): number | null {
  const { 1: name, 2: answer = null } = listIn(step);
  const repeats = (form: Edn | null): boolean => form !== null && same(ednToJson(form), value);
  const { 0: form = null, 1: sent = null } = repeats(answer) ? [null, answer] : (pairOf(answer) ?? []);
  if (name === undefined || nameOf(name) !== key || !repeats(sent)) throw otherSteps(end);
  const offset = form === null ? null : ednToJson(form);
  if (offset !== null && !Number.isSafeInteger(offset))
    throw new MalformedHistory(`an offset must be a whole number or nil, found ${short(form)}`, end.place);
  // Kafka's clients say -1 if they do not know the offset.
  return typeof offset === "number" && offset >= 0 ? offset : null;
}

/** The messages that a poll shows of each key. */
function polledIn(step: Edn, { place }: Entry): readonly (readonly [string, LogBatch["pairs"]])[] {
  const map = untag(listIn(step)[1] ?? step);
  const bad = () =>
    new MalformedHistory(`a poll answers a map from keys to lists of [offset value], found ${short(map)}`, place);
  if (map.kind !== "map") throw bad();
  return map.entries.map(([key, list]) => {
    const pairs = ednToJson(list) ?? [];
    if (!isLogPairs(pairs)) throw bad();
    return [nameOf(key), pairs] as const;
  });
}

export const isLogPairs = (pairs: JsonValue | undefined): pairs is LogBatch["pairs"] =>
  Array.isArray(pairs) &&
  pairs.every((pair) => Array.isArray(pair) && pair.length > 1 && Number.isSafeInteger(pair[0]));

function keysOfRebalance(form: Edn): readonly string[] {
  const event = untag(form);
  return event.kind === "map" ? listIn(event.entries.find(([name]) => nameIn(name) === "keys")?.[1]).map(nameOf) : [];
}

/** The polls of a transaction go on from each other, so they make one batch, unless the group moved the key. */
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
    const runs = parts.length === 1 || isMoved || (isMember && !hasFields) ? parts : [parts.flat()];
    const before = positions.get(key);
    const own = runs.map((pairs, at): LogBatch => {
      const first = pairs[0]?.[0] ?? 0;
      const next = (pairs.at(-1)?.[0] ?? 0) + 1;
      const old = positions.get(key);
      const min = end.type === "ok" ? next : Math.min(before?.min ?? first, first);
      positions.set(key, { min, max: end.type === "ok" ? next : Math.max(old?.max ?? next, next) });
      if (old === undefined) return { key, from: null, pairs };
      const position = at === 0 ? old.min : (runs[at - 1]?.at(-1)?.[0] ?? 0) + 1;
      if (old.isUnclear === true || (at > 0 && !isMoved)) return { key, from: null, pairs, position, isUnclear: true };
      const from = isMember || isMoved ? null : Math.min(Math.max(first, old.min), old.max);
      return from === position ? { key, from, pairs } : { key, from, pairs, position };
    });
    batches.push(...own);
  }
  if (!isMember) for (const key of rebalanced) positions.delete(key);
  return batches;
}
