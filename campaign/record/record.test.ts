// A reopened record keeps verdicts, especially violations, and repeats runs without one.
import { appendFileSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test, vi } from "vitest";
import { campaignRunner, isFinal } from "../many-runs/campaign-runs.js";
import {
  campaignWork,
  huntWork,
  newRecord,
  newResultsFolder,
  reopened,
  resultOf,
  unknownFor,
} from "../testing/records.js";
import { hashOf, runsOf } from "./header.js";
import { folderToResume } from "../course/session.js";
import { openRuns } from "../summary/resume.js";

const work = campaignWork(5);
const sizes = { operations: 500, completed: 480, faults: 9, skipped_faults: 0, simulated_ms: 12_345.5 };

test("verdicts are final, even an interrupted run's violation; other runs are repeated", () => {
  const finals = [
    isFinal(resultOf(0), false),
    isFinal(unknownFor("vacuous"), false),
    isFinal(resultOf(1), true),
    isFinal(resultOf(0), true),
    isFinal(unknownFor("interrupted"), false),
    isFinal(unknownFor("infrastructure"), false),
    isFinal(unknownFor("starved"), false),
    isFinal(resultOf(255), false),
    isFinal(resultOf(254), false),
  ];
  expect(finals).toEqual([true, true, true, false, false, false, false, false, false]);
});

test("a suspect is final, also if its session was interrupted as it ended", () => {
  expect(isFinal(unknownFor("not-settled"), true)).toBe(true);
});

test("a killed campaign keeps all lines except a torn one", () => {
  const store = newResultsFolder();
  const record = newRecord(store, work);
  record.started(0, 11);
  record.ended(0, resultOf(0), true);
  record.started(1, 12);
  record.ended(1, resultOf(255), false);
  record.started(1, 13);
  record.started(2, 14);
  appendFileSync(record.folder.records()[0] ?? "", '{"ended":[{"run":2,"fin');
  expect(folderToResume(store, "latest", "campaign").folder.directory).toBe(record.folder.directory);
  const again = reopened(record);
  expect([0, 1, 2, 3].map((run) => again.tally.state(run))).toMatchObject([
    { attempts: 1, openPid: null, final: true },
    { attempts: 2, openPid: 13, final: false, last: { exit_code: 255 } },
    { attempts: 1, openPid: 14, last: null, final: false },
    { attempts: 0, openPid: null, last: null, final: false },
  ]);
  again.ended(2, resultOf(0), true);
  expect([...openRuns(reopened(again))]).toEqual([1, 3, 4]);
});

test("a killed hunt keeps its violations, and loses only the valid runs of its last second", () => {
  const record = newRecord(newResultsFolder(), huntWork(6));
  record.ended(0, resultOf(0, { sizes }), true);
  record.ended(1, resultOf(1, { sizes }), true);
  vi.advanceTimersByTime(1000);
  record.ended(2, resultOf(0, { sizes }), true);
  record.ended(3, resultOf(0, { sizes }), true);
  appendFileSync(record.folder.records()[0] ?? "", '{"valid":[[4,[1,');
  const again = reopened(record);
  expect([[...openRuns(again)], again.tally.counts, again.tally.spent]).toMatchObject([
    [3, 4, 5],
    { 0: 2, 1: 1 },
    { elapsedMs: 1000 },
  ]);
});

test("a valid seed of a hunt takes under 50 bytes", () => {
  const record = newRecord(newResultsFolder(), huntWork(null));
  for (let run = 1e6; run < 1e6 + 1000; run += 1) record.ended(run, resultOf(0, { sizes, states: ["usual"] }), true);
  record.close();
  expect(statSync(record.folder.records()[0] ?? "").size).toBeLessThan(50 * 1000);
  expect(record.tally.state(1e6)).toBe(record.tally.state(1e6 + 1));
});

test("nothing that comes later takes a violation back", () => {
  const record = newRecord(newResultsFolder(), work);
  record.ended(3, resultOf(1), true);
  record.ended(3, resultOf(0), true);
  for (const { tally } of [record, reopened(record)])
    expect([tally.state(3), tally.counts]).toMatchObject([
      { final: true, last: { exit_code: 1 } },
      { 0: 0, 1: 1 },
    ]);
});

test("shards share the runs out: each run is in exactly one, and the canary in the first", () => {
  const { header } = newRecord(newResultsFolder(), campaignWork(5, { canary: true }));
  expect([1, 2, 3].map((index) => [...runsOf(header, { index, of: 3 })])).toEqual([[0, 3, 5], [1, 4], [2]]);
});

test("a folder that is not a campaign is refused", () => {
  const store = newResultsFolder();
  expect(() => folderToResume(store, join(store, "nowhere"), "campaign")).toThrow("batch.json is missing");
  const { directory } = newRecord(store, huntWork(1)).folder;
  expect(() => folderToResume(store, directory, "campaign")).toThrow("holds a hunt, not a campaign");
});

test("the hash depends on options, build and the number of shards, but not on the shard", () => {
  const store = newResultsFolder();
  const [one, other] = [1, 2].map((index) => newRecord(store, work, { index, of: 2 }).folder.hash);
  expect(one).toBe(other);
  const others = [{ words: { rate: "6" } }, { build: "b" }].map((more) =>
    hashOf({ work: { ...work, ...more }, shards: 2 }),
  );
  expect(new Set([one, ...others, hashOf({ work, shards: 3 })]).size).toBe(4);
});

test.each([
  ["", "batch.json is empty"],
  ['{"version":3}', 'batch.json lacks "work"'],
])("a resume names a header that holds %j", (text, message) => {
  const record = newRecord(newResultsFolder(), work);
  writeFileSync(join(record.folder.directory, "batch.json"), text);
  expect(() => reopened(record)).toThrow(message);
});

test.each(["{}\n", '{"elapsed_ms":0,"processor_ms":0,"started":[],"valid":[],"ended":[{"run":0}]}\n'])(
  "a resume names a record that holds %j",
  (text) => {
    const record = newRecord(newResultsFolder(), work);
    record.begin();
    record.close();
    const [path = ""] = record.folder.records();
    writeFileSync(path, text);
    expect(reopened(record).tally.damaged).toEqual([`${path} is damaged in line 1`]);
  },
);

test("a resume repairs the plans of its runs", () => {
  const around = { record: newRecord(newResultsFolder(), work), executable: "", note: () => undefined };
  campaignRunner(work, around);
  const file = join(around.record.folder.directory, "plans", "0.json");
  writeFileSync(file, '{"nodes":1}');
  campaignRunner(work, around);
  expect(JSON.parse(readFileSync(file, "utf8"))).toEqual(work.plans[0]);
});
