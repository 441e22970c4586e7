// Connects the checker of transactions (extensions/transactions/checker/) to `judge`. This file turns a run's operations into a
// `TransactionHistory`, judges that at the promised isolation level, and turns the answer into a result for the
// verdict.
import {
  toArray,
  MalformedHistory,
  transactionFunction,
  transactionModels,
  type TransactionModel,
} from "../../history/index.js";
import { transactionsOf } from "./history/operations.js";
import type { TransactionHistory } from "./history/transaction-history.js";
import {
  anyValue,
  composeResults,
  copyOfRun,
  defaultIsolation,
  emptyList,
  isMarkedAsFinal,
  isolationLevels,
  listsOf,
  resultOf,
  resultsOf,
  whyNoLevel,
  withModel,
  withSequences,
  type Checker,
  type CheckerResult,
  type IsolationLevel,
  type MissedBugs,
  type Recorded,
  type Result,
} from "../../checker/index.js";
import { judgeFinalReads } from "./checker/final-reads.js";
import { judgeTransactions, withSessionRule } from "./checker/judge-transactions.js";
import type { TransactionOptions, TransactionResult } from "./checker/result.js";
import { checkDurability } from "./durability.js";

const durability: Checker = { name: "durability", check: (run) => checkDurability(withSequences(run)) };

/**
 * Returns a checker which requires that transactions satisfy an isolation level, such as "serializable". The special
 * level "planned" stands for the one in the test's `consistency`. `model` says whether the transactions append to lists
 * or write registers.
 *
 * Throws an Error for an unknown level or model.
 *
 * @example
 * ```ts
 * import { isolation } from "minos-suite";
 *
 * // The `checker` of a workload whose transactions read and write registers.
 * const checker = isolation("snapshot-isolation", "rw-register");
 * ```
 */
export function isolation(level: IsolationLevel | "planned", model: TransactionModel = "list-append"): Checker {
  if (level !== "planned" && !isolationLevels.includes(level))
    throw new Error(`isolation level "${level}" is not one of ${isolationLevels.join(", ")}`);
  if (!transactionModels.includes(model))
    throw new Error(`model "${model}" is not one of ${transactionModels.join(", ")}`);

  const name = "isolation";
  const atLevel = (run: Recorded): Recorded => (level === "planned" ? run : copyOfRun(run, { consistency: level }));
  const check = (run: Recorded): Result => checkIsolation(atLevel(run), model);

  return withModel(model, {
    name,
    question: `whether the transactions of the model \`${model}\` satisfy the isolation level`,
    functions: [transactionFunction],
    traits: {
      initial: model === "list-append" ? emptyList : anyValue,
      options: ["consistency", "convergence"],
      missedBugs: (promised) => bugsMissedAt(promised, model === "list-append"),
    },
    ...(level === "planned" ? {} : { level }),
    checkPrefix: (run) => checkIsolation(atLevel(run), model, true),
    check(run) {
      const results = resultsOf({ name, check }, run);
      const heldLevel = results.every(({ valid }) => valid === true) ? results[0]?.level : undefined;
      if (heldLevel === undefined || run.convergence === "off") return composeResults(results);

      const isRunOfMinos = run.mode === "run" || listsOf(run).others.some(({ type }) => type === "phase");
      if (!isRunOfMinos) {
        const ofFinalReads = checkFinalReads(run, model, heldLevel);
        return composeResults(ofFinalReads === null ? results : [...results, ofFinalReads]);
      }

      // In a run, durability is checked only for lists, because a list shows all earlier appends and a register only the last
      // write. It is not checked if the system had not recovered by the final reads, because an append that those reads
      // miss may then still exist.
      const mustShowAllAppends = model === "list-append" && run.isUnsettled !== true;
      const durabilityResults = mustShowAllAppends ? resultsOf(durability, run) : [];
      return composeResults([...results, ...durabilityResults]);
    },
  });
}

const levelsWithRealTime = ["strict-serializable", "strong-snapshot-isolation"];

/**
 * The bugs that transactions cannot reveal at a level, each with the reason. `checksDurability` means that the final
 * reads must show each acknowledged write, at any isolation level.
 */
export function bugsMissedAt(promised: string | undefined, checksDurability: boolean): MissedBugs {
  const level = promised ?? defaultIsolation;
  if (levelsWithRealTime.includes(level)) return {};

  const lost = { "lost-writes": `${level} may order a lost write after all reads, so its loss is no violation.` };
  return {
    ...(checksDurability ? {} : lost),
    "stale-reads": `${level} ignores real time, so a stale read is no violation.`,
  };
}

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
function checkFinalReads(run: Recorded, model: TransactionModel, level: IsolationLevel): CheckerResult | null {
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
