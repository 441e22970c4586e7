// The last step of a job never answers for another job, and does not wait for refused workers.
import { rmSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { campaignWork, newRecord, resultOf } from "../campaign/testing/records.js";
import { inVirtualTime } from "../test/testing/clock.js";
import { summaryFields } from "../test/testing/summary-fields.js";
import { folderWith } from "./testing/perform.js";
import "../extensions/simulation/extension.js";

const folder = "results/campaigns/campaign/night";
const refused = (why: string) => ({ code: 254, out: "", err: expect.stringContaining(why) as string });

/** A job of one valid run, whose shard is closed. */
function finishedJob() {
  const { cwd, minos } = folderWith({ "broken.yaml": "matrix: { sedes: 1 }" });
  const shard = { index: 1, of: 1 };
  const worker = (build = "a") => newRecord(join(cwd, "results"), campaignWork(1, { build }), shard, "night");
  const record = worker();
  record.ended(0, resultOf(0), true);
  record.folder.close(shard);
  return { cwd, minos, worker, merge: (...args: readonly string[]) => minos("merge", folder, ...args) };
}

test("after a worker with another build, the old records give no verdict until a right worker comes", async () => {
  const { worker, merge } = finishedJob();
  expect(() => worker("b")).toThrow("a different build");
  expect(await merge()).toEqual(refused("a different build"));
  expect(worker().tally.runs).toBe(1);
  expect((await merge()).code).toBe(0);
});

test("the summary has exactly the fields that scripts may rely on", async () => {
  const { out } = await finishedJob().merge("--json");
  expect(Object.keys(JSON.parse(out) as object).toSorted()).toEqual(summaryFields);
});

test("a merged job takes no worker and no waiting merge, even if nothing seems to have changed", async () => {
  const { cwd, worker, merge } = finishedJob();
  expect([(await merge()).code, (await merge()).code]).toEqual([0, 0]);
  expect((await merge("--wait", "1h")).err).toContain("nothing to wait for");
  expect(worker).toThrow("has ended");
  expect(await merge()).toEqual(refused("has ended"));
  rmSync(join(cwd, folder, "refused"), { recursive: true });
  expect((await merge()).code).toBe(0);
});

test("an engine may start a worker and the merge again after --keep-open", async () => {
  const { worker, merge } = finishedJob();
  await merge("--keep-open");
  expect([worker().tally.runs, (await merge("--wait", "1h")).code]).toEqual([1, 0]);
});

test("a new campaign that cannot be read does not get the old verdict", async () => {
  const { minos, merge } = finishedJob();
  await minos(..."campaign broken.yaml --job night --shard 1/1".split(" "));
  expect(await merge()).toEqual(refused("sedes"));
});

test.each([
  ["campaign c.yaml --system nothing", folder, "unknown system"],
  ["hunt --seed 1 --runs 2 --system nothing", "results/hunts/night", "unknown system"],
])("after the usage error of minos %s, the merge ends with its message", async (args, path, why) => {
  const { minos } = folderWith({ "c.yaml": "matrix: { seed: 1..2 }" });
  expect((await minos(...args.split(" "), "--job", "night", "--shard", "2/2")).code).toBe(254);
  expect(await inVirtualTime(minos("merge", path, "--wait", "1s"))).toEqual(refused(why));
});
