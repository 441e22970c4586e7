// What the folder of a hunt shows in each phase. Its runs are already recorded, so the sessions make none.
import { existsSync, readFileSync, realpathSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { progressOf } from "../browse/batch-progress.js";
import type { BatchRecord } from "../record/record.js";
import { summarise } from "../summary/summary.js";
import { campaignWork, huntWork, newRecord, newResultsFolder, reopened, resultOf } from "../testing/records.js";
import { conduct } from "./conduct.js";
import type { Session } from "./session.js";
import { pageFileIn, pointLatestAtFind } from "./summary-files.js";

const runner = { requestOf: () => expect.unreachable("all runs have a result"), isFinal: () => true };
const signal = new AbortController().signal;
const pageOf = ({ folder }: BatchRecord): string => readFileSync(pageFileIn(folder.directory), "utf8");

function sessionWithFind(more: Partial<Session>): Session {
  const record = newRecord(newResultsFolder(), huntWork(1));
  record.ended(0, resultOf(1), true);
  return { record, runner, workers: 1, untilMs: Infinity, ...more };
}

test("the page stays live while the hunt shrinks, and gives a sign of life although nothing happens", async () => {
  vi.useFakeTimers({ toFake: ["setInterval", "clearInterval", "Date", "performance"] });
  onTestFinished(() => void vi.useRealTimers());
  const pages: string[] = [];
  const session = sessionWithFind({
    async finish() {
      pages.push(pageOf(session.record));
      vi.advanceTimersByTime(6_000);
      pages.push(pageOf(session.record));
    },
  });

  const summary = await conduct(session, { signal });

  const updates = pages.map((page) => /Shrinking what it has found.*?datetime="(.*?)"/.exec(page)?.[1] ?? "");
  expect(Date.parse(updates[1] ?? "") - Date.parse(updates[0] ?? "")).toBe(5_000);
  expect(summary).toMatchObject({ phase: "ended", stopped: null, resume: undefined });
});

test("Ctrl-C during the shrinking ends the hunt with its find", async () => {
  const interrupt = new AbortController();
  const session = sessionWithFind({ finish: async () => interrupt.abort() });

  const summary = await conduct(session, { signal: interrupt.signal });

  expect(summary).toMatchObject({ phase: "ended", stopped: "interrupted", exit_code: 1, finds: [{ runs: [1] }] });
  expect(summarise(reopened(session.record).tally)).toEqual(summary);
});

test("an error ends the page too, and the page names it", async () => {
  const session = sessionWithFind({ finish: () => Promise.reject(new Error("the disk broke")) });

  await expect(conduct(session, { signal })).rejects.toThrow("the disk broke");

  expect(pageOf(session.record)).toMatch(/· Ended <time[^]*1 find[^]*the disk broke/);
});

test("a session that is refused leaves the state and the page to the one that is at work", async () => {
  const session = sessionWithFind({
    runner: { ...runner, cleanUp: () => Promise.reject(new Error("still under way")) },
  });

  await expect(conduct(session, { signal })).rejects.toThrow("still under way");

  expect(reopened(session.record).tally.batchState).toBeNull();
  expect(existsSync(pageFileIn(session.record.folder.directory))).toBe(false);
});

test("a hunt that was killed after valid runs is unknown, and its folder tells when it was last at work", () => {
  const record = newRecord(newResultsFolder(), huntWork(null));
  record.entered({ phase: "searching", stopped: null });
  record.ended(0, resultOf(0), true);

  expect(summarise(reopened(record).tally)).toMatchObject({ phase: "searching", valid: "unknown" });
  expect(progressOf(record.folder.directory).summary).toBe(`1 run: 1 valid; last update at ${record.tally.updated}`);
});

test.for([campaignWork(1), huntWork(1, { words: {} })])("results/latest leads to the find of a $kind", (work) => {
  const results = newResultsFolder();
  const record = newRecord(results, work);
  const directory = join(record.folder.directory, "run-0001", "then");
  mkdirSync(directory, { recursive: true });
  record.ended(0, resultOf(1, { directory }), true);

  pointLatestAtFind(summarise(record.tally), record.folder.directory);

  expect(realpathSync(join(results, "latest"))).toBe(directory);
});
