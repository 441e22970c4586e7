// The operations on logs, and functions that take them apart and check their form. A key names a log.
//
// - `send`: the input is a value, unique for its key. The output is its offset.
// - `poll`: the input is the first offset wanted. The output lists [offset, value].
// - A `poll` of Jepsen or Maelstrom reads several logs. Its input maps keys to first offsets, and its output maps keys
//   to such lists.
// - `commit`, `list-committed` (Maelstrom): the input, or the output, maps keys to offsets.
// - `log-transaction`: sends and polls from a file of Jepsen. history/jepsen/log.ts gives their form.
import type { ClientRequest } from "../../cluster/index.js";
import {
  fieldOf,
  isLogPairs,
  logTransaction,
  type LogAnswer,
  type LogBatch,
  type LogStep,
  type JsonValue,
  type Operation,
  whyAnswerIsSuspect,
} from "../../history/index.js";

/** One message in the answer to a poll. */
export type Pair = readonly [offset: number, value: JsonValue];

export const pollOf = (key: JsonValue, from: number): ClientRequest => ({ function: "poll", key, input: from });

export const isOffset = (value: JsonValue | undefined): value is number => Number.isSafeInteger(value);

/** The offset from which a consumer goes on after this answer. */
export const offsetAfter = (from: number, output: JsonValue): number =>
  isLogPairs(output) ? output.reduce((next, [offset]) => Math.max(next, offset + 1), from) : from;

/** The entries of an input or output that maps keys to something. Null counts as an empty map. */
export const entriesOf = (map: JsonValue) => Object.entries((map ?? {}) as Readonly<Record<string, JsonValue>>);

/** Whether a poll has the form of Minos, with one offset as its input. */
export const readsOneLog = ({ input }: Operation): boolean => typeof input === "number";

const stepsOf = ({ input }: Operation) => input as readonly LogStep[];

/** The output of a transaction. One without an output gets an empty answer, which is marked as partial if it polled. */
export const answerOf = (transaction: Operation): LogAnswer =>
  (transaction.output as LogAnswer | null) ?? {
    offsets: [],
    batches: [],
    ...(stepsOf(transaction).some(([kind]) => kind === "poll") ? { isPartial: true } : {}),
  };

interface SentMessage {
  readonly key: JsonValue;
  readonly value: JsonValue;
  /** Null if the client did not learn the offset. */
  readonly offset: number | null;
}

/** The messages that an operation sends. */
export function sendsOf(operation: Operation): readonly SentMessage[] {
  const { function: name, key, input, output, outcome } = operation;
  if (name === "send") return [{ key, value: input, offset: outcome === "ok" ? Number(output) : null }];
  if (name !== logTransaction) return [];

  const { offsets } = answerOf(operation);
  const sends = stepsOf(operation).filter((step) => step[0] === "send");
  return sends.map(({ 1: log, 2: value }, index) => ({ key: log, value, offset: offsets[index] ?? null }));
}

/**
 * What an operation polls, with one batch for each log. The operation must have passed `validateLogOperation`. The
 * batches of a `poll` have no pairs unless it was answered.
 */
export function batchesOf(poll: Operation): readonly LogBatch[] {
  if (poll.function !== "poll") return poll.function === logTransaction ? answerOf(poll).batches : [];

  const { input } = poll;
  const output = poll.outcome === "ok" ? poll.output : null;
  const batch = (key: JsonValue, from?: JsonValue, pairs?: JsonValue): LogBatch => ({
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

const isListOf = (list: JsonValue | undefined, fits: (item: JsonValue) => boolean): boolean =>
  Array.isArray(list) && list.every(fits);

const isTransactionAnswer = (output: JsonValue): boolean =>
  isListOf(fieldOf(output, "offsets"), (offset) => offset === null || isOffset(offset)) &&
  isListOf(fieldOf(output, "batches"), (batch) => isLogPairs(fieldOf(batch, "pairs")));

/** What is wrong with the form of an operation, or null. */
export function validateLogOperation(operation: Operation): string | null {
  const { function: name, input, output } = operation;
  const hasNoAnswer = operation.outcome !== "ok";
  switch (name) {
    case "send":
      // Kafka's clients answer -1 if they do not know the offset. Such an answer counts as malformed here.
      return hasNoAnswer || (isOffset(output) && output >= 0) ? null : "send answers its offset, a whole number from 0";
    case "poll":
      if (isOffset(input)) return hasNoAnswer || isLogPairs(output) ? null : "poll answers a list of [offset, value]";
      if (!isMapOf(input, isOffset)) return "poll takes the first offset that it wants";
      return hasNoAnswer || isMapOf(output, isLogPairs)
        ? null
        : "a poll without an offset answers a map from keys to lists of [offset, value]";
    case "commit":
      return isMapOf(input, isOffset) ? whyAnswerIsSuspect(operation) : "commit takes a map from keys to offsets";
    case "list-committed":
      return hasNoAnswer || isMapOf(output, () => true) ? null : "list-committed answers a map from keys to offsets";
    case logTransaction: {
      const isWellFormed =
        isListOf(input, Array.isArray) && (output === null ? hasNoAnswer : isTransactionAnswer(output));
      if (isWellFormed) return null;
      return `only the reader of Jepsen's files makes a ${logTransaction}: record send and poll, or pass history.edn`;
    }
    default:
      return `function "${name}" is not one of send, poll, commit, list-committed`;
  }
}
