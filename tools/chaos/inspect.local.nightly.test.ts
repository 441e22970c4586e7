import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { minos, temporaryFolder } from "../../test/testing/minos.js";
import { brokenLists, brokenPage, historiesIn, leftovers, unjudged } from "./inspect.js";
import { killAllIn, start } from "./processes.js";

test("a process, a temporary file, a record and a draft are leftovers of their own case only", async () => {
  const folder = temporaryFolder();
  const other = temporaryFolder();
  mkdirSync(join(other, "tmp/minos-0/runs"), { recursive: true });
  const files = ["tmp/build", "tmp/minos-0/runs/a.json", "results/a/owner.json", "results/a/verdict.json.7.tmp"];
  for (const file of [...files, "results/a/plan.json"]) {
    mkdirSync(dirname(join(folder, file)), { recursive: true });
    writeFileSync(join(folder, file), "");
  }
  start("sleep", ["600"], "/", { TMPDIR: join(folder, "tmp") });
  onTestFinished(() => killAllIn(folder));
  await expect
    .poll(() => leftovers(folder))
    .toEqual(["still runs: sleep 600 ", ...files.map((file) => `left behind: ${file}`)]);
  expect(leftovers(other)).toEqual([]);
});

test("a list that lacks a run, and a history that cannot be judged, are problems", async () => {
  const cwd = temporaryFolder();
  const resultsFolder = join(cwd, "results");
  await minos("run --on simulation --nodes 3 --keys 1 --rate 30 --time-limit 2s --nemesis none --seed 1".split(" "), {
    cwd,
  });
  const noExemptions = { hasBug: false, damaged: null };
  expect([...(await brokenLists(resultsFolder)), ...(await unjudged(resultsFolder, noExemptions))]).toEqual([]);

  expect(await brokenPage(resultsFolder, [join(resultsFolder, "gone/history.jsonl")])).toEqual(["the list lacks gone"]);

  const [history = ""] = historiesIn(resultsFolder);
  writeFileSync(history, readFileSync(history, "utf8").replace("\n", "\nno event\n"));
  expect((await unjudged(resultsFolder, noExemptions)).join()).toMatch(/minos check \S+ ends with 2/);
});
