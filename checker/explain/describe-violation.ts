// Describes a violation's claims and operations.
import { find, filter, type Operation, type Sequence } from "../../history/index.js";
import { violationAt, type CheckerResult, type Violation, type ViolationClass } from "../common/verdict.js";
import type { Found } from "../engines/direct/answer.js";
import { denial, type Claim } from "./claims.js";
import { withMoments, withoutMoments, type Clock } from "./moments.js";
import { line, describeClaims } from "./describe-claims.js";

/** A violation before its claims are described. */
export type UndescribedViolation = Omit<Violation, "message"> & { readonly claims: readonly Claim[] };

/**
 * Adds the sentence to a violation, and lists named operations outside the core as `related`.
 * `operations` must include all that the claims name, in their original form.
 */
export function describeViolation(
  violation: UndescribedViolation,
  operations: Sequence<Operation>,
  clock: Clock = "times",
): Violation {
  const { message, named } = describeClaims(violation.claims, operations, clock);
  const core = new Set(violation.operations);
  const { explanation } = violation;
  const described = { ...violation, message, related: named.filter((index) => !core.has(index)) };
  if (explanation === undefined) return described;
  const legend = legendOf(new Set(explanation.legend.map(({ operation }) => operation)), operations, clock);
  return { ...described, explanation: { ...explanation, legend } };
}

/** A violation in which the last operation of `core` has a wrong answer. `named` includes all that `why` names. */
export function wrongAnswer(
  name: ViolationClass,
  kind: readonly [checker: string, shape: string],
  core: readonly Operation[],
  why: readonly Claim[],
  named: Sequence<Operation> = core,
): Violation {
  const answer = core.slice(-1).map(({ index }): Claim => ({ says: "answer", operation: index }));
  return describeViolation({ ...violationAt(name, kind, core, ""), claims: [...answer, ...why] }, named);
}

/** A direct check's finding as a violation. `operations` are those of its key. */
export function undescribed(checker: string, shape: string, found: Found, operations: Sequence<Operation>) {
  const answer = found.operations.slice(-1).map(({ index }): Claim => ({ says: "answer", operation: index }));
  const why = found.claims.flatMap((claim) => {
    if (claim.says !== "denied") return claim;
    const denied = find(operations, ({ index }) => index === claim.operation);
    return denied === undefined ? claim : denial(claim.value, claim.seenBy, denied);
  });
  return { ...violationAt(found.name, [checker, shape], found.operations, ""), claims: [...answer, ...why] };
}

/** Turns findings into violations with messages. `operations` are those of their key. */
export function violationsOf(checker: string, found: readonly Found[], operations: Sequence<Operation>): Violation[] {
  return found.map((one) => describeViolation(undescribed(checker, one.kind, one, operations), operations));
}

/** Describes each of these operations in one line. */
export function legendOf(indices: ReadonlySet<number>, operations: Sequence<Operation>, clock: Clock = "times") {
  const named = [...filter(operations, ({ index }) => indices.has(index))];
  return withMoments((moments) => named.map((one) => ({ operation: one.index, text: line(one, moments) })), clock);
}

/** A sentence without claims cannot be written again. Its seconds mean nothing, so its operations follow it. */
function withoutSeconds(violation: Violation, operations: Sequence<Operation>, clock: Clock): Violation {
  const plain = withoutMoments(violation.message);
  if (plain === violation.message) return violation;
  const lines = legendOf(new Set(violation.operations), operations, clock).map(({ text }) => text);
  return { ...violation, message: lines.length === 0 ? plain : `${plain} See ${lines.join("; ")}.` };
}

/** Rewrites a result's sentences with lines or events, if the history has no times. */
export function byClock<Result extends CheckerResult>(
  result: Result,
  operations: Sequence<Operation>,
  clock: Clock = "times",
): Result {
  if (clock === "times" || result.violations.length === 0) return result;
  const rewritten = new Map<string, string>();
  const violations = result.violations.map((violation) => {
    const { claims } = violation;
    if (claims === undefined) return withoutSeconds(violation, operations, clock);
    const described = describeViolation({ ...violation, claims }, operations, clock);
    rewritten.set(violation.message, described.message);
    return described;
  });
  const { keys } = result;
  if (keys === undefined) return { ...result, violations };
  const reworded = keys.map((key) => ({ ...key, reason: key.reason && (rewritten.get(key.reason) ?? key.reason) }));
  return { ...result, violations, keys: reworded };
}
