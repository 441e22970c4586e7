// Workers share a folder. Its summary holds every result that any of them recorded, and no more.
import { appendFileSync, cpSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { unmasked } from "../../cluster/index.js";
import type { RunSummary } from "../batch/run-summary.js";
import { readResults } from "../browse/stored-results.js";
import { campaignWork, newRecord, newResultsFolder, reopened, resultOf, unknownFor } from "../testing/records.js";
import { BatchFolder } from "./folder.js";
import type { BatchRecord } from "./record.js";
import { starvedRuns } from "../course/session.js";
import { openRuns } from "../summary/resume.js";
import { summaryPage } from "../views/summary-page.js";
import { summaryOfFolders } from "../summary/summary.js";

/** A worker of a job with four runs. Shard 1 has the runs 0 and 2. */
const worker = (store: string, index: number, { of = 2, ...more }: { of?: number; build?: string } = {}) =>
  newRecord(store, campaignWork(4, more), { index, of }, "night");

const summaryOfFolder = (directory: string) => summaryOfFolders([BatchFolder.at(directory)]);

/** A result, and whether it is final. An unknown one is starved. */
function result(exitCode: 0 | 1 | 2, name: string): readonly [RunSummary, boolean] {
  const machine = { name, processors: 2, busy_share: 0.5, load_average: 7 };
  const more = { machine, directory: `/elsewhere/run-0001/${name}`, report: `/elsewhere/run-0001/${name}/report.html` };
  return exitCode === 2 ? [unknownFor("starved", more), false] : [resultOf(exitCode, more), true];
}

/** Makes all open runs. */
function finish(record: BatchRecord): BatchRecord {
  for (const run of openRuns(record)) record.ended(run, ...result(0, "a"));
  return record;
}

test("a job is valid only when every run is, and names the shards that lack one", () => {
  const store = newResultsFolder();
  const { directory } = finish(worker(store, 1)).folder;
  worker(store, 2).ended(1, ...result(0, "a"));
  const early = summaryOfFolder(directory);
  expect(early).toMatchObject({ valid: "unknown", runs: 3, not_run: 1, missing_shards: [2] });
  expect(summaryPage(early, directory)).toContain("Missing shards: 2.");
  const restarted = worker(store, 2);
  expect([...openRuns(restarted)]).toEqual([3]);
  finish(restarted);
  expect(summaryOfFolder(directory)).toMatchObject({ valid: true, runs: 4, missing_shards: [] });
});

test.each([
  [0, 1],
  [1, 0],
] as const)("of two workers on one shard, the one with the violation counts: %i, then %i", (...codes) => {
  const store = newResultsFolder();
  const twins = codes.map((code) => ({ code, record: worker(store, 1) }));
  for (const { code, record } of twins) record.ended(0, ...result(code, "a"));
  expect(summaryOfFolder(join(store, "campaigns/campaign/night")).valid).toBe(false);
});

test("a line that a worker is still writing is not read", () => {
  const record = finish(worker(newResultsFolder(), 1));
  appendFileSync(record.folder.records()[0] ?? "", '{"type":"ended","cell":1,"exi');
  expect(summaryOfFolder(record.folder.directory).runs).toBe(2);
});

/** Spoils the first line of a worker's record, and returns the record's path. */
function damage({ folder, shard }: BatchRecord): string {
  const [path = ""] = folder.records(shard);
  writeFileSync(path, readFileSync(path, "utf8").replace("{", "\0"));
  return path;
}

test("a merge names a damaged line and an unreadable record, and keeps the violation behind them", () => {
  const store = newResultsFolder();
  const first = worker(store, 1);
  const second = finish(worker(store, 2));
  first.ended(0, ...result(0, "a"));
  first.ended(2, ...result(1, "a"));
  const torn = damage(first);
  const [unreadable = ""] = second.folder.records(second.shard);
  rmSync(unreadable);
  mkdirSync(unreadable);
  const summary = summaryOfFolder(first.folder.directory);
  const damaged = [`${unreadable} is not a regular file`, `${torn} is damaged in line 1`];
  expect(summary).toMatchObject({ valid: false, runs: 1, missing_shards: [1, 2], damaged });
  expect(summaryPage(summary, first.folder.directory)).toContain(damaged[0]);
});

test("a worker resumes behind a damaged line, but its valid run cannot hide the violation that was there", () => {
  const store = newResultsFolder();
  const first = worker(store, 1);
  first.ended(0, ...result(1, "a"));
  damage(first);
  for (const index of [1, 2]) finish(worker(store, index));
  const summary = summaryOfFolder(first.folder.directory);
  expect(summary).toMatchObject({ valid: "unknown", counts: { valid: 4 }, violation_rate_below: null });
  expect(readResults(store).batches).toMatchObject([{ valid: "unknown", has_ended: false }]);
});

test("a hidden file among the records is not one of them", () => {
  const { directory } = finish(worker(newResultsFolder(), 1)).folder;
  writeFileSync(join(directory, "records/._1.ndjson"), "\0\n");
  expect(summaryOfFolder(directory).runs).toBe(2);
});

test("another build or division cannot join a job, not even as a copy", () => {
  const store = newResultsFolder();
  const other = newResultsFolder();
  const { directory } = finish(worker(store, 1)).folder;
  expect(() => worker(store, 2, { build: "b" })).toThrow("a different build");
  expect(() => worker(store, 2, { of: 3 })).toThrow("has 2 shards");
  cpSync(finish(worker(other, 2, { build: "b" })).folder.directory, directory, { recursive: true });
  expect(() => summaryOfFolder(directory)).toThrow("another build than batch.json");
});

test("the links of a page lead to the reports wherever the folder is", () => {
  const store = newResultsFolder();
  renameSync(finish(worker(store, 1)).folder.directory, join(store, "moved"));
  expect(summaryPage(summaryOfFolder(join(store, "moved")), join(store, "moved"))).toContain(
    'href="run-0001/a/report.html"',
  );
});

test("a worker leaves its starved run to the last step, and the page shows both results", () => {
  const store = newResultsFolder();
  const busy = worker(store, 1);
  const idle = worker(store, 2);
  busy.ended(0, ...result(2, "busy"));
  expect([...openRuns(worker(store, 1))]).toEqual([2]);
  expect(starvedRuns(reopened(busy), { skipRepeated: true })).toEqual([0]);
  idle.ended(0, ...result(0, "idle"));
  const page = summaryPage(summaryOfFolder(busy.folder.directory), busy.folder.directory);
  expect(page).toMatch(/busy\/report.html.*? unknown on busy, load 7.*?idle\/report.html.*? valid on idle/);
});

test("a run that starves twice stays unknown, and is not repeated again", () => {
  const store = newResultsFolder();
  for (const index of [1, 2]) worker(store, index).ended(0, ...result(2, `m${index}`));
  const whole = reopened(worker(store, 1));
  expect([starvedRuns(whole, { skipRepeated: true }), summaryOfFolder(whole.folder.directory).starved]).toEqual([
    [],
    1,
  ]);
  expect(starvedRuns(whole)).toEqual([0]);
});

test("the last step repeats a starved run whose repeat was interrupted", () => {
  const store = newResultsFolder();
  const record = worker(store, 1);
  record.ended(0, ...result(2, "busy"));
  record.ended(0, unknownFor("interrupted"), false);
  expect(starvedRuns(reopened(record), { skipRepeated: true })).toEqual([0]);
});

test("a folder of results shows a job's progress and violations while its workers run", () => {
  const store = newResultsFolder();
  const record = worker(store, 1);
  record.ended(0, ...result(0, "a"));
  expect(readResults(store).batches).toMatchObject([
    { valid: "unknown", summary: "1 run: 1 valid, 3 not run", has_ended: false },
  ]);
  record.ended(2, ...result(1, "a"));
  expect(readResults(store).batches).toMatchObject([
    { valid: false, summary: "2 runs: 1 valid, 1 violation, 2 not run" },
  ]);
  expect(summaryPage(summaryOfFolder(record.folder.directory), store)).toContain("Missing shards: 2.");
});

test("an early summary does not hide a later violation, whatever the times of the files say", () => {
  const store = newResultsFolder();
  const record = worker(store, 1);
  const early = summaryOfFolder(record.folder.directory);
  record.ended(0, ...result(1, "a"));
  writeFileSync(join(record.folder.directory, "summary.json"), JSON.stringify(early));
  expect(readResults(store).batches).toMatchObject([{ valid: false, has_ended: false }]);
});

test("a worker on another machine gives its own secret to the placeholder of the first", () => {
  const store = newResultsFolder();
  onTestFinished(() => void vi.unstubAllEnvs());
  vi.stubEnv("MINOS_MASKED_0000000A", undefined).stubEnv("MINOS_MASKED_0000000B", "made-up-20");
  for (const [at, name] of ["masked-0000000a", "masked-0000000b"].entries())
    newRecord(store, { ...campaignWork(4), words: { set: `TOKEN=${name}` } }, { index: at + 1, of: 2 }, "night");
  expect(unmasked("TOKEN=masked-0000000a", "--set")).toBe("TOKEN=made-up-20");
});
