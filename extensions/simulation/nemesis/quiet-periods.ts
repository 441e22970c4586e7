// Inserts quiet periods into a long schedule. Under constant faults a system answers little, and some bugs show only
// after it has been left alone for a while.
//
// The faults are first drawn for a shorter load, which lacks the quiet periods. Each period is then inserted, and
// postpones all later faults by its length.
import type { Random } from "../../../common/index.js";
import type { ListedFault } from "../../../nemesis/index.js";

/** A period without faults. */
export interface QuietPeriod {
  /** Where the period is inserted, as a time of the shorter load. */
  readonly atMs: number;
  readonly lastsMs: number;
}

/** A load gets one quiet period for each 30 s of its length, so a shorter load gets none. */
const loadPerPeriodMs = 30_000;
const shortestPeriodMs = 10_000;
const longestPeriodMs = 12_000;

/** Draws one quiet period of 10 to 12 s for each full 30 s of load, sorted by time. */
export function drawQuietPeriods(random: Random, timeLimitMs: number): readonly QuietPeriod[] {
  const count = Math.floor(timeLimitMs / loadPerPeriodMs);
  const lengthsMs = Array.from({ length: count }, () => random.integer(shortestPeriodMs, longestPeriodMs));
  const busyMs = timeLimitMs - lengthsMs.reduce((sum, lengthMs) => sum + lengthMs, 0);

  // Each period falls at a random time within its own share of the load.
  return lengthsMs.map((lastsMs, index) => ({ atMs: Math.floor((busyMs * (index + random.unit())) / count), lastsMs }));
}

export const totalQuietMs = (periods: readonly QuietPeriod[]): number =>
  periods.reduce((sum, { lastsMs }) => sum + lastsMs, 0);

/**
 * Postpones the faults to make room for the periods, which must be sorted. A fault that would reach into a period ends
 * early.
 */
export function insertQuietPeriods<Timed extends Pick<ListedFault, "at_ms" | "for_ms">>(
  faults: readonly Timed[],
  periods: readonly QuietPeriod[],
): readonly Timed[] {
  return faults.map((fault) => {
    const earlierPeriods = periods.filter(({ atMs }) => atMs <= fault.at_ms);
    const nextPeriod = periods.find(({ atMs }) => atMs > fault.at_ms);

    const endMs = fault.at_ms + fault.for_ms;
    const forMs = nextPeriod === undefined ? fault.for_ms : Math.min(endMs, nextPeriod.atMs) - fault.at_ms;
    return { ...fault, at_ms: fault.at_ms + totalQuietMs(earlierPeriods), for_ms: forMs };
  });
}
