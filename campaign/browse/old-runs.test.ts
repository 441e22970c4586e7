// Shows that in a results folder only runs and campaigns that are over, and began before the given time, are
// called old; and that links are not followed.
import { existsSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, utimesSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, relative } from "node:path";
import { afterAll, expect, test } from "vitest";
import { campaignWork, newRecord, newResultsFolder } from "../testing/records.js";
import { oldRuns, removeRun } from "./old-runs.js";
import { timeOfStamp, timestampName } from "../../run/stored-runs/results-folder.js";

const store = mkdtempSync(join(tmpdir(), "minos-old-runs-"));
afterAll(() => rmSync(store, { recursive: true }));

const day = (date: number): Date => new Date(Date.UTC(2026, 10, date, 12));

function keep(folder: string, date: number, file: string | null, ending = ""): void {
  const path = join(store, folder, timestampName(day(date)) + ending);
  mkdirSync(path, { recursive: true });
  if (file !== null) writeFileSync(join(path, file), "12345");
}

test("only a timestamp name gives a start time, to the millisecond", () => {
  const date = new Date(Date.UTC(2026, 10, 3, 4, 5, 6, 78));
  expect(timeOfStamp(timestampName(date))).toBe(date.getTime());
  expect(timeOfStamp(`${timestampName(date)}-2`)).toBe(date.getTime());
  for (const name of ["latest", "run-0001", "20261103", `${timestampName(date)}x`])
    expect(timeOfStamp(name)).toBeNull();
});

test("finished earlier runs are old; unfinished, newer and linked ones are not", () => {
  keep("register", 1, "verdict.json");
  keep("register", 1, "verdict.json", "-2");
  keep("register", 2, null);
  keep("register", 9, "verdict.json");
  keep("campaigns/nightly", 3, "summary.json");
  keep("campaigns/nightly", 4, "batch.json");
  mkdirSync(join(store, "notes"));
  symlinkSync(join("register", timestampName(day(1))), join(store, "latest"));
  const { old, unfinished } = oldRuns(store, day(8).getTime());
  const names = (paths: readonly string[]): readonly string[] => paths.map((path) => relative(store, path));
  expect(names(old.map(({ path }) => path))).toEqual([
    "register/20261101T120000.000Z",
    "register/20261101T120000.000Z-2",
    "campaigns/nightly/20261103T120000.000Z",
  ]);
  expect(old.map(({ bytes }) => bytes)).toEqual([5, 5, 5]);
  expect(names(unfinished)).toEqual(["register/20261102T120000.000Z", "campaigns/nightly/20261104T120000.000Z"]);
  for (const run of old) removeRun(run);
  expect(oldRuns(store, day(8).getTime()).old).toEqual([]);
  expect(existsSync(join(store, "register", timestampName(day(9))))).toBe(true);
});

test("a results folder that is not there has nothing old", () => {
  expect(oldRuns(join(store, "nowhere"), Date.now())).toEqual({ old: [], unfinished: [] });
});

test("a campaign that has been resumed since its summary is kept until it has written a new one", () => {
  const results = newResultsFolder();
  const record = newRecord(results, campaignWork(1));
  record.begin();
  const { directory } = record.folder;
  const summary = join(directory, "summary.json");
  const resumedAtS = record.folder.growth().changedMs / 1000;
  writeFileSync(summary, "{}");

  utimesSync(summary, resumedAtS - 60, resumedAtS - 60);
  expect(oldRuns(results, Infinity)).toEqual({ old: [], unfinished: [directory] });

  utimesSync(summary, resumedAtS + 60, resumedAtS + 60);
  expect(oldRuns(results, Infinity)).toMatchObject({ old: [{ path: directory }], unfinished: [] });
});
