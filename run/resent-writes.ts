// A client's library may send a write again by itself. Minos cannot see that, so it names it as a possible cause.
import type { Verdict, Violation } from "../checker/index.js";

/** The classes of violations that a second copy of a write can cause. A refused copy hides the first one's effect. */
const ofCopies: ReadonlySet<string> = new Set(["resurrected write", "duplicate", "read of a failed write", "G1a"]);
const advice = "Possible cause: the client's library sent a write again by itself. Turn its retries off to find out.";

const withAdvice = (violation: Violation): Violation =>
  ofCopies.has(violation.class) ? { ...violation, sentence: `${violation.sentence} ${advice}` } : violation;

/** Adds the advice to each violation that it fits. */
export const withResentWrites = (verdict: Verdict): Verdict => ({
  ...verdict,
  violations: verdict.violations.map(withAdvice),
});
