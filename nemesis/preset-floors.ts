// Floors of test strength for runs whose faults a seed draws.
import { definitionOf, type Fault, type FaultKinds } from "./faults/index.js";

/** Extra floors that a valid run under a preset must reach; see `docs/test-strength.md`. */
export const presetFloors = {
  exposing_read_share: 0.3,
  exposing_reads_near_faults: 50,
  mean_concurrency: 2,
  in_flight_at_fault: 1,
  called_during_fault: 10,
  leader_changes_open: 3,
  sent_to_deposed: 5,
  cut_links_proved: 1,
  node_share: 0.05,
  max_runner_lag_share: 0.2,
} as const;
export type PresetFloor = keyof typeof presetFloors;
/** The floors that some faults cannot reach, each with the reason. */
export type FloorsBeyond = Readonly<Partial<Record<PresetFloor, string>>>;

/** Whether the fault should depose its group's leader. A glitch is too short for that. */
export function unseatsLeader(fault: Fault, kinds: FaultKinds): boolean {
  if (fault.glitch === true) return false;
  return definitionOf(fault, kinds).unseatsLeader?.(fault) ?? false;
}
