// The working memory of a "sweep", the search for a register's linearization (sweep.ts). It mostly holds
// configurations, the ways to linearize the history so far. Allocating this memory costs more than judging a small
// history, so one instance is kept and lent to each sweep in turn.
import { Scratch } from "../../common/scratch.js";
import { ConfigurationSet } from "./configurations.js";
import { WriteLog } from "./write-log.js";

export interface SweepMemory {
  /** The configurations before a return. The depth-first search keeps those of all levels here. */
  readonly current: ConfigurationSet;
  /** The configurations after a return, for the breadth-first search. */
  readonly survivors: ConfigurationSet;
  /** The configurations in between, in which the returning operation is not linearized yet. */
  readonly entered: ConfigurationSet;
  /** The order of the writes in each configuration. */
  readonly log: WriteLog;
  /** Holds the arrays of the plan and of the search. */
  readonly scratch: Scratch;
}

/** Memory that has grown beyond this size is not kept for the next sweep. */
const keptBytes = 2 ** 21;
/** The instance that waits for the next sweep, or null if there is none. */
let pooled: SweepMemory | null = null;

export function borrowMemory(): SweepMemory {
  const memory = pooled;
  pooled = null;
  return memory ?? newMemory();
}

export function newMemory(): SweepMemory {
  return {
    current: new ConfigurationSet(),
    survivors: new ConfigurationSet(),
    entered: new ConfigurationSet(),
    log: new WriteLog(),
    scratch: new Scratch(),
  };
}

export function giveBack(memory: SweepMemory): void {
  const { current, survivors, entered, log, scratch } = memory;
  if (current.bytes + survivors.bytes + entered.bytes + log.bytes + scratch.bytes <= keptBytes) pooled = memory;
}
