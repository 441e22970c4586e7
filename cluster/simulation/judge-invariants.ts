// Converts the invariant violations of a simulated world to a checker.
import type { Checker, Result, ViolationClass } from "../../checker/index.js";
import type { InvariantName, InvariantViolation } from "./invariants.js";

const classes: Readonly<Record<InvariantName, ViolationClass>> = {
  "one leader per ballot": "replica divergence",
  "ballots only grow": "replica divergence",
  "promises are kept": "replica divergence",
  "decided logs are prefixes of one another": "replica divergence",
  "nothing decided is forgotten": "lost write",
  "equal logs mean equal state": "replica divergence",
  "claims are durable": "lost write",
  "durable writes survive": "lost write",
  "links keep their order": "replica divergence",
  "a connected group serves": "unavailable",
  "an epoch has one set of members": "replica divergence",
  "only members vote": "replica divergence",
};

export function judgeInvariants(
  violations: readonly InvariantViolation[],
  checks: Readonly<Record<InvariantName, number>>,
): Checker {
  const result: Result = {
    valid: violations.length === 0,
    violations: violations.map(({ invariant, sentence, timeNs }) => ({
      class: classes[invariant],
      sentence: `${sentence} (invariant: ${invariant})`,
      timeNs,
      fingerprint: `${classes[invariant]}/invariants/${invariant}`,
    })),
  };
  return {
    name: "invariants",
    check: ({ groups = [] }) => ({ ...result, details: { checks: { ...checks }, groups: groups.length } }),
  };
}
