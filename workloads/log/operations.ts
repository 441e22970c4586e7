// The operations on logs. A key names a log.
//
// - `send`: the input is a value, unique for its key. The output is its offset.
// - `poll`: the input is the first offset wanted. The output lists [offset, value].
// - A `poll` of Jepsen or Maelstrom reads several logs. Its input and output map keys to the above.
// - `commit`, `list-committed` (Maelstrom): the input, or the output, maps keys to offsets.
import type { ClientRequest } from "../../cluster/index.js";
import { fieldOf, logTransaction, type JsonValue, type Operation } from "../../history/index.js";

export type Pair = readonly [offset: number, value: JsonValue];

/** What one poll asked of one log, and what it got. */
export interface Batch {
  readonly key: JsonValue;
  /** Null if the poll may begin anywhere. */
  readonly from: number | null;
  readonly pairs: readonly Pair[];
}

export const pollOf = (key: JsonValue, from: number): ClientRequest => ({ function: "poll", key, input: from });

export const isOffset = (value: JsonValue | undefined): value is number => Number.isSafeInteger(value);

const isPairs = (pairs: JsonValue): pairs is readonly Pair[] =>
  Array.isArray(pairs) &&
  pairs.every((pair) => Array.isArray(pair) && pair.length > 1 && isOffset(pair[0] as JsonValue));

/** The offset from which a consumer goes on after this answer. */
export const offsetAfter = (from: number, output: JsonValue): number =>
  isPairs(output) ? output.reduce((next, [offset]) => Math.max(next, offset + 1), from) : from;

export const entriesOf = (map: JsonValue) => Object.entries((map ?? {}) as Readonly<Record<string, JsonValue>>);

export const readsOneLog = ({ input }: Operation): boolean => typeof input === "number";

/** The batches of a poll that `validateLogOperation` accepts. They are empty unless it was answered. */
export function batchesOf(poll: Operation): readonly Batch[] {
  const { input } = poll;
  const output = poll.outcome === "ok" ? poll.output : null;
  const batch = (key: JsonValue, from?: JsonValue, pairs?: JsonValue): Batch => ({
    key,
    from: isOffset(from) ? from : null,
    pairs: (pairs ?? []) as readonly Pair[],
  });
  if (readsOneLog(poll)) return [batch(poll.key, input, output)];
  const keys = new Set([...entriesOf(input), ...entriesOf(output)].map(([key]) => key));
  return [...keys].map((key) => batch(key, fieldOf(input, key), fieldOf(output, key)));
}

const isMapOf = (map: JsonValue, fits: (value: JsonValue) => boolean): boolean =>
  typeof map === "object" && !Array.isArray(map) && entriesOf(map).every(([, value]) => fits(value));

/** What is wrong with the form of an operation, or null. */
export function validateLogOperation(operation: Operation): string | null {
  const { function: name, input, output } = operation;
  const isSilent = operation.outcome !== "ok";
  switch (name) {
    case "send":
      // Kafka's clients say -1 if they do not know the offset.
      return isSilent || (isOffset(output) && output >= 0) ? null : "send answers its offset, a whole number from 0";
    case "poll":
      if (isOffset(input)) return isSilent || isPairs(output) ? null : "poll answers a list of [offset, value]";
      if (!isMapOf(input, isOffset)) return "poll takes the first offset that it wants";
      return isSilent || isMapOf(output, isPairs)
        ? null
        : "a poll without an offset answers a map from keys to lists of [offset, value]";
    case "commit":
      return isMapOf(input, isOffset) ? null : "commit takes a map from keys to offsets";
    case "list-committed":
      return isSilent || isMapOf(output, () => true) ? null : "list-committed answers a map from keys to offsets";
    case logTransaction:
      return "Minos judges no transactions on logs, so an operation has one send or one poll";
    default:
      return `function "${name}" is not one of send, poll, commit, list-committed`;
  }
}
