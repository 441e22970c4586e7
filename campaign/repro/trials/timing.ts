// Gives new times to a subset of the faults of a failed real run.
//
// `compacted` moves the faults to the start and closes the gaps that the others have left, which makes the run
// short. `asRecorded` leaves them where they were, for a failure that needs much data to have been written first.
//
//   recorded     |------A------B------C------D------|
//   compacted    |--B--D--|
//   asRecorded   |-------------B-------------D---|
//
// A plan's faults either have fixed times, or are paced. A paced fault begins when the system serves again after the
// previous fault, and its `at_ms` is only its earliest start. A series is a group of faults that the nemesis drew
// together.
import {
  checkSchedule,
  confirmationMs,
  endOf,
  shortestGapMs,
  timingOf,
  type Fault,
  type Schedule,
  type ScheduleLimits,
} from "../../../nemesis/index.js";
import type { InjectedFault } from "../injected-faults.js";

export interface TimedFaults {
  /** The faults that are kept, with their new times. */
  readonly injected: readonly InjectedFault[];
  /**
   * The length of the load. A plan with paced faults ends by itself after the last of them, and keeps its time limit.
   * For such a plan this is only an estimate.
   */
  readonly loadMs: number;
}

/** A way to give new times to the faults that are kept: `compacted` or `asRecorded`. */
export type Timing = (injected: readonly InjectedFault[]) => TimedFaults;

/** The load runs this long before the first fault, so that the system has data to lose. */
const warmUpMs = 2_000;
/**
 * The load runs this long after the last fault. The value can be small, because after its load a run also waits for
 * the system to recover.
 */
const tailMs = 3_000;

/** Sorts faults by their planned starts. Paced faults keep the order in which they were injected. */
export const inOrder = (injected: readonly InjectedFault[]): readonly InjectedFault[] =>
  injected.toSorted((one, other) => {
    const byTime = timingOfAll([one]) === "paced" ? 0 : one.fault.at_ms - other.fault.at_ms;
    return byTime || one.index - other.index;
  });

export const startMsOf = ({ startNs }: InjectedFault): number => Math.floor(startNs / 1e6);
const lengthMsOf = (injected: InjectedFault): number => Math.ceil(injected.endNs / 1e6) - startMsOf(injected);
const faultsOf = (injected: readonly InjectedFault[]): readonly Fault[] => injected.map(({ fault }) => fault);
/** Whether these faults are paced, or have fixed times. */
const timingOfAll = (injected: readonly InjectedFault[]) => timingOf({ faults: faultsOf(injected) });

/** The fault with the new start `atMs`. A paced fault is kept early enough to end within the time limit. */
function movedTo(atMs: number, injected: InjectedFault, { kinds, timeLimitMs }: ScheduleLimits): InjectedFault {
  const latestMs =
    timingOfAll([injected]) === "paced" ? timeLimitMs - endOf({ ...injected.fault, at_ms: 0 }, kinds) : Infinity;
  return { ...injected, fault: { ...injected.fault, at_ms: Math.max(0, Math.min(atMs, latestMs)) } };
}

/**
 * Moves the faults to the start of the run, and closes the gaps that removed faults have left. Faults that overlap, and
 * those of a series, keep their distances. `timing` is that of the recorded plan.
 */
export const compacted =
  (limits: ScheduleLimits, timing: Schedule["timing"] = "timetable"): Timing =>
  (kept) => {
    const sorted = inOrder(kept);
    const gapMs = shortestGapMs(limits);
    if (timingOfAll(sorted) === "paced") {
      return {
        injected: sorted.map((fault, index) => movedTo(index === 0 ? warmUpMs : 0, fault, limits)),
        loadMs: sorted.reduce((sum, fault) => sum + lengthMsOf(fault) + gapMs, warmUpMs + tailMs),
      };
    }

    const injected: InjectedFault[] = [];
    const lastIndexOfSeries = new Map(sorted.map(({ fault }, index) => [fault.series, index]));
    // How much earlier than recorded the current fault starts.
    let shiftMs = Math.max(0, (sorted[0]?.fault.at_ms ?? 0) - warmUpMs);
    // When the faults that are already moved have all ended.
    let endMs = 0;
    // Up to this index, the faults are within a series and must keep their distances.
    let tiedUntil = 0;

    for (const [index, recorded] of sorted.entries()) {
      const { at_ms: atMs, series } = recorded.fault;
      // The time without any fault, from the end of the faults that are already moved to the start of this one.
      const quietMs = atMs - shiftMs - endMs;
      // Shorten the quiet time before this fault, but leave the minimum gap, and time to confirm the previous fault.
      if (index > tiedUntil && quietMs >= 0) {
        const keptQuietMs = Math.max(gapMs, Math.min(quietMs, gapMs + confirmationMs));
        shiftMs += quietMs - keptQuietMs;
      }
      if (series !== undefined) tiedUntil = Math.max(tiedUntil, lastIndexOfSeries.get(series) ?? index);

      // Two faults may have been close together only because a third overlapped both. If the third is removed, the two
      // break the minimum gap, and the schedule would be refused. In that case, start this fault one gap later.
      const soFar = faultsOf([...injected, movedTo(atMs - shiftMs, recorded, limits)]);
      const problems = checkSchedule({ timing, faults: soFar }, { ...limits, timeLimitMs: Infinity });
      if (problems.length > 0) shiftMs -= gapMs;

      const moved = movedTo(atMs - shiftMs, recorded, limits);
      injected.push(moved);
      endMs = Math.max(endMs, endOf(moved.fault, limits.kinds));
    }
    return { injected, loadMs: Math.ceil(Math.max(endMs, warmUpMs) + Math.max(tailMs, gapMs)) };
  };

/**
 * Keeps the times of the stored run, for a failure that needs much data. The load lasts a little beyond the last fault
 * and beyond `untilMs`, the time of the violation, but no longer than it did in the stored run.
 */
export const asRecorded =
  (limits: ScheduleLimits, untilMs: number): Timing =>
  (kept) => {
    const injected = inOrder(kept).map((fault) =>
      timingOfAll([fault]) === "paced" ? movedTo(startMsOf(fault), fault, limits) : fault,
    );
    const endMs = Math.max(untilMs, ...injected.map(({ fault }) => endOf(fault, limits.kinds)));
    return { injected, loadMs: Math.min(limits.timeLimitMs, Math.ceil(endMs) + tailMs) };
  };
