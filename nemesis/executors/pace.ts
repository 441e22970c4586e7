// Runs a paced schedule, which has no fixed times: each fault begins as soon as the system has served again.
//
//   warm-up | serves? | fault 1 | serves? | fault 2 | serves? | …
//
// So a system that recovers fast gets many faults, and a slow one is not hit while it is still down. The list of faults
// may be longer than the run: those at its end that are marked `droppable` are left out when the time is up.
import type { Fault } from "../faults/index.js";
import { stepsStartingAt, type Sequences } from "./sequence.js";
import type { TimetableOptions } from "./timetable.js";

/** What a paced schedule needs from the run. */
export interface Pace {
  /** No droppable fault begins later than this after the start of the load. */
  readonly timeLimitMs: number;
  /** Waits until the system has served. Returns false if it has not done so in time, or if the run is to end. */
  untilServed(signal: AbortSignal): Promise<boolean>;
  /** Keeps the load from starting operations for this long. */
  holdLoad?(forMs: number): void;
}

/**
 * The load runs for this long before the first fault. By then the keys are written, the frequent crash points
 * (`../faults/crash-point.ts`) are known, and a bug that needs no fault has had the chance to show without one.
 */
const warmUpMs = 3_000;
/** A fault takes effect within this time once it is due. With `idle_ms`, the load rests for this time too. */
const timeToBeginMs = 150;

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

  let nextIndex = 0;
  for (const [index, fault] of faults.entries()) {
    // A sequence is a list of overlapping faults (`sequence.ts`). Its later steps were carried out with its first.
    if (index < nextIndex) continue;

    await sleepUntil(Math.max(fault.at_ms, nowMs() + (fault.quiet_before_ms ?? 0)));
    if (isDropped(index)) return;

    if (fault.idle_ms !== undefined) {
      pace.holdLoad?.(fault.idle_ms + timeToBeginMs);
      await sleepUntil(nowMs() + fault.idle_ms);
    }

    const steps = stepsStartingAt(faults, index);
    nextIndex = index + steps.length;
    await (steps.length === 0 ? carryOut(fault, index) : sequences.carryOut(steps, index, isDropped));
    if (!(await pace.untilServed(signal))) return;
  }
}
