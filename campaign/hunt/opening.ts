// Gives a hunt its *opening*: a first run for the family that has `precedesSearch`, if the system can take one.
//
//   |------------- opening -------------|---- run 2 ----|-- run 4 --|
//                                       |------ run 3 ------|
//
// Such a family makes experiments, whose failures are confirmed finds at once (../summary/experiment-finds.ts). But some bugs need
// a steady load, and no experiment shows those. So the search always keeps a part of the time, and a hunt that is too short for
// both has no opening.
import { confirmedAmong } from "../../checker/index.js";
import type { Cell } from "../record/header.js";
import type { BatchRecord } from "../record/record.js";
import type { DrawnRun, Tally } from "../record/tally.js";
import type { RealHunt } from "./choices.js";

/** The search keeps at least this share of the time. An opening ends when its work is done, so the search mostly gets more. */
const minShareOfSearch = 0.2;
/**
 * The search also keeps the time of one shortest run, and of this many boots, because an opening finishes its last repeats
 * even if it is late.
 */
const overheadsForSearch = 3;
/** A shorter opening would end before it has confirmed anything. */
const openingLimitsMs = { min: 60_000, max: 600_000 };
/** An opening without a verdict gets a second try, because a boot may fail once. A third failure in a row would end the hunt. */
const maxTries = 2;
/** So many runs do without the families that would only meet the finds of the opening again, and end there. */
const runsWithoutRivals = 3;

export const isOpening = ({ cell }: Pick<DrawnRun, "cell">): boolean => cell.is_opening === true;

const openerOf = ({ families }: RealHunt) => families.find(({ precedesSearch }) => precedesSearch === true);

/** The hunt without these families. Null if it would have nothing left to try. */
export function withoutFamilies(hunt: RealHunt, names: readonly string[]): RealHunt | null {
  const choices = hunt.choices
    .map((choice) => ({ ...choice, pairs: choice.pairs.filter(({ family }) => !names.includes(family)) }))
    .filter(({ pairs }) => pairs.length > 0);
  return choices.length === 0 ? null : { ...hunt, choices };
}

/** What the runs after the opening can choose from. Null if the user has asked only for the opening. */
export function searchOf(hunt: RealHunt, { endedRuns }: Pick<Tally, "endedRuns">): RealHunt | null {
  const opener = openerOf(hunt);
  if (opener === undefined) return hunt;

  const hasFinds = endedRuns.some((run) => isOpening(run) && confirmedAmong(run.result.violations).length > 0);
  const isEarly = endedRuns.filter((run) => !isOpening(run)).length < runsWithoutRivals;
  const rivals = hasFinds && isEarly && !hunt.pinned.nemesis ? (opener.standsFor ?? []) : [];
  return withoutFamilies(hunt, [opener.name, ...rivals]) ?? withoutFamilies(hunt, [opener.name]);
}

/**
 * The options of the opening run, or null if none is due. `loadLeftMs` is the time that is left for the load of one run, and
 * `overheadMs` what a run takes besides.
 */
export function openingCell(
  hunt: RealHunt,
  { header, shard, tally }: Pick<BatchRecord, "header" | "shard" | "tally">,
  { loadLeftMs, overheadMs }: { readonly loadLeftMs: number; readonly overheadMs: number },
): Omit<Cell, "seed"> | null {
  const opener = openerOf(hunt);
  const choice = hunt.choices.find(({ pairs }) => pairs.some(({ family }) => family === opener?.name));
  if (opener === undefined || choice === undefined) return null;

  const hasSearch = searchOf(hunt, tally) !== null;
  // A mix that the user has named is the same in each run. And one shard of a job is enough for the opening.
  if (hasSearch && (hunt.pinned.nemesis || header.work.runs === 1 || (shard?.index ?? 1) !== 1)) return null;

  const tries = tally.endedRuns.filter(isOpening);
  if (tries.length >= maxTries || tries.some(({ run, result }) => tally.state(run).final && result.valid !== undefined))
    return null;

  const { minMs } = hunt.timeLimits;
  const forOpeningMs = hasSearch
    ? Math.min((1 - minShareOfSearch) * loadLeftMs, loadLeftMs - minMs - overheadsForSearch * overheadMs)
    : loadLeftMs;
  const lengthMs = Math.min(openingLimitsMs.max, 1000 * Math.floor(forOpeningMs / 1000));
  if (hasSearch && lengthMs < openingLimitsMs.min) return null;

  const workloads = choice.pairs.filter(({ family }) => family === opener.name).map(({ workload }) => workload);
  return {
    ...choice.size,
    workload: hunt.pinned.workload ? null : workloads.join(","),
    nemesis: hunt.pinned.nemesis ? null : opener.name,
    speed: hunt.pinned.speed ? hunt.speed : 1,
    settings: null,
    time_limit_ms: Math.max(minMs, lengthMs),
    is_opening: true,
  };
}
