import type { Verdict } from "../../../../checker/index.js";

/**
 * The sentences of the report's list "What this run did not test": first what the checkers cannot detect, and then the
 * kinds of failure that no fault of this run has exercised.
 */
export function notTestedSentences({ limitations, notTested = [] }: Verdict): readonly string[] {
  return [...limitations, ...notTested.map(({ message }) => message)];
}
