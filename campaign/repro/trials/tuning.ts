// Makes a rare failure frequent, by varying the candidate that shrinking has left.
//
// Each variation here changes one thing: the load, the thresholds, or the length or the offset of a fault. It is run
// until its failures per minute are probably higher or lower than those of the best candidate. A failure is rare, so
// each variation costs minutes, and those that have helped most often come first.
import { groupsThreshold, thresholdsIn } from "../../../cluster/index.js";
import { definitionOf, isExactStep, minStepMs, type RecordedFault } from "../../../nemesis/index.js";
import { chanceOfAtLeast } from "../../batch/rates.js";
import { trialsOf, type Candidate } from "./candidate.js";
import type { Find } from "./find.js";

export interface Variation {
  /** Says what has changed, as in "twice the rate". */
  readonly name: string;
  readonly candidate: Candidate;
}

/** The failures of one candidate, and the time of all its runs. */
export interface Yield {
  readonly failures: number;
  readonly tookMs: number;
}

/** The rate of operations stays within this factor of the recorded one, which the machine is known to manage. */
const maxRateFactor = 4;
/** The faults that the search has removed last are tried again only if they are this few. */
const maxRestoredFaults = 2;

/**
 * The variations of a candidate, the most promising first. `larger` is the best candidate before the last removal. One
 * lucky failure may have removed a fault that is not needed, but makes the failure likely.
 */
export function variationsOf(find: Find, best: Candidate, larger: Candidate | null): readonly Variation[] {
  const restoredCount = (larger?.injected.length ?? 0) - best.injected.length;
  const canRestore = larger !== null && restoredCount > 0 && restoredCount <= maxRestoredFaults;

  const variations: readonly (readonly [name: string, change: Partial<Candidate>])[] = [
    ["the faults that were removed last", canRestore ? withFaultsOf(larger, best) : {}],
    ["a loop over all trials", trialsOf(best).length > 1 ? { loopsAll: true } : {}],
    ["twice the rate", withRateTimes(2, find, best)],
    ["the smallest thresholds", withThresholds(Math.min, find, best)],
    ...changesOfFaults(find, best),
    ["half the rate", withRateTimes(0.5, find, best)],
    ["the largest thresholds", withThresholds(Math.max, find, best)],
  ];
  const bestAsText = JSON.stringify(best);
  return variations
    .map(([name, change]) => ({ name, candidate: { ...best, ...change } }))
    .filter(({ candidate }) => JSON.stringify(candidate) !== bestAsText);
}

/** A fault that `best` still has stays as simple as it is, or a detail that is not needed would become a part of the cause. */
function withFaultsOf(larger: Candidate, best: Candidate): Partial<Candidate> {
  return {
    injected: larger.injected.map((fault) => best.injected.find(({ index }) => index === fault.index) ?? fault),
  };
}

function withRateTimes(factor: number, { plan }: Find, { ratePerS }: Candidate): Partial<Candidate> {
  if (ratePerS === "max" || plan.rate_per_s === "max") return {};

  const wanted = Math.ceil(ratePerS * factor);
  const change = wanted / plan.rate_per_s;
  return change > maxRateFactor || change < 1 / maxRateFactor ? {} : { ratePerS: wanted };
}

/** Sets each threshold to one end of the values that the system lists for it. The number of groups stays. */
function withThresholds(pick: typeof Math.min, { limits }: Find, { thresholds }: Candidate): Partial<Candidate> {
  if (thresholds === null) return {};

  const pairs = Object.entries(thresholdsIn(thresholds)).map(([name, value]) => {
    const listed = name === groupsThreshold ? [] : (limits.system.thresholds?.[name] ?? []);
    return `${name}=${pick(value, ...listed)}`;
  });
  return { thresholds: pairs.join(",") };
}

/** First the changes of all steps of a sequence together, which keep their order. Then those of each fault. */
function changesOfFaults({ limits, hasFixedTimes }: Find, { injected }: Candidate) {
  if (hasFixedTimes) return [];

  // A longer fault of clocks could make them more wrong than the system tolerates.
  const canVary = (fault: RecordedFault): boolean => definitionOf(fault, limits.kinds).layer !== "clocks";
  const changed = (change: (fault: RecordedFault) => RecordedFault, only?: number): Partial<Candidate> => ({
    injected: injected.map((kept) =>
      (only ?? kept.index) === kept.index && canVary(kept.fault) ? { ...kept, fault: change(kept.fault) } : kept,
    ),
  });

  const ofEachFault = injected.flatMap(({ index, fault: { kind } }) => {
    const name = `fault ${index} (${kind})`;
    return [
      [`${name} twice as long`, changed((fault) => withLengthTimes(2, fault), index)],
      [`${name} half as long`, changed((fault) => withLengthTimes(0.5, fault), index)],
      [`${name} earlier`, changed((fault) => withOffsetTimes(0.6, fault), index)],
      [`${name} later`, changed((fault) => withOffsetTimes(1.5, fault), index)],
    ] as const;
  });
  return [
    ["faster sequences", changed((fault) => stretched(0.7, fault))],
    ["slower sequences", changed((fault) => stretched(1.5, fault))],
    ...ofEachFault,
  ] as const;
}

/** A fault that ends as soon as it has taken effect has a length of 1 ms, and keeps it. */
function withLengthTimes(factor: number, fault: RecordedFault): RecordedFault {
  if (fault.for_ms <= 1) return fault;
  return { ...fault, for_ms: Math.max(isExactStep(fault) ? minStepMs : 1, Math.round(fault.for_ms * factor)) };
}

/** The fields that say how long a fault waits before it begins. */
const offsetFields = ["start_ms", "wait_ms", "quiet_before_ms"] as const;

function withOffsetTimes(factor: number, fault: RecordedFault): RecordedFault {
  const offsets = offsetFields.flatMap((field) => {
    const offsetMs = fault[field];
    return offsetMs === undefined ? [] : [[field, Math.round(offsetMs * factor)] as const];
  });
  return { ...fault, ...Object.fromEntries(offsets) };
}

/** Scales all times of a step, including the delay of its links, which was chosen to fit them. */
function stretched(factor: number, fault: RecordedFault): RecordedFault {
  if (!isExactStep(fault)) return fault;

  const scaled = withOffsetTimes(factor, withLengthTimes(factor, fault));
  if (scaled.kind !== "link-latency" || !("latency_ms" in scaled)) return scaled;
  return { ...scaled, latency_ms: Math.ceil(scaled.latency_ms * factor) };
}

/**
 * A variation replaces the best candidate if it is better with this probability, and is given up below `worse`. One
 * that makes the plan larger costs the reader something, and so needs more evidence.
 */
const chances = { better: 0.85, betterIfLarger: 0.98, worse: 0.35 };
/** One failure may be luck, so a variation needs at least `min`. After `max`, the difference is too small to matter. */
const failuresOfVariation = { min: 2, max: 5 };

/**
 * Compares the failures per minute of a variation with those of the best candidate. Failures are taken to come
 * independently at a constant rate. Each of the two rates then has a gamma distribution, and the chance that one is
 * higher than the other is the tail of a binomial distribution.
 */
export function judgeVariation(variation: Yield, best: Yield, isLarger: boolean): "better" | "no better" | "undecided" {
  const shareOfTime = variation.tookMs / (variation.tookMs + best.tookMs);
  const chanceOfBetter =
    1 - chanceOfAtLeast(variation.failures + 1, variation.failures + best.failures + 1, shareOfTime);

  const wantedChance = isLarger ? chances.betterIfLarger : chances.better;
  if (chanceOfBetter >= wantedChance && variation.failures >= failuresOfVariation.min) return "better";
  return chanceOfBetter < chances.worse || variation.failures >= failuresOfVariation.max ? "no better" : "undecided";
}
