// Which run `minos ci add` keeps without an argument. The results of the hunts are made up.
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { failureKeyOf } from "../hunt/failure-key.js";
import { huntWork, newRecord, newResultsFolder, resultOf } from "../testing/records.js";
import { findOfLatestHunt } from "./latest-find.js";
import "../../system/extension.js";

/** Returns a results folder whose latest hunt has one failed run for each of these classes. */
function resultsWith(...classes: readonly string[]): string {
  const resultsFolder = newResultsFolder();
  const record = newRecord(resultsFolder, huntWork(null, { words: { on: "local" } }));

  for (const [run, name] of classes.entries()) {
    const directory = join(record.folder.directory, `run-${run + 1}`, "stamp");
    mkdirSync(directory, { recursive: true });
    const violations = [{ class: name, checker: "c", fingerprint: `${name}/c`, message: "why" }];
    record.ended(run, resultOf(1, { violations, directory, find: failureKeyOf({ violations }) }), true);
  }
  return resultsFolder;
}

test("the only find of the latest hunt is taken, however many runs have shown it", () => {
  expect(findOfLatestHunt(resultsWith("lost write", "lost write"))).toMatch(/run-1\/stamp$/);
});

test("Minos does not choose among several finds", () => {
  expect(() => findOfLatestHunt(resultsWith("lost write", "crash"))).toThrow("the latest hunt has 2 finds");
});

test("without a find, or without a hunt, the user has to name a run", () => {
  expect(() => findOfLatestHunt(resultsWith())).toThrow("has no new find");
  expect(() => findOfLatestHunt(newResultsFolder())).toThrow("holds no hunt");
});
