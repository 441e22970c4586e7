// Evaluates the runs that a bisection has made on one commit. A signature (`../signature.ts`) says which violations are
// the failure that is looked for. The recorded run is the failed run from which the bisection started.
import { causeOf, failuresOf } from "../../../checker/index.js";
import { kindOfRun, rulesOutGreen } from "../../batch/account.js";
import { inconclusiveRuns, noRuns, rateOf, reproductionIn, withRun, type Result, type Tally } from "../repeat.js";
import { matches, type Signature } from "../signature.js";

/** The result of one seed, or of the recorded run for null. */
export interface SeedResult extends Result {
  readonly seed: number | null;
  readonly summary: string;
}

/** Counts the results by how they ended. The recorded run is not counted. */
export const tallyOf = (results: readonly SeedResult[], signature: Signature): Tally =>
  results.reduce((tally, result) => withRun(tally, result.seed, result, signature), noRuns);

/**
 * Whether more runs would not help. A run is inconclusive if it had no verdict, or only another failure. More runs
 * would not help if at least `minInconclusive` were inconclusive, and they outnumber the rest more than tenfold.
 */
export function isHopeless(tally: Tally, minInconclusive: number): boolean {
  const inconclusive = inconclusiveRuns(tally);
  return inconclusive >= minInconclusive && rateOf(tally).runs * 10 < inconclusive;
}

const symptomOf = (result: SeedResult): string | undefined =>
  failuresOf(result)[0]?.class ?? result.unknown?.map(causeOf)[0];

/**
 * The summary of a run that keeps a commit with enough clean runs from being green, or null. Another violation or a
 * suspect may be the same bug with another symptom, unless the commit that the user has called good shows it too.
 */
export function doubtOfGood(results: readonly SeedResult[], ofGoodCommit: readonly SeedResult[]): string | null {
  const oldSymptoms = new Set(ofGoodCommit.filter(({ valid }) => valid !== true).map(symptomOf));
  return (
    results.find((result) => rulesOutGreen(kindOfRun(result)) && !oldSymptoms.has(symptomOf(result)))?.summary ?? null
  );
}

/**
 * Narrows a signature that has only classes to fingerprints, so that another bug of the same class does not mislead
 * the search. The fingerprints come from the recorded run if other seeds reproduce them too, and otherwise from the
 * first seed that failed.
 */
export function withFingerprints(signature: Signature, results: readonly SeedResult[]): Signature {
  if (signature.fingerprints !== undefined) return signature;

  const narrowedTo = (result: SeedResult): Signature => {
    const matching = failuresOf(result).filter((violation) => matches(signature, violation));
    const fingerprints = matching.map(({ fingerprint }) => fingerprint).filter((text) => text !== undefined);
    return { ...signature, fingerprints: [...new Set(fingerprints)] };
  };

  const candidates = results
    .filter((result) => reproductionIn(result, signature) !== undefined)
    // The recorded run, whose seed is null, comes first.
    .toSorted((one, other) => Number(one.seed !== null) - Number(other.seed !== null));
  return candidates.map(narrowedTo).find((candidate) => tallyOf(results, candidate).reproduced > 0) ?? signature;
}
