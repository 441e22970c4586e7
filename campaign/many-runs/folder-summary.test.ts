// Workers share a folder. Its summary holds every result that any of them recorded, and no more.
import { appendFileSync, cpSync, mkdtempSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, expect, onTestFinished, test, vi } from "vitest";
import { StoreIndex } from "../browse/store-index.js";
import { campaignOf } from "./campaign-file.js";
import { CampaignRecord, headerOf } from "./campaign-record.js";
import { isShardDone, openPlaces } from "./campaign-runs.js";
import { canaryResult } from "./canary-campaign.js";
import { summariseCanary } from "./canary-summary.js";
import { canaryFile, summaryOfFolder } from "./folder-summary.js";
import type { Ended } from "./run-states.js";
import { offerStarved, starvedOnce, takeStarved } from "./starved-runs.js";
import { summaryPage } from "./summary-page.js";

afterEach(() => void vi.unstubAllEnvs());

function newStore(): string {
  const store = mkdtempSync(join(tmpdir(), "minos-job-"));
  onTestFinished(() => rmSync(store, { recursive: true }));
  return store;
}

/** A worker of a job with four runs. Shard 1 has the runs 0 and 2. */
function worker(store: string, index: number, { build = "a", of = 2, canary = false } = {}): CampaignRecord {
  const asked = campaignOf({ matrix: { seeds: "1..4" }, canary });
  const header = headerOf(asked, { parallel: 1, shard: null, flags: [], words: {}, build });
  const record = CampaignRecord.join(store, { ...header, shard: { index, of } }, "night");
  onTestFinished(() => record.close());
  return record;
}

function result(exitCode: 0 | 1 | 2, name: string): Ended {
  const machine = { name, processors: 2, busy_share: 0.5, load_average: 7 };
  const unknown = exitCode === 2 ? [{ code: "starved", sentence: "" }] : [];
  const paths = { directory: `/elsewhere/run-0001/${name}`, report: `/elsewhere/run-0001/${name}/report.html` };
  const valid = exitCode === 2 ? "unknown" : exitCode === 0;
  return { exitCode, document: { valid, unknown, machine, ...paths }, durationMs: 5, stderrTail: "" };
}

function finish(record: CampaignRecord): CampaignRecord {
  for (const place of openPlaces(record)) record.ended(place, result(0, "a"), false);
  return record;
}

test("a job is valid only when every run is, and names the shards that lack one", () => {
  const store = newStore();
  const { directory } = finish(worker(store, 1));
  worker(store, 2).ended(1, result(0, "a"), false);
  const early = summaryOfFolder(directory);
  expect(early).toMatchObject({ valid: "unknown", runs: 3, not_run: 1, missing_shards: [2] });
  expect(summaryPage(early, directory)).toContain("Missing shards: 2.");
  const restarted = worker(store, 2);
  expect(openPlaces(restarted)).toEqual([3]);
  finish(restarted);
  expect(summaryOfFolder(directory)).toMatchObject({ valid: true, runs: 4, missing_shards: [] });
});

test("a job without its canary lacks the first shard", () => {
  const store = newStore();
  const [first] = [1, 2].map((index) => finish(worker(store, index, { canary: true })));
  expect(summaryOfFolder(first?.directory ?? "")).toMatchObject({ valid: "unknown", missing_shards: [1] });
});

test("an unfinished canary keeps the first shard open, until its third attempt", () => {
  const store = newStore();
  finish(worker(store, 2, { canary: true }));
  const first = finish(worker(store, 1, { canary: true }));
  const canary = summariseCanary([canaryResult("stale-read", undefined)], []);
  writeFileSync(canaryFile(first.directory), JSON.stringify(canary));
  expect(summaryOfFolder(first.directory)).toMatchObject({ valid: "unknown", missing_shards: [1] });
  const done = [null, "the time is up", null].map((stopped) => {
    first.beginSession(new Date());
    return isShardDone(first, stopped, canary);
  });
  expect(done).toEqual([false, false, true]);
});

test.each([
  [0, 1],
  [1, 0],
] as const)("of two workers on one shard, the one with the violation counts: %i, then %i", (...codes) => {
  const store = newStore();
  const twins = codes.map((code) => ({ code, record: worker(store, 1) }));
  for (const { code, record } of twins) record.ended(0, result(code, "a"), false);
  expect(summaryOfFolder(join(store, "campaigns/campaign/night")).valid).toBe(false);
});

test("a line that a worker is still writing is not read", () => {
  const record = finish(worker(newStore(), 1));
  appendFileSync(record.job?.records()[0] ?? "", '{"type":"ended","cell":1,"exi');
  expect(summaryOfFolder(record.directory).runs).toBe(2);
});

test("a hidden file among the records is not one of them", () => {
  const { directory } = finish(worker(newStore(), 1));
  writeFileSync(join(directory, "records/._1.ndjson"), "\0\n");
  expect(summaryOfFolder(directory).runs).toBe(2);
});

test("another build or division cannot join a job, not even as a copy", () => {
  const [store, other] = [newStore(), newStore()];
  const { directory } = finish(worker(store, 1));
  expect(() => worker(store, 2, { build: "b" })).toThrow("another build");
  expect(() => worker(store, 2, { of: 3 })).toThrow("has 2 shards");
  cpSync(finish(worker(other, 2, { build: "b" })).directory, directory, { recursive: true });
  expect(() => summaryOfFolder(directory)).toThrow("another build than job.json");
});

test("the links of a page lead to the reports wherever the folder lies", () => {
  const store = newStore();
  renameSync(finish(worker(store, 1)).directory, join(store, "moved"));
  expect(summaryPage(summaryOfFolder(join(store, "moved")), join(store, "moved"))).toContain(
    'href="run-0001/a/report.html"',
  );
});

test("one worker of another machine takes a starved run, and the page shows both results", () => {
  const store = newStore();
  const [busy, calm] = [worker(store, 1), worker(store, 2)];
  vi.stubEnv("MINOS_MACHINE", "busy");
  busy.ended(0, result(2, "busy"), false);
  offerStarved(busy, 0);
  expect([openPlaces(worker(store, 1)), takeStarved(busy)]).toEqual([[2], null]);
  expect(starvedOnce(CampaignRecord.open(store, busy.directory))).toEqual([0]);
  vi.stubEnv("MINOS_MACHINE", "calm");
  expect([takeStarved(calm), takeStarved(calm)]).toEqual([0, null]);
  calm.ended(0, result(0, "calm"), false);
  const page = summaryPage(summaryOfFolder(busy.directory), busy.directory);
  expect(page).toMatch(/busy\/report.html.*? unknown on busy, load 7.*?calm\/report.html.*? valid on calm/);
});

test("a run that starves twice stays unknown, and is not repeated again", () => {
  const store = newStore();
  for (const index of [1, 2]) worker(store, index).ended(0, result(2, `m${index}`), false);
  const whole = CampaignRecord.open(store, join(store, "campaigns/campaign/night"));
  expect([starvedOnce(whole), summaryOfFolder(whole.directory).starved]).toEqual([[], 1]);
});

test("the last step repeats a starved run whose repeat was interrupted", () => {
  const store = newStore();
  const record = worker(store, 1);
  record.ended(0, result(2, "busy"), false);
  const document = { valid: "unknown", unknown: [{ code: "interrupted", sentence: "" }] } as const;
  record.ended(0, { ...result(2, "calm"), document }, true);
  expect(starvedOnce(CampaignRecord.open(store, record.directory))).toEqual([0]);
});

test("the store lists a job's progress and violations while its workers run", async () => {
  const store = newStore();
  const [record, index] = [worker(store, 1), new StoreIndex(store)];
  record.ended(0, result(0, "a"), false);
  expect(await index.campaigns()).toMatchObject([{ valid: null, progress: { done: 1, of: 4 }, hasPage: true }]);
  record.ended(2, result(1, "a"), false);
  expect(await index.campaigns()).toMatchObject([
    { valid: false, sentence: "2 runs: 1 valid, 1 violation, 2 not run" },
  ]);
  expect(await index.livePage("campaigns/campaign/night")).toContain("Missing shards: 2.");
});

test("an early summary does not hide a later violation, whatever the times of the files say", async () => {
  const store = newStore();
  const record = worker(store, 1);
  const early = summaryOfFolder(record.directory);
  record.ended(0, result(1, "a"), false);
  writeFileSync(join(record.directory, "summary.json"), JSON.stringify(early));
  expect(await new StoreIndex(store).campaigns()).toMatchObject([{ valid: false, progress: { done: 1, of: 4 } }]);
});
