// Decides which workloads and which families of faults the next run of a hunt gets, and on how many nodes.
//
// Most bugs need one kind of fault to meet one kind of request, so a hunt goes through all *pairs* of a workload and a
// family, and tries each before it repeats any. A run has many workloads at once, and changes its family with each
// trial. But it may end before its last family, and some workloads cannot share a cluster. So the pairs stand in a
// queue, those that were tried least at its head, and each run is built around the first:
//
//   queue      set+churn  register+churn  set+clocks  register+clocks  log+churn  …
//   next run   the workloads set and register; first churn, then clocks, and so on
//
// Once every pair has been tried, a run has fewer families, and those with a high weight return sooner.
//
// Pairs that were tried equally often keep the order of a circle, which is the same in all shards of a job. Each shard
// enters the circle at its own point, so the shards begin with different pairs although they share no results.
//
// A run ends at its first violation, so a frequent bug would hide all others. The pair that has led to a failure is
// therefore left out for some runs. Its workload and its family both go on, but in different runs. The very next run
// does without the workload, because a bug that only watchers see, for example, often shows under many families.
import { createRandom } from "../../common/index.js";
import { minLargeGroup, type FaultFamily } from "../../nemesis/index.js";
import { keyOfPair, type Pair } from "../record/reach.js";
import type { Shard } from "../record/shards.js";

/** One way to set a run up: a number of nodes, and a set of workloads that can share them. */
export interface Choice {
  readonly nodes: number;
  /** The share of the runs that this number of nodes should get, relative to the others. */
  readonly weight: number;
  /** The workloads of the set, each with every family that works with it on this many nodes. */
  readonly pairs: readonly Pair[];
}

/** What the rotation gives a run. The families are in the order of their first trials. */
export interface Turn {
  readonly nodes: number;
  readonly workloads: readonly string[];
  readonly families: readonly string[];
}

export interface EndedTurn extends Turn {
  /** The families of which a trial has begun. */
  readonly begunFamilies: readonly string[];
  /** The pairs whose faults were confirmed and whose workload was judged. */
  readonly triedPairs: readonly Pair[];
  /** What led to the run's failure, or null if it had none. A part is null if the failure does not point to one. */
  readonly blamed: { readonly workload: string | null; readonly family: string | null } | null;
}

export type Family = Pick<FaultFamily, "name" | "weight" | "slowsRun" | "overlapsOutages">;

export interface Rotation<C extends Choice> {
  readonly choices: readonly C[];
  /** The hunt's first seed, which orders the circle. */
  readonly firstSeed: number;
  readonly shard: Shard | null;
  /** The runs that have ended, in the order of their ends. */
  readonly ended: readonly EndedTurn[];
  readonly underWay: readonly Turn[];
  /** The weight of each family, and whether it slows its whole run down. One that is not listed has the weight 1. */
  readonly families: readonly Family[];
}

/** A pair is left out for this many runs after its first failure, and for as many more after each further one. */
const runsLeftOutPerFailure = 3;
/** The limit of that number. The blame may have hit an innocent pair, or the pair may show another bug too. */
const maxRunsLeftOut = 12;

/** Once it has been tried, a slow family comes only in one of this many rounds through the pairs. */
const roundsPerSlowFamily = 3;
/**
 * A run gets at most this many tried families. The run gives each family one trial before it goes by their
 * weights, so with all families it would end before a valuable one had its second trial.
 */
const usualFamiliesPerRun = 8;

const distinct = (names: readonly string[]): string[] => [...new Set(names)];
const workloadsIn = (pairs: readonly Pair[]): string[] => distinct(pairs.map(({ workload }) => workload));
const familiesIn = (pairs: readonly Pair[]): string[] => distinct(pairs.map(({ family }) => family));
const includesPair = (pairs: readonly Pair[], { workload, family }: Pair): boolean =>
  pairs.some((pair) => pair.workload === workload && pair.family === family);

/** The turn of the next run, with the choice from which it comes. `seed` is that run's own. */
export function nextTurn<C extends Choice>(rotation: Rotation<C>, seed: number): Turn & { readonly choice: C } {
  const circle = circleOf(rotation);
  const allowed = circle.filter((pair) => !isLeftOut(pair, rotation.ended));
  const lastBlamed = rotation.ended.at(-1)?.blamed?.workload;
  const ofOtherWorkloads = allowed.filter(({ workload }) => workload !== lastBlamed);
  // If every pair has led to a failure, nothing is left to hide.
  const candidates = [ofOtherWorkloads, allowed].find(({ length }) => length > 0) ?? circle;
  const queue = queueOf(candidates, rotation);

  const [head] = queue;
  if (head === undefined)
    throw new Error(
      "the hunt cannot choose its next run, because no workload can be combined with any family of faults",
    );
  const choice = choiceFor(head, rotation, seed);
  const leftOut = choice.pairs.filter((pair) => !includesPair(queue, pair));

  // The run must have the pair at the head. A workload that is left out with that family cannot come along, and after
  // that, neither can a family that is left out with one of the remaining workloads.
  const blockedWorkloads = workloadsIn(leftOut.filter(({ family }) => family === head.family));
  const waitingWorkloads = workloadsIn(queue);
  const workloads = workloadsIn(choice.pairs).filter(
    (name) => waitingWorkloads.includes(name) && !blockedWorkloads.includes(name),
  );

  const isOfRun = (pair: Pair): boolean => workloads.includes(pair.workload) && includesPair(choice.pairs, pair);
  const blockedFamilies = familiesIn(leftOut.filter(isOfRun));
  const due = queue
    .filter((pair) => isOfRun(pair) && !blockedFamilies.includes(pair.family))
    .filter(({ family, place }) => !isSlow(family, rotation) || place < head.place + 1);
  // If all clusters are large, as with a compose file of many services, every run has room for these families.
  const isRareSize = choice.nodes >= minLargeGroup && rotation.choices.some(({ nodes }) => nodes < minLargeGroup);
  const forLargeGroup = isRareSize ? untriedInLargeGroup(familiesIn(due), rotation) : [];
  const families = distinct([...forLargeGroup, ...familiesOfRun(due, rotation)]);
  return { choice, nodes: choice.nodes, workloads, families };
}

/**
 * The families that a large cluster is there for, and that none has had yet. They come first, even if a small cluster
 * has tried them, because only in a large one can two nodes fall behind at once.
 */
function untriedInLargeGroup(names: readonly string[], rotation: Rotation<Choice>): readonly string[] {
  const isLarge = ({ nodes }: Turn): boolean => nodes >= minLargeGroup;
  const begun = rotation.ended.filter(isLarge).flatMap(({ begunFamilies }) => begunFamilies);
  const planned = rotation.underWay.filter(isLarge).flatMap(({ families }) => families);

  const tried = new Set([...begun, ...planned]);
  return names.filter((name) => familyNamed(name, rotation).overlapsOutages === true && !tried.has(name));
}

/** A pair with its place in the queue. */
type QueuedPair = Pair & { readonly place: number };

/**
 * Sorts pairs by their places. Among equal ones, a family that no workload has met comes first. Otherwise a run without
 * one workload would be followed by a run of the same families, only for the sake of that workload.
 */
function queueOf(pairs: readonly Pair[], rotation: Rotation<Choice>): readonly QueuedPair[] {
  const placed = pairs.map((pair) => ({ ...pair, place: placeOf(pair, rotation) }));
  const metFamilies = familiesIn(placed.filter(({ place }) => place >= 1));
  const rankOf = ({ family }: Pair): number => Number(metFamilies.includes(family) || isSlow(family, rotation));
  return placed.toSorted((first, second) => first.place - second.place || rankOf(first) - rankOf(second));
}

/**
 * All untried families of the queue, and then the first tried ones, which get the time that is left. A slow family
 * would slow the run down even if its trial never came. So the slow ones come only if one is near the head of the queue.
 */
function familiesOfRun(due: readonly QueuedPair[], rotation: Rotation<Choice>): string[] {
  const all = familiesIn(due);
  const isRunSlow = all.slice(0, usualFamiliesPerRun).some((name) => isSlow(name, rotation));
  const possible = all.filter((name) => isRunSlow || !isSlow(name, rotation));

  const isUntried = (name: string): boolean => due.some(({ family, place }) => family === name && place < 1);
  const tried = possible.filter((name) => !isUntried(name));
  return [...possible.filter(isUntried), ...tried.slice(0, usualFamiliesPerRun)];
}

/** All pairs of some choices, each once. */
export function pairsOf(choices: readonly Choice[]): readonly Pair[] {
  return [...new Map(choices.flatMap(({ pairs }) => pairs.map((pair) => [keyOfPair(pair), pair]))).values()];
}

/**
 * All pairs, beginning at this shard's point of the circle. The pairs of one set of workloads stand together, and among
 * them those of one family, because one trial tries them all.
 */
function circleOf(rotation: Rotation<Choice>): readonly Pair[] {
  const { choices, shard } = rotation;
  const families = familiesInDrawnOrder(rotation);

  const trials: Pair[][] = [];
  for (const { pairs } of choices) {
    const newPairs = pairs.filter((pair) => !includesPair(trials.flat(), pair));
    const byFamily = families.map((name) => newPairs.filter(({ family }) => family === name));
    trials.push(...byFamily.filter(({ length }) => length > 0));
  }

  const start = shard === null ? 0 : Math.floor(((shard.index - 1) / shard.of) * trials.length);
  return [...trials.slice(start), ...trials.slice(0, start)].flat();
}

/**
 * Draws the families one after the other, each with a chance in proportion to its weight. So a short hunt has mostly
 * tried the valuable ones. Sorting by exponentially distributed times gives such an order (Efraimidis and Spirakis,
 * "Weighted random sampling with a reservoir", 2006). The slow families stand together at the end, so they share a run.
 */
function familiesInDrawnOrder(rotation: Rotation<Choice>): readonly string[] {
  const random = createRandom(rotation.firstSeed, "families");
  const drawn = familiesIn(pairsOf(rotation.choices))
    .toSorted()
    .map((name) => ({ name, time: random.exponential(1 / familyNamed(name, rotation).weight) }))
    .toSorted((first, second) => first.time - second.time)
    .map(({ name }) => name);
  return [...drawn.filter((name) => !isSlow(name, rotation)), ...drawn.filter((name) => isSlow(name, rotation))];
}

const isSlow = (name: string, rotation: Rotation<Choice>): boolean => familyNamed(name, rotation).slowsRun === true;

const familyNamed = (name: string, { families }: Rotation<Choice>): Family =>
  families.find((family) => family.name === name) ?? { name, weight: 1 };

/**
 * The place of a pair in the queue, which follows from how many runs have tried it, or probably will. It is below 1 for
 * an untried pair. Otherwise the tries are divided by the family's weight, and those of a slow family count several times.
 */
function placeOf(pair: Pair, rotation: Rotation<Choice>): number {
  // A single node has no peers, so its trial reaches little of what the same family reaches in a group.
  const isOfGroups = rotation.choices.some(({ nodes, pairs }) => nodes > 1 && includesPair(pairs, pair));
  const counts = ({ nodes }: Turn): boolean => nodes > 1 || !isOfGroups;
  const ended = rotation.ended.filter(counts);
  const underWay = rotation.underWay.filter(counts);

  const { weight, slowsRun = false } = familyNamed(pair.family, rotation);
  const hasPair = ({ workloads, families }: Turn): boolean =>
    workloads.includes(pair.workload) && families.includes(pair.family);

  // A pair that did not work, for example because its faults found no target, gets one more chance after the untried
  // pairs. Then it waits for its turn, or it would stay at the head for ever. A run without any trial has attempted all
  // of its pairs.
  const hasAttempted = ({ families, begunFamilies }: EndedTurn): boolean =>
    begunFamilies.length === 0 || begunFamilies.includes(pair.family) || families[0] === pair.family;
  const successes = ended.filter(({ triedPairs }) => includesPair(triedPairs, pair)).length;
  const attempts = ended.filter((turn) => hasPair(turn) && hasAttempted(turn)).length;
  const pastTries = Math.max(successes, attempts - 0.5) * (slowsRun ? roundsPerSlowFamily : 1);

  // Nobody knows how far a run under way will get, but the earlier a family stands in its list, the likelier it comes.
  // So a second run on the same workloads begins with the families that the first has last.
  const chances = underWay.filter(hasPair).map(({ families }) => 1 / (1 + families.indexOf(pair.family)));
  const tries = chances.reduce((sum, chance) => sum + chance, pastTries);
  return tries < 1 ? tries : 1 + tries / weight;
}

/** Whether a pair has led to a failure so recently that runs should do without it. */
function isLeftOut(pair: Pair, ended: readonly EndedTurn[]): boolean {
  const blamesPair = ({ blamed }: EndedTurn): boolean => {
    if (blamed === null || (blamed.workload ?? blamed.family) === null) return false;
    return (blamed.workload ?? pair.workload) === pair.workload && (blamed.family ?? pair.family) === pair.family;
  };

  const failures = ended.filter(blamesPair).length;
  const runsSince = ended.length - 1 - ended.findLastIndex(blamesPair);
  return runsSince < Math.min(maxRunsLeftOut, failures * runsLeftOutPerFailure);
}

/**
 * Among the choices that have a pair, the one whose number of nodes is furthest behind its share of the runs. A random
 * part of the next run counts too, so that shards, and sets of workloads that take turns, do not all get the same sizes.
 * The first run gets the first choice, which has the system's default size, because nothing is known of the machine yet.
 */
function choiceFor<C extends Choice>(pair: Pair, { choices, ended, underWay }: Rotation<C>, seed: number): C {
  const earlier = [...ended, ...underWay];
  const usedShareOf = ({ nodes, weight }: Choice): number => {
    const runs = earlier.filter((turn) => turn.nodes === nodes).length;
    const partOfNextRun = createRandom(seed, `${nodes} nodes`).integer(50, 99) / 100;
    return (runs + partOfNextRun) / weight;
  };

  const isBetter = (choice: Choice, best: Choice): boolean =>
    earlier.length > 0 && usedShareOf(choice) < usedShareOf(best);
  return choices
    .filter(({ pairs }) => includesPair(pairs, pair))
    .reduce((best, choice) => (isBetter(choice, best) ? choice : best));
}
