// The general checkers name an anomaly. A learner also needs the mistake in the code that typically causes it.
import type { AnomalyClass, CheckerResult, Violation } from "../../checker/index.js";

const oldCopy = "a node answers from its own copy, such as a cache, although another node has accepted a newer write";
const overwritten =
  "a transaction does not exclude the others between its read and its write. Write with a cas, and start again if it fails";
const interleaved = "a transaction does not exclude the others between its steps. Apply all steps at once";
const definiteError =
  "a node answers with a definite error although the write may have happened. The codes 0 (timeout) and 13 (crash) leave that open";

const ofLinearizability: Readonly<Partial<Record<Violation["class"], string>>> = {
  "stale read": oldCopy,
  "lost write": "a node acknowledges a write before the others are sure to keep it",
  "forked CAS": "a cas compares and writes in two steps, or on a copy that the other nodes do not share",
  "read of a failed write": definiteError,
};

const ofIsolation: Readonly<Partial<Record<Violation["class"], string>>> = {
  "incompatible orders": overwritten,
  "lost update": overwritten,
  "G-single": interleaved,
  "G-single-process": oldCopy,
  "G-single-realtime": oldCopy,
  "G-nonadjacent": interleaved,
  "G2-item": interleaved,
  internal: interleaved,
  G0: interleaved,
  G1a: `an aborted transaction leaves some of its writes, or ${definiteError}`,
  G1b: interleaved,
  G1c: interleaved,
} satisfies Partial<Record<AnomalyClass, string>>;

const causesByChecker: Readonly<Partial<Record<string, typeof ofIsolation>>> = {
  linearizability: ofLinearizability,
  "failed-but-seen": ofLinearizability,
  isolation: ofIsolation,
};

/** Ends each sentence with the typical cause of its class, if there is one. That is advice, and no finding. */
export function withTypicalCauses(result: CheckerResult): CheckerResult {
  const violations = result.violations.map((violation) => {
    const cause = causesByChecker[result.checker]?.[violation.class];
    return cause === undefined
      ? violation
      : { ...violation, sentence: `${violation.sentence} Typical cause: ${cause}.` };
  });
  return { ...result, violations };
}
