// Each kind of stored file is written with the version before the current one, and then opened.
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { parsePlanFile } from "../plan/index.js";
import { readRunFiles, readStoredVerdict, runDirectoryAt, writeJson } from "../run/index.js";
import { temporaryFolder } from "../test/testing/minos.js";
import { beganMsOf, BatchFolder } from "./record/folder.js";
import { readRepro } from "./repro/repro.js";
import "../extensions/simulation/extension.js";

const outdated = "was written by an earlier version of Minos";

function folderWith(name: string, content: object): string {
  const folder = join(temporaryFolder(), "stored");
  mkdirSync(folder);
  writeJson(join(folder, name), content);
  return folder;
}

test.each([
  ["plan.json", { version: 1 }, readRepro],
  ["replay.json", { format: "minos-replay", version: 1, plan: {} }, readRepro],
  ["verdict.json", { version: 2 }, (folder: string) => readStoredVerdict(runDirectoryAt(folder))],
  ["batch.json", { version: 2 }, (folder: string) => BatchFolder.at(folder)],
])("an outdated %s is refused, with the advice to run it again", (name, content, open) => {
  const folder = folderWith(name, content);

  expect(() => open(folder)).toThrow(`${name} ${outdated}`);
  expect(() => open(folder)).toThrow(expect.objectContaining({ hint: "run it again with this version" }));
});

test("what listings read of an outdated run or campaign does not throw", () => {
  const run = runDirectoryAt(folderWith("plan.json", { version: 1 }));

  expect(readRunFiles(run).damage?.brief).toBe(`plan.json ${outdated}`);
  expect(beganMsOf(folderWith("batch.json", { version: 2 }))).toBeNull();
});

test("a plan file needs no version, but an outdated one is refused", () => {
  expect(parsePlanFile("nodes: 3", "plan.yaml").options).toEqual({ nodes: 3 });
  expect(() => parsePlanFile('{ "version": 1 }', "plan.json")).toThrow(`plan.json ${outdated}`);
});
