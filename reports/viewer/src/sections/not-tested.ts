import type { Verdict } from "../../../../checker/index.js";

/** The report's list "What this run did not test": the checkers' limitations, and what no fault of the run has tested. */
export function notTestedSentences({ limitations, notTested = [] }: Verdict): readonly string[] {
  return [...limitations, ...notTested.map(({ message }) => message)];
}
