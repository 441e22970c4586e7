// Judges another tool's history of transactions, such as one for Elle. Such a history has a form of its own, so it does
// not take the path of `judge-document.ts`, but it gets a result of the same shape.
import { isolationLevelNamed, notJudged, whyNoLevel, type Verdict } from "../../checker/index.js";
import { transactionVerdict } from "../transactions/transaction-verdict.js";
import { eventsOfTransactions, operationsOfTransactions, transactionsOf } from "../transactions/history/operations.js";
import type { TransactionHistory } from "../transactions/history/transaction-history.js";
import {
  whyConvergenceIsUnused,
  withoutBlameForInitial,
  withVerdictOfRun,
  type Advice,
  type DocumentSettings,
  type JudgedDocument,
} from "../../plan/index.js";
import type { TransactionDocument } from "../transactions/history/document.js";

/**
 * A history of up to this many transactions is checked at all isolation levels. If the user asked for a level, a longer
 * history is checked only at that one, because the other levels may take too much time.
 */
const maxTransactionsForAllLevels = 100;

export function judgeTransactionDocument(file: TransactionDocument, settings: DocumentSettings): JudgedDocument {
  const { history, format } = file;
  const judged = judgeAsRead(file, settings);
  // The formats of other checkers define the initial value. Only those of Jepsen leave it open.
  const isInitialStated = settings.asked.initial !== undefined || (format !== "edn" && format !== "json");
  if (isInitialStated) return judged;

  return withoutBlameForInitial(judged, settings.asked, (initial) => {
    const columns = transactionsOf(operationsOfTransactions(history), {
      model: history.model,
      time: history.time,
      initial,
    });
    return judgeAsRead({ ...file, history: { ...history, ...columns, placeOf: history.placeOf } }, settings);
  });
}

function judgeAsRead(file: TransactionDocument, settings: DocumentSettings): JudgedDocument {
  const { format, history, leftOut } = file;
  const verdict = verdictOnTransactions(file, settings);
  const judged: JudgedDocument = {
    // Only a report needs an object for each event and operation, so they are made on demand.
    document: {
      get events() {
        return eventsOfTransactions(history);
      },
      get operations() {
        return operationsOfTransactions(history);
      },
      placeOf: history.placeOf,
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

function verdictOnTransactions(
  { history, format, nemesis = [], warnings, ambiguities }: TransactionDocument,
  settings: DocumentSettings,
): Verdict {
  const { asked, budget } = settings;
  const refuse = (message: string): Verdict => notJudged({ code: "not-applicable", message }, { warnings });

  const { consistency, convergence } = asked;
  const unusedConvergence = whyConvergenceIsUnused(asked);
  if (unusedConvergence !== null) return refuse(unusedConvergence);

  // The level is undefined if the user named no consistency model, and null if that model is no isolation level.
  const level = consistency && isolationLevelNamed(consistency);
  if (level === null) return refuse(whyNoLevel(String(consistency)));

  const question = level ? { level, onlyLevel: history.count > maxTransactionsForAllLevels } : {};
  let verdict = transactionVerdict(history, { ...question, budget, format, convergence, others: nemesis }, warnings);

  // A file that can be read in two ways gets a verdict only if both readings give the same, as in `judgeDocument`.
  for (const { other, problem } of ambiguities) {
    if (other === undefined && verdict.valid !== false) continue;

    const otherReading = other?.();
    const isReadable = otherReading !== undefined && !(otherReading instanceof Error);
    const second = isReadable ? verdictOnTransactions({ ...otherReading, format }, settings) : null;
    if (second?.valid !== verdict.valid) return verdict.valid === "unknown" ? verdict : refuse(problem);
    if (second.violations.length < verdict.violations.length) verdict = second;
  }
  return verdict;
}

/** Suggests options under which the history may be valid. */
function adviceOn({ time }: TransactionHistory, verdict: Verdict): readonly Advice[] {
  // Without times, strict serializability cannot be decided. This is the strongest level that needs none.
  const consistency = "strong-session-serializable";
  const holdsWithoutTimes = verdict.checkers[0]?.levels?.[consistency] === true;
  if (verdict.valid === "unknown" && time === "none" && holdsWithoutTimes)
    return [{ when: "real time does not matter", options: { consistency } }];
  return [];
}
