// What the presets without a fixed schedule share. `pace.ts` carries out their faults.
import type { ScheduleLimits } from "../../check-schedule.js";
import { needsOf, type Fault } from "../../faults/index.js";
import { maxFaults } from "../../parse.js";
import { keepsLeaders } from "../timetable/presets.js";

/** The timing of a fault that begins when the system has served. */
export const pacedFor = (forMs: number) => ({ at_ms: 0, for_ms: forMs, glitch: true, paced: true }) as const;

const brief = "each fault is brief, and reads follow it";

export const requirementsBeyondPace = {
  ...keepsLeaders("a restarted leader may lead again"),
  in_flight_at_fault: brief,
  called_during_fault: brief,
  exposing_read_share: "indeterminate writes stay open, so only the number of exposing reads counts",
} as const;

/** How many faults outlast the time limit, if each takes `minMeanMs`. Throws an Error if a plan cannot hold them. */
export function countToOutlast(preset: string, { timeLimitMs }: ScheduleLimits, minMeanMs: number): number {
  const count = Math.ceil(timeLimitMs / minMeanMs);
  if (count <= maxFaults) return count;
  const minutes = Math.floor((maxFaults * minMeanMs) / 60_000);
  throw new Error(`--nemesis ${preset}: one run lasts at most ${minutes} minutes; make several with minos campaign`);
}

/** Lets the time limit drop all faults except the first `required`. */
export const droppableAfter = (required: number, faults: readonly Fault[]): readonly Fault[] =>
  faults.map((fault, index) => (index < required ? fault : { ...fault, droppable: true }));

export const canDo = (fault: Fault, { kinds, capabilities }: ScheduleLimits): boolean =>
  needsOf(fault, kinds).every((name) => capabilities[name].able);
