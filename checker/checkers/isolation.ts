// Judges the transactions of a verdict at the level that was asked for.
import {
  toArray,
  MalformedHistory,
  transactionsOf,
  type TransactionHistory,
  type TransactionModel,
} from "../../history/index.js";
import { defaultIsolation, isolationLevels, type IsolationLevel } from "../common/isolation.js";
import type { Recorded } from "../common/judge-input.js";
import { whyNoLevel } from "../common/level-names.js";
import { sequencesOf } from "../common/packed-run.js";
import { resultOf, type CheckerResult } from "../common/verdict.js";
import { judgeTransactions } from "../transactions/judge-transactions.js";
import type { TransactionOptions, TransactionResult } from "../transactions/result.js";

export function checkIsolation(run: Recorded, model: TransactionModel, isPrefix = false): CheckerResult {
  const { consistency: asked = defaultIsolation, initial, clock = "times", budget = {}, placeOf } = run;
  const level = isolationLevels.find((one) => one === asked);
  if (level === undefined) return malformed(whyNoLevel(asked));
  try {
    const history = transactionsOf(toArray(sequencesOf(run).operations), {
      model,
      initial,
      placeOf,
      time: clock === "times" ? "nanoseconds" : "order",
    });
    return isolationResult(history, { level, budget, onlyLevel: isPrefix });
  } catch (error) {
    if (error instanceof MalformedHistory) return malformed(error.message);
    throw error;
  }
}

/** The answer as a verdict holds it, without the order. */
export function isolationResult(history: TransactionHistory, options: TransactionOptions): CheckerResult {
  const result = judgeTransactions(history, options);
  const { order: _, class: worst, ...kept } = result;
  return { ...kept, ...(kept.valid === true ? { message: otherLevels(result) } : {}), details: { class: worst } };
}

const malformed = (message: string): CheckerResult =>
  resultOf("isolation", [], undefined, [{ code: "malformed", message }]);

/** Says which levels fail beside the one that holds, and why. */
function otherLevels({ levels, allowed }: TransactionResult): string {
  const named = (answer: false | "unknown"): readonly IsolationLevel[] =>
    isolationLevels.filter((level) => levels[level] === answer);
  const broken = named(false);
  const open = named("unknown");
  const anomalies = [...new Set(allowed.map(({ counterexample }) => counterexample.name))].join(", ");
  const sentences = [
    ...(anomalies === "" ? [] : [`Seen, and allowed at this level: ${anomalies}.`]),
    ...(broken.length === 0 ? [] : [`Levels that fail: ${broken.join(", ")}.`]),
    ...(open.length === 0 ? [] : [`Not decided: ${open.join(", ")}.`]),
  ];
  return sentences.length === 0 ? "All other levels hold too." : sentences.join(" ");
}
