// Turns the answer of a client's own rule into a result. A checker must be pure, and the client has ended by the time of
// the verdict. So the run asks the client at its end, and records the answer in the history, where this checker reads it.
import { packedRunOf, unknownReason, validityOf, withCommonestError } from "../../checker/index.js";
import type { Checker, UnknownReason } from "../../checker/index.js";
import { settledFunction } from "../../cluster/index.js";
import { plural } from "../../common/index.js";
import { runnerEvents, type History, type RuleJudgement } from "../../history/index.js";

type RuleViolation = RuleJudgement["violations"][number];

export const ruleChecker: Checker = {
  name: "rule",
  question: "whether the history keeps the client's own rule",
  check(run) {
    const { history } = packedRunOf(run);
    const judgement = runnerEvents(history.others, "rule-judged").at(-1)?.detail;
    // The run itself says why it has ended early, and that must lead the verdict. So this reason has a cause of low rank.
    if (judgement === undefined)
      return {
        valid: "unknown",
        unknown: [unknownReason("too-short", "the run ended before the rule could judge it", "interrupted")],
      };

    const { checked } = judgement;
    const violations = judgement.violations.map((violation) => withDoubtOfTime(violation, history));
    const reasons = [whyRuleFailed(judgement), whyUnsettled(history), whyNothingChecked(judgement)];
    const unknown = reasons.filter((reason) => reason !== null);
    return {
      valid: validityOf(violations, unknown),
      violations,
      unknown,
      message: `The client's rule holds in ${plural(checked, "case")}.`,
      figures: [{ name: "cases checked by the rule", value: checked }],
    };
  },
};

/**
 * A report tells the faults just before the operations that a violation names. If those are all final reads, the damage
 * may be much older, and the reader must know that before blaming the last fault.
 */
function withDoubtOfTime(violation: RuleViolation, history: History): RuleViolation {
  const isOfFinalReads = violation.operations.every((index) => history.phase(index) === "final-read");
  if (!isOfFinalReads) return violation;

  const doubt = "The rule names only final reads, so any fault of the run may be the cause, and not only the last one.";
  return { ...violation, message: `${violation.message} ${doubt}` };
}

function whyRuleFailed({ error }: RuleJudgement): UnknownReason | null {
  if (error === undefined) return null;
  const advice =
    "correct the rule in your client; its standard error is in client/log.txt in the run's folder; if it only needs more time, raise --checker-time";
  return { ...unknownReason("checker-failed", error), advice };
}

const whyNothingChecked = ({ checked, violations, error }: RuleJudgement): UnknownReason | null =>
  checked === 0 && violations.length === 0 && error === undefined
    ? unknownReason("checker-unsatisfied", "the client's rule has checked no case")
    : null;

/** The system has not settled if the last answer to `settled` through some node is not true. */
function whyUnsettled(history: History): UnknownReason | null {
  const questions = [...history.where((index) => history.function(index) === settledFunction)];
  const lastByNode = new Map(questions.map((question) => [question.node, question]));
  const unsettled = [...lastByNode.values()].filter(({ output }) => output !== true);
  if (unsettled.length === 0) return null;

  const message = `the rule's ${settledFunction} did not answer true within the recovery bound${withCommonestError(unsettled)}`;
  return unknownReason("not-settled", message);
}
