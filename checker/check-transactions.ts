// The public entry for transactions: judges a history at an isolation level.
import { setImmediate } from "node:timers/promises";
import {
  canonical,
  isMicroOperation,
  MalformedHistory,
  notJsonIn,
  hasStepsBeyond,
  transactionFunction,
  transactionModels,
  transactionsOf,
  unjudgedIn,
  type HistoryDocument,
  type HistoryEvent,
  type JsonValue,
  type MicroOperation,
  type Operation,
  type TransactionDocument,
  type TransactionHistory,
  type TransactionModel,
} from "../history/index.js";
import { initialOf, operationsIn, requireJson, requireKnownOptions, type GivenHistory } from "./given-history.js";
import type { BudgetLimits } from "./common/budget.js";
import { Deadline } from "./common/deadline.js";
import { isolationLevels } from "./common/isolation.js";
import { withWarnings } from "./common/verdict.js";
import { judgeLevelByLevel, unusableResult } from "./transactions/judge-transactions.js";
import type { TransactionOptions, TransactionResult } from "./transactions/result.js";

/** One transaction, as your test or tool records it. */
export interface RecordedTransaction {
  /** The sequential client. It may go on after an indeterminate operation: that transaction may take effect later. */
  readonly process: number;
  /** Its reads with their answers, and its writes. Write each value at most once to a key. */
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

export type GivenTransactions =
  | readonly RecordedTransaction[]
  | readonly Operation[]
  | readonly HistoryEvent[]
  | HistoryDocument
  | TransactionDocument
  | TransactionHistory;

export interface TransactionProgress {
  readonly transactions: number;
  readonly levels: number;
  /** Levels known to hold or to be broken. */
  readonly levelsDecided: number;
  /** Steps of searches so far. */
  readonly configurations: number;
}

export interface CheckTransactionsOptions extends TransactionOptions {
  /** The same as `level`, under the name that runs and `check` have for it. */
  readonly consistency?: NonNullable<TransactionOptions["level"]>;
  readonly budget?: BudgetLimits;
  /** Default: told from the steps. */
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
 * Rejects if the name of an option, the level or the model is unknown, or the signal aborts. It also rejects if
 * the verifier refutes an answer, which is a bug in Minos.
 */
export async function checkTransactions(
  given: GivenTransactions,
  { consistency, ...others }: CheckTransactionsOptions = {},
): Promise<TransactionResult> {
  const options = consistency === undefined ? others : { ...others, level: consistency };
  const { signal, onProgress } = options;
  signal?.throwIfAborted();
  requireKnownOptions(options, optionNames);
  let history: TransactionHistory;
  try {
    history = columnsOf(given, options);
  } catch (error) {
    if (!(error instanceof MalformedHistory)) throw error;
    return unusableResult(options, { code: "malformed", message: error.message });
  }
  let configurations = 0;
  const onVisited = (more: number): void => void (configurations += more);
  const judging = judgeLevelByLevel(history, { ...options, budget: { ...options.budget, onVisited } });
  const deadline = new Deadline(options.budget?.timeMs);
  for (;;) {
    const step = deadline.enforced(() => judging.next());
    if (step === null) return unusableResult(options, deadline.missedBy("the check"));
    if (step.done === true) return withUnjudged(step.value, given, options);
    const levelsDecided = isolationLevels.filter((level) => step.value[level] !== "unknown").length;
    onProgress?.({ transactions: history.count, levels: isolationLevels.length, levelsDecided, configurations });
    await setImmediate();
    signal?.throwIfAborted();
  }
}

function withUnjudged(result: TransactionResult, given: GivenTransactions, asked: TransactionOptions) {
  const records = isRecorded(given) ? given.map((one) => ({ ...one, function: "txn", steps: undefined })) : given;
  const { warnings, ambiguity } = unjudgedIn(Array.isArray(records) ? records : []);
  const message = ("ambiguity" in given ? given.ambiguity : ambiguity)?.problem;
  if (result.valid === false && message !== undefined) return unusableResult(asked, { code: "malformed", message });
  return withWarnings(result, warnings);
}

function columnsOf(given: GivenTransactions, { model, initial }: CheckTransactionsOptions): TransactionHistory {
  if (model !== undefined && !transactionModels.includes(model))
    throw new Error(`unknown model "${model}"; known are ${transactionModels.join(", ")}`);
  if ("firstStep" in given || "history" in given) {
    const columns = "history" in given ? given.history : given;
    if (initial !== undefined && canonical(initial) !== canonical(columns.initial))
      throw new MalformedHistory("the history was read with another initial value; give `initial` to its reader");
    if (model === undefined || model === columns.model) return columns;
    throw new MalformedHistory(`the history was read as ${columns.model}; give the model ${model} to its reader`);
  }
  let time: TransactionHistory["time"] =
    "reading" in given && given.reading.clock !== "times" ? "order" : "nanoseconds";
  let history = given as GivenHistory;
  if (isRecorded(given)) {
    if (given.every((one) => Object(one) !== one || (one.callNs === undefined && (one.returnNs ?? null) === null)))
      time = "none";
    history = given.map((one, index) =>
      Object(one) === one ? operationOf(one, index, time !== "none") : one,
    ) as GivenHistory;
  }
  const operations = operationsIn(history);
  const first = initial ?? initialOf(history);
  requireJson(first, "the initial value");
  if ("ambiguity" in given && given.ambiguity.other !== undefined) throw new MalformedHistory(given.ambiguity.problem);
  return transactionsOf(operations, {
    time,
    initial: first,
    model,
    placeOf: "placeOf" in given ? given.placeOf : undefined,
  });
}

function isRecorded(given: GivenTransactions): given is readonly RecordedTransaction[] {
  return Array.isArray(given) && given.some((one: unknown) => "steps" in Object(one));
}

/** `operationsIn` checks the fields. `position` stands in for missing times. Throws MalformedHistory. */
function operationOf({ steps, ...fields }: RecordedTransaction, position: number, hasTimes: boolean): object {
  for (const [name, value] of Object.entries<unknown>(fields)) {
    const other = Array.isArray(value) && notJsonIn([value, steps]) === null ? value.filter(isMicroOperation) : [];
    if (other.length > 0 && Array.isArray(steps) && hasStepsBeyond(other, steps.filter(isMicroOperation)))
      throw new MalformedHistory(
        `operation ${position}: \`${name}\` has steps that \`steps\` lacks; move them, or remove the field`,
      );
  }
  const times = hasTimes ? {} : { callNs: position, returnNs: fields.returnNs === null ? null : position };
  return { ...fields, ...times, function: transactionFunction, input: steps, output: steps };
}
