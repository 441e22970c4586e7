// Small combinators with which a checker says which operations it can judge.
//
// A file or a client may give a checker anything. An operation of the wrong shape must make the verdict unknown, and
// must not be misread as a violation. So a checker has one rule for each function, for example:
//
//   validating({ add: takes(Number.isInteger, "an integer"), get: answers(Number.isInteger, "an integer") })
import { find, History, refusedAnswer, type JsonValue, type Operation, type Sequence } from "../../history/index.js";
import type { Checker } from "./checker.js";
import { withModel } from "./model-traits.js";
import { sequencesOf } from "./packed-run.js";
import { show } from "./values.js";

/** What is wrong with the shape of an operation that may have happened, or null. */
type Rule = (operation: Operation) => string | null;

/** A rule for the output of a successful operation. `description` completes the message "get answers …". */
export const answers =
  (fits: (output: JsonValue, input: JsonValue) => boolean, description: string): Rule =>
  ({ function: name, outcome, input, output }) =>
    outcome !== "ok" || fits(output, input) ? null : `${name} answers ${description}`;

/**
 * A rule for the input. `description` completes the message "add takes …". An operation with a fitting input must also
 * pass `next`, which by default refuses an answer that says that the write did not happen.
 */
export const takes =
  (fits: (input: JsonValue) => boolean, description: string, next: Rule = refusedAnswer): Rule =>
  (operation) =>
    fits(operation.input) ? next(operation) : `${operation.function} takes ${description}`;

export const anyShape: Rule = () => null;

/** A rule for a write that may answer `false`, because its model knows that this means "it did not happen". */
export const yesOrNo: Rule = (operation) => (operation.output === false ? null : refusedAnswer(operation));

export const isNotNull = (value: JsonValue): boolean => value !== null;

/** Joins one rule for each function into a single rule, which refuses all other functions. */
export function validating(rules: Readonly<Record<string, Rule>>): Rule & { readonly functions: readonly string[] } {
  const functions = Object.keys(rules);
  const validate: Rule = (operation) => {
    const { function: name } = operation;
    const rule = Object.hasOwn(rules, name) ? rules[name] : undefined;
    return rule === undefined ? `function "${name}" is not one of ${functions.join(", ")}` : rule(operation);
  };
  return Object.assign(validate, { functions });
}

/**
 * Remembers the histories that passed a rule, and how long they were then. Both the code that chooses a model for a
 * file and that model's checker ask, and each answer takes a pass over the history.
 */
const acceptedHistories = new WeakMap<object, { readonly validate: Rule; readonly events: number }>();

/** The first operation that may have happened and breaks the rule. */
export function firstRefused(operations: Sequence<Operation>, validate: Rule): Operation | undefined {
  const accepted = acceptedHistories.get(operations);
  // A plain list may have changed since the last call. NaN equals nothing, so such a list is always checked again.
  const events = operations instanceof History ? operations.events.length : NaN;
  if (accepted?.validate === validate && accepted.events === events) return undefined;

  const refused = find(operations, (operation) => operation.outcome !== "fail" && validate(operation) !== null);
  if (refused === undefined) acceptedHistories.set(operations, { validate, events });
  return refused;
}

/**
 * Makes a checker the model of its own name (see `withModel`), and guards it with these rules. An operation that breaks
 * a rule makes the result unknown. Also returns the joined rule.
 */
export function shapedModel(checker: Checker, rules: Readonly<Record<string, Rule>>) {
  const validate = validating(rules);
  const check: Checker["check"] = (run) => {
    const refused = firstRefused(sequencesOf(run).operations, validate);
    if (refused === undefined) return checker.check(run);

    const message = `${validate(refused)}, but operation ${refused.index} has the input ${show(refused.input)} and the output ${show(refused.output)}`;
    return { valid: "unknown", unknown: [{ code: "malformed", message }] };
  };
  return { checker: withModel(checker.name, { ...checker, check }), validate };
}
