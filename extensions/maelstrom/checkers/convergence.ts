// What the checkers of eventual consistency share: eventual-set.ts and eventual-counter.ts. Both require that the nodes
// have converged after a pause without load and faults, and both name the likely mistake if they have not.

/** The name of both checkers in verdicts and fingerprints. */
export const convergenceName = "convergence";

/** The advice for a node that is right in a later final read, but not in its first. */
export const firstReadCounts = "But even the first read after the wait must be right.";

/** The likely mistake behind a wrong final read. */
export interface Diagnosis {
  /** A short name for the mistake, which becomes the last part of the violation's fingerprint. */
  readonly shape: string;
  /** The sentences that end the violation's message. */
  readonly advice: string;
}
