// Builds violations from claims (claims.ts). Checkers first state a violation as data, and this file adds the message
// and the legend, which describes each operation in one line. The claims stay in the violation, so that `byClock` can
// write the message again for a history that has no times.
import { find, filter, type Operation, type ReadonlyList } from "../../history/index.js";
import { violationAt, type CheckerResult, type Violation, type ViolationClass } from "../common/verdict.js";
import { denial, type Claim } from "./claims.js";
import { withMoments, withoutMoments, type Clock } from "./moments.js";
import { line, describeClaims } from "./describe-claims.js";
import type { Found } from "../common/direct-check.js";

/** A violation before its claims are described. */
export type UndescribedViolation = Omit<Violation, "message"> & { readonly claims: readonly Claim[] };

/**
 * Adds the message to a violation. Operations that the message names, but that are not in `violation.operations`, are
 * listed as `related`. The parameter `operations` must include all that the claims name, as the clients sent them.
 */
export function describeViolation(
  violation: UndescribedViolation,
  operations: ReadonlyList<Operation>,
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

/**
 * Builds a violation of the class `name`, in which the last operation of `core` has a wrong answer. `core` is the few
 * operations that show the violation. `kind` goes into the fingerprint, the text that is equal for repeats of one bug.
 * `named` must include every operation that `reasons` mention.
 */
export function wrongAnswer(
  name: ViolationClass,
  kind: readonly [checker: string, shape: string],
  core: readonly Operation[],
  reasons: readonly Claim[],
  named: ReadonlyList<Operation> = core,
): Violation {
  const answer = core.slice(-1).map(({ index }): Claim => ({ says: "answer", operation: index }));
  return describeViolation({ ...violationAt(name, kind, core, ""), claims: [...answer, ...reasons] }, named);
}

/**
 * Turns the finding of a direct check (common/direct-check.ts) into a violation without a message.
 * `checker` and `shape` go into its fingerprint, and `operations` are those of its key.
 */
export function undescribed(checker: string, shape: string, found: Found, operations: ReadonlyList<Operation>) {
  const answer = found.operations.slice(-1).map(({ index }): Claim => ({ says: "answer", operation: index }));
  // `denial` adds a piece of advice to the claim "denied" if the operation failed with a time-out.
  const reasons = found.claims.flatMap((claim) => {
    if (claim.says !== "denied") return claim;
    const denied = find(operations, ({ index }) => index === claim.operation);
    return denied === undefined ? claim : denial(claim.value, claim.seenBy, denied);
  });
  return { ...violationAt(found.name, [checker, shape], found.operations, ""), claims: [...answer, ...reasons] };
}

/** Turns findings into violations with messages. `operations` are those of their key. */
export function violationsOf(
  checker: string,
  found: readonly Found[],
  operations: ReadonlyList<Operation>,
): Violation[] {
  return found.map((finding) => describeViolation(undescribed(checker, finding.kind, finding, operations), operations));
}

/** Describes each of these operations in one line. */
export function legendOf(indices: ReadonlySet<number>, operations: ReadonlyList<Operation>, clock: Clock = "times") {
  const named = [...filter(operations, ({ index }) => indices.has(index))];
  return withMoments(
    (moments) => named.map((operation) => ({ operation: operation.index, text: line(operation, moments) })),
    clock,
  );
}

/**
 * Removes the seconds from a message that has no claims, and so cannot be written again. In a history without times
 * the seconds mean nothing, so a list of the operations takes their place.
 */
function withoutSeconds(violation: Violation, operations: ReadonlyList<Operation>, clock: Clock): Violation {
  const plain = withoutMoments(violation.message);
  if (plain === violation.message) return violation;
  const lines = legendOf(new Set(violation.operations), operations, clock).map(({ text }) => text);
  return { ...violation, message: lines.length === 0 ? plain : `${plain} See ${lines.join("; ")}.` };
}

/** If the history has no times, rewrites the messages of a result so that they give line or event numbers instead. */
export function byClock<Result extends CheckerResult>(
  result: Result,
  operations: ReadonlyList<Operation>,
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

  // The result of each key repeats the message of its violation as its `reason`.
  const { keys } = result;
  if (keys === undefined) return { ...result, violations };
  const reworded = keys.map((key) => ({ ...key, reason: key.reason && (rewritten.get(key.reason) ?? key.reason) }));
  return { ...result, violations, keys: reworded };
}
