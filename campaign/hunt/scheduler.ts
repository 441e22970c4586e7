// Decides which size, which families of faults and which workloads the next run of a hunt gets: the least time comes next.
//
// Each of them has an account of the processor time that it has had (`accounts.ts`), and its pass is that account divided by
// its weight. A run takes those with the lowest passes that can share a cluster. That is stride scheduling (Waldspurger and Weihl,
// "Stride scheduling: deterministic proportional-share resource management", 1995). Here, a trial costs 6 s:
//
//   family          weight   account   pass    the next run
//   flapping           0.5       0 s    1.2    later, although it is untried
//   churn                8      12 s    1.6    later
//   stale-leaders       16      12 s    0.8    second, which raises its pass to 1.2
//   restarts             3       0 s    0.2    first, which raises its pass to 2.2
//
// Each family begins with about a tenth of a trial in its account. So the valuable families come first, and the others
// follow soon.
import { createRandom } from "../../common/index.js";
import { Accounts } from "./accounts.js";
import { familiesIn, leadingAmong, pairsOf, traitsIn, workloadsIn } from "./turns.js";
import type { Choice, FamilyTraits, Search, Turn } from "./turns.js";

/** The share of a trial with which the account of a family begins, in percent. The hunt's seed draws it. */
const openingBalance = { min: 8, max: 12 };
/** A burst has only a few operations. With more workloads than this, most would have none at the steps of a trial. */
const workloadsPerRun = 4;

/** The run whose families and workloads are being chosen. */
interface PlannedRun extends Pick<Turn, "nodes" | "lengthMs"> {
  readonly search: Search;
  readonly accounts: Accounts;
}

const lowestFirst = <T>(items: readonly T[], passOf: (item: T) => number): T[] =>
  items
    .map((item) => ({ item, pass: passOf(item) }))
    .toSorted((first, second) => first.pass - second.pass)
    .map(({ item }) => item);

/** The turn of the next run, with the choice from which it comes. `seed` is that run's own. */
export function nextTurn<C extends Choice>(
  search: Search<C>,
  seed: number,
  lengthMsOf: (nodes: number) => number,
): Turn & { readonly choice: C } {
  const accounts = new Accounts(search);
  const nodes = sizeOfRun(search, accounts, seed, lengthMsOf);
  const run = { search, accounts, nodes, lengthMs: lengthMsOf(nodes) };

  const ofSize = search.choices.filter((choice) => choice.nodes === nodes);
  const wanted = familiesOfRun(familiesIn(pairsOf(ofSize)), run);
  const suitable = ofSize.filter(({ pairs }) => pairs.some(({ family }) => family === wanted[0]));
  const lowestPassIn = (choice: Choice): number =>
    Math.min(...workloadsIn(choice.pairs).map((workload) => passOfWorkload(workload, choice, wanted, run)));
  const [choice] = lowestFirst(suitable, lowestPassIn);
  if (choice === undefined)
    throw new Error("the hunt cannot choose its next run, because no workload works with any family of faults");

  const workloads = workloadsOfRun(choice, wanted, run);
  const possible = familiesIn(choice.pairs.filter(({ workload }) => workloads.includes(workload)));
  return { choice, nodes, lengthMs: run.lengthMs, workloads, families: familiesOfRun(possible, run) };
}

/**
 * A random part of the next run counts too, so that the shards of a job do not all get the same sizes. The first run has the
 * system's default size, because nothing is known of the machine yet.
 */
function sizeOfRun(search: Search, accounts: Accounts, seed: number, lengthMsOf: (nodes: number) => number): number {
  const { choices, ended, underWay } = search;
  const passOf = ({ nodes, weight }: Choice): number => {
    const runMs = accounts.expectedTrials({ nodes, lengthMs: lengthMsOf(nodes) }) * accounts.trialMs(nodes);
    const partOfRun = createRandom(seed, `${nodes} nodes`).integer(50, 99) / 100;
    return (accounts.ofSize(nodes) + partOfRun * runMs) / weight;
  };

  const [chosen] = ended.length + underWay.length === 0 ? choices : lowestFirst(choices, passOf);
  return chosen?.nodes ?? 0;
}

/** Gives each trial that the run will probably have to the family with the lowest pass, and lists each family once. */
function familiesOfRun(possible: readonly string[], run: PlannedRun): readonly string[] {
  const { search, accounts, nodes } = run;
  const traits = new Map(possible.map((family) => [family, traitsIn(search.choices, nodes, family)]));
  const traitsOf = (family: string): FamilyTraits => traits.get(family) ?? traitsIn([], nodes, family);
  const trials = trialsSoFar(possible, run);
  const passOf = (family: string): number => (trials.get(family) ?? 0) / traitsOf(family).weight;
  const giveTrial = (family: string): void => void trials.set(family, (trials.get(family) ?? 0) + 1);

  const withWarmUp = possible.filter((family) => traitsOf(family).place !== "first");
  const queue = lowestFirst(search.isProven || withWarmUp.length === 0 ? possible : withWarmUp, passOf);

  // The leading families decide what the run costs. A cheaper family would waste that, so it joins only if it is a trial behind.
  const chosen = new Set<string>();
  const leading = leadingAmong(queue, traitsOf);
  const cost = Math.max(...leading.map((family) => traitsOf(family).cost));
  const affordable = queue.filter((family) => traitsOf(family).cost <= cost);
  for (const family of affordable) if (traitsOf(family).cost < cost && !leading.includes(family)) giveTrial(family);

  const hasPlaceLeft = (family: string): boolean => {
    const { place } = traitsOf(family);
    return place === undefined || ![...chosen].some((other) => traitsOf(other).place === place);
  };
  for (let trial = 0; trial < accounts.expectedTrials(run); trial += 1) {
    const [next] = lowestFirst(affordable.filter(hasPlaceLeft), passOf);
    if (next === undefined) break;

    chosen.add(next);
    giveTrial(next);
  }
  return [...chosen];
}

/**
 * The account of each family, counted in usual trials. The shards of a job share no results. So the families are dealt out
 * among them, and each shard assumes that the others give theirs a trial.
 */
function trialsSoFar(families: readonly string[], { search, accounts, nodes }: PlannedRun): Map<string, number> {
  const { index, of } = search.shard ?? { index: 1, of: 1 };
  const balanceOf = (family: string): number =>
    createRandom(search.firstSeed, `family ${family}`).integer(openingBalance.min, openingBalance.max) / 100;

  const all = familiesIn(pairsOf(search.choices.filter((choice) => choice.nodes === nodes)));
  const dealt = lowestFirst(all, (family) => balanceOf(family) / traitsIn(search.choices, nodes, family).weight);
  const isOwn = (family: string): boolean => (dealt.indexOf(family) - index + 1) % Math.min(of, dealt.length) === 0;

  const trialsOf = (family: string): number =>
    balanceOf(family) + Number(!isOwn(family)) + accounts.ofFamily(family, nodes) / accounts.trialMs(nodes);
  return new Map(families.map((family) => [family, trialsOf(family)]));
}

function passOfWorkload(workload: string, choice: Choice, families: readonly string[], run: PlannedRun): number {
  const { accounts, nodes } = run;
  const accountMs = accounts.ofWorkload(workload, nodes, families) + accounts.trialMs(nodes);
  return accountMs / (choice.workloadWeights?.get(workload) ?? 1);
}

/** Some families need a certain workload, as compactions need watchers. Those workloads come first. */
function workloadsOfRun(choice: Choice, families: readonly string[], run: PlannedRun): readonly string[] {
  const all = workloadsIn(choice.pairs);
  const queue = lowestFirst(all, (workload) => passOfWorkload(workload, choice, families, run));
  const needed = families.flatMap(
    (family) =>
      queue.find((workload) => choice.pairs.some((pair) => pair.workload === workload && pair.family === family)) ?? [],
  );

  const chosen = [...new Set([...needed, ...queue])].slice(0, workloadsPerRun);
  return all.filter((workload) => chosen.includes(workload));
}
