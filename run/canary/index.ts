// Lies of clients, which the checkers must find. A lie wraps a system, so a run does not know it.
export { canaryOf, lying, onViolationOf, type CanaryOutcome } from "./canary.js";
export { lieKinds, lieNames, whyNotApplicable, type LieName } from "./lies.js";
