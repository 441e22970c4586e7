// The operations on logs, and functions that take them apart and check their form. A key names a log.
//
// - `send`: the input is a value, unique for its key. The output is its offset.
// - `poll`: the input is the first offset wanted. The output lists [offset, value].
// - A `poll` of Jepsen or Maelstrom reads several logs. Its input maps keys to first offsets, and its output maps keys
//   to such lists.
// - `commit`, `list-committed` (Maelstrom): the input, or the output, maps keys to offsets.
// - `log-transaction`: sends and polls from a file of Jepsen. extensions/formats/jepsen/log.ts gives their form.
// - `transact`, `committed-offset`, and a `poll` that names its isolation level: Minos' own transactions.
//   history/transact.ts gives their form.
import type { ClientRequest } from "../../../cluster/index.js";
import {
  consumerIsolations,
  fieldOf,
  transactFunction,
  transactInputOf,
  whyAnswerIsSuspect,
  isLogPairs,
  logTransaction,
  type ConsumerIsolation,
  type TransactInput,
  type JsonValue,
  type Operation,
  type LogAnswer,
  type LogBatch,
  type LogStep,
} from "../../../history/index.js";
import { committedOffsetFunction, outputValueOf, type TransactOutput } from "./transact.js";

/** The functions that a history of logs may have, beside the transactions of Jepsen's files. */
export const logFunctions = ["send", "poll", "commit", "list-committed", transactFunction, committedOffsetFunction];

/** One message in the answer to a poll. */
export type Pair = readonly [offset: number, value: JsonValue];

/** The request of a poll. Only a poll among transactions has an `isolation`. */
export function pollOf(key: JsonValue, from: number, isolation?: ConsumerIsolation): ClientRequest {
  return { function: "poll", key, input: isolation === undefined ? from : { from, isolation } };
}

/** The isolation level of the consumers, given the `consistency` of a run or a check. */
export const isolationOf = (consistency: string | undefined): ConsumerIsolation =>
  consumerIsolations.find((level) => level === consistency) ?? consumerIsolations[0];

/** The isolation level that the input of a poll or a transaction names, if any. */
export const isolationIn = (input: JsonValue): ConsumerIsolation | undefined =>
  consumerIsolations.find((level) => level === fieldOf(input, "isolation"));

export const isOffset = (value: JsonValue | undefined): value is number => Number.isSafeInteger(value);

/** The offset from which a consumer goes on after this answer. */
export const offsetAfter = (from: number, output: JsonValue): number =>
  isLogPairs(output) ? output.reduce((next, [offset]) => Math.max(next, offset + 1), from) : from;

/** The entries of an input or output that maps keys to something. Null counts as an empty map. */
export const entriesOf = (map: JsonValue) => Object.entries((map ?? {}) as Readonly<Record<string, JsonValue>>);

/** The first offset that a poll of Minos wants. Undefined for any other input, such as that of a poll of several logs. */
export function firstOffsetIn(input: JsonValue): number | undefined {
  const from = isolationIn(input) === undefined ? input : fieldOf(input, "from");
  return isOffset(from) ? from : undefined;
}

/** Whether a poll has the form of Minos, with one offset in its input. */
export const readsOneLog = ({ input }: Operation): boolean => firstOffsetIn(input) !== undefined;

/** Whether an operation is a transaction, of Jepsen or of Minos. */
export const isLogTransaction = ({ function: name }: Operation): boolean =>
  name === logTransaction || name === transactFunction;

/**
 * What became of the messages of an operation, as far as the operation itself tells. A transaction that was asked to
 * abort never asks for a commit, so its messages are aborted whatever its outcome.
 */
export function fateOf(operation: Operation): "committed" | "aborted" | "undecided" {
  if (operation.outcome === "fail" || transactInputOf(operation)?.end === "abort") return "aborted";
  return operation.outcome === "ok" ? "committed" : "undecided";
}

/** The records that a `transact` says that it has consumed. Only one that ends with `ok` says so. */
export const consumedBy = ({ outcome, output }: Pick<Operation, "outcome" | "output">): readonly Pair[] =>
  outcome === "ok" ? (output as TransactOutput).consumed : [];

const stepsOf = ({ input }: Operation) => input as readonly LogStep[];

/** The output of a transaction. One without an output gets an empty answer, which is marked as partial if it polled. */
export function answerOf(transaction: Operation): LogAnswer {
  const { function: name, key, output, outcome } = transaction;
  if (name === transactFunction) {
    const pairs = consumedBy(transaction);
    const offsets = outcome === "ok" ? (output as TransactOutput).offsets : [];
    // Whether the consumer began at the right offset is a question of exactly-once.ts.
    return { offsets, batches: pairs.length === 0 ? [] : [{ key, from: null, pairs }] };
  }
  if (output !== null) return output as LogAnswer;

  const hasPolled = stepsOf(transaction).some(([kind]) => kind === "poll");
  return { offsets: [], batches: [], ...(hasPolled ? { isPartial: true } : {}) };
}

export interface SentMessage {
  readonly key: JsonValue;
  readonly value: JsonValue;
  /** Null if the client did not learn the offset. */
  readonly offset: number | null;
}

/** The messages that an operation sends. The outputs of a `transact` are among them only if it has ended with `ok`. */
export function sendsOf(operation: Operation): readonly SentMessage[] {
  const { function: name, key, input, output, outcome } = operation;
  if (name === "send") return [{ key, value: input, offset: outcome === "ok" ? Number(output) : null }];
  if (!isLogTransaction(operation)) return [];

  const { offsets } = answerOf(operation);
  return messagesOf(operation).map(([log, value], index) => ({ key: log, value, offset: offsets[index] ?? null }));
}

function messagesOf(transaction: Operation): readonly (readonly [log: string, value: JsonValue])[] {
  const input = transactInputOf(transaction);
  if (input === null) {
    const sends = stepsOf(transaction).filter((step) => step[0] === "send");
    return sends.map(({ 1: log, 2: value }) => [log, value]);
  }

  const { id, consume, sends } = input;
  if (consume === null) return sends;
  const outputs = consumedBy(transaction).map(([offset, value]) => outputValueOf(id, offset, value));
  return [...sends, ...outputs.map((output) => [consume.to, output] as const)];
}

/**
 * What an operation polls, with one batch for each log. The operation must have passed `validateLogOperation`. The
 * batches of a `poll` have no pairs unless it was answered.
 */
export function batchesOf(poll: Operation): readonly LogBatch[] {
  if (poll.function !== "poll") return isLogTransaction(poll) ? answerOf(poll).batches : [];

  const { input } = poll;
  const output = poll.outcome === "ok" ? poll.output : null;
  const batch = (key: JsonValue, from?: JsonValue, pairs?: JsonValue): LogBatch => ({
    key,
    from: isOffset(from) ? from : null,
    pairs: (pairs ?? []) as readonly Pair[],
  });

  if (readsOneLog(poll)) return [batch(poll.key, firstOffsetIn(input), output)];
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

const isText = (value: JsonValue | undefined): value is string => typeof value === "string";

function isTransactInput(input: JsonValue): input is TransactInput {
  const id = fieldOf(input, "id");
  const consume = fieldOf(input, "consume");
  const end = fieldOf(input, "end");
  const isSend = (send: JsonValue): boolean => Array.isArray(send) && send.length === 2 && send.every(isText);
  return (
    isText(id) &&
    /^[^:]+$/.test(id) &&
    isolationIn(input) !== undefined &&
    (consume === null || (isOffset(fieldOf(consume, "max")) && isText(fieldOf(consume, "to")))) &&
    isListOf(fieldOf(input, "sends"), isSend) &&
    (end === "commit" || end === "abort")
  );
}

/** The form of the answer to a `transact`, for messages. */
export const transactAnswerForm = '{"consumed":[[offset, value], …],"offsets":[…]}, with offsets from 0';

export const isTransactOutput = (output: JsonValue): output is TransactOutput =>
  isLogPairs(fieldOf(output, "consumed")) &&
  isListOf(fieldOf(output, "offsets"), (offset) => offset === null || (isOffset(offset) && offset >= 0));

/** Kafka's clients answer -1 if a group has no committed offset. Such an answer counts as malformed here. */
export const isCommittedOffset = (output: JsonValue): boolean => output === null || (isOffset(output) && output >= 0);

function validateTransact({ input, output, outcome }: Operation): string | null {
  if (!isTransactInput(input)) return "transact takes {id, isolation, consume, sends, end}";
  if (outcome !== "ok") return null;
  if (!isTransactOutput(output)) return `transact answers ${transactAnswerForm}`;

  if (input.consume === null && output.consumed.length > 0) return "a transact without consume must consume nothing";
  const isComplete = output.offsets.length === input.sends.length + output.consumed.length;
  return isComplete ? null : "transact answers one offset, or null, for each of its sends and then for each output";
}

/** What is wrong with the form of an operation, or null. */
export function validateLogOperation(operation: Operation): string | null {
  const { function: name, input, output } = operation;
  const hasNoAnswer = operation.outcome !== "ok";
  switch (name) {
    case "send":
      // Kafka's clients answer -1 if they do not know the offset. Such an answer counts as malformed here.
      return hasNoAnswer || (isOffset(output) && output >= 0) ? null : "send answers its offset, a whole number from 0";
    case "poll":
      if (readsOneLog(operation))
        return hasNoAnswer || isLogPairs(output) ? null : "poll answers a list of [offset, value]";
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
    case transactFunction:
      return validateTransact(operation);
    case committedOffsetFunction:
      return hasNoAnswer || isCommittedOffset(output) ? null : "committed-offset answers an offset from 0, or null";
    default:
      return `function "${name}" is not one of ${logFunctions.join(", ")}`;
  }
}
