// Mutants test Minos' own power to find bugs. Each is defined by data only: a patch to the text of the store's sources,
// and a description of the bug. `../patch.ts` builds the patched store, and README.md lists all mutants.
import type { Patch } from "../../../plan/index.js";

/**
 * What is expected of a hunt. It has to find a bug of the kind `must`, and may miss one of the kind `should`. A
 * `control` only looks like a bug, so no check may report it.
 */
export type MutantKind = "must" | "should" | "control";

export interface Mutant {
  /** For example `M13`, `M30+M31` (two bugs in one patch) or `C1` (a control). */
  readonly id: string;
  readonly kind: MutantKind;
  /** A few words that name the bug. */
  readonly title: string;
  /** Explains the bug and how a client sees it, or why a control is harmless. */
  readonly description: string;
  /** The sequence of events that exposes the bug. */
  readonly schedule: string;
  /** The workload that exposes the bug, which then becomes the default workload. Default: `register`. */
  readonly workload?: string;
  readonly patch: Patch;
}
