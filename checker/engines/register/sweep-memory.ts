// The working memory of a sweep. It is reused, because allocation costs more than a small history.
import { Scratch } from "../../common/scratch.js";
import { ConfigurationSet } from "./configurations.js";
import { WriteLog } from "./write-log.js";

export interface SweepMemory {
  readonly current: ConfigurationSet;
  readonly survivors: ConfigurationSet;
  readonly entered: ConfigurationSet;
  readonly log: WriteLog;
  /** For the plan. */
  readonly scratch: Scratch;
}

/** Larger memory is not reused. */
const keptBytes = 2 ** 21;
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
