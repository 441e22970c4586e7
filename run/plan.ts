// The floors that a plan may have.
import { furtherFloorNames } from "../checker/index.js";
import type { Floors } from "../cluster/index.js";

export type { Floors, Plan } from "../cluster/index.js";

/** What `floors` of a test or a plan file may name. */
export const floorNames = [
  "completed_operations",
  "confirmed_faults",
  "operations_per_node",
  "max_info_share",
  "max_runner_lag_ms",
  "exposing_read_share",
  "exposing_reads_near_faults",
  ...furtherFloorNames,
] as const satisfies readonly (keyof Floors)[];

/** For runs whose own test strength does not matter, such as one of a hunt's many. */
export const noFloors: Floors = {
  completed_operations: 0,
  confirmed_faults: 0,
  operations_per_node: 0,
  max_info_share: 1,
  max_runner_lag_ms: 2000,
};
