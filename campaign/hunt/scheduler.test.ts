// Which workloads, families and sizes the runs of a hunt get. The runs are made up: each gets through some trials.
import { expect, test } from "vitest";
import { keyOfPair, type Pair } from "../record/header.js";
import type { Shard } from "../record/shards.js";
import { nextTurn } from "./scheduler.js";
import type { Choice, EndedTurn, FamilyTraits, TrialEffort, Turn } from "./turns.js";

const pairsOf = (workloads: readonly string[], families: readonly string[]): Pair[] =>
  workloads.flatMap((workload) => families.map((family) => ({ workload, family })));

const families = ["a", "b", "c", "d", "e", "f"];
const keyValue = ["register", "set", "watch"];
const oneSet: Choice = { nodes: 3, weight: 1, pairs: pairsOf(keyValue, families) };
const twoSets: Choice[] = [oneSet, { nodes: 3, weight: 1, pairs: pairsOf(["log"], families) }];

const withTraits = (traits: Readonly<Record<string, Partial<FamilyTraits>>>, choice = oneSet): Choice => ({
  ...choice,
  familyTraits: new Map(Object.entries(traits).map(([name, given]) => [name, { weight: 1, cost: 0, ...given }])),
});

const usualTrial: TrialEffort = { lengthMs: 20_000, operations: 500 };

/** A run that gives one trial to each of these families. */
const after = (turn: Turn, begun = turn.families, effortOf = (_family: string) => usualTrial): EndedTurn => ({
  ...turn,
  trials: begun.map((family) => ({ families: [family], ...effortOf(family) })),
  blamed: null,
});

const afterTrials = (count: number) => (turn: Turn) => after(turn, turn.families.slice(0, count));

interface Hunt {
  readonly runs: number;
  readonly choices?: readonly Choice[];
  readonly parallel?: number;
  readonly shard?: Shard;
  /** How many usual trials a run has time for. Default: 3. */
  readonly trialsPerRun?: number;
  /** What becomes of a run. Default: each of its families gets one trial. */
  readonly end?: (turn: Turn) => EndedTurn;
}

function hunt({ runs, parallel = 1, trialsPerRun = 3, end = (turn) => after(turn), ...given }: Hunt): EndedTurn[] {
  const search = { choices: [oneSet], firstSeed: 7, shard: null, overheadMs: 10_000, ...given };
  const ended: EndedTurn[] = [];
  const underWay: Turn[] = [];
  for (let run = 0; run < runs; run += 1) {
    if (underWay.length === parallel) ended.push(...underWay.splice(0, 1).map(end));
    const state = { ...search, ended, underWay, isProven: ended.length > 0 };
    underWay.push(nextTurn(state, run, () => trialsPerRun * usualTrial.lengthMs));
  }
  return [...ended, ...underWay.map(end)];
}

const trialsIn = (runs: readonly EndedTurn[]): string[] =>
  runs.flatMap(({ trials }) => trials.flatMap((trial) => trial.families));
const countOf = (family: string, runs: readonly EndedTurn[]): number =>
  trialsIn(runs).filter((name) => name === family).length;

test("a run has as many families as it has time for, and the first one has the default workloads", () => {
  const [short] = hunt({ runs: 1, choices: twoSets });
  const [long] = hunt({ runs: 1, choices: twoSets, trialsPerRun: 9 });

  expect([short?.workloads, short?.families.length, long?.families.toSorted()]).toEqual([keyValue, 3, families]);
});

test.each([1, 2])(
  "with %i runs at a time, each of several equal families is tried before any is repeated",
  (parallel) => {
    expect(trialsIn(hunt({ runs: 2, parallel })).toSorted()).toEqual(families);
  },
);

test("the families to which a run has not come begin the next one", () => {
  const runs = hunt({ runs: 6, end: afterTrials(1) });

  expect(trialsIn(runs).toSorted()).toEqual(families);
});

test("the shards of a job begin with different families, although they share no results", () => {
  const shards = [1, 2, 3].map((index) => hunt({ runs: 1, shard: { index, of: 3 }, end: afterTrials(2) }));

  expect(trialsIn(shards.flat()).toSorted()).toEqual(families);
});

test("a valuable family comes first, and gets trials in proportion to its weight", () => {
  const runs = hunt({ runs: 90, choices: [withTraits({ c: { weight: 4 } })], end: afterTrials(1) });

  expect(trialsIn(runs)[0]).toBe("c");
  expect(families.map((family) => countOf(family, runs))).toEqual([10, 10, 40, 10, 10, 10]);
});

test("a hundred trials try each of forty families, although their weights differ fiftyfold", () => {
  const many = Array.from({ length: 40 }, (_, index) => `family ${index}`);
  const traits = Object.fromEntries(many.map((name, index) => [name, { weight: 16 * 0.9 ** index }]));
  const choice = withTraits(traits, { ...oneSet, pairs: pairsOf(keyValue, many) });

  const runs = hunt({ runs: 16, parallel: 8, trialsPerRun: 7, choices: [choice] });

  expect(new Set(trialsIn(runs)).size).toBe(40);
});

test("a family whose trials need more processor time gets fewer, even if they last no longer", () => {
  const effortOf = (family: string) => (family === "c" ? { ...usualTrial, operations: 2_800 } : usualTrial);

  const runs = hunt({ runs: 64, end: (turn) => after(turn, turn.families.slice(0, 1), effortOf) });

  expect([countOf("c", runs), countOf("d", runs)]).toEqual([4, 12]);
});

test("a costly family joins only the runs that are made for its cost", () => {
  const runs = hunt({ runs: 20, choices: [withTraits({ c: { cost: 1 }, e: { cost: 1 } })] });

  const paying = runs.filter((run) => run.families.includes("c") || run.families.includes("e"));
  expect(paying.map((run) => run.families.slice(0, 2).toSorted().join())).toEqual(paying.map(() => "c,e"));
  expect(countOf("c", runs)).toBeGreaterThanOrEqual(countOf("d", runs) - 1);
});

test("a family that can only end a run does not keep the costly families from theirs", () => {
  const choice = withTraits({ a: { weight: 50, place: "last" }, b: { weight: 50, place: "last" }, c: { cost: 1 } });

  const runs = hunt({ runs: 20, choices: [choice] });

  expect(runs.filter((run) => run.families.includes("a") && run.families.includes("b"))).toEqual([]);
  expect(countOf("c", runs)).toBeGreaterThanOrEqual(countOf("d", runs) - 1);
});

test("a family that must begin its run waits until a run has shown that the test works", () => {
  const runs = hunt({ runs: 3, parallel: 2, choices: [withTraits({ a: { weight: 9, place: "first" } })] });

  expect(runs.map((run) => run.families.includes("a"))).toEqual([false, false, true]);
});

test("a family that never gets its trial does not keep the first place", () => {
  const end = (turn: Turn): EndedTurn => after(turn, turn.families.filter((name) => name !== "c").slice(0, 1));

  const runs = hunt({ runs: 30, end });

  expect(runs.filter((run) => run.families[0] === "c").length).toBeLessThanOrEqual(7);
});

test("a set of workloads whose runs never begin a trial does not take the hunt over", () => {
  const end = (turn: Turn): EndedTurn => after(turn, turn.workloads.includes("log") ? [] : turn.families);

  const runs = hunt({ runs: 21, choices: twoSets, end });

  expect(runs.filter(({ workloads }) => workloads.includes("log")).length).toBeLessThanOrEqual(10);
});

test("a run has at most four workloads, and in time each workload meets each family", () => {
  const large = { ...oneSet, pairs: pairsOf([...keyValue, "counter", "lock", "queue"], families) };
  const choices = [large, ...twoSets.slice(1)];

  const runs = hunt({ runs: 16, choices });

  const tried = runs.flatMap((run) => pairsOf(run.workloads, trialsIn([run])).map(keyOfPair));
  expect(Math.max(...runs.map(({ workloads }) => workloads.length))).toBe(4);
  expect(new Set(tried)).toEqual(new Set(choices.flatMap(({ pairs }) => pairs.map(keyOfPair))));
});

test("a family that needs a certain workload has it in each of its runs, however little that workload weighs", () => {
  const pairs = [...pairsOf([...keyValue, "counter", "lock"], families), { workload: "watch", family: "compactions" }];

  const runs = hunt({ runs: 14, choices: [{ ...oneSet, pairs, workloadWeights: new Map([["watch", 0.01]]) }] });

  const withCompactions = runs.filter((run) => run.families.includes("compactions"));
  expect(withCompactions.map(({ workloads }) => workloads.includes("watch"))).toEqual(Array(6).fill(true));
});

test("the sizes share the processor time by their weights, so a large cluster gets fewer runs", () => {
  const choices = [3, 5].map((nodes) => ({ ...oneSet, nodes }));
  const end = (turn: Turn): EndedTurn => after(turn, turn.families, () => ({ ...usualTrial, operations: 0 }));

  const sizes = hunt({ runs: 40, choices, end }).map(({ nodes }) => nodes);

  expect([sizes[0], sizes.filter((nodes) => nodes === 5).length]).toEqual([3, 15]);
});

test("what a single node has tried still gets its turn in a group", () => {
  const choices = [oneSet, { ...oneSet, nodes: 1 }];

  const ofGroups = hunt({ runs: 12, choices }).filter(({ nodes }) => nodes === 3);

  expect(trialsIn(ofGroups.slice(0, 2)).toSorted()).toEqual(families);
});

test("a family that ends each of its runs comes ever more seldom, but keeps coming", () => {
  const end = (turn: Turn): EndedTurn => {
    const position = turn.families.indexOf("c");
    if (position < 0) return after(turn);
    return { ...after(turn, turn.families.slice(0, position + 1)), blamed: { workload: null, family: "c" } };
  };

  const runs = hunt({ runs: 60, end });

  expect([countOf("c", runs.slice(0, 30)), countOf("c", runs.slice(30))]).toEqual([5, 2]);
});

test("a workload that ends each of its runs leaves most runs to the others", () => {
  const end = (turn: Turn): EndedTurn =>
    turn.workloads.includes("log") ? { ...after(turn, []), blamed: { workload: "log", family: null } } : after(turn);

  const runs = hunt({ runs: 60, choices: twoSets, end });

  expect(runs.filter(({ workloads }) => workloads.includes("log")).length).toBeLessThanOrEqual(15);
});
