// A canary is a run in which Minos falsifies some answers, to show that the checkers would notice a bug.
// `withCanary` wraps a system, so the rest of a run needs no code for canaries. `canary.ts` explains the idea.
export { canaryOf, withCanary } from "./canary.js";
export { canaryNames, whyNotApplicable } from "./kinds.js";
