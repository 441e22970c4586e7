// Shows that a seed decides everything of a simulated run: each seed is run here and once more in a
// thread of its own, and history, trace, decided logs and statuses are equal byte for byte.
import { expect, test } from "vitest";
import { startWorker } from "../../../common/index.js";
import { bytesOfSeeds, type SeedBytes } from "./testing/simulated-bytes.js";

const seeds = Array.from({ length: 200 }, (_, at) => 501 + at);
const timeLimitMs = 2_000;

function inThread(): Promise<readonly SeedBytes[]> {
  return new Promise((resolve, reject) => {
    const worker = startWorker("testing/simulated-bytes-worker", import.meta.url, {
      workerData: { seeds, timeLimitMs },
    });
    worker.once("message", resolve);
    worker.once("error", reject);
  });
}

test("the same seed gives the same history and trace, byte for byte, here and in a thread of its own", async () => {
  const [there, here] = await Promise.all([inThread(), bytesOfSeeds(seeds, timeLimitMs)]);
  expect(there).toEqual(here);
  expect(new Set(here.map(({ history }) => history)).size).toBe(seeds.length);
  expect(here.every(({ bytes }) => bytes > 10_000)).toBe(true);
});
