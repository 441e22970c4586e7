// Connects the checker of transactions (extensions/transactions/checker/) to `judge`. This file turns a run's operations into a
// `TransactionHistory`, judges that at the promised isolation level, and turns the answer into a result for the
// verdict.
import { toArray, MalformedHistory, type TransactionModel } from "../../history/index.js";
import { transactionsOf } from "./history/operations.js";
import type { TransactionHistory } from "./history/transaction-history.js";
import { isMarkedAsFinal } from "../../checker/common/final-reads.js";
import { defaultIsolation, isolationLevels, type IsolationLevel } from "../../checker/common/isolation.js";
import type { Recorded } from "../../checker/common/judge-input.js";
import { whyNoLevel } from "../../checker/common/level-names.js";
import { listsOf, withSequences } from "../../checker/common/packed-run.js";
import { resultOf, type CheckerResult } from "../../checker/common/verdict.js";
import { judgeFinalReads } from "./checker/final-reads.js";
import { judgeTransactions, withSessionRule } from "./checker/judge-transactions.js";
import type { TransactionOptions, TransactionResult } from "./checker/result.js";

/** With `isPrefix`, the run is still going on, and only the promised level is judged, to save time. */
export function checkIsolation(run: Recorded, model: TransactionModel, isPrefix = false): CheckerResult {
  const { consistency: promised = defaultIsolation, budget = {} } = run;
  const level = isolationLevels.find((name) => name === promised);
  if (level === undefined) return malformedResult(whyNoLevel(promised));

  try {
    return isolationResult(columnsOf(run, model), { level, budget, onlyLevel: isPrefix });
  } catch (error) {
    if (error instanceof MalformedHistory) return malformedResult(error.message);
    throw error;
  }
}

/** Judges the final reads of a recorded history in which `level` holds. Returns null if they are right. */
export function checkFinalReads(run: Recorded, model: TransactionModel, level: IsolationLevel): CheckerResult | null {
  const input = withSequences(run);
  // The operations are in order of call, so the index of each is also the number of its transaction.
  const marked = toArray(input.operations).filter((operation) => isMarkedAsFinal(input, operation));
  const finalReads = new Map(marked.map(({ index, node }) => [index, { node }]));
  return judgeFinalReads({ ...columnsOf(run, model), finalReads }, level, input);
}

/** Throws MalformedHistory. */
function columnsOf(run: Recorded, model: TransactionModel): TransactionHistory {
  const { initial, clock = "times", placeOf } = run;
  const time = clock === "times" ? "nanoseconds" : "order";
  return transactionsOf(toArray(listsOf(run).operations), { model, initial, placeOf, time });
}

/**
 * Judges transactions. The order of the transactions that proves a level is left out of the result, because that order
 * is as long as the history.
 */
export function isolationResult(history: TransactionHistory, options: TransactionOptions): CheckerResult {
  const result = withSessionRule(judgeTransactions(history, options), history);
  const { order: _order, class: worstClass, ...kept } = result;
  const message = kept.valid === true ? { message: describeOtherLevels(result) } : {};
  return { ...kept, ...message, details: { class: worstClass } };
}

const malformedResult = (message: string): CheckerResult =>
  resultOf("isolation", [], undefined, [{ code: "malformed", message }]);

/** For a valid result: says which anomalies the level allowed, and which other levels fail or were not decided. */
function describeOtherLevels({ levels, allowed }: TransactionResult): string {
  const levelsWith = (answer: false | "unknown"): readonly IsolationLevel[] =>
    isolationLevels.filter((level) => levels[level] === answer);
  const broken = levelsWith(false);
  const undecided = levelsWith("unknown");
  const anomalies = [...new Set(allowed.map(({ counterexample }) => counterexample.name))].join(", ");

  const sentences: string[] = [];
  if (anomalies !== "") sentences.push(`Seen, and allowed at this level: ${anomalies}.`);
  if (broken.length > 0) sentences.push(`Levels that fail: ${broken.join(", ")}.`);
  if (undecided.length > 0) sentences.push(`Not decided: ${undecided.join(", ")}.`);
  return sentences.length === 0 ? "All other levels hold too." : sentences.join(" ");
}
