// Turns the answer of a client's own rule into a result. A checker must be pure, and the client has ended by the time of
// the verdict. So the run asks the client at its end, and records the answer in the history, where this checker reads it.
import { packedRunOf, unknownReason, validityOf, withCommonestError } from "../../../checker/index.js";
import type { Checker, UnknownReason, Violation } from "../../../checker/index.js";
import { settledFunction } from "../../../cluster/index.js";
import { plural } from "../../../common/index.js";
import { canonical, isSameJson, runnerEvents, type History, type RuleJudgement } from "../../../history/index.js";
import { ruleJudged } from "./events.js";

type RuleViolation = RuleJudgement["violations"][number];

export const ruleChecker: Checker = {
  name: "rule",
  question: "whether the history keeps the client's own rule",
  check(run) {
    const { history } = packedRunOf(run);
    const judgement = ruleJudged.in(history.others).at(-1)?.detail;
    // The run itself says why it has ended early, and that must lead the verdict. So this reason has a cause of low rank.
    if (judgement === undefined)
      return {
        valid: "unknown",
        unknown: [unknownReason("too-short", "the run ended before the rule could judge it", "interrupted")],
      };

    const { checked } = judgement;
    const violations = judgement.violations.map((violation) => violationOf(violation, history));
    const reasons = [whyRuleFailed(judgement), whyUnsettled(history), whyNothingChecked(judgement)];
    const unknown = reasons.filter((reason) => reason !== null);
    return {
      valid: validityOf(violations, unknown),
      violations,
      unknown,
      warnings: violations.length === 0 ? warningsOfFinalReads(history) : [],
      message: `The client's rule holds in ${plural(checked, "case")}.`,
      figures: [{ name: "cases checked by the rule", value: checked }],
    };
  },
};

/** The run has found out between which moments the rule broke (extensions/applications/rule/rule-judgement.ts). */
function violationOf(reported: RuleViolation, history: History): Violation {
  const { class: name, operations, count = 1, held_ns: heldNs = 0, broken_ns: toNs = history.endNs } = reported;
  const ofLoad = operations.filter((index) => history.phase(index) !== "final-read" && history.callNs(index) <= toNs);

  // A single operation may be a read that has only met the damage, so it says nothing about when that was done.
  const [first] = ofLoad;
  const firstNs = first === undefined ? heldNs : history.callNs(first);
  const fromNs = operations.length > 1 ? firstNs : Math.min(firstNs, heldNs);

  // An operation that a fault has hit may do its harm much later, for example through a retry in the background.
  const broken = new Set(runnerEvents(history.others, "broken-connection").map(({ detail }) => detail.operation));
  // A system that has settled since then has no such retry left.
  const openSinceNs = history.hasFunction(settledFunction) ? heldNs : 0;
  const disturbed = ofLoad
    .filter((index) => history.callNs(index) >= openSinceNs)
    .find((index) => history.outcome(index) !== "ok" || broken.has(index));
  const likelyNs = disturbed === undefined ? Math.max(firstNs, heldNs) : history.callNs(disturbed);

  const sentence = /[.?!]$/.test(reported.message) ? reported.message : `${reported.message}.`;
  const message = count > 1 ? `${sentence} The rule has found ${count} such cases.` : reported.message;
  return {
    class: name,
    checker: "rule",
    message,
    key: history.at(operations.at(-1) ?? 0)?.key ?? null,
    operations,
    timeNs: toNs,
    window: { fromNs, likelyNs, toNs },
    ...(count > 1 && { count }),
    fingerprint: `${name}/rule`,
  };
}

/** A rule may look at the answers of one node only. Minos cannot know whether nodes must agree, so a difference is no violation. */
function warningsOfFinalReads(history: History): readonly string[] {
  const isAnswered = (index: number): boolean =>
    history.phase(index) === "final-read" &&
    history.outcome(index) === "ok" &&
    history.function(index) !== settledFunction;

  for (const [first, ...others] of Map.groupBy(history.where(isAnswered), ({ key }) => canonical(key)).values()) {
    const other = others.find(({ node, output }) => node !== first?.node && !isSameJson(output, first?.output ?? null));
    if (first === undefined || other === undefined) continue;

    const read = `${first.function} of ${canonical(first.key)}`;
    return [
      `at the end, ${first.node} and ${other.node} gave different answers to ${read}, and the client's rule has accepted both`,
    ];
  }
  return [];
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
