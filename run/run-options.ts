// The options of `run`. They say where a run keeps its results and whom it informs, and are no part of its plan.
import type { Verdict } from "../checker/index.js";
import type { OfferedCommand } from "../reports/index.js";
import type { Provenance } from "./environment.js";
import type { PreparedTest } from "./prepare/test.js";
import type { RunObserver } from "./progress.js";
import type { RunDirectory } from "./stored-runs/results-folder.js";

/** What decides the commands that a run offers. */
export interface EndedRun {
  readonly verdict: Verdict;
  readonly directory: RunDirectory;
  readonly hadFaults: boolean;
  readonly isVirtual: boolean;
}

/** What a hunt tells one of its runs. */
export interface PartOfHunt {
  /** The run should have its verdict by this time, and begins no trial that would make it later. Default: no limit. */
  readonly endByUnixMs?: number;
  /** The fingerprints of violations that the hunt has seen, and after which the run goes on. Default: none. */
  readonly foundBefore?: readonly string[];
}

/** The second argument of `run`. */
export interface RunOptions {
  /** The folder below which the run gets its own. Default: `results`. */
  readonly results?: string;
  /**
   * Aborting it ends the run early. Minos then heals the faults, stops the nodes, and judges the history so far.
   * Default: Ctrl-C.
   */
  readonly signal?: AbortSignal;
  /** Gets notes and progress. Default: the run prints nothing. */
  readonly observer?: RunObserver;
  /** On a violation, freeze all nodes for this long after copying their data. Default: end the run. */
  readonly freezeForMs?: number | null;
  /** A file in which runs note the crash points that they have tried. Later runs then prefer the untried ones. */
  readonly memory?: string | null;
  /** Where each value of the plan came from, for environment.json. */
  readonly provenance?: Provenance;
  /** The command that the report shows to repeat the run. Default: the call with this seed. */
  readonly rerun?: (planFile: string) => string;
  /** The further commands that the report offers. Default: none. */
  readonly next?: (ended: EndedRun) => readonly OfferedCommand[] | Promise<readonly OfferedCommand[]>;
}

/** A prepared test together with all options of its run. */
export type RunInput = PreparedTest & Required<RunOptions>;
