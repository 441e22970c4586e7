// Finds the period of a run that shows how its system behaves without faults.
//
// Several checks compare with that period: which refusals are usual, which routes an id takes, and whether followers
// forward writes. It mostly ends at the first fault. But before a fault with `before_first`, the load has held some
// functions back, so such a run makes up for its warm-up after that trial (nemesis/executors/trials.ts):
//
//   usual run   |=== warm-up ===| trial 1 | trial 2 | …
//   early run   | trial 1 |=== warm-up ===| trial 2 | …
import { runnerEvents, type HistoryEvent, type TimeNs } from "../../history/index.js";

export interface WarmUp {
  readonly fromNs: TimeNs;
  readonly toNs: TimeNs;
}

/**
 * `firstFaultNs` is the time of the first fault that counts for the caller. A run that has ended with its early trial has
 * had no later warm-up, and what followed that trial may be its damage.
 */
export function warmUpOf(others: readonly HistoryEvent[], firstFaultNs: TimeNs): WarmUp {
  const faults = others.filter((event) => event.type === "fault");
  const isEarly = faults.some(({ spec }) => "before_first" in spec);
  const fromNs = runnerEvents(others, "trial-end")[0]?.time ?? Infinity;
  const next = faults.find(({ time }) => time > fromNs);

  return isEarly && next !== undefined ? { fromNs, toNs: next.time } : { fromNs: -Infinity, toNs: firstFaultNs };
}
