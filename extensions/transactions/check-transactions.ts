// `checkTransactions`, the library's entry for transactions that a user has recorded: it judges them at an isolation
// level. This file turns each accepted form of a history into a `TransactionHistory`, the form that
// extensions/transactions/checker/ works on. That form stores each field of the transactions in a typed array of its own. The
// isolation levels are judged one after another, and the event loop runs in between.
import { setImmediate } from "node:timers/promises";
import {
  canonical,
  isMicroOperation,
  MalformedHistory,
  notJsonIn,
  orMalformed,
  transactionFunction,
  transactionModels,
  unjudgedIn,
  type HistoryDocument,
  type HistoryEvent,
  type JsonValue,
  type MicroOperation,
  type Operation,
  type TransactionModel,
} from "../../history/index.js";
import { hasStepsBeyond } from "./history/ambiguities.js";
import { transactionsOf } from "./history/operations.js";
import type { TransactionHistory } from "./history/transaction-history.js";
import {
  Deadline,
  initialOf,
  isolationLevels,
  operationsIn,
  requireJson,
  requireKnownOptions,
  withWarnings,
  type BudgetLimits,
  type GivenHistory,
  withIsValid,
  type WithIsValid,
} from "../../checker/index.js";
import { judgeLevelByLevel, unusableResult, withSessionRule } from "./checker/judge-transactions.js";
import type { TransactionOptions, TransactionResult } from "./checker/result.js";
import type { TransactionDocument } from "./history/document.js";

/** One transaction, as your test or tool records it. */
export interface RecordedTransaction {
  /** The sequential client. A client may go on after an indeterminate transaction, which may then take effect later. */
  readonly process: number;
  /** The transaction's reads with their answers, and its writes. Write each value at most once to a key. */
  readonly steps: readonly MicroOperation[];
  /** `fail`: it certainly did not commit. Default: `info` if `returnNs` is null, otherwise `ok`. */
  readonly outcome?: "ok" | "fail" | "info";
  /**
   * Safe integers from one clock, for all transactions or for none. Without times, list each
   * client's transactions in their order; the levels with real time then cannot be valid.
   */
  readonly callNs?: number;
  readonly returnNs?: number | null;
}

/** The forms in which `checkTransactions` accepts a history. The last three come from the readers of files. */
export type GivenTransactions =
  | readonly RecordedTransaction[]
  | readonly Operation[]
  | readonly HistoryEvent[]
  | HistoryDocument
  | TransactionDocument
  | TransactionHistory;

/** How far a check has come. `transactions` and `levels` are totals. */
export interface TransactionProgress {
  readonly transactions: number;
  readonly levels: number;
  /** Levels known to hold or to be broken. */
  readonly levelsDecided: number;
  /** How many states the searches have visited so far. */
  readonly configurations: number;
}

export interface CheckTransactionsOptions extends TransactionOptions {
  /** Another name for the option `level`. Runs and `check` call this option `consistency`. */
  readonly consistency?: NonNullable<TransactionOptions["level"]>;
  readonly budget?: BudgetLimits;
  /** Whether the transactions append to lists or write registers. Default: inferred from the steps. */
  readonly model?: TransactionModel;
  /** What every register holds at first. Default: the value in the history's header, or null. */
  readonly initial?: JsonValue;
  /** Aborts the check between two levels, and rejects the promise with the signal's reason. */
  readonly signal?: AbortSignal;
  /** Called after each level that is judged. One answer may decide several. */
  readonly onProgress?: (progress: TransactionProgress) => void;
}

const optionNames = ["consistency", "level", "onlyLevel", "budget", "model", "initial", "signal", "onProgress"];

/**
 * Checks whether transactions over lists or registers satisfy an isolation level. `levels` has the
 * answer for every level. The result's `valid` is:
 * - true, with an order of the transactions that explains every read;
 * - false, with a small counterexample for each class of anomaly that was found;
 * - "unknown", if a budget ran out, or the history is malformed or shows too little.
 *
 * The result numbers the transactions from 0, in the order of their calls.
 *
 * Rejects if the name of an option, the level or the model is unknown, or the signal aborts. A separate
 * verifier tests each result. If it disagrees, that is a bug in Minos, and the promise rejects too.
 *
 * @example
 * ```ts
 * import { checkTransactions } from "minos-checker";
 *
 * // Write skew: each transaction misses the other one's append.
 * const result = await checkTransactions(
 *   [
 *     { process: 0, steps: [["r", "x", []], ["append", "y", 1]] },
 *     { process: 1, steps: [["r", "y", []], ["append", "x", 1]] },
 *   ],
 *   { level: "serializable" },
 * );
 * console.log(result.isValid); // false
 * ```
 */
export async function checkTransactions(
  transactions: GivenTransactions,
  options: CheckTransactionsOptions = {},
): Promise<WithIsValid<TransactionResult>> {
  return withIsValid(await judgeGiven(transactions, options));
}

async function judgeGiven(
  transactions: GivenTransactions,
  { consistency, ...otherOptions }: CheckTransactionsOptions,
): Promise<TransactionResult> {
  const options = consistency === undefined ? otherOptions : { ...otherOptions, level: consistency };
  const { signal, onProgress } = options;
  signal?.throwIfAborted();
  requireKnownOptions(options, optionNames);

  const history = orMalformed(() => toColumns(transactions, options));
  if (history instanceof MalformedHistory)
    return unusableResult(options, { code: "malformed", message: history.message });

  let configurations = 0;
  const onVisited = (count: number): void => {
    configurations += count;
  };
  const levelByLevel = judgeLevelByLevel(history, { ...options, budget: { ...options.budget, onVisited } });
  const deadline = new Deadline(options.budget?.timeMs);

  for (;;) {
    const step = deadline.enforced(() => levelByLevel.next());
    if (step === null) return unusableResult(options, deadline.missedBy("the check"));
    if (step.done === true)
      return accountForUnjudgedFields(withSessionRule(step.value, history), transactions, options);

    const levelsDecided = isolationLevels.filter((level) => step.value[level] !== "unknown").length;
    onProgress?.({ transactions: history.count, levels: isolationLevels.length, levelsDecided, configurations });
    await setImmediate();
    signal?.throwIfAborted();
  }
}

/**
 * Adds a warning for each field of the user's records that Minos does not know, and so has not judged. If such a field
 * may change what a record means, a violation could be a misreading, so the result becomes unknown.
 */
function accountForUnjudgedFields(
  result: TransactionResult,
  transactions: GivenTransactions,
  options: TransactionOptions,
): TransactionResult {
  // `unjudgedIn` reports each field that an operation does not have, and so it would report `steps`. But the steps have
  // been judged, so that field is hidden from it.
  const records = isRecorded(transactions)
    ? transactions.map((transaction) => ({ ...transaction, function: "txn", steps: undefined }))
    : transactions;
  const unjudged = unjudgedIn(Array.isArray(records) ? records : []);

  const [ambiguity] = "ambiguities" in transactions ? transactions.ambiguities : unjudged.ambiguities;
  if (result.valid === false && ambiguity !== undefined)
    return unusableResult(options, { code: "malformed", message: ambiguity.problem });
  return withWarnings(result, unjudged.warnings);
}

/** Converts a history in any accepted form to columns. Throws MalformedHistory, and an Error for an unknown model. */
function toColumns(transactions: GivenTransactions, options: CheckTransactionsOptions): TransactionHistory {
  const { model } = options;
  if (model !== undefined && !transactionModels.includes(model))
    throw new Error(`unknown model "${model}"; the known models are ${transactionModels.join(", ")}`);

  // `readTransactions` has already made columns, either bare or inside a document.
  if ("firstStep" in transactions || "history" in transactions) {
    const columns = "history" in transactions ? transactions.history : transactions;
    requireSameOptionsAsReader(columns, options);
    return columns;
  }

  const time = clockOf(transactions);
  const history = (
    isRecorded(transactions) ? toOperations(transactions, time !== "none") : transactions
  ) as GivenHistory;
  const operations = operationsIn(history);
  const initial = options.initial ?? initialOf(history);
  requireJson(initial, "the initial value");
  // Some files can be read in two ways, and `ambiguity.other` then gives the second reading. Such a file is refused,
  // because this function can return only one history.
  const ambiguities = "ambiguities" in transactions ? transactions.ambiguities : [];
  const ambiguity = ambiguities.find(({ other }) => other !== undefined);
  if (ambiguity !== undefined) throw new MalformedHistory(ambiguity.problem);

  const placeOf = "placeOf" in transactions ? transactions.placeOf : undefined;
  return transactionsOf(operations, { time, initial, model, placeOf });
}

/**
 * Throws MalformedHistory if the options name another model or initial value than the columns were read with. Both are
 * built into the columns, so they cannot be changed afterwards.
 */
function requireSameOptionsAsReader(columns: TransactionHistory, { model, initial }: CheckTransactionsOptions): void {
  if (initial !== undefined && canonical(initial) !== canonical(columns.initial))
    throw new MalformedHistory("the history was read with another initial value; give `initial` to its reader");
  if (model !== undefined && model !== columns.model)
    throw new MalformedHistory(`the history was read as ${columns.model}; give the model ${model} to its reader`);
}

/** Whether the history has real times, only an order of its events, or neither. */
function clockOf(transactions: GivenTransactions): TransactionHistory["time"] {
  if (isRecorded(transactions) && transactions.every(lacksTimes)) return "none";
  return "reading" in transactions && transactions.reading.clock !== "times" ? "order" : "nanoseconds";
}

/** A caller in JavaScript may put anything into a list. `operationsIn` reports an item that is no object. */
const isObject = (value: unknown): boolean => Object(value) === value;

const lacksTimes = (transaction: RecordedTransaction): boolean =>
  !isObject(transaction) || (transaction.callNs === undefined && (transaction.returnNs ?? null) === null);

function isRecorded(transactions: GivenTransactions): transactions is readonly RecordedTransaction[] {
  return Array.isArray(transactions) && transactions.some((item: unknown) => "steps" in Object(item));
}

/**
 * Gives each transaction the form of an operation, whose fields `operationsIn` then checks. In a history without times,
 * a transaction's position stands in for them. Throws MalformedHistory.
 */
function toOperations(transactions: readonly RecordedTransaction[], hasTimes: boolean): readonly object[] {
  return transactions.map((transaction, position) => {
    if (!isObject(transaction)) return transaction;

    const { steps, ...fields } = transaction;
    rejectStrayStepsIn(fields, steps, position);
    const times = hasTimes ? {} : { callNs: position, returnNs: fields.returnNs === null ? null : position };
    return { ...fields, ...times, function: transactionFunction, input: steps, output: steps };
  });
}

/**
 * Throws MalformedHistory if one of a transaction's other `fields` holds reads or writes that `steps` lacks. Only
 * `steps` is judged, so ignoring those reads and writes could falsify the verdict. `position` is the transaction's
 * index, for the message.
 */
function rejectStrayStepsIn(fields: object, steps: readonly MicroOperation[], position: number): void {
  for (const [name, value] of Object.entries(fields) as [string, unknown][]) {
    if (!Array.isArray(value) || !Array.isArray(steps) || notJsonIn([value, steps]) !== null) continue;

    const stepsInField = value.filter(isMicroOperation);
    if (stepsInField.length > 0 && hasStepsBeyond(stepsInField, steps.filter(isMicroOperation))) {
      throw new MalformedHistory(
        `operation ${position}: \`${name}\` has steps that \`steps\` lacks; move them, or remove the field`,
      );
    }
  }
}
