// The logic and the messages of the matchers `toBeLinearizable` and `toSatisfy`. `add-matchers.ts` registers them.
// A checker has three answers, and a matcher only two. So an unknown result fails the test, with and without `.not`.
import {
  checkInSlices,
  completeResult,
  runToCompletion,
  formatExplanation,
  operationsIn,
  type AnyModel,
  type BudgetLimits,
  type CheckerResult,
  type GivenHistory,
  type Recorded,
  type Result,
  type UnknownReason,
  type Violation,
} from "../../checker/index.js";
import type { JsonValue, Operation } from "../../history/index.js";

/**
 * A checker of your own that needs only a history's `operations`. It is an object and not a function, because vitest's
 * own `toSatisfy` would call a function and pass on any result, whereas it rejects an object.
 */
export interface HistoryChecker {
  /** The name that messages show, such as `set` or `no lost wake-ups`. */
  readonly name: string;
  check(run: Pick<Recorded, "operations">): Result;
}

export interface LinearizableOptions {
  /** The initial value of every key. Default: from the history's header, or null. */
  readonly initial?: JsonValue;
  /** A check that exceeds the budget is unknown, and fails. Default: a minute. */
  readonly budget?: BudgetLimits;
}

/** The result of a vitest matcher. */
export interface Matched {
  readonly pass: boolean;
  readonly message: () => string;
}

/** A message explains at most this many violations. */
const shownViolations = 3;

/** Turns a judgement into a matcher's result. `property` continues "expected the history to". */
function toMatched(property: string, result: Judgement, isNot: boolean): Matched {
  const { valid } = result;
  // An unknown result must fail either way. A plain matcher fails if `pass` is false, and one under `.not` if it is
  // true.
  const pass = valid === "unknown" ? isNot : valid;
  const opposite = isNot ? "it is" : "it is not";
  const finding = valid === "unknown" ? "the result is unknown" : opposite;
  const expectation = isNot ? `not to ${property}` : `to ${property}`;
  const headline = `expected the history ${expectation}: ${finding}`;
  return { pass, message: () => [headline, "", ...detailLines(result)].join("\n") };
}

/**
 * Checks linearizability. Throws TypeError for other values than histories, and CertificateMismatch
 * if the checker is broken.
 */
export function matchLinearizable(
  received: unknown,
  model: string | AnyModel,
  options: LinearizableOptions,
  isNot: boolean,
): Matched {
  const name = typeof model === "string" ? model : model.name;
  const checked = runToCompletion(checkInSlices(historyIn(received), model, options));
  // A search that runs out of budget may still prove a weaker property, which `proved` then names. This matcher asserts
  // linearizability, so that counts as unknown.
  const message = `the search did not end; it is only proved that ${checked.proved}`;
  const result = checked.proved === undefined ? checked : unknownResult({ code: "budget", message });
  return toMatched(`be linearizable by ${name}`, result, isNot);
}

/** Checks a history with a custom checker. */
export function matchChecker(received: unknown, checker: HistoryChecker, isNot: boolean): Matched {
  return toMatched(`satisfy ${checker.name}`, judgeWith(historyIn(received), checker), isNot);
}

export function isHistoryChecker(value: unknown): value is HistoryChecker {
  return typeof value === "object" && value !== null && "check" in value && typeof value.check === "function";
}

type Judgement = Pick<CheckerResult, "valid" | "violations" | "unknown">;

function judgeWith(history: GivenHistory, checker: HistoryChecker): Judgement {
  let operations: readonly Operation[];
  try {
    operations = operationsIn(history);
  } catch (error) {
    if (!(error instanceof Error)) throw error;
    return unknownResult({ code: "malformed", message: error.message });
  }

  // Any checker would accept a history without a successful operation, so such a history is unknown and not valid.
  if (!operations.some(({ outcome }) => outcome === "ok"))
    return unknownResult({ code: "nothing-to-judge", message: "the history holds no answered operation" });
  return completeResult(checker.name, checker.check({ operations: [...operations] }), operations);
}

const unknownResult = (reason: UnknownReason): Judgement => ({ valid: "unknown", violations: [], unknown: [reason] });

function historyIn(value: unknown): GivenHistory {
  const isHistory = Array.isArray(value)
    ? value.every((item) => typeof item === "object" && item !== null)
    : typeof value === "object" && value !== null && "kind" in value && value.kind === "history";
  if (isHistory) return value as GivenHistory;
  throw new TypeError("expected a history: an array of events or of operations, or the result of readHistory");
}

function detailLines({ valid, violations, unknown: reasons }: Judgement): readonly string[] {
  if (valid === true) return ["every answer has its place in one order"];
  const lines = violations.slice(0, shownViolations).flatMap(violationLines);
  const more = violations.length - shownViolations;
  return [
    ...lines,
    ...(more > 0 ? [`and ${more} more`] : []),
    ...reasons.map(({ code, message }) => `unknown (${code}): ${message}`),
  ];
}

function violationLines(violation: Violation): readonly string[] {
  return [formatExplanation(violation), `fingerprint ${violation.fingerprint}`, ""];
}

interface Printers {
  readonly isNot: boolean;
  readonly utils: { printReceived(value: unknown): string; printExpected(value: unknown): string };
}

/**
 * Reimplements vitest's `toSatisfy` for predicates, because our matcher replaces it. Throws TypeError if the
 * predicate returns an object, which would always pass.
 */
export function matchPredicate(
  received: unknown,
  expected: unknown,
  message: string | undefined,
  { isNot, utils }: Printers,
): Matched {
  if (typeof expected !== "function") throw new TypeError("toSatisfy takes a function, or a checker { name, check }");
  const answer: unknown = expected(received);
  if (typeof answer === "object" && answer !== null)
    throw new TypeError(
      "toSatisfy: the function returned an object instead of a boolean; if it is a checker, pass it as { name, check }",
    );

  const headline = isNot ? "expected the value not to satisfy" : "expected the value to satisfy";
  const lines = () => [
    headline,
    message ?? utils.printExpected(expected),
    "",
    "Received:",
    utils.printReceived(received),
  ];
  return { pass: Boolean(answer), message: () => lines().join("\n") };
}
