// Gives the scheduler files that each take a minute and a known share of two imaginary cores.
import { expect, test, vi } from "vitest";
import { runSideBySide } from "./side-by-side.js";

const files = ["a", "b", "c", "d", "e", "f", "g", "h"];

/** Returns the files that were under way after each start. */
async function startsWith(busySharePerFile: number, exclusiveFiles: readonly string[] = []): Promise<string[][]> {
  const running = new Set<string>();
  const starts: string[][] = [];
  const run = async (file: string): Promise<void> => {
    running.add(file);
    starts.push([...running]);
    await new Promise((done) => setTimeout(done, 60_000));
    running.delete(file);
  };

  let times = { busyMs: 0, totalMs: 0 };
  const readTimes = () => {
    times = { busyMs: times.busyMs + Math.min(1, running.size * busySharePerFile), totalMs: times.totalMs + 1 };
    return times;
  };

  const isExclusive = (file: string): boolean => exclusiveFiles.includes(file);
  const leftAtEnd = runSideBySide(files, { run, isExclusive }, { cores: 2, readTimes }).then(() => [...running]);
  await vi.advanceTimersByTimeAsync(600_000);

  expect(await leftAtEnd).toEqual([]);
  expect(starts).toHaveLength(files.length);
  return starts;
}

test.for([
  { busyShare: 1, atOnce: 2 },
  { busyShare: 0.3, atOnce: 3 },
  { busyShare: 0, atOnce: 4 },
])("files that each keep $busyShare of two cores busy run $atOnce at a time", async ({ busyShare, atOnce }) => {
  const starts = await startsWith(busyShare);

  expect(Math.max(...starts.map((running) => running.length))).toBe(atOnce);
});

test("an exclusive file runs first and alone, even on an idle machine", async () => {
  const starts = await startsWith(0, ["c", "h"]);

  expect(starts.slice(0, 4)).toEqual([["c"], ["h"], ["a"], ["a", "b"]]);
});
