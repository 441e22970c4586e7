// Draws the size, the workload and the families of faults of a real run, as in swarm testing. It prefers what is
// untried, avoids what has led to a find, and sometimes repeats a draw that alone has reached some state.
import { grouped } from "../../checker/index.js";
import { createRandom, type Random } from "../../common/index.js";
import { exitCodes } from "../../run/index.js";
import type { Cell } from "../record/header.js";
import type { Tally } from "../record/tally.js";
import type { RealHunt } from "./choices.js";

/** An earlier run. Its `blame` is 0 if it was valid, and null while it is under way. Its `gain` is in new crash points. */
type Earlier = { readonly cell: Cell; readonly blame: number | null; readonly gain: number };

/** A family whose runs hit a new crash point in each such time has twice its weight. So slow restarts are not preferred. */
const msPerNewPoint = 7_000;

/** Each repeat of a find weighs more, up to this. More would also drive out what only happened to be drawn with it. */
const maxBlame = 4;
/** In the first runs, every state is rare. */
const repeats = { chance: 0.15, afterRuns: 5 } as const;
const familyCounts = [1, 2, 2, 3];

/** Where boot and end take longer than this, a fault with a restart takes the time of many steps, and is drawn less. */
const slowStart = { fromMs: 12_000, minShare: 0.15 } as const;

/** The draw of the next run, without its time limit. `overheadMs` is what a run takes besides its load. */
export function drawRun({ choices }: Pick<RealHunt, "choices">, tally: Tally, seed: number, overheadMs = 0): Cell {
  const random = createRandom(seed, "hunt");
  const rare = tally.runsOfRareStates().filter((run) => tally.state(run).last?.exit_code === exitCodes.valid);
  if (tally.runs >= repeats.afterRuns && rare.length > 0 && random.chance(repeats.chance))
    return { ...tally.cellOf(random.pick(rare)), seed };
  const finds = grouped(tally.listed(), (run) => tally.state(run).last?.find);
  const earlier = [...tally.drawn].map(([run, cell]) => {
    const { last } = tally.state(run);
    const times = last?.valid === false ? (finds.get(last.find)?.length ?? 1) : 1;
    const gain = ((tally.newPoints.get(run) ?? 0) * msPerNewPoint) / (cell.time_limit_ms ?? Infinity);
    return { cell, gain, blame: last && (last.exit_code === exitCodes.valid ? 0 : Math.min(maxBlame, times)) };
  });
  const sizes = new Map(choices.map(({ size, sizeWeight }) => [size.nodes, sizeWeight]));
  const nodes = pick(random, sizes, earlier, (cell) => [cell.nodes]);
  const ofSize = choices.filter(({ size }) => size.nodes === nodes);
  const workloads = new Map(ofSize.map(({ workload, workloadWeight }) => [workload, workloadWeight]));
  const workload = pick(random, workloads, earlier, (cell) => [cell.workload]);
  const { size, families = [] } = ofSize.find((one) => one.workload === workload) ?? {};
  const ofRestarts = Math.max(slowStart.minShare, Math.min(1, (slowStart.fromMs / overheadMs) ** 2));
  const weights = new Map<string, number>();
  for (const { name, weight, restarts } of families)
    weights.set(name, weight * (restarts ? ofRestarts : 1) * (1 + meanGainOf(name, earlier)));
  // Many bugs need a pair, such as five nodes and churn. So a family is untried until it has met this size.
  const isAlike = (cell: Cell): boolean => cell.nodes === nodes;
  // A family may come twice, so that a low weight stays low.
  const length = weights.size === 0 ? 0 : random.pick(familyCounts);
  const drawn = Array.from({ length }, () => pick(random, weights, earlier, familiesOf, isAlike));
  const names = [...weights.keys()].filter((name) => drawn.includes(name));
  return { ...size, workload, nemesis: names.length === 0 ? null : `explore,${names.join(",")}`, settings: null, seed };
}

const familiesOf = ({ nemesis }: Cell): string[] => nemesis?.split(",") ?? [];

function meanGainOf(family: string, earlier: readonly Earlier[]): number {
  const runs = earlier.filter(({ cell, blame }) => blame !== null && familiesOf(cell).includes(family));
  return runs.reduce((sum, { gain }) => sum + gain, 0) / Math.max(1, runs.length);
}

/**
 * Picks a value by its weight, which falls with the blame of the earlier runs that had the value. An untried
 * value is four times as likely as one that has had its share, so even a short hunt keeps to the weights.
 */
function pick<T>(
  random: Random,
  weights: Map<T, number>,
  earlier: Earlier[],
  valuesOf: (cell: Cell) => unknown[],
  isTry: (cell: Cell) => boolean = () => true,
): T {
  const rated = [...weights].map(([value, weight]) => {
    const runs = earlier.filter(({ cell }) => valuesOf(cell).includes(value));
    const credit = 1 + runs.filter(({ blame }) => blame === 0).length;
    const creditAndBlame = runs.reduce((sum, { blame }) => sum + (blame ?? 0), credit);
    return { value, weight: (weight * credit) / creditAndBlame, times: runs.filter(({ cell }) => isTry(cell)).length };
  });
  const draws = rated.reduce((sum, { times }) => sum + times, 1);
  const total = rated.reduce((sum, { weight }) => sum + weight, 0);
  return random.pickWeighted(
    rated.map(({ value, weight, times }) => [value, weight / (1 + times / ((draws * weight) / total)) ** 2]),
  );
}
