import type { Verdict } from "../../../../checker/index.js";

/**
 * The sentences of the report's list "What this run did not test": first what the checkers cannot detect, and then the
 * kinds of failure that no fault of this run has exercised, each with its advice.
 */
export function notTestedSentences({ limitations, notTested = [] }: Verdict): readonly string[] {
  const entries = notTested.map(({ message, advice }) =>
    advice === undefined ? message : `${message} Advice: ${advice}`,
  );
  return [...limitations, ...entries];
}
