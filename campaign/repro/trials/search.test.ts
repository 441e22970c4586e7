// Drives the real search with a system that exists only as a rule (`../../testing/simulated-find.ts`).
import { describe, expect, test } from "vitest";
import { cases } from "../../../test/testing/cases.js";
import type { RunSummary } from "../../batch/run-summary.js";
import { runsWith, simulatedFind, type Bug, inSeries, type RunPlan } from "../../testing/simulated-find.js";
import { resultOf } from "../shrink-run.js";
import { measurementIn, Repeater, type RepeaterOptions, type RunPlans } from "./repeater.js";
import { Search } from "./search.js";

const minuteMs = 60_000;
const inLastTrial = [21, 23];
const withEarlierFault = [4, 21, 23];

function repeaterOf(
  options: { readonly run: RunPlan } & Partial<Omit<RepeaterOptions, "run">>,
  search = new Search(simulatedFind),
) {
  return new Repeater(search, {
    budgetMs: 40 * minuteMs,
    signal: new AbortController().signal,
    ...options,
    run: inSeries(options.run),
  });
}

async function shrunk(bug: Bug, seed = 1): Promise<Search> {
  const repeater = repeaterOf({ run: runsWith(bug, seed) });
  await repeater.shrink();
  return repeater.search;
}

const indexesOf = ({ best }: Search): readonly number[] => best.injected.map(({ index }) => index);
const always = (needs: readonly number[]): Bug => ({ needs, rateIn: () => 1 });

describe("in 40 minutes, of which shrinking gets about 30, the search ends with exactly the needed faults", () => {
  const seeds = Array.from({ length: cases(100) }, (_, index) => index + 1);

  const rows = [
    { kind: "needs only the last sequence", needs: inLastTrial, oneIn: 5, minShare: 0.9 },
    { kind: "needs an earlier fault too", needs: withEarlierFault, oneIn: 5, minShare: 0.8 },
    { kind: "needs only the last sequence", needs: inLastTrial, oneIn: 12, minShare: 0.8 },
    { kind: "needs an earlier fault too", needs: withEarlierFault, oneIn: 12, minShare: 0.4 },
    { kind: "needs a fresh cluster", needs: inLastTrial, oneIn: 5, minShare: 0.7, needsFreshCluster: true },
    { kind: "needs a fresh cluster", needs: inLastTrial, oneIn: 12, minShare: 0.2, needsFreshCluster: true },
  ];

  test.each(rows.slice(0, cases(rows.length, 2)))(
    "for a share of $minShare of the bugs that fail in one trial of $oneIn and $kind",
    async (row) => {
      const { needs, oneIn, minShare, needsFreshCluster = false } = row;

      const results: (readonly number[])[] = [];
      for (const seed of seeds)
        results.push(indexesOf(await shrunk({ needs, needsFreshCluster, rateIn: () => 1 / oneIn }, seed)));

      const exact = results.filter((indexes) => indexes.join() === needs.join());
      expect(exact.length / seeds.length).toBeGreaterThanOrEqual(minShare);
      for (const indexes of results) expect(indexes).toEqual(expect.arrayContaining([...needs]));
    },
  );
});

test("the first run has only the suspected trial, and only the workload that has seen the failure", async () => {
  const { attempts } = await shrunk(always(inLastTrial));

  expect(attempts[0]?.candidate.injected.map(({ index }) => index)).toEqual([21, 22, 23]);
  expect(attempts.at(-1)?.candidate.workloads).toEqual(["register"]);
});

test("a failure that comes every time is measured in five fresh runs, and each fault is shown to be needed", async () => {
  const { measuring, measurement, needs } = resultOf(await shrunk(always(inLastTrial)));

  expect(measuring).toHaveLength(5);
  expect(measurement).toEqual({ failures: 5, trials: 5, clusters: 5, effects: ["pause", "election"] });
  expect(needs.every(({ cleanTrialsWithout }) => cleanTrialsWithout > 0)).toBe(true);
});

test("a small find whose removals miss is measured first, so that a few more misses prove its faults", async () => {
  const search = new Search({ ...simulatedFind, injected: simulatedFind.injected.slice(22) });

  await repeaterOf({ run: runsWith(always([22, 23]), 1) }, search).shrink();

  const stages = search.attempts.map(({ stage }) => stage);
  expect(stages.indexOf("measuring")).toBeLessThan(stages.lastIndexOf("shrinking"));
  expect(search.attempts.filter(({ end }) => end === "clean").length).toBeLessThan(8);
  expect(indexesOf(search)).toEqual([22, 23]);
});

test("a failure in an earlier trial shows that the later ones are not needed", async () => {
  expect(indexesOf(await shrunk(always([7])))).toEqual([7]);
});

test("a rare failure gets a loop, and one that needs a fresh cluster gets none", async () => {
  const looped = await shrunk({ needs: inLastTrial, rateIn: () => 0.25 });
  const fresh = await shrunk({ needs: inLastTrial, rateIn: () => 0.25, needsFreshCluster: true });

  expect(looped.result.passes).toBeGreaterThan(7);
  expect(fresh.result.passes).toBe(1);
});

test("a variation that makes the failure frequent is kept, and its rate is measured on later runs only", async () => {
  const rateIn: Bug["rateIn"] = ({ rate_per_s: ratePerS }) => (ratePerS === simulatedFind.plan.rate_per_s ? 0.1 : 0.9);

  const results = await Promise.all([1, 2, 3, 4, 5].map((seed) => shrunk({ needs: [21, 22, 23], rateIn }, seed)));

  const tuned = results.map(resultOf).filter(({ variations }) => variations.includes("twice the rate"));
  expect(tuned.length).toBeGreaterThanOrEqual(4);
  for (const { measuring, measurement } of tuned) {
    expect(measuring.every(({ variation }) => variation === undefined)).toBe(true);
    expect(measurement.failures / measurement.trials).toBeGreaterThan(0.6);
  }
});

test("a hunt measures a failure that most looped runs show, where a shrink would first try to tune it", async () => {
  const stagesOf = async (tunesOnlyIfRare: boolean) => {
    const search = new Search({ ...simulatedFind, injected: simulatedFind.injected.slice(23) });
    await repeaterOf({ run: runsWith({ needs: [23], rateIn: () => 0.25 }, 1), tunesOnlyIfRare }, search).shrink();
    return search.attempts.map(({ stage }) => stage);
  };

  const ofHunt = await stagesOf(true);

  expect(await stagesOf(false)).toContain("tuning");
  expect(ofHunt).toContain("measuring");
  expect(ofHunt).not.toContain("tuning");
});

test("a failure that never comes again loses no fault, and the search keeps to its budget", async () => {
  const repeater = repeaterOf({ run: runsWith({ needs: inLastTrial, rateIn: () => 0 }, 1), budgetMs: 10 * minuteMs });

  await repeater.shrink();

  expect(repeater.end).toBe("budget");
  expect(indexesOf(repeater.search)).toHaveLength(24);
  expect(repeater.leftMs).toBeGreaterThan(-minuteMs);
});

test.each<readonly [string, Partial<RunSummary>]>([
  ["without a verdict", { exit_code: 2, valid: "unknown", violations: [] }],
  ["with another failure", { violations: [{ class: "crash", checker: "crashes", fingerprint: "c", message: "" }] }],
])("a run %s never proves that a candidate is enough", async (_, change) => {
  const run = runsWith(always(inLastTrial), 1);
  const repeater = repeaterOf({
    budgetMs: 5 * minuteMs,
    run: async (plan) => ({ ...(await run(plan)), ...change }) as RunSummary,
  });

  await repeater.shrink();

  expect(repeater.search.isReproduced).toBe(false);
});

test("a part without which Minos refuses the plan is kept", async () => {
  const run = runsWith(always(inLastTrial), 1);
  const refusal: RunSummary = { exit_code: 254, duration_ms: 500, summary: "set is needed" };
  const repeater = repeaterOf({ run: async (plan) => (plan.workload.name.includes("set") ? run(plan) : refusal) });

  await repeater.shrink();

  expect(repeater.search.best.workloads).toEqual(["register", "set"]);
  expect(indexesOf(repeater.search)).toEqual(inLastTrial);
});

test("three runs in a row that end with an error end the search with their message", async () => {
  const crash: RunSummary = { exit_code: 255, duration_ms: 500, summary: "n1 did not boot" };

  await expect(repeaterOf({ run: () => Promise.resolve(crash) }).shrink()).rejects.toThrow(
    "without a verdict: n1 did not boot",
  );
});

test("an interrupted run does not count, and a new search goes on from the earlier ones", async () => {
  const interrupt = new AbortController();
  const run = runsWith(always(inLastTrial), 1);
  const first = repeaterOf({
    signal: interrupt.signal,
    run: (plan) => {
      if (first.search.attempts.length === 3) interrupt.abort();
      return interrupt.signal.aborted ? Promise.resolve(null) : run(plan);
    },
  });
  await first.shrink();

  const second = repeaterOf({ run });
  for (const attempt of structuredClone(first.search.attempts)) second.search.add(attempt);
  await second.shrink();

  expect(first.end).toBe("interrupted");
  expect(second.search.attempts).toEqual((await shrunk(always(inLastTrial))).attempts);
});

test("reproducing ends at the first failure, and its run is not used for the rate", async () => {
  const repeater = repeaterOf({ run: runsWith({ needs: withEarlierFault, rateIn: () => 0.5 }, 1) });

  await repeater.reproduce();

  expect(repeater.search.attempts.at(-1)?.end).toBe("failed");
  expect(measurementIn(repeater.search).trials).toBe(0);
});

describe("side by side, with a window that points to one fault", () => {
  // Of each trial, this find has only the first step. The window lies in the third trial.
  const injected = simulatedFind.injected.filter(({ index }) => index % 3 === 0);
  const find = { ...simulatedFind, injected, narrowWindow: { fromNs: 14e9, likelyNs: 14e9, toNs: 15e9 } };
  const suspected = 6;

  /** Shrinks with four runs at a time, of which the oldest or the newest ends first. */
  async function shrunkSideBySide(bug: Bug, firstToEnd: "oldest" | "newest" = "oldest", seed = 1) {
    const runOne = runsWith(bug, seed);
    const run: RunPlans = async function* (runs) {
      const underWay = [];
      for (const planned of runs) {
        underWay.push(planned);
        if (underWay.length === 4) yield* inSeries(runOne)(underWay.splice(firstToEnd === "oldest" ? 0 : -1, 1));
      }
      yield* inSeries(runOne)(underWay);
    };

    const started: string[] = [];
    const search = new Search(find);
    const options = { run, budgetMs: 40 * minuteMs, signal: new AbortController().signal };
    await new Repeater(search, { ...options, onStart: ({ stage }) => void started.push(stage) }).shrink();
    return { search, started };
  }

  test("one run confirms the fault, five measure it meanwhile, and one goes without it", async () => {
    const { search, started } = await shrunkSideBySide(always([suspected]));

    expect(indexesOf(search)).toEqual([suspected]);
    expect(started.join(" ")).toBe("shrinking measuring measuring measuring measuring measuring shrinking");
    expect(measurementIn(search)).toMatchObject({ failures: 5, trials: 5, clusters: 5 });
  });

  test("a measuring run that is the first to fail does not count for the rate", async () => {
    const { search } = await shrunkSideBySide(always([suspected]), "newest");

    expect(search.attempts[0]).toMatchObject({ stage: "shrinking", end: "failed" });
    expect(measurementIn(search).failures).toBe(5);
  });

  test("if the window misleads, the search still finds what is needed, and measures only that", async () => {
    const { search } = await shrunkSideBySide(always([3, 21]));

    expect(indexesOf(search)).toEqual([3, 21]);
    expect(measurementIn(search)).toMatchObject({ failures: 5, trials: 5 });
  });
});
