// Decides how long the load of a hunt's run lasts.
//
// A boot and a verdict cost as much as several trials, so a cluster lives long. But only a new cluster brings another size,
// other workloads and other thresholds, so a hunt still has several in a row. They divide the time that is left evenly, and
// none is left with a remainder that would hardly pay for its boot.
import { isOnlySmall } from "../batch/run-summary.js";
import { endsAtFirstBug } from "../record/header.js";
import type { Tally } from "../record/tally.js";
import type { RealHunt } from "./choices.js";

/** The load lasts at least this many times as long as the boot and the end of a run, so that little time is wasted. */
const loadPerOverhead = 3;
const leastShareOfLife = 0.2;

export interface TimeForRun {
  /** The time that is left for the load of one run. */
  readonly loadLeftMs: number;
  /** The time that a run takes besides its load. */
  readonly overheadMs: number;
}

export const wholeSecondsOf = (ms: number): number => Math.floor(ms / 1000) * 1000;

/**
 * The least time for which a further run starts. Near the end of a hunt, a slow boot or a slow first trial would leave it without a
 * verdict. `searchMs` is the time that the first run of the search has had left.
 */
export const leastLoadMs = ({ timeLimits }: RealHunt, searchMs: number): number =>
  Math.max(timeLimits.minMs, leastShareOfLife * Math.min(timeLimits.longMs, searchMs));

export function loadLengthMs({ timeLimits }: RealHunt, tally: Tally, nodes: number, time: TimeForRun): number {
  const { loadLeftMs, overheadMs } = time;
  const { header } = tally;
  // A hunt that ends by a count of runs or with its first find waits for the runs under way, so those are shorter.
  const endsByTime = header.work.runs === null && !endsAtFirstBug(header);
  const ofGroupMs = endsByTime ? timeLimits.longMs : timeLimits.shortMs;
  const usualMs = Math.max(nodes === 1 ? timeLimits.singleNodeMs : ofGroupMs, loadPerOverhead * overheadMs);

  // The more runs had too few operations or faults for a verdict, the longer the next one is: up to three times.
  const tooSmall = tally.listed().filter((run) => isOnlySmall(tally.state(run).last ?? {})).length;
  const wantedMs = Math.min(timeLimits.maxMs, usualMs * (1 + (2 * tooSmall) / Math.max(4, tally.runs)));

  const leftMs = loadLeftMs + overheadMs;
  const runs = Math.max(1, Math.round(leftMs / (wantedMs + overheadMs)));
  const evenMs = Number.isFinite(leftMs) ? leftMs / runs - overheadMs : wantedMs;
  return Math.min(timeLimits.maxMs, Math.max(timeLimits.minMs, wholeSecondsOf(evenMs)));
}
