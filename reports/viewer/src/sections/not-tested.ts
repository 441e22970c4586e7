import type { Verdict } from "../../../../checker/index.js";

/** The sentences of the report's list "What this run did not test". */
export function notTestedSentences({ limitations, notTested = [] }: Verdict): readonly string[] {
  return [...limitations, ...notTested.map(({ message }) => message)];
}
