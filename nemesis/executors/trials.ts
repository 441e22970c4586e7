// The loop of every run: it carries out the trials of a schedule (`../trial.ts`), and has the system checked after
// each.
//
//   warm-up | serves? | sequence | serves? | sequence | serves? | checks | sequence | serves? | checks | …
//                     `--------------------- trial 1 -------------------´`--------- trial 2 ----------´
//
// A trial usually begins when the checks of the one before it are done. So a system that recovers fast gets many
// trials, and a slow one is not hit while it is still down. The list may be longer than the run, and the time limit
// then drops the trials that are not `required`. A trial with a fixed time does not wait. It cuts the checks before it
// short, and the verdict lists those as not tested. At the end of a hunt, a run also drops the trials that it could not end in
// time (`trial-times.ts`).
import type { TrialMark } from "../../history/index.js";
import {
  beginsAtOnce,
  comesBeforeFirstSuccess,
  plannedMsOf,
  spanMsOf,
  stepsOf,
  type Sequence,
  type Trial,
  type TrialLoad,
} from "../trial.js";
import type { Backgrounds } from "./background.js";
import { runConfirmedSequence, shareGroup, type ConfirmedSequenceOptions } from "./confirmed-sequence.js";
import type { ExactSequences } from "./exact-sequence.js";
import type { NumberedSequence, NumberedStep, NumberedTrial } from "./numbering.js";
import { TrialTimes } from "./trial-times.js";

/** The time that the checks after a trial have. */
export interface TimeForChecks {
  /** Aborts when the fixed time of the next trial has come, or the run is stopped. */
  readonly signal: AbortSignal;
  /**
   * Aborts only when the run is stopped. A check that has already seen something wrong may go on until then, because
   * the next fault could destroy the evidence.
   */
  readonly stopped: AbortSignal;
  /** Whether the next trial has a fixed time, so that all checks share the time until then. Default: false. */
  readonly hasDeadline?: boolean;
}

/** Who sends a burst: all clients, which is the default, or only the workload's, if just its writes are needed. */
export type BurstOf = "all" | "workload";

/** What the loop asks of the run (run/execute/between-trials/). */
export interface TrialHooks {
  /**
   * Waits until the system has answered the clients' operations again. Returns false if it has not done so in time, if
   * the signal aborts, or if the run is to end.
   */
  untilServed(signal: AbortSignal): Promise<boolean>;
  /** Keeps the load from starting operations for this long. */
  holdLoad?(forMs: number): void;
  /**
   * Called when a sequence that stops the load (`stops_load`) is over, and no fault is on. The run waits for the system's
   * work, and then lets the load go on. Returns false if that work was not done.
   */
  untilWorkIsDone?(signal: AbortSignal): Promise<boolean>;
  /** Called when the clients have rested before a sequence (`idle_ms`). The run may look at the idle system. */
  beforeIdleSequence?(sequence: Sequence, signal: AbortSignal): Promise<void>;
  /**
   * Calls `inject`, which prepares, begins or ends a disk error, and says whether the node can take writes then. If so, waits
   * briefly until several are acknowledged. Returns their number.
   */
  aroundDiskError?(inject: () => Promise<boolean>): Promise<number>;
  /** Resolves to whether the next trial of the list shall take place. Default: each does. */
  takesTrial?(trial: Trial, signal: AbortSignal): Promise<boolean>;
  /** Called before each trial that has no fixed time. A run that shares its machine may let the others go first. */
  untilMachineHasTime?(signal: AbortSignal): Promise<void>;
  /** The time that is left for the trials and the final reads, if a hunt needs the run's verdict by some time. */
  leftMs?(): number;
  /** Checks that the system works at all, when the first trial is due. Returns false if no fault shall begin. */
  beforeFirstTrial?(signal: AbortSignal): Promise<boolean>;
  /** Looks at the system once more when any other trial is due. Returns false if no further fault shall begin. */
  beforeLaterTrial?(signal: AbortSignal): Promise<boolean>;
  /** Called before the first fault of a trial. */
  beginTrial?(trial: TrialMark, load: TrialLoad): void;
  /** Called before a fault is injected or healed, which waits for the result. The run may send operations first. */
  beforeChange?(): Promise<void>;
  /** Called when a fault has just been injected or healed, and when a step waits for a write. */
  requestBurst?(of?: BurstOf): void;
  /** Called when a node is in a state that only many operations within this time can expose. */
  requestHeavyLoad?(forMs: number): void;
  /** Called when a thread of a node has begun to be held. */
  requestBurstDuringHold?(): void;
  /** Checks the system after a trial. Returns false if no further fault shall begin. */
  endTrial?(trial: TrialMark, time: TimeForChecks): Promise<boolean>;
}

export interface TrialLoopOptions extends ConfirmedSequenceOptions {
  readonly hooks: TrialHooks;
  /** Only a required trial begins later than this after the start of the load. */
  readonly timeLimitMs: number;
  readonly exactSequences: Pick<ExactSequences, "carryOut">;
  readonly backgrounds: Pick<Backgrounds, "isAnyOn" | "endAll">;
  /** Begins a background fault, which `backgrounds` then keeps. */
  readonly beginBackground: (step: NumberedStep) => Promise<void>;
  /** Undoes the changes of members whose last trial this is (`lasting-changes.ts`). Returns whether there were any. */
  readonly undoLastingChanges: (trial: TrialMark) => Promise<boolean>;
  /** How long a fault, or the recovery from it, may wait for the system before the background faults are ended. */
  readonly patienceMs: number;
  readonly delay: (ms: number, signal: AbortSignal) => Promise<void>;
  /** Aborts when the schedule is stopped. */
  readonly stopped: AbortSignal;
}

/**
 * Unless the first trial says when it begins, the load runs for this long before it. By then the keys are written, the
 * frequent crash points are known, and a bug that needs no fault has had the chance to show without one.
 */
export const warmUpMs = 3_000;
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

/** A trial whose faults are over, and when they ended. */
interface EndedTrial {
  readonly trial: Trial;
  readonly endedMs: number;
  /** When its checks ended. Absent while they go on. */
  readonly checkedMs?: number;
}

/** Carries out the trials in the order of their list, until the time is up or the system stops serving. */
export async function runTrials(trials: readonly NumberedTrial[], options: TrialLoopOptions): Promise<void> {
  const { hooks, timeLimitMs, nowMs, sleepUntil, backgrounds, stopped } = options;
  const times = new TrialTimes(() => hooks.leftMs?.() ?? Infinity);
  const closing = closingTrialOf(trials);
  let previous: EndedTrial | null = null;

  for (const [position, current] of trials.entries()) {
    const { trial, mark } = current;
    const dueMs = dueMsOf(trial, previous, options);
    if (isDroppable(trial) && Math.max(nowMs(), dueMs) >= timeLimitMs) continue;
    if (!endsInTime(trial, closing, times)) continue;

    if (hooks.takesTrial !== undefined && !(await hooks.takesTrial(trial, stopped))) continue;

    await sleepUntil(dueMs);
    if (trial.at_ms === undefined && hooks.untilMachineHasTime !== undefined) {
      await hooks.untilMachineHasTime(stopped);
      if (isDroppable(trial) && nowMs() >= timeLimitMs) continue;
    }

    const followsWarmUp = previous === null && !comesBeforeFirstSuccess(trial);
    const waitsForFirstService = followsWarmUp && trial.at_ms === undefined;
    if (waitsForFirstService && !(await hooks.untilServed(stopped))) return;
    if (followsWarmUp && hooks.beforeFirstTrial !== undefined && !(await hooks.beforeFirstTrial(stopped))) return;
    if (previous !== null && hooks.beforeLaterTrial !== undefined && !(await hooks.beforeLaterTrial(stopped))) return;
    if (stopped.aborted) return;

    hooks.beginTrial?.(mark, trial.load ?? "steady");
    try {
      if (!(await injectFaults(current, options, times))) return;
    } finally {
      await backgrounds.endAll();
    }
    previous = { trial, endedMs: nowMs() };

    const next = trials[position + 1]?.trial;
    const deadlineMs = next?.at_ms === undefined ? null : dueMsOf(next, previous, options);
    if (!(await recoverAndCheck(mark, deadlineMs, options))) return;
    times.addChecks(nowMs() - previous.endedMs);
    previous = { trial, endedMs: previous.endedMs, checkedMs: nowMs() };
  }
}

const isDroppable = (trial: Trial): boolean => trial.required !== true && trial.at_ms === undefined;

/** The trial that a search has drawn for the end of its run, such as one that damages a disk for good. */
function closingTrialOf(trials: readonly NumberedTrial[]): Trial | null {
  const [beforeLast, last] = trials.slice(-2).map(({ trial }) => trial);
  const followsOpenTrials = beforeLast !== undefined && isDroppable(beforeLast);
  return followsOpenTrials && last?.required === true && last.may_miss === true ? last : null;
}

/** A trial that the run needs for its verdict takes place in any case. The others leave time for the closing one. */
function endsInTime(trial: Trial, closing: Trial | null, times: TrialTimes): boolean {
  if (trial === closing) return times.hasTimeFor(trial.sequences);
  if (!isDroppable(trial)) return true;

  const later = closing !== null && times.hasTimeFor(closing.sequences) ? [closing.sequences] : [];
  return times.hasTimeFor(trial.sequences, ...later);
}

/**
 * The earliest start of a trial. A fault lasts for its time only once it is confirmed, so a trial often ends later than
 * planned. A trial with a fixed time in the same group then waits too, so that faults that were planned apart stay
 * apart.
 */
function dueMsOf(trial: Trial, previous: EndedTrial | null, { gapMs, groupsOf }: TrialLoopOptions): number {
  const { at_ms: atMs = 0, gap_ms: ownGapMs = 0 } = trial;
  const needsWarmUp = beginsAtOnce(trial) && !comesBeforeFirstSuccess(trial);
  if (previous === null) return needsWarmUp ? warmUpMs : Math.max(atMs, ownGapMs);

  // A trial before the first success has only postponed the warm-up.
  if (needsWarmUp && comesBeforeFirstSuccess(previous.trial))
    return (previous.checkedMs ?? previous.endedMs) + warmUpMs;

  const dueMs = Math.max(atMs, previous.endedMs + ownGapMs);
  if (trial.at_ms === undefined || previous.trial.at_ms === undefined) return dueMs;

  const earlierGroups = stepsOf(previous.trial).map(groupsOf);
  const isInSameGroup = stepsOf(trial).some((step) =>
    earlierGroups.some((groups) => shareGroup(groups, groupsOf(step))),
  );
  const plannedGapMs = atMs - previous.trial.at_ms - plannedMsOf(previous.trial);
  return isInSameGroup ? Math.max(dueMs, previous.endedMs + Math.min(gapMs, plannedGapMs)) : dueMs;
}

/** Carries out the background and the sequences of a trial. Returns false if no further fault shall begin. */
async function injectFaults(current: NumberedTrial, options: TrialLoopOptions, times: TrialTimes) {
  const { trial, background, sequences } = current;
  const { hooks, timeLimitMs, nowMs, sleepUntil, stopped } = options;
  const overtimeMs = Math.min(maxOvertime.ms, maxOvertime.shareOfLimit * timeLimitMs);
  const isTimeUp = (): boolean => isDroppable(trial) && nowMs() >= timeLimitMs + overtimeMs;

  for (const step of background) await options.beginBackground(step);
  await sleepUntil(nowMs() + Math.max(0, ...background.map(({ spec }) => spec.for_ms)));

  for (const [position, { sequence, steps }] of sequences.entries()) {
    if (isTimeUp() || (position > 0 && isDroppable(trial) && !times.hasTimeFor([sequence]))) break;

    const beganMs = nowMs();
    if (position > 0 && !(await untilServedBetweenSequences(options))) return false;

    await sleepUntil(Math.max(sequence.not_before_ms ?? 0, nowMs() + (sequence.quiet_before_ms ?? 0)));
    if (isTimeUp()) break;

    if (sequence.idle_ms !== undefined) {
      hooks.holdLoad?.(sequence.idle_ms + timeToBeginMs);
      await sleepUntil(nowMs() + sequence.idle_ms);
      await hooks.beforeIdleSequence?.(sequence, stopped);
    }
    if (sequence.exact === true) await options.exactSequences.carryOut(steps, isTimeUp);
    else await carryOutConfirmed({ sequence, steps }, options);

    // Work that is left undone ends the faults of the trial, and the checks after it then end the run.
    const isWorkDone = !sequence.steps.some((step) => step.stops_load === true) || (await untilWorkIsDone(options));
    times.addSequence(sequence, nowMs() - beganMs);
    if (!isWorkDone) break;
  }
  return true;
}

/** No system has to finish its work under a background fault, so those end first. */
async function untilWorkIsDone({ hooks, backgrounds, stopped }: TrialLoopOptions): Promise<boolean> {
  await backgrounds.endAll();
  return (await hooks.untilWorkIsDone?.(stopped)) !== false;
}

/**
 * Waits until the system serves after a trial, and has it checked. `deadlineMs` is the fixed time of the next trial, if
 * that has one. Returns false if no further fault shall begin.
 */
async function recoverAndCheck(
  mark: TrialMark,
  deadlineMs: number | null,
  options: TrialLoopOptions,
): Promise<boolean> {
  const { hooks, nowMs, delay, stopped } = options;
  const timeUp = new AbortController();
  const signal = AbortSignal.any([stopped, timeUp.signal]);
  if (deadlineMs !== null) void delay(Math.max(0, deadlineMs - nowMs()), signal).then(() => timeUp.abort());

  const servesOrTimeIsUp = async (): Promise<boolean> =>
    ((await hooks.untilServed(signal)) || timeUp.signal.aborted) && !stopped.aborted;

  try {
    if (!(await servesOrTimeIsUp())) return false;

    const hasUndone = await options.undoLastingChanges(mark);
    if (hasUndone && !(await servesOrTimeIsUp())) return false;

    return (await hooks.endTrial?.(mark, { signal, stopped, hasDeadline: deadlineMs !== null })) ?? true;
  } finally {
    timeUp.abort();
  }
}

/**
 * Carries out a sequence that is not exact. Its faults may wait for the system, for example until it has finished a
 * compaction, which a slow disk can drag out for minutes. So the background faults end if the sequence is overdue.
 */
async function carryOutConfirmed(numberedSequence: NumberedSequence, options: TrialLoopOptions): Promise<void> {
  const { backgrounds, patienceMs, delay, stopped } = options;
  const carriedOut = runConfirmedSequence(numberedSequence, options);
  if (!backgrounds.isAnyOn) return carriedOut;

  const waitOver = new AbortController();
  const limitMs = spanMsOf(numberedSequence.sequence) + patienceMs;
  const overdue = delay(limitMs, AbortSignal.any([stopped, waitOver.signal])).then(() => true);
  const isOverdue = await Promise.race([carriedOut.then(() => false), overdue]).finally(() => waitOver.abort());
  if (isOverdue) await backgrounds.endAll();
  return carriedOut;
}

/**
 * Waits until the system serves between two sequences of a trial. No system has to serve under a background fault. So
 * if it does not do so soon, those faults are ended, and only then does its time for a recovery begin.
 */
async function untilServedBetweenSequences(options: TrialLoopOptions): Promise<boolean> {
  const { hooks, backgrounds, patienceMs, delay, stopped } = options;

  if (backgrounds.isAnyOn) {
    const waitOver = new AbortController();
    const signal = AbortSignal.any([stopped, waitOver.signal]);
    const endWait = (): void => waitOver.abort();
    void delay(patienceMs, signal).then(endWait);

    const goesOn = await hooks.untilServed(signal);
    const hasLostPatience = signal.aborted;
    endWait();
    if (!hasLostPatience) return goesOn;
    await backgrounds.endAll();
  }
  return hooks.untilServed(stopped);
}
