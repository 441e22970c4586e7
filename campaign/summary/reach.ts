// Adds up what the runs of a hunt on real nodes have reached.
//
// "No violation" is worth only as much as what the system was made to do. So the summary counts that in the user's
// terms: trials, elections, catch-ups, starts and shutdowns, and the pairs of a workload and a family of faults.
// reach-text.ts puts these counts into words.
import { transitionKinds, type TransitionKind } from "../../history/index.js";
import type { TriedKind, Reached, ReachedRequest } from "../../run/index.js";
import { familiesOf, familyNames, type TransitionCount, type TransitionCounts } from "../../nemesis/index.js";
import { isStarved } from "../batch/parallel.js";
import { suspicionOf } from "../batch/run-summary.js";
import { requestsOf } from "./request-reach.js";
import type { SystemTraits } from "../record/system-traits.js";
import { keyOfPair, type Pair } from "../record/header.js";
import type { DrawnRun, Tally } from "../record/tally.js";

/** The field `reached` of a summary. */
export interface HuntReach extends SystemTraits {
  /** How many trials of each family had a fault that was seen to take effect. */
  readonly trials: Readonly<Record<string, number>>;
  readonly transitions: TransitionCounts;
  /** At how many distinct crash points a fault came, and at how many of them first in the last third of the time. */
  readonly crash_points: number;
  readonly late_crash_points: number;
  /** The kinds of requests between services, with the ways in which they were hit. */
  readonly requests?: readonly ReachedRequest[];
  /** The longest outage of the outside service in a run that was judged. Absent if no such run has called it. */
  readonly longest_outage_ms?: number;
  /** The operations of which a model of objects has judged answers, each as `MODEL.FUNCTION`. */
  readonly modelled_operations?: readonly string[];
  /** How many pairs the system allows. It is 0 if the faults are no trials. */
  readonly possible_pairs: number;
  /** The pairs that no run has tried. `attempts` counts the runs in which the pair's trial began, without success. */
  readonly untried_pairs: readonly (Pair & { readonly attempts: number })[];
  /** How many families the system allows, and those of them that no run has tried with any workload. */
  readonly possible_families: number;
  readonly untried_families: readonly string[];
  /** The kinds of faults that came due, and never took effect in any run. */
  readonly ineffective_kinds: readonly Omit<TriedKind, "confirmed">[];
  /** Set if `--nemesis` has chosen the faults, so that the families above are not all that the system allows. */
  readonly has_chosen_faults?: true;
  /** The families that `--nemesis` names, and of which no pair was tried. The hunt has then not done what it was asked. */
  readonly untried_named_families: readonly string[];
  /** The pairs that were tried, each with the number of its trials. */
  readonly tried_pairs: readonly (Pair & { readonly trials: number })[];
  /** The totals after each run, with the working time at its end. */
  readonly over_time: readonly Totals[];
  /** The working time after which every pair had been tried, or null if that has not happened. */
  readonly all_pairs_after_ms: number | null;
  /** The runs whose cluster did not start, by the number of its nodes. `summary` is that of the first. */
  readonly failed_boots: readonly {
    readonly nodes: number | null;
    readonly runs: readonly number[];
    readonly summary: string;
  }[];
}

interface Totals extends Readonly<Record<TransitionKind, number>> {
  readonly ms: number;
  readonly trials: number;
  readonly pairs: number;
}

/** The pairs that a run has tried: each workload that was judged, with each family that had a confirmed trial. */
export function triedPairsOf(reached: Reached | undefined): readonly Pair[] {
  if (reached === undefined) return [];
  const judged = reached.workloads.filter((workload) => workload.judged);
  const families = new Set(reached.trials.filter(({ confirmed }) => confirmed).flatMap(familiesOf));
  return judged.flatMap(({ name }) => [...families].map((family) => ({ workload: name, family })));
}

const hasBegun = ({ workload, family }: Pair, { result: { reached } }: DrawnRun): boolean =>
  reached !== undefined &&
  reached.workloads.some(({ name }) => name === workload) &&
  reached.trials.some((trial) => familiesOf(trial).includes(family));

export function reachOf(tally: Tally): HuntReach {
  const { endedRuns, possiblePairs } = tally;
  const reached = endedRuns.flatMap(({ result }) => result.reached ?? []);
  const confirmedTrials = reached.flatMap(({ trials }) => trials.filter(({ confirmed }) => confirmed));
  const trialsByFamily = Map.groupBy(confirmedTrials.flatMap(familiesOf), (family) => family);

  const untried = new Map(possiblePairs);
  const overTime: Totals[] = [];
  for (const { result, endedMs } of endedRuns) {
    for (const pair of triedPairsOf(result.reached)) untried.delete(keyOfPair(pair));
    const soFar = { ms: Math.round(endedMs ?? tally.spent.elapsedMs), pairs: possiblePairs.size - untried.size };
    overTime.push({ ...countsAfter(result.reached, overTime.at(-1)), ...soFar });
  }
  const withAllPairs = overTime.find(({ pairs }) => pairs > 0 && pairs === possiblePairs.size);

  const outagesMs = reached.filter((run) => triedPairsOf(run).length > 0).flatMap((run) => run.longest_outage_ms ?? []);
  const modelled = [...new Set(reached.flatMap((run) => run.modelled_operations ?? []))].toSorted();

  const { work } = tally.header;
  const named = work.kind === "hunt" ? (work.words?.["nemesis"]?.split(",") ?? []) : [];
  const triedPairs = trialsByPair(reached);
  const isUntried = (name: string): boolean => !triedPairs.some(({ family }) => family === name);
  const possibleFamilies = [...new Set([...possiblePairs.values()].map(({ family }) => family))];

  // A run on an overloaded machine does not show that its pairs cannot work.
  const fairRuns = endedRuns.filter(({ result }) => !isStarved(result));

  // In a hunt on real nodes, the states are the crash points at which a fault came.
  const { states: crashPoints, states_over_time: pointsOverTime } = tally.figures();
  const pointsAfterTwoThirds = pointsOverTime.at(-1 - pointsOverTime.length / 3) ?? 0;

  return {
    ...tally.traits,
    trials: Object.fromEntries([...trialsByFamily].map(([family, { length }]) => [family, length])),
    transitions: sumTransitions(reached),
    crash_points: crashPoints,
    late_crash_points: crashPoints - pointsAfterTwoThirds,
    requests: requestsOf(reached),
    ...(outagesMs.length > 0 && { longest_outage_ms: Math.max(...outagesMs) }),
    ...(modelled.length > 0 && { modelled_operations: modelled }),
    possible_pairs: possiblePairs.size,
    untried_pairs: [...untried.values()].map((pair) => ({
      ...pair,
      attempts: fairRuns.filter((run) => hasBegun(pair, run)).length,
    })),
    possible_families: possibleFamilies.length,
    untried_families: possibleFamilies.filter(isUntried),
    ineffective_kinds: ineffectiveKindsOf(reached),
    ...(named.length > 0 && { has_chosen_faults: true as const }),
    untried_named_families: named.filter((name) => familyNames().includes(name) && isUntried(name)),
    tried_pairs: triedPairs,
    over_time: overTime,
    all_pairs_after_ms: withAllPairs?.ms ?? null,
    failed_boots: failedBootsOf(endedRuns),
  };
}

/** A trial counts as tried once any of its faults has worked, so only this list shows a kind that never does. */
function ineffectiveKindsOf(runs: readonly Reached[]): HuntReach["ineffective_kinds"] {
  const byKind = Map.groupBy(
    runs.flatMap((run) => run.fault_kinds ?? []),
    ({ kind }) => kind,
  );

  return [...byKind]
    .filter(([, ofRuns]) => ofRuns.every(({ confirmed }) => confirmed === 0))
    .map(([kind, ofRuns]) => ({
      kind,
      faults: ofRuns.reduce((sum, { faults }) => sum + faults, 0),
      why: ofRuns[0]?.why,
    }));
}

/** Adds the trials and the transitions of a run to the totals before it. */
function countsAfter(run: Reached | undefined, before: Totals | undefined): Omit<Totals, "ms" | "pairs"> {
  const trials = (before?.trials ?? 0) + (run?.trials.filter(({ confirmed }) => confirmed).length ?? 0);
  const transitions = transitionKinds.map((kind) => [kind, (before?.[kind] ?? 0) + (run?.transitions[kind].seen ?? 0)]);
  return { trials, ...(Object.fromEntries(transitions) as Record<TransitionKind, number>) };
}

function trialsByPair(runs: readonly Reached[]): HuntReach["tried_pairs"] {
  const counts = new Map<string, Pair & { readonly trials: number }>();
  for (const run of runs) {
    for (const pair of triedPairsOf(run)) {
      const trials = run.trials.filter((trial) => trial.confirmed && familiesOf(trial).includes(pair.family)).length;
      counts.set(keyOfPair(pair), { ...pair, trials: trials + (counts.get(keyOfPair(pair))?.trials ?? 0) });
    }
  }
  return [...counts.values()];
}

function sumTransitions(runs: readonly Reached[]): TransitionCounts {
  const sumOf = (kind: TransitionKind, field: keyof TransitionCount): number =>
    runs.reduce((sum, { transitions }) => sum + transitions[kind][field], 0);
  const sums = transitionKinds.map((kind) => [
    kind,
    { seen: sumOf(kind, "seen"), interrupted: sumOf(kind, "interrupted") },
  ]);
  return Object.fromEntries(sums) as TransitionCounts;
}

function failedBootsOf(endedRuns: readonly DrawnRun[]): HuntReach["failed_boots"] {
  const failed = endedRuns.filter(({ result }) => result.error?.code === "system" && suspicionOf(result) === null);
  return [...Map.groupBy(failed, ({ cell }) => cell.nodes ?? null)].map(([nodes, runs]) => ({
    nodes,
    runs: runs.map(({ run }) => run + 1),
    summary: runs[0]?.result.summary ?? "",
  }));
}

/** Says why the hunt has not looked where it should, whatever its runs say. Null if it has. */
export function whyReachIsTooSmall(reach: HuntReach | null): string | null {
  if (reach === null) return null;

  const { possible_pairs: possible, untried_pairs: untried, untried_named_families: named } = reach;
  if (possible > 0 && untried.length === possible) return "no run has judged a workload under the faults of a trial";
  return named.length === 0 ? null : `no run has judged a workload under ${named.join(" or ")}, which --nemesis names`;
}
