import { appendFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { expect, test, vi } from "vitest";
import { temporaryFolder } from "../../test/testing/minos.js";
import { limitLog } from "./log-limit.js";

const mebibyte = 2 ** 20;

test("a log is cut back to its limit again and again, and that is reported once", () => {
  const path = join(temporaryFolder(), "log.txt");
  const reports: string[] = [];
  const stop = limitLog(path, (why) => reports.push(why), mebibyte);

  appendFileSync(path, Buffer.alloc(mebibyte));
  vi.advanceTimersByTime(200);
  expect(reports).toEqual([]);

  appendFileSync(path, "too much");
  vi.advanceTimersByTime(200);
  expect(statSync(path).size).toBe(mebibyte);

  appendFileSync(path, "still more");
  stop();
  expect(statSync(path).size).toBe(mebibyte);
  expect(reports).toEqual([expect.stringContaining("limit of 1 MiB")]);
});
