// A paced schedule has no fixed times: each fault begins as soon as the system has served again.
import type { Fault } from "../faults/index.js";
import { stepsStartingAt, type Sequences } from "./sequence.js";
import type { TimetableOptions } from "./timetable.js";

/** What a run tells a paced schedule. */
export interface Pace {
  /** No droppable fault begins later than this after the start of the load. */
  readonly timeLimitMs: number;
  /** Waits until the system has served. False: it has not within its bound, or the run is to end. */
  untilServed(signal: AbortSignal): Promise<boolean>;
  /** Starts no operation of the load for this long. */
  holdLoad?(forMs: number): void;
}

/** Load before the first fault, so that the keys are written, the busy points are known, and a bug that needs no fault shows alone. */
const warmUpMs = 3_000;
/** A fault that is due takes effect within this time. */
const beginMs = 150;

/** Carries out the faults in the order of their list, until the time is up or the system stops serving. */
export async function runPaced(
  faults: readonly Fault[],
  { nowMs, sleepUntil, carryOut }: Pick<TimetableOptions, "nowMs" | "sleepUntil" | "carryOut">,
  sequences: Pick<Sequences, "carryOut">,
  pace: Pace,
  signal: AbortSignal,
): Promise<void> {
  const lastRequired = faults.findLastIndex(({ droppable }) => droppable !== true);
  const isDropped = (index: number): boolean => index > lastRequired && nowMs() >= pace.timeLimitMs;
  await sleepUntil(warmUpMs);
  if (!(await pace.untilServed(signal))) return;
  let next = 0;
  for (const [index, fault] of faults.entries()) {
    if (index < next) continue;
    await sleepUntil(Math.max(fault.at_ms, nowMs() + (fault.quiet_before_ms ?? 0)));
    if (isDropped(index)) return;
    if (fault.idle_ms !== undefined) {
      pace.holdLoad?.(fault.idle_ms + beginMs);
      await sleepUntil(nowMs() + fault.idle_ms);
    }
    const steps = stepsStartingAt(faults, index);
    next = index + steps.length;
    await (steps.length === 0 ? carryOut(fault, index) : sequences.carryOut(steps, index, isDropped));
    if (!(await pace.untilServed(signal))) return;
  }
}
