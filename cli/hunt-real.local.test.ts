// What a hunt on real nodes gives to its runs. A script stands for `minos run`, so no node starts.
import { readFileSync } from "node:fs";
import { join, relative } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { folderWith } from "./testing/perform.js";

const recordsItsArguments = `if (process.argv[2] !== "run") process.exit(0);
require("node:fs").appendFileSync("runs.jsonl", JSON.stringify(process.argv) + "\\n");
console.log(JSON.stringify({ valid: true }));`;

test("all runs of all hunts in one system get the same memory of crash points, and the user's options", async () => {
  const { cwd, minos } = folderWith({ "minos.cjs": recordsItsArguments });
  const { argv } = process;
  process.argv = [process.execPath, join(cwd, "minos.cjs")];
  onTestFinished(() => {
    process.argv = argv;
  });
  for (const seed of ["1", "2"])
    await minos(..."hunt --on local --nodes 3 --workload set --runs 1 --parallel 1 --seed".split(" "), seed);
  const runs = readFileSync(join(cwd, "runs.jsonl"), "utf8").trim().split("\n");
  const given = (option: string) =>
    runs.map((line) => (JSON.parse(line) as string[]).find((_, at, args) => args[at - 1] === option));
  expect(given("--workload")).toEqual(["set", "set"]);
  const [first = "", second] = given("--crash-point-file");
  expect(relative(cwd, first)).toMatch(/^results\/memory\/store-[\w-]+\.json$/);
  expect(second).toBe(first);
});
