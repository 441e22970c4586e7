// An operation on Kafka-style logs as Jepsen records it: a list of sends and polls. The reader of Jepsen's files makes
// such operations, and the model `offset-log` judges them.
import type { JsonValue } from "./operation.js";

/**
 * The name of the function that an operation on logs has in the history. Its input is a list of `LogStep`. Its output
 * is a `LogAnswer`, even if it failed or is indeterminate, because its polls may have got messages all the same.
 */
export const logTransaction = "log-transaction";

export type LogStep = readonly ["send", key: string, value: JsonValue] | readonly ["poll"];

/** What the polls of one operation got from one log. */
export type LogBatch = {
  readonly key: JsonValue;
  /** The offset at which the poll had to begin, or null if it may begin anywhere. */
  readonly from: number | null;
  /** The messages, in the order in which they came. */
  readonly pairs: readonly (readonly [offset: number, value: JsonValue])[];
  /** The offset at which the consumer stood before the poll. Set only if that differs from `from`. */
  readonly position?: number;
  /** Set if the file does not say whether the consumer was allowed to leave its `position`. */
  readonly isUnclear?: true;
};

export type LogAnswer = {
  /** The offset of each send, or null where the client did not learn it. */
  readonly offsets: readonly (number | null)[];
  readonly batches: readonly LogBatch[];
  /** The consumer is a member of a consumer group, which may hand its keys to another member at any time. */
  readonly isMember?: true;
  /** A poll may have taken messages that the file does not list. */
  readonly isPartial?: true;
  /**
   * Set for a final poll, which reads the logs once more at the end of the test. The first final poll of a consumer
   * lists the keys that it reads, and its later ones have an empty list.
   */
  readonly finalKeys?: readonly string[];
  /** False if the format does not say whether the consumer of a final poll went back to the beginning. */
  readonly isAfterSeek?: boolean;
};

export const isLogPairs = (pairs: JsonValue | undefined): pairs is LogBatch["pairs"] =>
  Array.isArray(pairs) &&
  pairs.every((pair) => Array.isArray(pair) && pair.length > 1 && Number.isSafeInteger(pair[0]));
