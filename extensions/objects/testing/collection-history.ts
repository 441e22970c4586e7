// Histories of sets, counters and queues, made from a real order.
import type { Random } from "../../../common/index.js";
import type { JsonValue, Operation } from "../../../history/index.js";
import { operation } from "../../../checker/testing/builders.js";

/** The models that have a direct check. */
export type Collection = "set" | "counter" | "queue" | "unordered-queue";

export interface CollectionShape {
  readonly model: Collection;
  readonly count: number;
  /** An operation overlaps up to so many others on each side. */
  readonly spread: number;
  readonly unknownShare: number;
  readonly failedShare?: number;
  /** Of gets, or of dequeues. */
  readonly readShare: number;
  /** Elements are drawn from so many values. Default: all differ. */
  readonly values?: number;
  /** What a counter adds. Default: 1. */
  readonly amounts?: readonly number[];
  /** Adds of a set or a counter answer, sets have `contains`, and queues have drains. */
  readonly isRich?: boolean;
  readonly removeShare?: number;
  readonly initial?: JsonValue;
}

type Call = readonly [name: string, input: JsonValue, output: JsonValue, effect?: () => unknown];

/** A linearizable history, in order of call. Half of the indeterminate operations take effect. */
export function collectionHistory(shape: CollectionShape, random: Random): readonly Operation[] {
  const { count, spread, unknownShare, failedShare = 0 } = shape;
  const next = callsOf(shape, random);
  const operations: Operation[] = [];
  let drain: { readonly id: number; readonly from: number; readonly own: Operation[] } | null = null;
  for (let at = 0; at < count; at++) {
    const from = at - random.integer(0, spread);
    const to = at + random.integer(0, spread);
    const [name, input, output, effect] = next();
    if (name === "dequeue" && shape.isRich === true && random.chance(0.7)) {
      drain ??= { id: at, from, own: [] };
      drain.own.push(operation(0, name, { drain: drain.id, place: drain.own.length }, output, drain.from, at));
      effect?.();
      if (output !== null && random.chance(0.85)) continue;
      operations.push(...drain.own.map((one) => ({ ...one, returnNs: to })));
      drain = null;
      continue;
    }
    const outcome = random.chance(unknownShare) ? "info" : random.chance(failedShare) ? "fail" : "ok";
    if (outcome === "ok" || (outcome === "info" && random.chance(0.5))) effect?.();
    operations.push(
      operation(0, name, input, outcome === "ok" ? output : null, from, outcome === "info" ? null : to, { outcome }),
    );
  }
  operations.push(...(drain?.own ?? []).map((one) => ({ ...one, returnNs: count })));
  return operations
    .sort((one, other) => one.callNs - other.callNs)
    .map((one, index) => ({ ...one, index, process: index }));
}

function callsOf(shape: CollectionShape, random: Random): () => Call {
  const { model, readShare, values, amounts = [1], isRich = false, removeShare = 0, initial = null } = shape;
  const first = Array.isArray(initial) ? (initial as readonly JsonValue[]) : [];
  const members = new Set(first);
  const line = [...first];
  let total = typeof initial === "number" ? initial : 0;
  let last = 0;
  const fresh = (): number => {
    if (values !== undefined) return random.integer(1, values);
    last += 1;
    return last;
  };
  const old = (): number => (values === undefined ? Math.max(1, last - random.integer(0, 5)) : fresh());
  const answer = (told: JsonValue): JsonValue => (isRich && random.chance(0.4) ? told : null);
  return () => {
    const isRead = random.chance(readShare);
    if (model === "counter") {
      const amount = random.pick(amounts);
      const add = (): void => {
        total += amount;
      };
      return isRead ? ["get", null, total] : ["add", amount, answer(total + amount), add];
    }
    if (model === "set") {
      if (isRead) return ["get", null, [...members]];
      const name = random.chance(removeShare) ? "remove" : isRich && random.chance(0.3) ? "contains" : "add";
      const value = name === "add" ? fresh() : old();
      if (name === "contains") return [name, value, members.has(value)];
      if (name === "remove") return [name, value, answer(members.has(value)), () => members.delete(value)];
      return [name, value, answer(!members.has(value)), () => members.add(value)];
    }
    const value = isRead ? 0 : fresh();
    if (!isRead) return ["enqueue", value, null, () => line.push(value)];
    const place = model === "queue" ? 0 : random.integer(0, Math.max(0, line.length - 1));
    return ["dequeue", null, line[place] ?? null, () => line.splice(place, 1)];
  };
}
