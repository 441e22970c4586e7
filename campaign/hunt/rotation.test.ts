// Which workloads, families and sizes the runs of a hunt get. The runs are made up: each gets through some trials.
import { expect, test } from "vitest";
import { keyOfPair, type Pair } from "../record/header.js";
import type { Shard } from "../record/shards.js";
import { nextTurn, type Choice, type EndedTurn, type Family, type Turn } from "./rotation.js";

const pairsOf = (workloads: readonly string[], families: readonly string[]): Pair[] =>
  workloads.flatMap((workload) => families.map((family) => ({ workload, family })));

const families = ["a", "b", "c", "d", "e", "f"];
const keyValue = ["register", "set", "watch"];
const oneSet: Choice[] = [{ nodes: 3, weight: 1, pairs: pairsOf(keyValue, families) }];
const twoSets: Choice[] = [...oneSet, { nodes: 3, weight: 1, pairs: pairsOf(["log"], families) }];

interface Hunt {
  readonly runs: number;
  readonly choices?: readonly Choice[];
  readonly parallel?: number;
  readonly shard?: Shard;
  readonly families?: readonly Family[];
  /** What becomes of a run. Default: it gets through all of its families. */
  readonly end?: (turn: Turn) => EndedTurn;
}

/** A run that gets through its first `trials` families, and tries all their pairs. */
function after(turn: Turn, trials = Infinity): EndedTurn {
  const begunFamilies = turn.families.slice(0, trials);
  const spentMs = new Map(begunFamilies.map((family) => [family, 10_000]));
  return {
    ...turn,
    begunFamilies,
    ...(trials > 0 && { spentMs }),
    triedPairs: pairsOf(turn.workloads, begunFamilies),
    blamed: null,
  };
}

function hunt({ runs, parallel = 1, end = after, ...given }: Hunt): EndedTurn[] {
  const rotation = { choices: oneSet, firstSeed: 7, shard: null, families: [], ...given };
  const ended: EndedTurn[] = [];
  const underWay: Turn[] = [];
  for (let run = 0; run < runs; run += 1) {
    if (underWay.length === parallel) ended.push(...underWay.splice(0, 1).map((turn) => end(turn)));
    underWay.push(nextTurn({ ...rotation, ended, underWay }, run));
  }
  return [...ended, ...underWay.map((turn) => end(turn))];
}

const triedIn = (runs: readonly EndedTurn[]): string[] => runs.flatMap(({ triedPairs }) => triedPairs.map(keyOfPair));
const allPairs = twoSets.flatMap(({ pairs }) => pairs.map(keyOfPair)).toSorted();
const afterTwoTrials = (turn: Turn): EndedTurn => after(turn, 2);

test("a run has all workloads of its set, and all families", () => {
  const [run] = hunt({ runs: 1, choices: twoSets });

  expect([run?.workloads, run?.families.toSorted()]).toEqual([keyValue, families]);
});

test.each([1, 2])("with %i runs at a time, every pair is tried before any is repeated", (parallel) => {
  const runs = hunt({ runs: 6, choices: twoSets, parallel, end: afterTwoTrials });

  expect(triedIn(runs).toSorted()).toEqual(allPairs);
});

test("runs that start together on the same workloads begin with different families", () => {
  const runs = hunt({ runs: 4, parallel: 4 });

  expect(new Set(runs.map((run) => run.families[0])).size).toBe(4);
});

test("three shards that share no results try every pair once in their first runs", () => {
  const shards = [1, 2, 3].map((index) => hunt({ runs: 1, shard: { index, of: 3 }, end: afterTwoTrials }));

  expect(triedIn(shards.flat()).toSorted()).toEqual(pairsOf(keyValue, families).map(keyOfPair).toSorted());
});

test("shards that each get through one trial in a run divide two sets of workloads between them", () => {
  const end = (turn: Turn): EndedTurn => after(turn, 1);
  const shards = [1, 2, 3, 4].map((index) => hunt({ runs: 3, choices: twoSets, shard: { index, of: 4 }, end }));

  expect(triedIn(shards.flat()).toSorted()).toEqual(allPairs);
});

test("a family whose faults are never confirmed gets a second chance, and then waits for its turn", () => {
  const end = (turn: Turn): EndedTurn => {
    const run = after(turn, 1);
    return turn.families[0] === "c" ? { ...run, triedPairs: [] } : run;
  };

  const firsts = hunt({ runs: 12, end }).map((run) => run.families[0]);

  expect(families.map((family) => firsts.filter((first) => first === family).length)).toEqual([2, 2, 2, 2, 2, 2]);
  expect(firsts[families.length]).toBe("c");
});

test("a set of workloads whose runs never begin a trial does not take the hunt over", () => {
  const end = (turn: Turn): EndedTurn => after(turn, turn.workloads.includes("log") ? 0 : Infinity);

  const runs = hunt({ runs: 21, choices: twoSets, end });

  expect(runs.filter(({ workloads }) => workloads.includes("log"))).toHaveLength(10);
});

test.each(["slowsRun", "interceptsFiles"])("the families with %s share runs that no other family pays for", (cost) => {
  const costly = ["c", "e"].map((name) => ({ name, weight: 1, [cost]: true }));

  const runs = hunt({ runs: 6, families: costly });

  expect(new Set(runs.map((run) => run.families.toSorted().join("")))).toEqual(new Set(["abdf", "ce"]));
});

const manyFamilies = Array.from({ length: 24 }, (_, index) => `f${index}`);
const withManyFamilies = [{ nodes: 3, weight: 1, pairs: pairsOf(keyValue, manyFamilies) }];

test("a run has nine untried families or six tried ones, and nearly each has the one with a high weight", () => {
  const runs = hunt({ runs: 13, choices: withManyFamilies, families: [{ name: "f5", weight: 8 }] });

  expect(new Set(runs.map((run) => run.families.length))).toEqual(new Set([9, 6]));
  expect(runs.filter((run) => run.families.includes("f5")).length).toBeGreaterThanOrEqual(10);
  expect(new Set(runs.slice(0, 3).flatMap((run) => run.families)).size).toBe(24);
});

test("a run with few untried families left also gets the valuable tried ones, after those", () => {
  const choices = [{ nodes: 3, weight: 1, pairs: pairsOf(keyValue, manyFamilies.slice(0, 20)) }];

  const runs = hunt({ runs: 3, choices, families: [{ name: "f5", weight: 100 }] });

  expect(runs[2]?.families.indexOf("f5")).toBe(2);
});

test("a run has four workloads, and the others meet its families in the next runs", () => {
  const workloads = [...keyValue, "counter", "mutex", "bank", "queue"];

  const runs = hunt({ runs: 2, choices: [{ nodes: 3, weight: 1, pairs: pairsOf(workloads, families) }] });

  expect(runs.map((run) => run.workloads.length)).toEqual([4, 4]);
  expect(new Set(triedIn(runs)).size).toBe(workloads.length * families.length);
});

test("the sizes get their shares, and a single node gets only the families that it can take", () => {
  const choices = [
    { nodes: 3, weight: 3, pairs: pairsOf(keyValue, families) },
    { nodes: 5, weight: 2, pairs: pairsOf(keyValue, families) },
    { nodes: 1, weight: 1, pairs: pairsOf(keyValue, ["a", "b"]) },
  ];

  const runs = hunt({ runs: 30, choices, end: afterTwoTrials });

  const ofSize = (size: number) => runs.filter(({ nodes }) => nodes === size);
  expect([3, 5, 1].map((size) => Math.round(ofSize(size).length / 5))).toEqual([3, 2, 1]);
  expect(new Set(ofSize(1).flatMap((run) => run.families))).toEqual(new Set(["a", "b"]));
});

/** Runs that end at once if they have the workload `watch` and come to the family `c`. `blamed` is what they report. */
const withBug = (blamed: EndedTurn["blamed"]) => (turn: Turn) => {
  const position = turn.families.indexOf("c");
  return position >= 0 && turn.workloads.includes("watch") ? { ...after(turn, position + 1), blamed } : after(turn);
};

test("a family that has found something comes last in its runs, and gets more of them", () => {
  const choices = [{ nodes: 3, weight: 1, pairs: pairsOf(keyValue, ["c", ...manyFamilies]) }];
  const runsWithFamily = (end: (turn: Turn) => EndedTurn) =>
    hunt({ runs: 8, choices, end }).filter((run) => run.families.includes("c"));

  const failing = runsWithFamily(withBug({ workload: "watch", family: "c" }));

  expect(failing.slice(1, 4).map((run) => run.families.at(-1))).toEqual(["c", "c", "c"]);
  expect(failing.length).toBeGreaterThan(runsWithFamily(after).length);
});

test("after repeated failures, their workload and their family both go on, but seldom in one run", () => {
  const runs = hunt({ runs: 30, end: withBug({ workload: "watch", family: "c" }) });

  const triesOf = (key: string): number => triedIn(runs).filter((tried) => tried === key).length;
  expect(triesOf("watch c")).toBe(8);
  expect(Math.min(triesOf("register c"), triesOf("watch a"), triesOf("watch f"))).toBeGreaterThan(12);
});

test("the run after a fourth failure lacks its workload, and so can have its family", () => {
  const fifth = hunt({ runs: 5, end: withBug({ workload: "watch", family: "c" }) }).at(-1);

  expect([fifth?.workloads, fifth?.families.toSorted()]).toEqual([["register", "set"], families]);
});

test("the first run mostly begins with the family that has a high weight", () => {
  const rotation = { choices: oneSet, shard: null, ended: [], underWay: [], families: [{ name: "e", weight: 2.6 }] };

  const firsts = Array.from({ length: 100 }, (_, firstSeed) => nextTurn({ ...rotation, firstSeed }, 1).families[0]);

  expect(firsts.filter((family) => family === "e").length).toBeGreaterThan(80);
  expect(new Set(firsts).size).toBeGreaterThan(1);
});

test("a fourth failure that points to no workload leaves its family out for two runs, and no longer", () => {
  const runs = hunt({ runs: 7, end: withBug({ workload: null, family: "c" }) });

  expect(runs.map((run) => run.families.includes("c"))).toEqual([true, true, true, true, false, false, true]);
  expect(runs.map(({ workloads }) => workloads)).toEqual(runs.map(() => keyValue));
});

test("a fourth failure that points to no family leaves only its workload out", () => {
  const fifth = hunt({ runs: 5, end: withBug({ workload: "watch", family: null }) }).at(-1);

  expect([fifth?.workloads, fifth?.families.toSorted()]).toEqual([["register", "set"], families]);
});

test("a hunt whose only pair fails goes on with it", () => {
  const choices = [{ nodes: 3, weight: 1, pairs: pairsOf(["watch"], ["c"]) }];

  const runs = hunt({ runs: 2, choices, end: withBug({ workload: "watch", family: "c" }) });

  expect(triedIn(runs)).toEqual(["watch c", "watch c"]);
});

test("a pair that only a single node has tried still gets its turn in a group", () => {
  const choices = [...oneSet, { nodes: 1, weight: 5, pairs: pairsOf(keyValue, families) }];

  const runs = hunt({ runs: 24, choices, end: afterTwoTrials });

  const firstInGroups = runs.filter(({ nodes }) => nodes === 3).slice(0, 3);
  expect(firstInGroups.flatMap(({ begunFamilies }) => begunFamilies).toSorted()).toEqual(families);
});

test("where a single node is the usual size, its runs go through the families although no group has tried them", () => {
  const choices = [{ nodes: 1, weight: 20, pairs: pairsOf(keyValue, families) }, ...oneSet];

  const runs = hunt({ runs: 3, choices, end: afterTwoTrials });

  expect(runs.map(({ nodes }) => nodes)).toEqual([1, 1, 1]);
  expect(runs.flatMap(({ begunFamilies }) => begunFamilies).toSorted()).toEqual(families);
});

test("after a run without one workload, new families come before those that only this workload has missed", () => {
  const withoutRegister = (turn: Turn): EndedTurn => after({ ...turn, workloads: ["set", "watch"] }, 2);
  const ended = hunt({ runs: 1, end: withoutRegister });

  const next = nextTurn({ choices: oneSet, firstSeed: 7, shard: null, families: [], ended, underWay: [] }, 1);

  expect(next.families.slice(-2)).toEqual(ended[0]?.begunFamilies);
});

test("each cluster of a rare size begins with its favourite, and gets only a few other families", () => {
  const choices = [...oneSet, { nodes: 5, weight: 1, pairs: pairsOf(keyValue, families), favourites: ["c"] }];

  const large = hunt({ runs: 8, choices }).filter(({ nodes }) => nodes === 5);

  expect(large.map((run) => run.families[0])).toEqual(["c", "c", "c", "c"]);
  expect(Math.max(...large.map((run) => run.families.length))).toBe(4);
});

test("the favourite of the only size stays out of the runs of slow families, whose faults it might exclude", () => {
  const choices = oneSet.map((choice) => ({ ...choice, favourites: ["c"] }));

  const runs = hunt({ runs: 6, choices, families: [{ name: "e", weight: 1, slowsRun: true }] });

  expect(new Set(runs.map((run) => run.families[0]))).toEqual(new Set(["c", "e"]));
});

test("a favourite with long trials begins the first run, and leaves the second to the other families", () => {
  const choices = oneSet.map((choice) => ({ ...choice, favourites: ["c"] }));

  const runs = hunt({
    runs: 2,
    choices,
    families: [{ name: "c", weight: 1, hasLongTrials: true }],
    end: afterTwoTrials,
  });

  expect(runs.map((run) => run.families[0] === "c")).toEqual([true, false]);
});

test("two favourites with long trials have a run to themselves, and the run beside it takes the others", () => {
  const favourites = ["a", "b"];
  const choices = oneSet.map((choice) => ({ ...choice, favourites }));

  const [first, second] = hunt({
    runs: 2,
    parallel: 2,
    choices,
    families: favourites.map((name) => ({ name, weight: 1, hasLongTrials: true })),
  });

  expect(first?.families.toSorted()).toEqual(favourites);
  expect(second?.families.slice(0, 4).toSorted()).toEqual(["c", "d", "e", "f"]);
});

test("a favourite with short trials begins the runs that those with long trials leave free", () => {
  const choices = oneSet.map((choice) => ({ ...choice, favourites: ["a", "b", "f"] }));
  const families = ["a", "b"].map((name) => ({ name, weight: 1, hasLongTrials: true as const }));

  const [first, second] = hunt({ runs: 2, parallel: 2, choices, families });

  expect(first?.families).not.toContain("f");
  expect(second?.families[0]).toBe("f");
});

test("each run of a family has the workload that shows its bugs best, although there is no room for all", () => {
  const pairs = pairsOf([...keyValue, "log", "queue", "mutex"], ["a"]);
  const choices = [{ nodes: 3, weight: 1, pairs, bestPairs: pairsOf(["mutex"], ["a"]) }];

  const runs = hunt({ runs: 4, choices });

  expect(runs.filter(({ workloads }) => !workloads.includes("mutex"))).toEqual([]);
});

test("a favourite that keeps failing is left out like any other family", () => {
  const choices = oneSet.map((choice) => ({ ...choice, favourites: ["c"] }));

  const runs = hunt({ runs: 6, choices, end: withBug({ workload: null, family: "c" }) });

  expect(runs.map((run) => run.families.includes("c"))).toEqual([true, true, true, true, false, false]);
});

test("every family gets its trial even if the favourites would fill each run", () => {
  const choices = oneSet.map((choice) => ({ ...choice, favourites: ["a", "b"] }));

  const runs = hunt({ runs: 6, choices, end: afterTwoTrials });

  expect(new Set(runs.flatMap(({ begunFamilies }) => begunFamilies))).toEqual(new Set(families));
});

test("a family that the user has had to allow comes first until it has had a trial, however small its weight", () => {
  const choices = oneSet.map((choice) => ({ ...choice, favourites: ["a", "b"] }));
  const rows: Family[] = [
    { name: "a", weight: 20 },
    { name: "b", weight: 1, needsConsent: true },
  ];

  const runs = hunt({ runs: 2, choices, families: rows });

  expect(runs.map((run) => run.families[0])).toEqual(["b", "a"]);
});

test("a family that opens a hunt begins its first two runs, even before favourites that fill a run", () => {
  const choices = oneSet.map((choice) => ({ ...choice, favourites: ["a", "b"] }));
  const long = ["a", "b"].map((name) => ({ name, weight: 1, hasLongTrials: true as const }));

  const runs = hunt({ runs: 3, choices, families: [...long, { name: "f", weight: 1, opensHunt: true }] });

  expect(runs.map((run) => run.families[0] === "f")).toEqual([true, true, false]);
});

test("a family that opens each run does so only until it has led to a failure", () => {
  const given = { runs: 4, families: [{ name: "f", weight: 1, opensEachRun: true } as const] };
  const failingAtOnce = (turn: Turn): EndedTurn =>
    turn.families[0] === "f" ? { ...after(turn, 1), blamed: { workload: null, family: "f" } } : after(turn);
  const openedByIt = (runs: readonly Turn[]) => runs.map((run) => run.families[0] === "f");

  expect(openedByIt(hunt(given))).toEqual([true, true, true, true]);
  expect(openedByIt(hunt({ ...given, end: failingAtOnce }))).toEqual([true, false, false, false]);
});

test("a family that opens each run opens no second one before a run with it has ended", () => {
  const choices = [{ nodes: 3, weight: 1, pairs: pairsOf(keyValue, families) }];
  const traits = [{ name: "f", weight: 1, opensEachRun: true } as const];
  const rotation = { choices, firstSeed: 1, shard: null, ended: [], underWay: [], families: traits };
  const first = nextTurn(rotation, 1);

  const beside = nextTurn({ ...rotation, underWay: [first] }, 2);
  const later = nextTurn({ ...rotation, ended: [after(first)], underWay: [first] }, 3);

  expect([first, beside, later].map((run) => run.families[0] === "f")).toEqual([true, false, true]);
});

test("a family that needs a new cluster joins every second run, once a run has shown that the test works", () => {
  const choices = [{ nodes: 3, weight: 1, pairs: pairsOf(keyValue, [...families, "early"]) }];
  const given = { runs: 5, choices, families: [{ name: "early", weight: 1, beginsRun: true } as const] };
  const withEarly = (runs: readonly Turn[]) => runs.map((run) => run.families.includes("early"));

  expect(withEarly(hunt(given))).toEqual([false, true, false, true, false]);
  expect(withEarly(hunt({ ...given, end: (turn) => after(turn, 0) }))).not.toContain(true);
});

test("a pair is left out after its first failure if that is explained, and otherwise comes again at once", () => {
  const blamed = { workload: "watch", family: "a" };
  const comesAgain = (isExplained: boolean): boolean => {
    const failed = { ...after({ nodes: 3, workloads: keyValue, families }), blamed, isExplained };
    const next = nextTurn(
      { choices: oneSet, firstSeed: 7, shard: null, families: [], ended: [failed], underWay: [] },
      1,
    );
    return next.workloads.includes("watch") && next.families.includes("a");
  };

  expect([comesAgain(true), comesAgain(false)]).toEqual([false, true]);
});
