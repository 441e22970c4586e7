// Draws the next run of a hunt on real nodes: its size, its workload, and one to three families of faults. As in swarm
// testing, each run has only a few kinds of faults, so that each of them comes often enough to matter.
//
// The draw adapts to the runs so far. It prefers what is untried, and the families that still reach new crash points
// (places in the system where Minos can kill a node). It avoids what has already led to a failure, so that one bug does
// not use up the hunt. And sometimes it repeats, with a new seed, a run that has reached a rare state: a crash point or
// a kind of log line that no other run has reached.
import { groupBy } from "../../checker/index.js";
import { createRandom, type Random } from "../../common/index.js";
import { exitCodes } from "../../run/index.js";
import type { Cell } from "../record/header.js";
import type { Tally } from "../record/tally.js";
import type { RealHunt } from "./choices.js";

interface EarlierRun {
  /** What was drawn for the run. */
  readonly cell: Cell;
  /**
   * How much the run counts against drawing its values again. It is 0 for a valid run, and null while the run is under
   * way. For a violation it is the number of runs with the same failure, up to `maxBlame`. Any other result has 1.
   */
  readonly blame: number | null;
  /** How many new crash points the run has hit for each `msPerNewPoint` of its load. */
  readonly gain: number;
}

/**
 * If the runs of a family have hit one new crash point in this time on average, the family's weight doubles. New points
 * are counted per time, and not per run, so that a family does not gain merely from having longer runs.
 */
const msPerNewPoint = 7_000;

/**
 * The limit of a run's blame. All that was drawn for a failed run (its size, its workload and each family of faults)
 * gets the blame, even if it has nothing to do with the bug. Without a limit, a frequent bug would keep such innocent
 * values from ever being drawn again.
 */
const maxBlame = 4;
/**
 * The `chance` that a draw repeats a run with a rare state. Repeats begin only after `afterRuns` runs, because at first
 * nearly every state is rare.
 */
const repeatRule = { chance: 0.15, afterRuns: 5 } as const;
/** The number of families of a run is picked from this list, so two are the most likely. */
const familyCounts = [1, 2, 2, 3];

/**
 * If the boot and the end of a run together take longer than `fromMs`, nodes start slowly. A fault that restarts a node
 * then takes as long as many faults that do not. So the weight of the families with restarts is multiplied by a factor
 * that falls with the length of the boot, down to `minShare`.
 */
const slowStart = { fromMs: 12_000, minShare: 0.15 } as const;

/**
 * Draws the options of the next run, except for its time limit. `tally` has the runs so far, and `overheadMs` is the
 * time that a run takes besides its load.
 */
export function drawRun({ choices }: Pick<RealHunt, "choices">, tally: Tally, seed: number, overheadMs = 0): Cell {
  const random = createRandom(seed, "hunt");
  const runsWithRareStates = tally
    .runsOfRareStates()
    .filter((run) => tally.state(run).last?.exit_code === exitCodes.valid);
  if (tally.runs >= repeatRule.afterRuns && runsWithRareStates.length > 0 && random.chance(repeatRule.chance))
    return { ...tally.cellOf(random.pick(runsWithRareStates)), seed };

  const earlier = earlierRunsOf(tally);
  const sizes = new Map(choices.map(({ size, sizeWeight }) => [size.nodes, sizeWeight]));
  const nodes = pickAdaptively(random, sizes, earlier, (cell) => [cell.nodes]);
  const ofSize = choices.filter(({ size }) => size.nodes === nodes);
  const workloads = new Map(ofSize.map(({ workload, workloadWeight }) => [workload, workloadWeight]));
  const workload = pickAdaptively(random, workloads, earlier, (cell) => [cell.workload]);
  const { size, families = [] } = ofSize.find((choice) => choice.workload === workload) ?? {};

  const restartFactor = Math.max(slowStart.minShare, Math.min(1, (slowStart.fromMs / overheadMs) ** 2));
  const weights = new Map<string, number>();
  for (const { name, weight, restarts } of families)
    weights.set(name, weight * (restarts ? restartFactor : 1) * (1 + meanGainOf(name, earlier)));

  // Many bugs need a combination, such as five nodes and membership changes. So only the earlier runs of this size
  // count as tries of a family.
  const hasThisSize = (cell: Cell): boolean => cell.nodes === nodes;
  // The same family may be drawn twice, and then counts once. If each draw had to give a different family, those with
  // low weights would come far more often than their weights say.
  const familyCount = weights.size === 0 ? 0 : random.pick(familyCounts);
  const drawn = Array.from({ length: familyCount }, () =>
    pickAdaptively(random, weights, earlier, familiesOf, hasThisSize),
  );
  const names = [...weights.keys()].filter((name) => drawn.includes(name));
  return { ...size, workload, nemesis: names.length === 0 ? null : `explore,${names.join(",")}`, settings: null, seed };
}

function earlierRunsOf(tally: Tally): EarlierRun[] {
  const runsByFailure = groupBy(tally.listed(), (run) => tally.state(run).last?.find);
  return [...tally.drawn].map(([run, cell]) => {
    const { last } = tally.state(run);
    const gain = ((tally.newPoints.get(run) ?? 0) * msPerNewPoint) / (cell.time_limit_ms ?? Infinity);
    if (last === null) return { cell, gain, blame: null };
    if (last.exit_code === exitCodes.valid) return { cell, gain, blame: 0 };

    // How many runs have ended in the same violation. An unknown verdict or an error counts as one.
    const times = last.valid === false ? (runsByFailure.get(last.find)?.length ?? 1) : 1;
    return { cell, gain, blame: Math.min(maxBlame, times) };
  });
}

const familiesOf = ({ nemesis }: Cell): string[] => nemesis?.split(",") ?? [];

function meanGainOf(family: string, earlier: readonly EarlierRun[]): number {
  const runs = earlier.filter(({ cell, blame }) => blame !== null && familiesOf(cell).includes(family));
  return runs.reduce((sum, { gain }) => sum + gain, 0) / Math.max(1, runs.length);
}

/**
 * Picks a value at random. Its weight is adapted in two steps. First it falls with the blame of the earlier runs that
 * had the value, and valid runs offset that blame. Then it falls with the number of tries: an untried value is four
 * times as likely as one that has been tried as often as its weight predicts. So even a short hunt gets a good mix.
 *
 * @param valuesOf The values that an earlier run had, such as its workload.
 * @param countsAsTry Whether an earlier run that had a value counts as a try of it.
 */
function pickAdaptively<T>(
  random: Random,
  weights: Map<T, number>,
  earlier: EarlierRun[],
  valuesOf: (cell: Cell) => unknown[],
  countsAsTry: (cell: Cell) => boolean = () => true,
): T {
  const rated = [...weights].map(([value, weight]) => {
    const runs = earlier.filter(({ cell }) => valuesOf(cell).includes(value));
    // Each valid run with this value adds to its credit. The weight is scaled by credit / (credit + blame).
    const credit = 1 + runs.filter(({ blame }) => blame === 0).length;
    const creditAndBlame = runs.reduce((sum, { blame }) => sum + (blame ?? 0), credit);
    return {
      value,
      weight: (weight * credit) / creditAndBlame,
      times: runs.filter(({ cell }) => countsAsTry(cell)).length,
    };
  });

  // The number of all tries, including the one that is drawn now.
  const draws = rated.reduce((sum, { times }) => sum + times, 1);
  const total = rated.reduce((sum, { weight }) => sum + weight, 0);
  return random.pickWeighted(
    rated.map(({ value, weight, times }) => {
      const expectedTimes = (draws * weight) / total;
      return [value, weight / (1 + times / expectedTimes) ** 2];
    }),
  );
}
