// The verdict on transactions in columns. `judge` needs an object for each event, which is too
// much for a large file.
import { outcomeCodes, type Outcome, type TransactionHistory } from "../history/index.js";
import { isolationResult } from "./checkers/isolation.js";
import { Deadline } from "./common/deadline.js";
import { resultOf, verdictVersion, type Verdict } from "./common/verdict.js";
import { headlineOf } from "./common/worst-first.js";
import { notTestedInHistories } from "./judge.js";
import type { TransactionOptions } from "./transactions/result.js";

const nothingRead = "no committed transaction has a read, so this verdict rests only on version numbers";

/** Throws CertificateMismatch if the verifier refutes an answer, which is a bug in Minos. */
export function transactionVerdict(
  history: TransactionHistory,
  options: TransactionOptions,
  warnings: readonly string[],
): Verdict {
  const deadline = new Deadline(options.budget?.timeMs);
  const result =
    deadline.enforced(() => isolationResult(history, options)) ??
    resultOf("isolation", [], undefined, [deadline.missedBy("the isolation checker")]);
  const { valid, violations, unknown, level = "" } = result;
  const byCode = [0, 0, 0];
  for (const code of history.outcome) byCode[code] = (byCode[code] ?? 0) + 1;
  const count = (outcome: Outcome): number => byCode[outcomeCodes[outcome]] ?? 0;
  const claim = history.count === 1 ? "transaction satisfies" : "transactions satisfy";
  const summary =
    valid === true ? `Valid: ${history.count} ${claim} ${level}.` : `Unknown: ${unknown[0]?.message ?? ""}.`;
  return {
    version: verdictVersion,
    valid,
    consistency: result.level ?? options.level,
    summary: valid === false ? headlineOf(violations) : summary,
    violations,
    unknown,
    warnings: valid === true && !history.isWrite.includes(0) ? [...warnings, nothingRead] : warnings,
    checkers: [result],
    strength: [],
    limitations: notTestedInHistories,
    counts: { operations: history.count, ok: count("ok"), fail: count("fail"), info: count("info") },
  };
}
