// The records of a hunt's workers add up to the hunt of one worker, and a gap is never valid.
import { expect, onTestFinished, test, vi } from "vitest";
import type { ExitCode } from "../../../run/exit-code.js";
import { readResults } from "../../../campaign/browse/stored-results.js";
import { performSession } from "../../../campaign/course/session.js";
import { openRuns } from "../../../campaign/summary/resume.js";
import { summaryPage } from "../../../campaign/views/summary-page.js";
import { summarise, summaryOfFolders } from "../../../campaign/summary/summary.js";
import { Tally } from "../../../campaign/record/tally.js";
import { huntWork, newRecord, newResultsFolder, resultOf } from "../../../campaign/testing/records.js";
import { folderWith } from "../../../cli/testing/perform.js";
import { defaultLoad } from "./hunt-plan.js";
import { argsOfLoad, huntOf } from "./hunt.js";
import "../../../system/extension.js";

/** A run's number, and its result. */
function ran(run: number, code: ExitCode = 0) {
  const sizes = { simulated_ms: 5, operations: run, completed: run, faults: 1, skipped_faults: 0 };
  return [run, resultOf(code, { sizes, states: ["always", `pair ${run >> 1}`] })] as const;
}

function newJob(work = huntWork(9)) {
  const store = newResultsFolder();
  const shard = (index: number, results: readonly ReturnType<typeof ran>[], id: string | null = "night") => {
    const record = newRecord(store, work, { index, of: 2 }, id);
    for (const [run, result] of results) record.ended(run, result, true);
    record.close();
    return record.folder;
  };
  return { store, shard };
}

const even = [0, 2, 4, 6, 8].map((run) => ran(run));
const odd = [1, 3, 5, 7].map((run) => ran(run));

test.each(["night", null])("shards add up to one hunt, with the job %s", (id) => {
  const { shard } = newJob();
  const folders = [shard(2, odd, id), shard(1, even, id)] as const;
  const one = new Tally(folders[0].header, null);
  for (const [run, result] of [...even, ...odd]) one.ended(run, result, true);
  const summary = summaryOfFolders(folders);
  one.spend(0, summary.hunt?.processor_ms ?? 0);
  expect(summary).toEqual(summarise(one, null));
  const hunt = { states: 6, chance_of_news: 1 / 9, per_run: { operations: { least: 0, median: 4, most: 8 } } };
  expect(summary).toMatchObject({ valid: true, runs: 9, results: [], missing_shards: [], hunt });
});

test.each([
  [30, "has added 0 states, so more time would add few."],
  [240, "has added 80 states, so more time would reach more."],
])("the page plots a hunt whose first %i of 240 runs reach a new state", (growing, advice) => {
  const tally = new Tally(newRecord(newResultsFolder(), huntWork(null)).header, null);
  for (let run = 0; run < 240; run += 1) {
    tally.ended(run, { ...ran(run)[1], states: [`${run % growing}`] }, true);
    tally.spend(1_000, 0);
  }
  const summary = summarise(tally, null);
  expect(summaryPage(summary, ".")).toMatch(new RegExp(`${growing}</strong> states</figcaption><svg.*${advice}`));
});

test("a hunt whose few runs mostly reached new states is not told that more time would add few", () => {
  const tally = new Tally(newRecord(newResultsFolder(), huntWork(null)).header, null);
  for (const [run, states] of [["a"], ["b"], []].entries()) {
    tally.ended(run, { ...ran(run)[1], states }, true);
    tally.spend(run === 2 ? 9_000 : 1_000, 0);
  }
  expect(summaryPage(summarise(tally, null), ".")).toContain(
    "Most runs still reach a new state, so more time would reach",
  );
});

test("a missing seed is a gap, which neither a repeated nor a foreign seed closes", () => {
  const { shard } = newJob();
  shard(1, even);
  const summary = summaryOfFolders([shard(2, [...odd.slice(0, -1), ran(8), ran(9)])]);
  expect(summary).toMatchObject({ valid: "unknown", exit_code: 2, runs: 8, not_run: 1, missing_shards: [2] });
  expect(summaryPage(summary, ".")).toContain("Missing shards: 2.");
});

test("a seed that one worker found valid and another wrong is a violation", () => {
  const { shard } = newJob();
  const { results, counts } = summaryOfFolders([shard(1, even, null), shard(1, [ran(2, 1)], null)]);
  expect(results).toMatchObject([{ seed: 12, again: "minos hunt --seed 12 --runs 1 --set bug=M31" }]);
  expect(counts).toEqual({ valid: 4, violation: 1 });
});

test("a shard that ends at its first violation is complete, and a resume adds nothing", () => {
  const record = newRecord(newResultsFolder(), huntWork(9, { keep_going: false }), { index: 1, of: 2 });
  record.ended(...ran(2, 1), true);
  expect([summaryOfFolders([record.folder]).missing_shards, [...openRuns(record)]]).toEqual([[2], []]);
});

test("of many violations it lists the thousand lowest seeds, in whatever order they end", () => {
  const tally = new Tally(newRecord(newResultsFolder(), huntWork(null)).header, null);
  for (let run = 4999; run >= 0; run -= 1) tally.ended(...ran(run, 1), true);
  const { counts, results } = summarise(tally, null);
  expect([counts, results.length, results.at(-1)]).toMatchObject([
    { violation: 5000 },
    1000,
    { seed: 1009, summary: "why" },
  ]);
  expect(tally.state(4999).last).not.toHaveProperty("sizes");
});

test("an error while a plan is drawn ends the hunt, and is counted once", async () => {
  const record = newRecord(newResultsFolder(), huntWork(4));
  const runner = { requestOf: () => expect.unreachable("boom"), isFinal: () => true };
  await performSession({ record, runner, workers: 1, untilMs: Infinity }, { signal: new AbortController().signal });
  expect(summarise(record.tally, null)).toMatchObject({ exit_code: 255, counts: { crash: 1 } });
});

test("the command of a seed names only what differs from the defaults", () => {
  expect(argsOfLoad({ system: "store", ...defaultLoad }, "store")).toEqual([]);
  expect(argsOfLoad({ system: "./a.js", timeLimitMs: 2000, ratePerS: 50 }, "store").join(" ")).toBe(
    "--system ./a.js --time-limit 2000ms --budget 1h",
  );
});

test("a folder of results shows a hunt's progress and violations while its workers run", () => {
  const { store, shard } = newJob();
  const folder = shard(1, [ran(0), ran(2, 1)]);
  expect(readResults(store).batches).toMatchObject([
    { valid: false, summary: "2 runs: 1 valid, 1 violation, 7 not run" },
  ]);
  vi.stubEnv("MINOS_COMMAND", "my-minos");
  onTestFinished(() => void vi.unstubAllEnvs());
  expect(summaryPage(summaryOfFolders([folder]), store)).toContain("my-minos hunt --seed 12");
});

test("a killed hunt is not listed as valid", () => {
  const store = newResultsFolder();
  const record = newRecord(store, huntWork(null));
  record.ended(...ran(0), true);
  record.close();
  expect(readResults(store).batches).toMatchObject([{ valid: "unknown", has_ended: false }]);
});

test("a hunt in simulation refuses a folder of regressions as its known bugs, and says what to do instead", async () => {
  const work = huntWork(1);
  const load = { ...work.load, knownBugs: folderWith({}).cwd };

  await expect(huntOf({ ...work, load })).rejects.toThrow("only a bug on real nodes can be parked");
});
