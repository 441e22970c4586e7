// What the runs of one commit say about it. Pure.
import { inconclusiveRuns, noRuns, rateOf, reproductionIn, withRun, type Result, type Tally } from "../repeat.js";
import { matches, type Signature } from "../signature.js";

/** The result of one seed, or of the recorded run for null. */
export interface SeedResult extends Result {
  readonly seed: number | null;
  readonly summary: string;
}

export const tallyOf = (results: readonly SeedResult[], signature: Signature): Tally =>
  results.reduce((tally, result) => withRun(tally, result.seed, result, signature), noRuns);

/** Whether so few runs are conclusive that more runs would not help. */
export function isHopeless(tally: Tally, patience: number): boolean {
  return inconclusiveRuns(tally) >= patience && rateOf(tally).runs * 10 < inconclusiveRuns(tally);
}

/**
 * Adds fingerprints to a signature that has only classes. Prefers those of the recorded schedule if
 * other seeds reproduce them too, else takes those of the first seed.
 */
export function withFingerprints(signature: Signature, results: readonly SeedResult[]): Signature {
  if (signature.fingerprints !== undefined) return signature;
  const narrowedTo = ({ violations = [] }: SeedResult): Signature => {
    const ours = violations.filter((one) => matches(signature, one));
    return { ...signature, fingerprints: [...new Set(ours.flatMap(({ fingerprint }) => fingerprint ?? []))] };
  };
  const candidates = results
    .filter((one) => reproductionIn(one, signature) !== undefined)
    .toSorted((one, other) => Number(one.seed !== null) - Number(other.seed !== null));
  return candidates.map(narrowedTo).find((candidate) => tallyOf(results, candidate).reproduced > 0) ?? signature;
}
