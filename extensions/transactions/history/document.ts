// What a reader makes of another tool's file of transactions.
import type {
  Ambiguity,
  HistoryDocument,
  HistoryEvent,
  HistoryFormat,
  LeftOut,
  SessionFormat,
} from "../../../history/index.js";
import type { TransactionHistory } from "./transaction-history.js";

/** The result of a reader of transactions. */
export interface TransactionsRead extends Pick<HistoryDocument, "isRunNotValid"> {
  readonly history: TransactionHistory;
  /**
   * What Jepsen's nemesis did, in order. The time of an event is the number of transactions that were called before it,
   * and its value is only an excerpt.
   */
  readonly nemesis?: readonly HistoryEvent[];
  /** The questions that the file leaves open. */
  readonly ambiguities: readonly Ambiguity<TransactionsRead>[];
  readonly leftOut: readonly LeftOut[];
  /** What a reader guessed, for people. */
  readonly warnings: readonly string[];
}

export interface TransactionDocument extends TransactionsRead {
  readonly format: HistoryFormat | SessionFormat;
}
