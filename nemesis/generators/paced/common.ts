// Helpers for the presets whose faults are paced.
//
// A *paced* fault has no fixed time. It begins as soon as the system serves again after the fault before it
// (nemesis/executors/pace.ts), so a system that recovers fast gets more faults. No generator knows how many will fit
// into a run. Each draws more than can fit, and marks most of them as `droppable`: the run may end without them.
import type { RequirementsBeyond } from "../../../checker/index.js";
import type { ScheduleLimits } from "../../check-schedule.js";
import { needsOf, type Fault } from "../../faults/index.js";
import { maxFaults } from "../../parse.js";
import { waiveLeaderChanges } from "../timetable/presets.js";

/**
 * One fault, or all steps of one sequence of overlapping faults. The system must recover from a disturbance before the
 * next one begins.
 */
export type Disturbance = readonly Fault[];

/**
 * The timing fields of a paced fault that lasts `forMs`. `glitch` exempts it from the minimum length that faults
 * usually have.
 */
export const pacedFor = (forMs: number) => ({ at_ms: 0, for_ms: forMs, glitch: true, paced: true }) as const;

const faultsAreBrief = "each fault is brief, and reads follow it";

/**
 * A run is valid only if it meets test-strength requirements, such as a least number of leader changes. These are the
 * ones that no paced run can promise to meet, each with the reason.
 */
export const waivedForPacedFaults = {
  ...waiveLeaderChanges("a restarted leader may lead again"),
  in_flight_at_fault: faultsAreBrief,
  called_during_fault: faultsAreBrief,
  exposing_read_share: "indeterminate writes stay open, so only the number of exposing reads counts",
} as const satisfies RequirementsBeyond;

/**
 * How many faults fill the whole time limit even on the fastest system, which needs `minMsPerFault` for a fault and
 * its recovery. Throws an Error that names the `preset` if a plan cannot hold so many.
 */
export function faultCountToFillRun(preset: string, { timeLimitMs }: ScheduleLimits, minMsPerFault: number): number {
  const count = Math.ceil(timeLimitMs / minMsPerFault);
  if (count <= maxFaults) return count;

  const minutes = Math.floor((maxFaults * minMsPerFault) / 60_000);
  throw new Error(
    `--nemesis ${preset}: one run can last at most ${minutes} minutes; lower --time-limit, or make several runs with minos campaign`,
  );
}

/** Marks all faults except the first `requiredCount` as droppable, so that the time limit may cut them off. */
export const droppableAfter = (requiredCount: number, faults: readonly Fault[]): readonly Fault[] =>
  faults.map((fault, index) => (index < requiredCount ? fault : { ...fault, droppable: true }));

/** Whether the cluster has every capability that the fault needs. */
export const canInject = (fault: Fault, { kinds, capabilities }: ScheduleLimits): boolean =>
  needsOf(fault, kinds).every((capability) => capabilities[capability].able);
