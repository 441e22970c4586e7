// What the commands of the base do with simulated runs and replay files, and how `minos trace` refuses.
import { pathToFileURL } from "node:url";
import { join, resolve } from "node:path";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { expect, test } from "vitest";
import { expectOneDocument } from "../../cli/testing/one-document.js";
import { documentOf } from "../../test/testing/minos.js";
import { folderWith } from "../../cli/testing/perform.js";
import { expectLargeFileRefused } from "../../cli/testing/large-file.js";
import { inVirtualTime } from "../../test/testing/clock.js";
import "../../system/extension.js";

test("minos trace --json: bad usage is its one document", async () => {
  await expectOneDocument("trace", ["missing"]);
});

test("a dry run lists the nodes of each tier", async () => {
  const example = pathToFileURL(join(import.meta.dirname, "../../examples/primary-backup.mjs"));
  const { minos } = folderWith({
    "tiers.mjs": `
      import system from "${example.href}";
      export default { ...system, services: { n1: "storage", n2: "gateway", n3: "storage" } };`,
  });

  const { out, err } = await minos("run", "--dry-run", "--system", "./tiers.mjs", "--nodes", "3");

  expect(out, err).toMatch(/^tiers +storage: n1, n3\n +gateway: n2$/m);
});

test("the dry run of a hunt in the simulation says so, and writes nothing", async () => {
  const { cwd, minos } = folderWith({});

  const ended = await minos(..."hunt --dry-run --workload mixed --json --on simulation".split(" "));

  expect(documentOf(ended)).toMatchObject({ workloads: ["mixed"], simulated: true });
  expect(readdirSync(cwd)).toEqual([]);
});

const replayFile = resolve("system/store/regressions/m14/replay.json");

test("shrink refuses a run without a violation, and code that the user did not allow", async () => {
  const { cwd, minos } = folderWith({});
  await minos(..."run --on simulation --nodes 3 --nemesis none --time-limit 1s --rate 20 --seed 1".split(" "));
  expect((await minos("shrink", "results/latest")).err).toContain("holds no violation");
  const file = join(cwd, "results/latest/plan.json");
  writeFileSync(file, JSON.stringify({ ...(JSON.parse(readFileSync(file, "utf8")) as object), client: "./foreign" }));
  expect((await minos("shrink", "results/latest")).err).toContain("would run code with your rights: ./foreign");
});

test("replay refuses an option that its kind of run would ignore", async () => {
  const { err } = await folderWith({}).minos("replay", replayFile, "--system-version", "3.5.13");

  expect(err).toContain("--system-version works only with the folder of a run on real nodes");
});

test.each(["replay", "ci add"])("minos %s refuses a line of 600 MB, and names the file and the limit", (command) =>
  expectLargeFileRefused(command),
);

test("a simulated hunt refuses --nodes, and so does the merge of its job", async () => {
  const { minos } = folderWith({});

  const worker = await minos(..."hunt --seed 1 --runs 2 --nodes 3 --job night --shard 2/2".split(" "));
  const merged = await inVirtualTime(minos("merge", "results/hunts/night", "--wait", "1s"));

  expect(worker.code).toBe(254);
  expect(merged).toEqual({
    code: 254,
    out: "",
    err: expect.stringContaining("work only together with --program") as string,
  });
});
