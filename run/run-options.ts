// The options of `run`. They say where a run keeps its results and whom it informs, and are no part of its plan.
import type { Provenance } from "./environment.js";
import type { PreparedTest } from "./prepare/test.js";
import type { RunObserver } from "./progress.js";

/** The second argument of `run`. */
export interface RunOptions {
  /** The folder below which the run gets its own. Default: `store`. */
  readonly results?: string;
  /** Ends the run early: it heals, stops its nodes, and judges what there is. Default: Ctrl-C. */
  readonly signal?: AbortSignal;
  /** Gets notes and progress. Default: the run prints nothing. */
  readonly observer?: RunObserver;
  /** On a violation, freeze all nodes for this long after copying their data. Default: end the run. */
  readonly freezeForMs?: number | null;
  /** A file in which the runs of one system keep their states. Faults then prefer crash points that none has tried. */
  readonly memory?: string | null;
  /** Where each value of the plan came from, for environment.json. */
  readonly provenance?: Provenance;
  /** The command that the report shows to repeat the run. Default: the call with this seed. */
  readonly rerun?: (planFile: string) => string;
}

/** A prepared test together with all options of its run. */
export type RunInput = PreparedTest & Required<RunOptions>;
