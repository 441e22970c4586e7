// A mutant is only data: a patch to the text of the store's sources, and the story of the bug that it plants.
// `../patch.ts` builds the patched store, and docs/mutants.md lists all mutants.
import type { Patch } from "../patch.js";

/** Minos `must` find the first kind of bug, and `should` find the second. A `control` is harmless, and must pass. */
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
  /** The workload that exposes it, which runs and hunts then default to. Default: `register`. */
  readonly workload?: string;
  readonly patch: Patch;
}
