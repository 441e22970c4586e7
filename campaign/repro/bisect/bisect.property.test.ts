// Tests the search on generated commit histories. It must name the right commit within its
// confidence, despite rare failures, untestable commits and other bugs.
import { expect, test } from "vitest";
import { createRandom, type Random } from "../../../common/index.js";
import { tickAtEachClockRead } from "../../../test/testing/clock.js";
import type { Plan } from "../../../run/index.js";
import { bisect, Untestable, type AtCommit, type BisectReport } from "./bisect.js";
import type { SeedResult } from "./evidence.js";
import type { Commit } from "./repository.js";
import { cases, isNightly } from "../../../test/testing/cases.js";

interface World {
  readonly commits: number;
  /** The first commit with the bug. */
  readonly culprit: number;
  readonly rateAt: (commit: number) => number;
  /** Share of runs that another bug ends first. */
  readonly otherAt?: (commit: number) => number;
  /** The first commit on which the recorded schedule fails. */
  readonly recordedFrom?: number;
  readonly broken?: ReadonlySet<number>;
}

const ours = { class: "stale read", fingerprint: "stale read/linearizability/get" } as const;
const other = { class: "stale read", fingerprint: "stale read/linearizability/cas" } as const;
const repro = { plan: {} as Plan, signature: { classes: [ours.class], fingerprints: [ours.fingerprint] } };

function search(random: Random, world: World, budgetMs = 600_000): Promise<BisectReport> {
  const line = Array.from({ length: world.commits }, (_, at): Commit => {
    return { hash: String(at).padStart(40, "0"), author: "", date: "", subject: `change ${at}` };
  });
  const known = new Map<string, SeedResult>();
  // A seed repeats exactly on one commit, and is independent between commits.
  const resultOf = (commit: number, seed: number | null): SeedResult => {
    const name = `${commit} ${seed}`;
    const before = known.get(name);
    if (before !== undefined) return before;
    const isOther = random.chance(world.otherAt?.(commit) ?? 0);
    const shows =
      seed === null
        ? commit >= (world.recordedFrom ?? Infinity)
        : commit >= world.culprit && random.chance(world.rateAt(commit));
    const violations = isOther ? [other] : shows ? [ours] : [];
    const result = { seed, valid: violations.length === 0, violations, summary: "" };
    known.set(name, result);
    return result;
  };
  const atCommit: AtCommit = async ({ hash }, use) => {
    const commit = Number(hash);
    if (world.broken?.has(commit) === true) throw new Untestable("it does not build");
    await use(async function* (_, seeds) {
      for (const seed of seeds) yield [seed, resultOf(commit, seed)];
    });
  };
  const observer = { onProgress: () => undefined, onDecided: () => undefined };
  const { signal } = new AbortController();
  return bisect({ commits: line, repro, atCommit, isSimulated: true, firstSeed: 1, budgetMs, signal, ...observer });
}

test("at most 1 % of searches name a wrong commit, and each claims at least 99 %", async () => {
  const random = createRandom(7, "bisect");
  let wrong = 0;
  for (let turn = 0; turn < cases(500); turn += 1) {
    const commits = random.integer(2, 60);
    const culprit = random.integer(1, commits - 1);
    const rate = random.pick([0.05, 0.3, 0.9]);
    const { outcome } = await search(random, { commits, culprit, rateAt: () => rate });
    if (outcome.kind !== "found") throw new Error(`${outcome.kind} where all could be tested`);
    expect(outcome.confidence).toBeGreaterThanOrEqual(0.99);
    if (Number(outcome.commit.hash) !== culprit) wrong += 1;
  }
  expect(wrong).toBeLessThanOrEqual(Math.ceil(cases(500) / 100));
});

test("finds the first bad commit even if the failure is ten times rarer there", async () => {
  const random = createRandom(8, "bisect");
  let wrong = 0;
  for (let turn = 0; turn < cases(100); turn += 1) {
    const culprit = random.integer(1, 30);
    const rateAt = (commit: number): number => (commit < 39 ? 0.03 : 0.3);
    const { outcome } = await search(random, { commits: 40, culprit, rateAt });
    if (outcome.kind !== "found" || Number(outcome.commit.hash) !== culprit) wrong += 1;
  }
  expect(wrong).toBeLessThanOrEqual(Math.ceil(cases(100) / 25));
});

test("another bug that ends a third of the runs misleads no search, wherever it comes and goes", async () => {
  const random = createRandom(9, "bisect");
  let wrong = 0;
  for (let turn = 0; turn < cases(200); turn += 1) {
    const comes = random.integer(0, 20);
    const goes = random.integer(21, 40);
    const culprit = random.integer(1, 39);
    const otherAt = (commit: number): number => (commit >= comes && commit < goes ? 0.33 : 0);
    const { outcome } = await search(random, { commits: 40, culprit, rateAt: () => 0.3, otherAt });
    if (outcome.kind !== "found" || Number(outcome.commit.hash) !== culprit) wrong += 1;
  }
  expect(wrong).toBeLessThanOrEqual(Math.ceil(cases(200) / 50));
});

test("skips commits that do not build, and names all suspects if they hide the answer", async () => {
  const random = createRandom(10, "bisect");
  const rateAt = (): number => 0.5;
  for (let culprit = 1; culprit < 30; culprit += isNightly ? 1 : 4) {
    const broken = new Set([9, 10, 11, 12, 20]);
    const { outcome } = await search(random, { commits: 30, culprit, rateAt, broken });
    const hidden = [...broken, 13, 21].includes(culprit);
    expect(outcome.kind).toBe(hidden ? "cannot narrow" : "found");
    const named = outcome.kind === "cannot narrow" ? outcome.commits.map(({ hash }) => Number(hash)) : [];
    if (hidden) expect(named).toEqual(culprit >= 20 ? [20, 21] : [9, 10, 11, 12, 13]);
  }
});

test("reports a good commit that fails, and a bad commit that does not", async () => {
  const random = createRandom(11, "bisect");
  const rateAt = (): number => 0.5;
  const good = await search(random, { commits: 9, culprit: 0, rateAt });
  expect(good.outcome).toMatchObject({ kind: "not as said", why: expect.stringMatching(/is not good/) as unknown });
  tickAtEachClockRead(0.1);
  const bad = await search(random, { commits: 9, culprit: 99, rateAt }, 500);
  expect(bad.outcome).toMatchObject({ kind: "not as said", why: expect.stringMatching(/is not bad/) as unknown });
  const unfit = await search(random, { commits: 9, culprit: 4, rateAt, broken: new Set([8]) });
  expect(unfit.outcome).toMatchObject({
    kind: "not as said",
    why: expect.stringMatching(/cannot be tested/) as unknown,
  });
});

test("the recorded schedule makes a commit bad by reproducing the failure, and not good by passing", async () => {
  // No seed fails on commit 4, so only the budget ends the measurement of its rate.
  tickAtEachClockRead(0.1);
  const world = { commits: 9, culprit: 6, rateAt: () => 0.9 };
  const { tried } = await search(createRandom(12, "bisect"), { ...world, recordedFrom: 4 }, 200);
  expect(tried.find(({ commit }) => Number(commit.hash) === 4)).toMatchObject({ state: "bad", recorded: true });
  const { outcome } = await search(createRandom(12, "bisect"), world);
  expect(outcome).toMatchObject({ kind: "found", commit: { subject: "change 6" } });
});

test("a commit is in doubt if its parent has another failure, unless the good commit has that too", async () => {
  const withOtherFrom = async (first: number) => {
    const world = {
      commits: 10,
      culprit: 6,
      rateAt: () => 0.3,
      otherAt: (commit: number) => (commit >= first ? 0.33 : 0),
    };
    return (await search(createRandom(1, "bisect"), world)).outcome;
  };

  expect(await withOtherFrom(3)).toHaveProperty("doubt");
  expect(await withOtherFrom(0)).not.toHaveProperty("doubt");
});
