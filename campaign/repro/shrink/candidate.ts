// Turns a subset of the faults of a failed real run into a candidate: a shorter plan that may fail too.
//
// The faults that are kept need new times. `compacted` moves them to the start and closes the gaps, which makes the run
// short. `asRecorded` leaves them where they were, for a failure that needs much data to have been written first.
//
//   recorded     |------A------B------C------D------|
//   compacted    |--B--D--|
//   asRecorded   |-------------B-------------D---|
//
// Paced faults have no fixed times: each begins when the system serves again. A series is a group of faults that the
// nemesis drew as one.
import {
  checkSchedule,
  confirmationMs,
  endOf,
  hasUpgrade,
  shortestGapMs,
  timingOf,
  type Fault,
  type Schedule,
  type ScheduleLimits,
} from "../../../nemesis/index.js";
import type { Plan } from "../../../run/index.js";
import type { InjectedFault } from "../injected-faults.js";

export interface Candidate {
  /** The faults that are kept, with their new times. */
  readonly injected: readonly InjectedFault[];
  /** The length of the load. With paced faults it is an estimate, which is used if all of them are dropped later. */
  readonly loadMs: number;
}

/** A way to give new times to the faults that are kept: `compacted` or `asRecorded`. */
export type Timing = (injected: readonly InjectedFault[]) => Candidate;

/** Load before the first fault, so that there is something to lose. */
const warmUpMs = 2_000;
/** Load after the last fault. A run goes on by itself until the system has settled. */
const tailMs = 3_000;

/** Sorts faults by their planned starts. */
export const inOrder = (injected: readonly InjectedFault[]): readonly InjectedFault[] =>
  injected.toSorted((one, other) => {
    const byTime = timingOfAll([one]) === "paced" ? 0 : one.fault.at_ms - other.fault.at_ms;
    return byTime || one.index - other.index;
  });

const startMsOf = ({ startNs }: InjectedFault): number => Math.floor(startNs / 1e6);
const lengthMsOf = (injected: InjectedFault): number => Math.ceil(injected.endNs / 1e6) - startMsOf(injected);
const faultsOf = (injected: readonly InjectedFault[]): readonly Fault[] => injected.map(({ fault }) => fault);
const timingOfAll = (injected: readonly InjectedFault[]) => timingOf({ faults: faultsOf(injected) });

function movedTo(atMs: number, injected: InjectedFault, { kinds, timeLimitMs }: ScheduleLimits): InjectedFault {
  // A paced plan keeps its time limit, so its faults must fit into that.
  const latestMs =
    timingOfAll([injected]) === "paced" ? timeLimitMs - endOf({ ...injected.fault, at_ms: 0 }, kinds) : Infinity;
  return { ...injected, fault: { ...injected.fault, at_ms: Math.max(0, Math.min(atMs, latestMs)) } };
}

/** Closes the holes that dropped faults leave. Faults that overlap, and those of a series, keep their distances. */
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
      const quietMs = atMs - shiftMs - endMs;
      if (index > tiedUntil && quietMs >= 0) {
        const keptQuietMs = Math.max(gapMs, Math.min(quietMs, gapMs + confirmationMs));
        shiftMs += quietMs - keptQuietMs;
      }
      if (series !== undefined) tiedUntil = Math.max(tiedUntil, lastIndexOfSeries.get(series) ?? index);

      // A dropped fault may have bridged a gap that is too short by itself.
      const soFar = faultsOf([...injected, movedTo(atMs - shiftMs, recorded, limits)]);
      const problems = checkSchedule({ timing, faults: soFar }, { ...limits, timeLimitMs: Infinity });
      if (problems.length > 0) shiftMs -= gapMs;

      const moved = movedTo(atMs - shiftMs, recorded, limits);
      injected.push(moved);
      endMs = Math.max(endMs, endOf(moved.fault, limits.kinds));
    }
    return { injected, loadMs: Math.ceil(Math.max(endMs, warmUpMs) + Math.max(tailMs, gapMs)) };
  };

/** Keeps the times of the stored run, for a failure that needs much data. The load lasts beyond `untilMs`. */
export const asRecorded =
  (limits: ScheduleLimits, untilMs: number): Timing =>
  (kept) => {
    const injected = inOrder(kept).map((fault) =>
      timingOfAll([fault]) === "paced" ? movedTo(startMsOf(fault), fault, limits) : fault,
    );
    const endMs = Math.max(untilMs, ...injected.map(({ fault }) => endOf(fault, limits.kinds)));
    return { injected, loadMs: Math.min(limits.timeLimitMs, Math.ceil(endMs) + tailMs) };
  };

/**
 * The content of a candidate's plan file. It keeps only the requirements that do not grow with the run: the upper
 * limits, and those that were turned off. `minos run` computes the others anew.
 */
export function planFileFor(plan: Plan, { injected, loadMs }: Candidate) {
  const { requirements, requirements_not_asked: _waived, nemesis, upgrade_to, ...rest } = plan;
  const kept = Object.entries(requirements).filter(
    ([name, value]) => name.startsWith("max_") || (value === 0 && name !== "confirmed_faults"),
  );

  return {
    ...rest,
    ...(hasUpgrade(faultsOf(injected)) ? { upgrade_to } : {}),
    // The load ends by itself after the last paced fault.
    time_limit_ms: timingOfAll(injected) === "paced" ? plan.time_limit_ms : loadMs,
    nemesis: {
      ...nemesis,
      name: injected.length === 0 ? "none" : nemesis.name,
      // The faults that triggers injected are in the list of faults, so the triggers must not fire again.
      ...(timingOf(nemesis) === "overlapping" ? { options: { triggers: [] } } : {}),
      // Each fault that is left may be needed, so the time limit must not drop it.
      faults: injected.map(({ fault: { droppable: _droppable, ...fault } }): Fault => fault),
    },
    requirements: Object.fromEntries(kept),
  };
}
