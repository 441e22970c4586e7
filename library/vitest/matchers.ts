// The logic and messages of the matchers, independent of vitest.
import {
  checkLinearizability,
  completed,
  formatExplanation,
  initialOf,
  initialValuesOf,
  operationsIn,
  problemOfInitial,
  resolveModel,
  type AnyModel,
  type BudgetLimits,
  type CheckerResult,
  type GivenHistory,
  type Recorded,
  type Result,
  type Violation,
} from "../../checker/index.js";
import type { JsonValue, Operation } from "../../history/index.js";

/** A run's checker that needs only `operations`. It is an object, so that vitest's own `toSatisfy` rejects it. */
export interface HistoryChecker {
  /** For messages: `set`, `no lost wake-ups`, … */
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

const shownViolations = 3;

/** An unknown result proves nothing, so it fails both the assertion and its negation. */
function matched(what: string, result: Judged, isNot: boolean): Matched {
  const { valid } = result;
  const pass = valid === "unknown" ? isNot : valid;
  const finding = valid === "unknown" ? "the result is unknown" : isNot ? "it is" : "it is not";
  const headline = `expected the history ${isNot ? "not " : ""}to ${what}: ${finding}`;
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
  const result = judged(received, (operations, given) => {
    const problem = problemOfInitial(name, initialValuesOf(resolveModel(model)), options.initial ?? null);
    if (problem !== null) return unknown({ code: "malformed", sentence: problem });
    const found = checkLinearizability(operations, model, {
      initial: options.initial ?? initialOf(given),
      ...(options.budget === undefined ? {} : { budget: options.budget }),
    });
    // A weaker property is not what this matcher asserts.
    return found.proved === undefined
      ? found
      : unknown({ code: "budget", sentence: `the search did not end; it is only proved that ${found.proved}` });
  });
  return matched(`be linearizable by ${name}`, result, isNot);
}

/** Checks a history with a custom checker. */
export function matchChecker(received: unknown, checker: HistoryChecker, isNot: boolean): Matched {
  const result = judged(received, (operations) =>
    completed(checker.name, checker.check({ operations: [...operations] }), operations),
  );
  return matched(`satisfy ${checker.name}`, result, isNot);
}

export function isHistoryChecker(value: unknown): value is HistoryChecker {
  return typeof value === "object" && value !== null && "check" in value && typeof value.check === "function";
}

type Judged = Pick<CheckerResult, "valid" | "violations" | "unknown">;

function judged(received: unknown, judge: (operations: readonly Operation[], given: GivenHistory) => Judged): Judged {
  if (!isHistory(received))
    throw new TypeError("expected a history: events or operations in a list, or what readHistory gives");
  let operations: readonly Operation[];
  try {
    operations = operationsIn(received);
  } catch (error) {
    if (!(error instanceof Error)) throw error;
    return unknown({ code: "malformed", sentence: error.message });
  }
  // Every model would accept a history without answers.
  if (!operations.some(({ outcome }) => outcome === "ok"))
    return unknown({ code: "nothing-to-judge", sentence: "the history holds no answered operation" });
  return judge(operations, received);
}

const unknown = (reason: CheckerResult["unknown"][number]): Judged => ({
  valid: "unknown",
  violations: [],
  unknown: [reason],
});

function isHistory(value: unknown): value is GivenHistory {
  if (Array.isArray(value)) return value.every((item) => typeof item === "object" && item !== null);
  return typeof value === "object" && value !== null && "kind" in value && value.kind === "history";
}

function detailLines({ valid, violations, unknown: reasons }: Judged): readonly string[] {
  if (valid === true) return ["every answer has its place in one order"];
  const lines = violations.slice(0, shownViolations).flatMap(violationLines);
  const more = violations.length - shownViolations;
  return [
    ...lines,
    ...(more > 0 ? [`and ${more} more`] : []),
    ...reasons.map(({ code, sentence }) => `unknown (${code}): ${sentence}`),
  ];
}

function violationLines(violation: Violation): readonly string[] {
  return [formatExplanation(violation), `fingerprint ${violation.fingerprint}`, ""];
}
