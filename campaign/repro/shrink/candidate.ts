// Turns some faults of a stored run into a shorter plan. Pure.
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
  readonly injected: readonly InjectedFault[];
  /** The length of the load. With paced faults it is an estimate, for the comparison with no fault. */
  readonly loadMs: number;
}

/** Gives faults their times. */
export type Timing = (injected: readonly InjectedFault[]) => Candidate;

/** Load before the first fault, so that there is something to lose. */
const warmUpMs = 2_000;
/** Load after the last fault. A run goes on by itself until the system has settled. */
const tailMs = 3_000;

/** Sorts faults by their planned starts. */
export const inOrder = (injected: readonly InjectedFault[]): readonly InjectedFault[] =>
  injected.toSorted(
    (one, other) =>
      (timingOfAll([one]) === "paced" ? 0 : one.fault.at_ms - other.fault.at_ms) || one.index - other.index,
  );

const startMsOf = ({ startNs }: InjectedFault): number => Math.floor(startNs / 1e6);
const lengthMsOf = (one: InjectedFault): number => Math.ceil(one.endNs / 1e6) - startMsOf(one);
const faultsOf = (injected: readonly InjectedFault[]): readonly Fault[] => injected.map(({ fault }) => fault);
const timingOfAll = (injected: readonly InjectedFault[]) => timingOf({ faults: faultsOf(injected) });

function movedTo(atMs: number, one: InjectedFault, { kinds, timeLimitMs }: ScheduleLimits): InjectedFault {
  // A paced plan keeps its time limit, so its faults must fit into that.
  const latestMs = timingOfAll([one]) === "paced" ? timeLimitMs - endOf({ ...one.fault, at_ms: 0 }, kinds) : Infinity;
  return { ...one, fault: { ...one.fault, at_ms: Math.max(0, Math.min(atMs, latestMs)) } };
}

/** Closes the holes that dropped faults leave. Faults that overlap, and those of a series, keep their distances. */
export const early =
  (limits: ScheduleLimits, timing: Schedule["timing"] = "timetable"): Timing =>
  (chosen) => {
    const all = inOrder(chosen);
    const gapMs = shortestGapMs(limits);
    if (timingOfAll(all) === "paced")
      return {
        injected: all.map((one, at) => movedTo(at === 0 ? warmUpMs : 0, one, limits)),
        loadMs: all.reduce((sum, one) => sum + lengthMsOf(one) + gapMs, warmUpMs + tailMs),
      };
    const injected: InjectedFault[] = [];
    const lastOfSeries = new Map(all.map(({ fault }, at) => [fault.series, at]));
    let shiftMs = Math.max(0, (all[0]?.fault.at_ms ?? 0) - warmUpMs);
    let endMs = 0;
    let tiedUntil = 0;
    for (const [at, one] of all.entries()) {
      const { at_ms: atMs, series } = one.fault;
      const quietMs = atMs - shiftMs - endMs;
      if (at > tiedUntil && quietMs >= 0)
        shiftMs += quietMs - Math.max(gapMs, Math.min(quietMs, gapMs + confirmationMs));
      if (series !== undefined) tiedUntil = Math.max(tiedUntil, lastOfSeries.get(series) ?? at);
      // A dropped fault may have bridged a gap that is too short by itself.
      const soFar = faultsOf([...injected, movedTo(atMs - shiftMs, one, limits)]);
      if (checkSchedule({ timing, faults: soFar }, { ...limits, timeLimitMs: Infinity }).length > 0) shiftMs -= gapMs;
      const moved = movedTo(atMs - shiftMs, one, limits);
      injected.push(moved);
      endMs = Math.max(endMs, endOf(moved.fault, limits.kinds));
    }
    return { injected, loadMs: Math.ceil(Math.max(endMs, warmUpMs) + Math.max(tailMs, gapMs)) };
  };

/** Keeps the times of the stored run, for a failure that needs much data. The load lasts beyond `untilMs`. */
export const asRecorded =
  (limits: ScheduleLimits, untilMs: number): Timing =>
  (chosen) => {
    const injected = inOrder(chosen).map((one) =>
      timingOfAll([one]) === "paced" ? movedTo(startMsOf(one), one, limits) : one,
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
      // The injections of triggers are among the faults now.
      ...(timingOf(nemesis) === "overlapping" ? { options: { triggers: [] } } : {}),
      // Each fault that is left may be needed, so the time limit must not drop it.
      faults: injected.map(({ fault: { droppable: _droppable, ...fault } }): Fault => fault),
    },
    requirements: Object.fromEntries(kept),
  };
}
