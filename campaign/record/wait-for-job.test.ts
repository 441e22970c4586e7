// The last step of a job waits for its workers, but never for ever.
import { join } from "node:path";
import { expect, test, vi } from "vitest";
import { inVirtualTime } from "../../test/testing/clock.js";
import { huntWork, newRecord, newResultsFolder } from "../testing/records.js";
import { refuse } from "./folder.js";
import { waitForJob, type WaitOptions } from "./wait-for-job.js";

function job() {
  const store = newResultsFolder();
  const directory = join(store, "hunts/job");
  const { signal } = new AbortController();
  const defaults = { directory, limitMs: Infinity, patienceMs: () => Infinity, signal, onProgress: () => undefined };
  return {
    begin: () => newRecord(store, huntWork(2), { index: 1, of: 2 }, "job").folder,
    wait: (more: Partial<WaitOptions>) => waitForJob({ ...defaults, pollEveryMs: 1, ...more }),
  };
}

test("it can begin before the first worker, and ends with the last shard", async () => {
  const { begin, wait } = job();
  const seen: number[] = [];
  const waiting = wait({ onProgress: (closed) => void seen.push(closed) });
  const folder = begin();
  folder.close({ index: 2, of: 2 });
  await vi.advanceTimersByTimeAsync(10);
  expect(seen).toEqual([1]);
  folder.close({ index: 1, of: 2 });
  expect([await inVirtualTime(waiting), seen]).toEqual([null, [1, 2]]);
});

test("it gives up at its limit, at a signal, and when the workers are silent", async () => {
  const { begin, wait } = job();
  begin().close({ index: 1, of: 2 });
  expect(await inVirtualTime(wait({ limitMs: 5 }))).toContain("did not end");
  expect(await wait({ signal: AbortSignal.abort() })).toBe("interrupted");
  expect(await inVirtualTime(wait({ patienceMs: () => 5 }))).toContain("no worker has recorded anything");
});

test("it ends as soon as a worker is refused", async () => {
  const { begin, wait } = job();
  const { directory } = begin();
  const waiting = wait({ limitMs: 5 }).catch((error: Error) => error.message);
  refuse(directory, 2, { message: "no such workload", hint: null });
  expect(await inVirtualTime(waiting)).toContain("shard 2 could not join the job: no such workload");
});
