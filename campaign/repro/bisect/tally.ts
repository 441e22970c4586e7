// Counts the results of one commit. Pure.
import type { RunSummary, SeenViolation } from "../../batch/run-summary.js";
import type { Failure } from "./failure.js";
import type { Shown } from "./rates.js";

/** The result of one seed, or of the recorded run for null. */
export interface SeedResult extends Pick<RunSummary, "valid" | "summary"> {
  readonly seed: number | null;
  readonly violations?: readonly Pick<SeenViolation, "class" | "fingerprint">[];
}

export interface Tally {
  readonly shown: number;
  readonly silent: number;
  /** Runs with another failure. They are inconclusive, because they may have ended too early. */
  readonly other: number;
  /** Runs without a verdict, or that failed themselves. */
  readonly unknown: number;
  /**
   * Whether the recorded schedule shows the failure; null: not tried. False proves little, because
   * any change shifts the timing.
   */
  readonly recorded: boolean | null;
}

export const nothingSeen: Tally = { shown: 0, silent: 0, other: 0, unknown: 0, recorded: null };

/** Whether a run shows this particular failure. */
export function shows({ valid, violations = [] }: SeedResult, { classes, fingerprints }: Failure): boolean {
  if (valid !== false) return false;
  return violations.some((one) => fingerprints?.includes(one.fingerprint) ?? classes.includes(one.class));
}

export function withResult(tally: Tally, result: SeedResult, failure: Failure): Tally {
  const isShown = shows(result, failure);
  if (result.seed === null) return { ...tally, recorded: isShown };
  if (typeof result.valid !== "boolean") return { ...tally, unknown: tally.unknown + 1 };
  const kind = result.valid ? "silent" : isShown ? "shown" : "other";
  return { ...tally, [kind]: tally[kind] + 1 };
}

export function tallyOf(results: Iterable<SeedResult>, failure: Failure): Tally {
  let tally = nothingSeen;
  for (const result of results) tally = withResult(tally, result, failure);
  return tally;
}

/** Counts only the conclusive runs. */
export const ratedRuns = ({ shown, silent }: Tally): Shown => ({ shown, runs: shown + silent });

export const isBad = ({ shown, recorded }: Tally): boolean => shown > 0 || recorded === true;

/** Whether so few runs are conclusive that more runs would not help. */
export function isHopeless({ shown, silent, other, unknown }: Tally, patience: number): boolean {
  return other + unknown >= patience && (shown + silent) * 10 < other + unknown;
}

/**
 * Adds fingerprints to a failure that has only classes. Prefers those of the recorded schedule if
 * other seeds show them too, else takes those of the first seed.
 */
export function withFingerprints(failure: Failure, results: readonly SeedResult[]): Failure {
  if (failure.fingerprints !== null) return failure;
  const ofClasses = ({ violations = [] }: SeedResult): Failure => {
    const ours = violations.filter((one) => failure.classes.includes(one.class));
    return { ...failure, fingerprints: [...new Set(ours.map(({ fingerprint }) => fingerprint))] };
  };
  const candidates = results
    .filter((one) => shows(one, failure))
    .toSorted((one, other) => Number(one.seed !== null) - Number(other.seed !== null));
  const chosen = candidates.map(ofClasses).find((candidate) => tallyOf(results, candidate).shown > 0);
  return chosen ?? failure;
}
