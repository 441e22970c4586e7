// Shows that the report of a file uses the file's own words and lines.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { folderWith } from "../../cli/testing/perform.js";
import { runOf } from "../../reports/testing/payload-of.js";
import { labelOf } from "../../reports/viewer/src/describe-operation.js";
import { operationOf } from "../../reports/viewer/src/run.js";
import { counterexampleOf } from "../transactions/counterexample.js";
import { nameOfTransaction } from "../transactions/viewer/layout.js";

test("the report of an EDN file shows its keywords, and names a transaction by its line", async () => {
  const { cwd, minos } = folderWith({ "skew.edn": readFileSync("examples/histories/write-skew.edn") });
  await minos("report", "skew.edn");
  const run = runOf(readFileSync(join(cwd, "skew.edn.html"), "utf8"));

  expect([operationOf(run, 0).key, labelOf(run, 0)]).toEqual([":x, :y", "read :x = []; append 1 to :y"]);
  const [example] = run.payload.verdict.violations.map(counterexampleOf);
  expect(example?.transactions.map(nameOfTransaction).toSorted()).toEqual(["line 4", "line 5"]);
  expect(run.payload.plan).toMatchObject({ places: { 0: "line 4", 1: "line 5" } });
  expect((await minos("check", "skew.edn")).out.replaceAll(/\s+/g, " ")).toContain("The history may have more.");
});
