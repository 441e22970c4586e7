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
  /**
   * Waits until the system has answered the clients' operations again. Returns false if it has not done so in time, or
   * if the run is to end.
   */
  untilServed(signal: AbortSignal): Promise<boolean>;
  /** Keeps the load from starting operations for this long. */
  holdLoad?(forMs: number): void;
}

/**
 * The load runs for this long before the first fault. By then the keys are written, the frequent crash points
 * (`../faults/crash-point.ts`) are known, and a bug that needs no fault has had the chance to show without one.
 */
const warmUpMs = 3_000;
/**
 * About how long a fault needs to take effect once it is due. If the clients rest before a fault (`idle_ms`), their
 * rest is extended by this time, so that the fault still meets an idle system.
 */
const timeToBeginMs = 150;

/** Carries out the faults in the order of their list, until the time is up or the system stops serving. */
export async function runPaced(
  faults: readonly Fault[],
  { nowMs, sleepUntil, carryOut }: Pick<TimetableOptions, "nowMs" | "sleepUntil" | "carryOut">,
  sequences: Pick<Sequences, "carryOut">,
  pace: Pace,
  signal: AbortSignal,
): Promise<void> {
  // Only the faults after the last one that is not `droppable` may be left out.
  const lastRequiredIndex = faults.findLastIndex(({ droppable }) => droppable !== true);
  const isDropped = (index: number): boolean => index > lastRequiredIndex && nowMs() >= pace.timeLimitMs;

  await sleepUntil(warmUpMs);
  if (!(await pace.untilServed(signal))) return;

  /** The index of the first fault after the last sequence that was carried out. */
  let nextIndex = 0;
  for (const [index, fault] of faults.entries()) {
    // A sequence is a list of overlapping faults, its steps (`sequence.ts`). All steps are carried out when the loop
    // comes to the first, so the later ones are skipped here.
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
