import { statSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { temporaryFolder } from "../../test/testing/minos.js";
import { limitLog } from "./log-limit.js";

const mebibyte = 2 ** 20;

/** The shared timer of the real `poll` may belong to an earlier test in this process, and then never fires. */
function poll(check: () => void): () => void {
  const timer = setInterval(check, 50);
  return () => clearInterval(timer);
}

/** A log that may always have 1 MiB, on a disk with this much room. */
function limitedLog(freeBytes: number) {
  const path = join(temporaryFolder(), "log.txt");
  writeFileSync(path, "");
  const reports: string[] = [];
  const options = { baseBytes: mebibyte, freeBytesAt: () => freeBytes, poll };
  const stop = limitLog(path, (why) => reports.push(why), options);
  onTestFinished(stop);

  const size = (): number => statSync(path).size;
  const grow = (bytes: number): void => truncateSync(path, size() + bytes);
  const talkFor = (seconds: number): void => {
    for (let second = 0; second < seconds; second++) {
      vi.advanceTimersByTime(1_000);
      grow(mebibyte / 2);
    }
  };
  return { reports, stop, size, grow, talkFor };
}

test("a flood is cut back to the same size again and again, and that is reported once", () => {
  const { reports, stop, size, grow } = limitedLog(Infinity);

  grow(mebibyte);
  vi.advanceTimersByTime(200);
  expect(reports).toEqual([]);

  grow(5 * mebibyte);
  vi.advanceTimersByTime(200);
  const cutSize = size();
  expect(cutSize).toBeLessThan(1.5 * mebibyte);

  vi.advanceTimersByTime(10_000);
  grow(1);
  stop();
  expect(size()).toBe(cutSize);
  expect(reports).toEqual([expect.stringContaining("limit of 1 MiB")]);
});

test("a node that talks steadily keeps its whole log in a long run", () => {
  const { reports, stop, size, talkFor } = limitedLog(1_000 * mebibyte);

  talkFor(40);
  stop();

  expect(size()).toBe(20 * mebibyte);
  expect(reports).toEqual([]);
});

test("such a log is cut when it has a tenth of the free space", () => {
  const { reports, stop, size, talkFor } = limitedLog(50 * mebibyte);

  talkFor(40);
  stop();

  expect(size()).toBe(5 * mebibyte);
  expect(reports).toEqual([expect.stringContaining("limit of 5 MiB")]);
});
