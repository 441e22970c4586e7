// Judges another tool's history of transactions.
import { isolationLevelNamed, notJudged, transactionVerdict, whyNoLevel, type Verdict } from "../../checker/index.js";
import {
  eventsOfTransactions,
  operationsOfTransactions,
  type TransactionDocument,
  type TransactionHistory,
} from "../../history/index.js";
import { withVerdictOfRun, type Advice, type DocumentSettings, type JudgedDocument } from "./judge-document.js";

/** In a longer history, the levels that the user did not ask for may take too much time. */
const maxForOtherLevels = 100;

export function judgeTransactionDocument(
  { format, history, leftOut, warnings, ambiguity, ...file }: TransactionDocument,
  { asked: { consistency }, budget }: DocumentSettings,
): JudgedDocument {
  const refusal = (message: string) => notJudged({ code: "not-applicable", message }, { warnings });
  const level = consistency && isolationLevelNamed(consistency);
  const question = level ? { level, onlyLevel: history.count > maxForOtherLevels } : {};
  const found =
    level === null
      ? refusal(whyNoLevel(String(consistency)))
      : transactionVerdict(history, { ...question, budget }, warnings);
  const verdict = found.valid === false && ambiguity !== undefined ? refusal(ambiguity.problem) : found;
  const judged: JudgedDocument = {
    // Only a report needs these objects.
    document: {
      get events() {
        return eventsOfTransactions(history);
      },
      get operations() {
        return operationsOfTransactions(history);
      },
    },
    verdict,
    assumed: {
      format,
      model: history.model,
      initial: history.model === "list-append" ? [] : history.initial,
      keys: history.keyCount,
      clock: history.time === "nanoseconds" ? "times" : "events",
      operations: { judged: history.count, not_judged: 0 },
      left_out: leftOut,
    },
    advice: adviceOn(history, verdict),
  };
  return withVerdictOfRun(judged, file);
}

function adviceOn(
  { time, model, initial }: TransactionHistory,
  { valid, violations: [worst], checkers }: Verdict,
): readonly Advice[] {
  const consistency = "strong-session-serializable";
  if (valid === "unknown" && time === "none" && checkers[0]?.levels?.[consistency] === true)
    return [{ when: "real time does not matter", options: { consistency } }];
  const read = worst?.counterexample?.transactions[0]?.steps[0];
  if (worst?.class !== "garbage" || model !== "rw-register" || initial !== null || read === undefined) return [];
  return [{ when: "every register held this value at first", options: { initial: read[2] } }];
}
