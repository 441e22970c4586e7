// The runs of canaries are recorded with those of their campaign, which is not valid without them.
import { expect, test } from "vitest";
import { BatchFolder } from "../../campaign/record/folder.js";
import type { BatchRecord } from "../../campaign/record/record.js";
import { isShardDone } from "../../campaign/course/session.js";
import { openRuns } from "../../campaign/summary/resume.js";
import { summarise, summaryOfFolders } from "../../campaign/summary/summary.js";
import {
  campaignWork,
  newRecord,
  newResultsFolder,
  reopened,
  resultOf,
  unknownFor,
} from "../../campaign/testing/records.js";

/** Four ordinary runs, and then one of a canary. */
const work = campaignWork(4, { canary: true });
const caught = resultOf(1, { canary: { caught: true, falsified: 3 } });

const worker = (store: string, index: number) => newRecord(store, work, { index, of: 2 }, "night");
const summaryOf = ({ folder }: BatchRecord) => summaryOfFolders([BatchFolder.at(folder.directory)]);

/** Makes all open runs except that of the canary. */
function finish(record: BatchRecord): BatchRecord {
  for (const run of openRuns(record)) if (run < 4) record.ended(run, resultOf(0), true);
  return record;
}

test("a canary that was asked for and is not there leaves a campaign unknown", () => {
  const record = finish(newRecord(newResultsFolder(), work));

  expect(summarise(record.tally, null).valid).toBe("unknown");
});

test("a canary that is caught is no violation of the system", () => {
  const record = finish(newRecord(newResultsFolder(), work));

  record.ended(4, caught, true);

  expect(summarise(record.tally, null)).toMatchObject({ valid: true, runs: 4, canary: { caught: 1, of: 1 } });
});

test("a large campaign keeps a brief of a run, which still shows that it was starved, and all of a canary run", () => {
  const record = newRecord(newResultsFolder(), campaignWork(2_001, { canary: true }));
  record.ended(0, unknownFor("starved", { errors: ["long"] }), false);
  record.ended(2_001, caught, true);

  const { tally } = reopened(record);

  expect(tally.state(0).last).not.toHaveProperty("errors");
  expect(summarise(tally, null)).toMatchObject({ starved: 1, canary: { caught: 1 } });
});

test("a job without its canary lacks the first shard", () => {
  const store = newResultsFolder();
  const first = finish(worker(store, 1));
  finish(worker(store, 2));

  expect(summaryOf(first)).toMatchObject({ valid: "unknown", missing_shards: [1] });
});

test("an unfinished canary keeps the first shard open, until its third attempt", () => {
  const store = newResultsFolder();
  finish(worker(store, 2));
  const first = finish(worker(store, 1));
  first.ended(4, resultOf(255), false);
  expect(summaryOf(first)).toMatchObject({ valid: "unknown", missing_shards: [1] });

  const done = [null, "the time is up", null].map((stopped) => {
    const isDone = isShardDone(first, stopped);
    worker(store, 1).begin();
    return isDone;
  });

  expect(done).toEqual([false, false, true]);
});
