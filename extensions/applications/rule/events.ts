// What a history records about a client's own rule.
import {
  object,
  isString,
  isInteger,
  isNumber,
  listOf,
  optional,
  type RuleJudgement,
  defineEvent,
} from "../../../history/index.js";

/** The rule has judged the history, after a trial or at the end of the run. */
export const ruleJudged = defineEvent<RuleJudgement>({
  what: "rule-judged",
  detail: object<RuleJudgement>({
    checked: isInteger,
    violations: listOf(
      object({
        class: isString,
        message: isString,
        operations: listOf(isInteger),
        count: optional(isInteger),
        held_ns: optional(isNumber),
        broken_ns: optional(isNumber),
      }),
    ),
    error: optional(isString),
  }),
});
