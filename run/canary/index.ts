// Canaries falsify answers, which the checkers must detect. A canary wraps a system, so a run does not know it.
export { canaryOf, withCanary, onViolationOf, type CanaryOutcome } from "./canary.js";
export { canaryKinds, canaryNames, whyNotApplicable, type CanaryName } from "./kinds.js";
