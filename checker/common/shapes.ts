// A file or a client may give a checker anything. So a checker says which operations it can judge.
import { find, History, refusedAnswer, type JsonValue, type Operation, type Sequence } from "../../history/index.js";
import type { Checker } from "./checker.js";
import { withModel } from "./model-traits.js";
import { sequencesOf } from "./packed-run.js";
import { show } from "./values.js";

/** What is wrong with the shape of an operation that may have happened, or null. */
type Rule = (operation: Operation) => string | null;

/** Requires a shape of the output. `what` names it. */
export const answers =
  (fits: (output: JsonValue, input: JsonValue) => boolean, what: string): Rule =>
  ({ function: name, outcome, input, output }) =>
    outcome !== "ok" || fits(output, input) ? null : `${name} answers ${what}`;

/** Requires a shape of the input, and then what `next` requires: by default, an answer that plainly says yes. */
export const takes =
  (fits: (input: JsonValue) => boolean, what: string, next: Rule = refusedAnswer): Rule =>
  (operation) =>
    fits(operation.input) ? next(operation) : `${operation.function} takes ${what}`;

export const anyShape: Rule = () => null;

/** For a write whose model knows that `false` means no. */
export const yesOrNo: Rule = (operation) => (operation.output === false ? null : refusedAnswer(operation));

export const isSome = (value: JsonValue): boolean => value !== null;

/** Joins one rule for each function. It refuses all other functions. */
export function validating(rules: Readonly<Record<string, Rule>>): Rule & { readonly functions: readonly string[] } {
  const functions = Object.keys(rules);
  const validate: Rule = (operation) => {
    const { function: name } = operation;
    const rule = Object.hasOwn(rules, name) ? rules[name] : undefined;
    return rule === undefined ? `function "${name}" is not one of ${functions.join(", ")}` : rule(operation);
  };
  return Object.assign(validate, { functions });
}

/** The choice of a model and its checker ask the same question, which takes a pass over the history. */
const accepted = new WeakMap<object, { readonly validate: Rule; readonly events: number }>();

/** The first operation that may have happened and breaks the rule. */
export function firstRefused(operations: Sequence<Operation>, validate: Rule): Operation | undefined {
  const known = accepted.get(operations);
  const events = operations instanceof History ? operations.events.length : NaN;
  if (known?.validate === validate && known.events === events) return undefined;
  const refused = find(operations, (one) => one.outcome !== "fail" && validate(one) !== null);
  if (refused === undefined) accepted.set(operations, { validate, events });
  return refused;
}

/** A checker whose name is its model. An operation that breaks a rule makes it unknown, and is no violation. */
export function shapedModel(checker: Checker, rules: Readonly<Record<string, Rule>>) {
  const validate = validating(rules);
  const check: Checker["check"] = (run) => {
    const odd = firstRefused(sequencesOf(run).operations, validate);
    if (odd === undefined) return checker.check(run);
    const message = `${validate(odd)}, but operation ${odd.index} has the input ${show(odd.input)} and the output ${show(odd.output)}`;
    return { valid: "unknown", unknown: [{ code: "malformed", message }] };
  };
  return { checker: withModel(checker.name, { ...checker, check }), validate };
}
