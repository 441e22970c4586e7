// Decides which workloads and which families of faults the next run of a hunt gets, and on how many nodes.
//
// Most bugs need one kind of fault to meet one kind of request, which is a *pair* of a family and a workload. A run has
// several workloads at once, and changes its family with each trial. The pairs stand in a queue, with the untried
// families at its head, and then those that have had the least time for their weights. Each run is built around the
// first pair:
//
//   queue      set+churn  register+churn  set+restarts  register+restarts  log+churn  …
//   next run   first churn, then restarts, and so on, with the workloads that have met these families least
//
// Pairs that were tried equally often keep the order of a circle, which is the same in all shards of a job. Each shard
// enters the circle at its own point, so the shards begin with different pairs although they share no results.
//
// A run ends at its first violation, so a frequent bug would hide all others. But where one bug is, there are often
// more. So a family that has led to a failure gets more runs than before, and comes last in each, when the others have
// had their trials. A pair is left out only when it has failed several times, and then for some runs. Its workload and
// its family both go on, but in different runs. The very next run does without a workload that has failed as often,
// because a bug that only watchers see, for example, often shows under many families. Once a failure is explained, its
// pair is left out at once, and its family gets no more runs than any other.
import { createRandom } from "../../common/index.js";
import type { FaultFamily } from "../../nemesis/index.js";
import { keyOfPair, type Pair } from "../record/header.js";
import type { Shard } from "../record/shards.js";

/** One way to set a run up: a number of nodes, and a set of workloads that can share them. */
export interface Choice {
  readonly nodes: number;
  /** The share of the runs that this number of nodes should get, relative to the others. */
  readonly weight: number;
  /** The workloads of the set, each with every family that works with it on this many nodes. */
  readonly pairs: readonly Pair[];
  /** How valuable each workload is, relative to the others. Default: 1. */
  readonly workloadWeights?: ReadonlyMap<string, number>;
  /** The pairs whose workload shows the bugs of their family best. Default: none. */
  readonly bestPairs?: readonly Pair[];
  /** The families under which such a cluster is at its weakest. Each of its runs begins with them. Default: none. */
  readonly favourites?: readonly string[];
}

/** What the rotation gives a run. The families are in the order of their first trials. */
export interface Turn {
  readonly nodes: number;
  readonly workloads: readonly string[];
  readonly families: readonly string[];
  /** The planned length of the run's load. Default: `usualLengthMs`. */
  readonly lengthMs?: number | undefined;
}

export interface EndedTurn extends Turn {
  /** The families of which a trial has begun. */
  readonly begunFamilies: readonly string[];
  /** How long the trials of each family have taken. Default: their shares of the planned length. */
  readonly spentMs?: ReadonlyMap<string, number> | undefined;
  /** The pairs whose faults were confirmed and whose workload was judged. */
  readonly triedPairs: readonly Pair[];
  /** What led to the run's failure, or null if it had none. A part is null if the failure does not point to one. */
  readonly blamed: { readonly workload: string | null; readonly family: string | null } | null;
  /** Whether that failure is a confirmed find or an accepted bug, so that more runs with it would teach nothing. */
  readonly isExplained?: boolean;
}

export type Family = Pick<
  FaultFamily,
  | "name"
  | "weight"
  | "slowsRun"
  | "interceptsFiles"
  | "hasLongTrials"
  | "opensHunt"
  | "precedesSearch"
  | "standsFor"
  | "opensEachRun"
  | "isNeededForVerdict"
  | "beginsRun"
  | "needsConsent"
  | "bestSeenBy"
>;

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

/** Up to this many failures, a family counts as promising. With more, it probably shows the same bug again and again. */
const promisingFailures = 3;
/** A promising family has this many times its usual weight. */
const promisingFactor = 3;
/** With each further failure, a pair is left out for this many runs more. */
const runsLeftOutPerFailure = 2;
/** The limit of that number. The blame may have hit an innocent pair, or the pair may show another bug too. */
const maxRunsLeftOut = 12;

/**
 * A run gets at most this many families. It gives each one trial before it goes by their weights, so with more of them
 * it would end before a valuable one had its second trial.
 */
const familiesPerRun = 9;
/** Families that were tried before fill a run only up to this number, so that their weights decide on their time. */
const familiesPerRepeat = 6;
const familiesBesideFavourites = 3;
/** So many runs begin with the families that have `opensHunt`. One trial may miss its job, so there is a second. */
const openingRuns = 2;
/** A burst has only a few operations. With more workloads than this, most would have none at the steps of a trial. */
const workloadsPerRun = 4;

const usualLengthMs = 60_000;

const distinct = (names: readonly string[]): string[] => [...new Set(names)];
const workloadsIn = (pairs: readonly Pair[]): string[] => distinct(pairs.map(({ workload }) => workload));
const familiesIn = (pairs: readonly Pair[]): string[] => distinct(pairs.map(({ family }) => family));
const includesPair = (pairs: readonly Pair[], { workload, family }: Pair): boolean =>
  pairs.some((pair) => pair.workload === workload && pair.family === family);

/** The turn of the next run, with the choice from which it comes. `seed` is that run's own. */
export function nextTurn<C extends Choice>(rotation: Rotation<C>, seed: number): Turn & { readonly choice: C } {
  const turn = queuedTurn(rotation, seed);
  return { ...turn, families: distinct([...turn.families, ...openersOf(turn, rotation)]) };
}

/**
 * The families with `beginsRun` that join a run. They take no place of another family, and so stand outside of the
 * queue. Such a run has no warm-up, so they wait until some run has shown that the test works.
 */
function openersOf(turn: Turn & { readonly choice: Choice }, rotation: Rotation<Choice>): readonly string[] {
  const previous = rotation.underWay.at(-1) ?? rotation.ended.at(-1);
  if (!rotation.ended.some(({ triedPairs }) => triedPairs.length > 0)) return [];

  const isDue = (pair: Pair): boolean =>
    beginsRun(pair, rotation) && previous?.families.includes(pair.family) !== true && !isLeftOut(pair, rotation.ended);
  return familiesIn(turn.choice.pairs.filter((pair) => turn.workloads.includes(pair.workload) && isDue(pair)));
}

const beginsRun = ({ family }: Pair, rotation: Rotation<Choice>): boolean =>
  familyNamed(family, rotation).beginsRun === true;

function queuedTurn<C extends Choice>(rotation: Rotation<C>, seed: number): Turn & { readonly choice: C } {
  const allPairs = circleOf(rotation);
  const queued = allPairs.filter((pair) => !beginsRun(pair, rotation));
  const circle = queued.length > 0 ? queued : allPairs;
  const allowed = circle.filter((pair) => !isLeftOut(pair, rotation.ended));
  const lastBlamed = rotation.ended.at(-1)?.blamed?.workload;
  const hasFailedOften =
    rotation.ended.filter(({ blamed }) => blamed?.workload === lastBlamed).length > promisingFailures;
  const ofOtherWorkloads = allowed.filter(({ workload }) => workload !== lastBlamed || !hasFailedOften);
  // If every pair has led to a failure, nothing is left to hide.
  const candidates = [ofOtherWorkloads, allowed].find(({ length }) => length > 0) ?? circle;
  const queue = queueOf(candidates, rotation);

  // The family and the workload of a pair that is left out take turns, or the family could keep the workload out for good.
  const previous = rotation.underWay.at(-1) ?? rotation.ended.at(-1);
  const contested = familiesIn(circle.filter((pair) => !allowed.includes(pair)));
  const hasHadTurn = ({ family }: Pair): boolean =>
    contested.includes(family) && previous?.families.includes(family) === true;
  const head = queue.find((pair) => !hasHadTurn(pair)) ?? queue[0];
  if (head === undefined)
    throw new Error(
      "the hunt cannot choose its next run, because no workload can be combined with any family of faults",
    );
  const choice = choiceFor(head, rotation, seed);
  // The runs of a single node do not move the queue of the groups. Where most runs have one node, they would all get the
  // same families, so they have a queue of their own, which the runs of both sizes move.
  const ofSingleNode = rotation.choices.filter(({ nodes }) => nodes === 1);
  const hasOwnQueue = rotation.choices[0]?.nodes === 1 && ofSingleNode.length < rotation.choices.length;
  if (choice.nodes === 1 && hasOwnQueue) return queuedTurn({ ...rotation, choices: ofSingleNode }, seed);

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
  const due = queue.filter((pair) => isOfRun(pair) && !blockedFamilies.includes(pair.family));
  const ordered = inOrderOfTrials(familiesOfRun(due, rotation), familiesIn(due), choice, rotation);
  const opening = openingAmong(familiesIn(due), rotation);
  const passedOver = isPassedOver(head.family, rotation) ? [head.family] : [];
  const families = distinct([...opening, ...passedOver, ...ordered]);
  return { choice, nodes: choice.nodes, workloads: fewOf(workloads, families, choice, rotation), families };
}

/**
 * The families that come before all others. One that has led to a failure would end each run before the others had a trial.
 * So until a run with it has ended, a family opens only one run at a time.
 */
function openingAmong(names: readonly string[], rotation: Rotation<Choice>): readonly string[] {
  const withoutFailure = names.filter((name) => failuresOf(name, rotation) === 0);
  const namesWithTrait = (trait: "opensEachRun" | "opensHunt"): readonly string[] =>
    withoutFailure.filter((name) => familyNamed(name, rotation)[trait] === true);

  const isEarly = rotation.ended.length + rotation.underWay.length < openingRuns;
  const awaitsFirstResult = (name: string): boolean =>
    familyNamed(name, rotation).isNeededForVerdict !== true &&
    rotation.underWay.some(({ families }) => families[0] === name) &&
    !rotation.ended.some(({ begunFamilies }) => begunFamilies.includes(name));

  const ofEachRun = namesWithTrait("opensEachRun").filter((name) => !awaitsFirstResult(name));
  return [...ofEachRun, ...(isEarly ? namesWithTrait("opensHunt") : [])];
}

/**
 * Chooses the workloads of a run among those that could share it. The first one always comes, and so does one without
 * which a family would have no pair, or that shows its bugs best. The other places go to those that have met these families least, for their weights.
 */
function fewOf(
  workloads: readonly string[],
  families: readonly string[],
  choice: Choice,
  rotation: Rotation<Choice>,
): readonly string[] {
  const ended = rotation.ended.map((turn) => ({ ...turn, families: turn.begunFamilies }));
  const earlier = [...ended, ...rotation.underWay];
  const rankOf = (workload: string): number => {
    const metFamilies = earlier.filter((turn) => turn.workloads.includes(workload)).flatMap((turn) => turn.families);
    const meetings = metFamilies.filter((family) => families.includes(family)).length;
    return (meetings + 1) / (choice.workloadWeights?.get(workload) ?? 1) ** 2;
  };

  const needed = families.flatMap(
    (family) => workloads.find((workload) => includesPair(choice.pairs, { workload, family })) ?? [],
  );
  const byRank = workloads.toSorted((first, second) => rankOf(first) - rankOf(second));
  const bestPairs = choice.bestPairs?.filter(({ family }) => families.includes(family)) ?? [];
  const best = workloadsIn(bestPairs).filter((workload) => workloads.includes(workload));
  const chosen = distinct([...needed, ...workloads.slice(0, 1), ...best, ...byRank]).slice(0, workloadsPerRun);
  return workloads.filter((workload) => chosen.includes(workload));
}

/**
 * Puts the favourites of a choice before the families of its run, as far as they are `allowed`, and the families with
 * the most failures last. A size that is not the usual one gets few runs, and is there mainly for its favourites. So it
 * gets only a few other families.
 */
function inOrderOfTrials(
  families: readonly string[],
  allowed: readonly string[],
  choice: Choice,
  rotation: Rotation<Choice>,
): readonly string[] {
  const isUsualSize = choice.nodes === rotation.choices[0]?.nodes;
  // The faults of a favourite may exclude those of a slow family, which would then never have its turn.
  const isForSlowFamilies = isUsualSize && families.some((name) => isSlow(name, rotation));
  const isOddRun = (rotation.ended.length + rotation.underWay.length) % 2 === 1;
  const leads = (name: string): boolean =>
    choice.favourites?.includes(name) === true && !(isOddRun && familyNamed(name, rotation).hasLongTrials === true);
  const isAwaited = (name: string): boolean =>
    familyNamed(name, rotation).needsConsent === true &&
    !rotation.ended.some(({ begunFamilies }) => begunFamilies.includes(name));
  const favourites = isForSlowFamilies ? [] : distinct([...allowed.filter(isAwaited), ...allowed.filter(leads)]);
  // Two long trials fill a run. Further families would not get their turn in it, and other runs would leave them out.
  const withLongTrials = favourites.filter((name) => familyNamed(name, rotation).hasLongTrials);
  if (withLongTrials.length > 1) return withLongTrials;

  const others = isUsualSize || favourites.length === 0 ? families : families.slice(0, familiesBesideFavourites);
  const failingLast = others.toSorted((first, second) => failuresOf(first, rotation) - failuresOf(second, rotation));
  return distinct([...favourites, ...failingLast]);
}

/** Whether the last two runs with this family have ended before its trial. In a slow system, that could go on for ever. */
function isPassedOver(family: string, { ended }: Rotation<Choice>): boolean {
  const lastTwo = ended.filter(({ families }) => families.includes(family)).slice(-2);
  return lastTwo.length === 2 && lastTwo.every(({ begunFamilies }) => !begunFamilies.includes(family));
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
 * The first families of the queue. A costly family would make the run slower even if its trial never came. So such a
 * family joins only a run whose first family has that cost anyway.
 */
function familiesOfRun(due: readonly QueuedPair[], rotation: Rotation<Choice>): string[] {
  const all = familiesIn(due).map((name) => familyNamed(name, rotation));
  const [first] = all;
  const hasSameCosts = (family: Family): boolean =>
    family.slowsRun === first?.slowsRun &&
    (first?.slowsRun === true || family.interceptsFiles === first?.interceptsFiles);

  const untried = familiesIn(due.filter(({ place }) => place < 1));

  return all
    .filter(hasSameCosts)
    .filter(({ name }, position) => position < (untried.includes(name) ? familiesPerRun : familiesPerRepeat))
    .map(({ name }) => name);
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
 * Draws the families one after the other, each with a chance in proportion to the fourth power of its weight. So a
 * short hunt has mostly tried the valuable ones. Sorting by exponentially distributed times gives such an order
 * (Efraimidis and Spirakis, "Weighted random sampling with a reservoir", 2006). The slow families stand together at the
 * end, so they share a run.
 */
function familiesInDrawnOrder(rotation: Rotation<Choice>): readonly string[] {
  const random = createRandom(rotation.firstSeed, "families");
  const drawn = familiesIn(pairsOf(rotation.choices))
    .toSorted()
    .map((name) => ({ name, time: random.exponential(1 / familyNamed(name, rotation).weight ** 4) }))
    .toSorted((first, second) => first.time - second.time)
    .map(({ name }) => name);
  return [...drawn.filter((name) => !isSlow(name, rotation)), ...drawn.filter((name) => isSlow(name, rotation))];
}

const isSlow = (name: string, rotation: Rotation<Choice>): boolean => familyNamed(name, rotation).slowsRun === true;

const familyNamed = (name: string, { families }: Pick<Rotation<Choice>, "families">): Family =>
  families.find((family) => family.name === name) ?? { name, weight: 1 };

/**
 * The place of a pair in the queue. It is below 1 if its family is untried with its set of workloads. Otherwise it grows
 * with the time that the family has had, divided by its weight. A run divides its time by the weights of its families.
 */
function placeOf(pair: Pair, rotation: Rotation<Choice>): number {
  // A single node has no peers, so its trial reaches little of what the same family reaches in a group.
  const isOfGroups = rotation.choices.some(({ nodes, pairs }) => nodes > 1 && includesPair(pairs, pair));
  const counts = ({ nodes }: Turn): boolean => nodes > 1 || !isOfGroups;
  const ended = rotation.ended.filter(counts);
  const underWay = rotation.underWay.filter(counts);

  // A run has only some workloads of its set, so a try with any of them counts for all.
  const set = rotation.choices.find(({ pairs }) => includesPair(pairs, pair))?.pairs ?? [];
  const ofSet = workloadsIn(set);
  const isAlike = ({ workload, family }: Pair): boolean => family === pair.family && ofSet.includes(workload);
  const hasPair = ({ workloads, families }: Turn): boolean =>
    workloads.some((workload) => ofSet.includes(workload)) && families.includes(pair.family);

  // A pair that did not work, for example because its faults found no target, gets one more chance after the untried
  // pairs. Then it waits for its turn, or it would stay at the head for ever. A run without any trial has attempted all
  // of its pairs.
  const hasAttempted = ({ families, begunFamilies }: EndedTurn): boolean =>
    begunFamilies.length === 0 || begunFamilies.includes(pair.family) || families[0] === pair.family;
  const successes = ended.filter(({ triedPairs }) => triedPairs.some(isAlike)).length;
  const attempts = ended.filter((turn) => hasPair(turn) && hasAttempted(turn)).length;
  const tries = Math.max(successes, attempts - 0.5) + underWay.filter(hasPair).length;
  if (tries < 1) return tries;

  // Nobody knows how far a run under way will get, but the later a family stands in its list, the less likely it comes.
  // So among equal families, a second run begins with those that the first has last.
  const chances = underWay.filter(hasPair).map(({ families }) => 1 / (1 + families.indexOf(pair.family)));
  const firstPlace = chances.reduce((sum, chance) => sum + chance, 1);

  const { weight } = familyNamed(pair.family, rotation);
  const timeMsIn = ({ families, lengthMs = usualLengthMs, spentMs }: Turn & Pick<EndedTurn, "spentMs">): number =>
    spentMs === undefined
      ? (lengthMs * weight) / totalWeightOf(families, rotation.families)
      : (spentMs.get(pair.family) ?? 0);
  const timeMs = [...ended, ...underWay].filter(hasPair).reduce((sum, turn) => sum + timeMsIn(turn), 0);

  const failures = failuresOf(pair.family, rotation);
  const hasOpenFailure = rotation.ended.some(
    (turn) => turn.blamed?.family === pair.family && turn.isExplained !== true,
  );
  const isPromising = hasOpenFailure && failures <= promisingFailures;
  return firstPlace + timeMs / (weight * (isPromising ? promisingFactor : 1));
}

const failuresOf = (family: string, { ended }: Rotation<Choice>): number =>
  ended.filter(({ blamed }) => blamed?.family === family).length;

/** The sum of the weights of the families with these names. */
export const totalWeightOf = (names: readonly string[], families: readonly Family[]): number =>
  names.reduce((sum, name) => sum + familyNamed(name, { families }).weight, 0);

/** Whether a pair has led to a failure so recently that runs should do without it. */
function isLeftOut(pair: Pair, ended: readonly EndedTurn[]): boolean {
  const blamesPair = ({ blamed }: EndedTurn): boolean => {
    if (blamed === null || (blamed.workload ?? blamed.family) === null) return false;
    return (blamed.workload ?? pair.workload) === pair.workload && (blamed.family ?? pair.family) === pair.family;
  };

  const failed = ended.filter(blamesPair);
  const toleratedFailures = failed.some(({ isExplained }) => isExplained === true) ? 0 : promisingFailures;
  const runsSince = ended.length - 1 - ended.findLastIndex(blamesPair);
  return runsSince < Math.min(maxRunsLeftOut, (failed.length - toleratedFailures) * runsLeftOutPerFailure);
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
