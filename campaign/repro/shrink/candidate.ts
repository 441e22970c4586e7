// Turns some faults of a stored run into a shorter plan. Pure.
import { grouped } from "../../../checker/index.js";
import type { FaultEvent } from "../../../history/index.js";
import {
  checkSchedule,
  confirmationMs,
  endOf,
  hasUpgrade,
  isPaced,
  isSwarm,
  parseFaults,
  shortestGapMs,
  type Fault,
  type FaultKinds,
  type ScheduleLimits,
} from "../../../nemesis/index.js";
import type { Plan } from "../../../run/index.js";

/** A fault that the stored run carried out. */
export interface Struck {
  /** Its place in the stored plan, from 0. */
  readonly index: number;
  readonly fault: Fault;
  /** The times of its first and its last event. */
  readonly fromMs: number;
  readonly toMs: number;
}

export interface Candidate {
  readonly struck: readonly Struck[];
  /** The length of the load. With paced faults it is an estimate, for the comparison with no fault. */
  readonly loadMs: number;
}

/** Gives faults their times. */
export type Timing = (struck: readonly Struck[]) => Candidate;

/** Load before the first fault, so that there is something to lose. */
const warmUpMs = 2_000;
/** Load after the last fault. A run goes on by itself until the system has settled. */
const tailMs = 3_000;

/**
 * The faults that found a target and began by `untilMs`, in the order of their planned starts.
 * A fault's last event has the details that it chose during the run. Throws an Error if one is no fault.
 */
export function struckUntil(
  events: readonly Pick<FaultEvent, "fault" | "time" | "stage" | "spec">[],
  untilMs: number,
  kinds: FaultKinds,
): readonly Struck[] {
  const struck = [...grouped(events, ({ fault }) => fault)].flatMap(([index, own]) => {
    const [first, last] = [own[0], own.at(-1)];
    if (first === undefined || last === undefined || own.some(({ stage }) => stage === "void")) return [];
    const [fromMs, toMs] = [Math.floor(first.time / 1e6), Math.ceil(last.time / 1e6)];
    return fromMs > untilMs ? [] : parseFaults([last.spec], kinds).map((fault) => ({ index, fault, fromMs, toMs }));
  });
  return inOrder(struck);
}

const inOrder = (struck: readonly Struck[]): readonly Struck[] =>
  struck.toSorted(
    (one, other) => (one.fault.paced ? 0 : one.fault.at_ms - other.fault.at_ms) || one.index - other.index,
  );

const faultsOf = (struck: readonly Struck[]): readonly Fault[] => struck.map(({ fault }) => fault);

function movedTo(atMs: number, one: Struck, { kinds, timeLimitMs }: ScheduleLimits): Struck {
  // A paced plan keeps its time limit, so its faults must fit into that.
  const latestMs = one.fault.paced ? timeLimitMs - endOf({ ...one.fault, at_ms: 0 }, kinds) : Infinity;
  return { ...one, fault: { ...one.fault, at_ms: Math.max(0, Math.min(atMs, latestMs)) } };
}

/** Closes the holes that dropped faults leave. Faults that overlap, and those of a series, keep their distances. */
export const early =
  (limits: ScheduleLimits): Timing =>
  (chosen) => {
    const all = inOrder(chosen);
    const gapMs = shortestGapMs(limits);
    if (isPaced(faultsOf(all)))
      return {
        struck: all.map((one, at) => movedTo(at === 0 ? warmUpMs : 0, one, limits)),
        loadMs: all.reduce((sum, { fromMs, toMs }) => sum + toMs - fromMs + gapMs, warmUpMs + tailMs),
      };
    const struck: Struck[] = [];
    const lastOfSeries = new Map(all.map(({ fault }, at) => [fault.series, at]));
    let shiftMs = Math.max(0, (all[0]?.fault.at_ms ?? 0) - warmUpMs);
    let [endMs, tiedUntil] = [0, 0];
    for (const [at, one] of all.entries()) {
      const { at_ms: atMs, series } = one.fault;
      const quietMs = atMs - shiftMs - endMs;
      if (at > tiedUntil && quietMs >= 0)
        shiftMs += quietMs - Math.max(gapMs, Math.min(quietMs, gapMs + confirmationMs));
      if (series !== undefined) tiedUntil = Math.max(tiedUntil, lastOfSeries.get(series) ?? at);
      // A dropped fault may have bridged a gap that is too short by itself.
      const soFar = faultsOf([...struck, movedTo(atMs - shiftMs, one, limits)]);
      if (checkSchedule(soFar, { ...limits, timeLimitMs: Infinity }).length > 0) shiftMs -= gapMs;
      const moved = movedTo(atMs - shiftMs, one, limits);
      struck.push(moved);
      endMs = Math.max(endMs, endOf(moved.fault, limits.kinds));
    }
    return { struck, loadMs: Math.ceil(Math.max(endMs, warmUpMs) + Math.max(tailMs, gapMs)) };
  };

/** Keeps the times of the stored run, for a failure that needs much data. The load lasts beyond `untilMs`. */
export const asRecorded =
  (limits: ScheduleLimits, untilMs: number): Timing =>
  (chosen) => {
    const struck = inOrder(chosen).map((one) => (one.fault.paced ? movedTo(one.fromMs, one, limits) : one));
    const endMs = Math.max(untilMs, ...struck.map(({ fault }) => endOf(fault, limits.kinds)));
    return { struck, loadMs: Math.min(limits.timeLimitMs, Math.ceil(endMs) + tailMs) };
  };

/**
 * The content of a candidate's plan file. It keeps only the floors that do not grow with the run: the upper
 * limits, and those that were turned off. `minos run` computes the others anew.
 */
export function planFileFor(plan: Plan, { struck, loadMs }: Candidate) {
  const { floors, floors_not_asked: _notAsked, nemesis, upgrade_to, ...rest } = plan;
  const kept = Object.entries(floors).filter(
    ([name, value]) => name.startsWith("max_") || (value === 0 && name !== "confirmed_faults"),
  );
  return {
    ...rest,
    ...(hasUpgrade(faultsOf(struck)) ? { upgrade_to } : {}),
    // The load ends by itself after the last paced fault.
    time_limit_ms: isPaced(faultsOf(struck)) ? plan.time_limit_ms : loadMs,
    nemesis: {
      ...nemesis,
      name: struck.length === 0 ? "none" : nemesis.name,
      // The strikes of triggers are among the faults now.
      ...(isSwarm(nemesis) ? { options: { triggers: [] } } : {}),
      // Each fault that is left may be needed, so the time limit must not drop it.
      faults: struck.map(({ fault: { droppable: _droppable, ...fault } }): Fault => fault),
    },
    floors: Object.fromEntries(kept),
  };
}
