// Runs a paced schedule, which has no fixed times: each fault begins as soon as the system has served again.
//
//   warm-up | serves? | fault 1 | serves? | fault 2 | serves? | …
//
// So a system that recovers fast gets many faults, and a slow one is not hit while it is still down. The list of faults
// may be longer than the run: those that are marked `droppable` are left out when the time is up.
//
// Consecutive faults with the same number in `trial` form a *trial*. The run is told when a trial begins, and looks at
// the system when it ends. The trial's background faults (`background.ts`) are on while its other faults take place.
import type { TrialMark } from "../../history/index.js";
import { isStep } from "../faults/definition.js";
import type { Fault } from "../faults/index.js";
import type { Backgrounds } from "./background.js";
import { disturbancesOf, type Sequences } from "./sequence.js";
import type { TimetableOptions } from "./timetable.js";

/** What a paced schedule needs from the run. */
export interface Pace {
  /** No droppable trial begins later than this after the start of the load. */
  readonly timeLimitMs: number;
  /**
   * Waits until the system has answered the clients' operations again. Returns false if it has not done so in time, or
   * if the run is to end.
   */
  untilServed(signal: AbortSignal): Promise<boolean>;
  /** Keeps the load from starting operations for this long. */
  holdLoad?(forMs: number): void;
  /** Called when the clients have rested before a fault (`idle_ms`). The run may look at the idle system. */
  beforeIdleFault?(fault: Fault, signal: AbortSignal): Promise<void>;
  /** Calls `inject`, which begins or ends an error of a disk. The run may choose the writes that follow. */
  aroundDiskError?<T>(inject: () => Promise<T>): Promise<T>;
  /** Called before the first fault of a trial. */
  beginTrial?(trial: TrialMark): void;
  /**
   * Called when all faults of a trial have ended and the system has served. The run then looks at the result. Returns
   * false if no further fault shall begin.
   */
  endTrial?(trial: TrialMark, signal: AbortSignal): Promise<boolean>;
}

export interface PacedOptions extends Pick<TimetableOptions, "nowMs" | "sleepUntil" | "carryOut"> {
  readonly pace: Pace;
  readonly sequences: Pick<Sequences, "carryOut">;
  readonly backgrounds: Pick<Backgrounds, "isAnyOn" | "endAll">;
  /** Begins a background fault, which `backgrounds` then keeps. */
  readonly beginBackground: (fault: Fault, index: number) => Promise<void>;
  /** How long a fault, or the recovery from it, may wait for the system before the background faults are ended. */
  readonly patienceMs: number;
  readonly delay: (ms: number, signal: AbortSignal) => Promise<void>;
  /** Aborts when the schedule is stopped. */
  readonly stopped: AbortSignal;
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

/**
 * A trial that has begun may go on for this long after the time limit. Its first faults often only prepare the last
 * ones, so a trial that is broken off would count as tried and test little.
 */
const maxOvertime = { ms: 10_000, shareOfLimit: 0.25 } as const;

/** A fault with its index in the schedule. */
type Entry = readonly [index: number, fault: Fault];

/** Carries out the faults in the order of their list, until the time is up or the system stops serving. */
export async function runPaced(faults: readonly Fault[], options: PacedOptions): Promise<void> {
  const { pace, sleepUntil, backgrounds, stopped } = options;

  await sleepUntil(warmUpMs);
  if (!(await pace.untilServed(stopped))) return;

  for (const entries of splitIntoTrials(faults)) {
    try {
      if (!(await runTrial(entries, options))) return;
    } finally {
      await backgrounds.endAll();
    }
  }
}

/** Splits the list wherever the field `trial` changes. Faults without that field are treated like one trial. */
function splitIntoTrials(faults: readonly Fault[]): readonly (readonly Entry[])[] {
  const trials: Entry[][] = [];
  for (const [index, fault] of faults.entries()) {
    if (index === 0 || fault.trial !== faults[index - 1]?.trial) trials.push([]);
    trials.at(-1)?.push([index, fault]);
  }
  return trials;
}

/** Carries out one trial, unless the time limit drops it. Returns false if no further fault shall begin. */
async function runTrial(entries: readonly Entry[], options: PacedOptions): Promise<boolean> {
  const { pace, nowMs, sleepUntil, backgrounds, stopped } = options;
  const faults = entries.map(([, fault]) => fault);
  if (nowMs() >= pace.timeLimitMs && faults.every(({ droppable }) => droppable === true)) return true;

  const { trial, family = "listed" } = faults[0] ?? {};
  const mark = trial === undefined ? null : { trial, family };
  if (mark !== null) pace.beginTrial?.(mark);

  const overtimeMs = mark === null ? 0 : Math.min(maxOvertime.ms, maxOvertime.shareOfLimit * pace.timeLimitMs);
  const isDropped = ({ droppable }: Fault): boolean => droppable === true && nowMs() >= pace.timeLimitMs + overtimeMs;

  const backgroundEntries = entries.filter(([, fault]) => fault.background === true && !isDropped(fault));
  for (const [index, fault] of backgroundEntries) await options.beginBackground(fault, index);
  await sleepUntil(nowMs() + Math.max(0, ...backgroundEntries.map(([, fault]) => fault.for_ms)));

  /** Whether a fault has ended since the system last served. */
  let mustServe = false;
  let index = entries[0]?.[0] ?? 0;
  for (const disturbance of disturbancesOf(faults)) {
    const [first] = disturbance;
    const firstIndex = index;
    index += disturbance.length;
    if (first === undefined || first.background === true || isDropped(first)) continue;

    if (mustServe && !(await untilServedBetweenFaults(options))) return false;
    mustServe = false;
    await sleepUntil(Math.max(first.at_ms, nowMs() + (first.quiet_before_ms ?? 0)));
    if (isDropped(first)) continue;

    if (first.idle_ms !== undefined) {
      pace.holdLoad?.(first.idle_ms + timeToBeginMs);
      await sleepUntil(nowMs() + first.idle_ms);
      await pace.beforeIdleFault?.(first, stopped);
    }
    if (isStep(first)) await options.sequences.carryOut(disturbance, firstIndex, isDropped);
    else await carryOutSingle(first, firstIndex, options);
    mustServe = true;
  }

  await backgrounds.endAll();
  const hasDisturbed = mustServe || backgroundEntries.length > 0;
  if (hasDisturbed && !(await pace.untilServed(stopped))) return false;
  return mark === null || ((await pace.endTrial?.(mark, stopped)) ?? true);
}

/**
 * Carries out a fault that is no step of a sequence. Such a fault may wait for the system, for example until it has
 * finished a compaction, which a slow disk can drag out for minutes. So the background faults end if it is overdue.
 */
async function carryOutSingle(fault: Fault, index: number, options: PacedOptions): Promise<void> {
  const { backgrounds, patienceMs, delay, stopped } = options;
  const carriedOut = options.carryOut(fault, index);
  if (!backgrounds.isAnyOn) return carriedOut;

  const waitOver = new AbortController();
  const overdue = delay(fault.for_ms + patienceMs, AbortSignal.any([stopped, waitOver.signal])).then(() => true);
  const isOverdue = await Promise.race([carriedOut.then(() => false), overdue]).finally(() => waitOver.abort());
  if (isOverdue) await backgrounds.endAll();
  return carriedOut;
}

/**
 * Waits until the system serves between two faults of a trial. No system has to serve under a background fault. So if
 * it does not do so soon, those faults are ended, and only then does its time for a recovery begin.
 */
async function untilServedBetweenFaults(options: PacedOptions): Promise<boolean> {
  const { pace, backgrounds, patienceMs, delay, stopped } = options;

  if (backgrounds.isAnyOn) {
    const waitOver = new AbortController();
    const signal = AbortSignal.any([stopped, waitOver.signal]);
    const endWait = (): void => waitOver.abort();
    void delay(patienceMs, signal).then(endWait);

    const goesOn = await pace.untilServed(signal);
    const hasLostPatience = signal.aborted;
    endWait();
    if (!hasLostPatience) return goesOn;
    await backgrounds.endAll();
  }
  return pace.untilServed(stopped);
}
