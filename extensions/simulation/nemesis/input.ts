// Shared code for the files of this folder, which draw the faults of a simulated hunt: the input from which they draw,
// and a helper for the times of a fault.
import type { BuiltInFault, ListedFault } from "../../../nemesis/index.js";

/** What the faults of one run are drawn from. */
export interface HuntInput {
  readonly seed: number;
  /** The number of groups in the cluster. A group is a set of nodes that hold copies of the same keys. */
  readonly groups: number;
  /** The length of the load that the faults may fill. */
  readonly timeLimitMs: number;
  readonly electionTimeoutMs: number;
  /** The least number of random faults. Default: ten for each full minute. */
  readonly minFaults?: number;
}

/** A fault of a hunt, with its times. */
export type HuntFault = ListedFault<BuiltInFault>;

/** When a fault begins and how long it lasts. `glitch` exempts it from the minimum length that faults usually have. */
export interface FaultTimes extends Pick<ListedFault, "at_ms" | "for_ms"> {
  readonly glitch: boolean;
}

/** The times of a fault in whole milliseconds. The fault is shortened if it would last beyond `endMs`. */
export const timesEndingBy = (endMs: number, atMs: number, forMs: number): FaultTimes => ({
  at_ms: Math.round(atMs),
  for_ms: Math.max(1, Math.round(Math.min(forMs, endMs - atMs))),
  glitch: true,
});
