// Makes the verdict for a file of transactions that another tool has recorded. Such a file is read into typed columns,
// and has no events. So it bypasses `judge`, and only the isolation checker looks at it.
import { outcomeCodes, type TransactionHistory } from "./history/transaction-history.js";
import type { Outcome } from "../../history/index.js";
import { isolationResult } from "./isolation.js";
import {
  Deadline,
  headlineOf,
  limitationsOfHistories,
  resultOf,
  verdictVersion,
  warningsOfAttempts,
  type Attempts,
  type CheckerResult,
  type Verdict,
} from "../../checker/index.js";
import { judgeFinalReads, type FinalReadOptions } from "./checker/final-reads.js";
import type { TransactionOptions } from "./checker/result.js";

const nothingReadWarning = "no committed transaction has a read, so this verdict rests only on version numbers";

/**
 * Judges the transactions at the level of `options`, and then their final reads.
 * `warnings` come from the file's reader, and join the verdict.
 * Throws CertificateMismatch if the verifier refutes an answer, which is a bug in Minos.
 */
export function transactionVerdict(
  history: TransactionHistory,
  options: TransactionOptions & FinalReadOptions,
  warnings: readonly string[],
): Verdict {
  const deadline = new Deadline(options.budget?.timeMs);
  const result =
    deadline.enforced(() => isolationResult(history, options)) ??
    resultOf("isolation", [], undefined, [deadline.missedBy("the isolation checker")]);
  const ofFinalReads = result.valid === true && result.level ? judgeFinalReads(history, result.level, options) : null;
  const decisive = ofFinalReads ?? result;
  const { valid, violations, unknown } = decisive;

  // The column `outcome` holds a small number for each transaction (see `outcomeCodes`).
  const countsByCode = [0, 0, 0];
  for (const code of history.outcome) countsByCode[code] = (countsByCode[code] ?? 0) + 1;
  const count = (outcome: Outcome): number => countsByCode[outcomeCodes[outcome]] ?? 0;
  // The column `isWrite` has a 0 for each step that reads.
  const isValidWithoutReads = valid === true && !history.isWrite.includes(0);
  const ownWarnings = [
    ...(isValidWithoutReads ? [nothingReadWarning] : []),
    ...(valid === true ? warningsOfAttempts(attemptsOf(history), options.others ?? []) : []),
  ];

  return {
    version: verdictVersion,
    valid,
    consistency: result.level ?? options.level,
    summary: summarise(decisive, history.count),
    violations,
    unknown,
    warnings: [...warnings, ...ownWarnings],
    checkers: ofFinalReads === null ? [result] : [result, ofFinalReads],
    strength: [],
    limitations: limitationsOfHistories,
    counts: { operations: history.count, ok: count("ok"), fail: count("fail"), info: count("info") },
  };
}

function attemptsOf({ count, outcome }: TransactionHistory): Attempts {
  return {
    length: count,
    hasSucceeded: (index) => outcome[index] === outcomeCodes.ok,
    functionOf: () => "transaction",
    isExcused: () => false,
    // The time of an event of the nemesis is the number of earlier calls (see `TransactionsRead`).
    calledBy: (time) => Math.min(time, count),
  };
}

function summarise(result: CheckerResult, transactions: number): string {
  const { valid, violations, unknown, level = "" } = result;
  if (valid === false) return headlineOf(violations);
  if (valid === "unknown") return `Unknown: ${unknown[0]?.message ?? ""}.`;

  const claim = transactions === 1 ? "transaction satisfies" : "transactions satisfy";
  return `Valid: ${transactions} ${claim} ${level}.`;
}
