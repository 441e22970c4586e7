// An answer of `ok` need not mean that anything has happened: a transfer may find too little money. So a workload says
// by which answer each function shows that it took effect. The checks of test strength and of recovery both read that.
import type { Operation, ReadonlyList } from "../../history/index.js";

/**
 * What shows that a function works. The callbacks get an operation, and all operations of the run in order of `index`.
 * `clockRate` says how many times as fast as the clock of the history that of the nodes ran (docs/faults.md#speed). Default: 1.
 */
export interface Effect {
  /** The effect in the past tense, such as "deleted an entry". It completes the message "no delete-entry …". */
  readonly did: string;
  /** Whether this successful operation had the effect. */
  readonly isIn: (operation: Operation, all: ReadonlyList<Operation>, clockRate?: number) => boolean;
  /** Whether this call was a chance: a correct system could have given it the effect. Default: each call is one. */
  readonly wasDue?: (operation: Operation, all: ReadonlyList<Operation>, clockRate?: number) => boolean;
  /** A run is unknown after this many chances without the effect. Default: 20, as fewer may all fail due to faults. */
  readonly enoughCalls?: number;
}

/** For a function whose `ok` says that it has done its work. */
export const anyAnswer: Effect = { did: "succeeded", isIn: () => true };
