// A mutant, as data.
import type { Patch } from "../patch.js";

/** `must` and `should` say how important it is to find a bug. A `control` is harmless. */
export type MutantKind = "must" | "should" | "control";

export interface Mutant {
  /** For example `M13`, `M30+M31` (two bugs in one patch) or `C1` (a control). */
  readonly id: string;
  readonly kind: MutantKind;
  readonly title: string;
  /** Explains the bug and how a client sees it, or why a control is harmless. */
  readonly description: string;
  /** The sequence of events that exposes the bug. */
  readonly schedule: string;
  /** The workload that exposes it, which runs and hunts then default to. Default: `register`. */
  readonly workload?: string;
  readonly patch: Patch;
}
