// Which run `minos ci add` keeps without an argument. The results of the hunts are made up.
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { failureKeyOf } from "./failure-key.js";
import { huntWork, newRecord, newResultsFolder, resultOf } from "../testing/records.js";
import { findOfLatestHunt } from "./latest-find.js";
import type { Repeats } from "../record/repeats.js";
import "../../system/extension.js";

const confirmed: Repeats = {
  turns: 1,
  is_confirmed: true,
  is_reproduced: true,
  clean_trials: 0,
  measured: { failures: 5, trials: 5, clusters: 5 },
  rate: "5 of 5 trials",
  steps: [],
  latest: null,
  other_failures: [],
};

/** Returns a results folder whose latest hunt has one failed run for each class, and has confirmed those with these indices. */
function resultsWith(classes: readonly string[], confirmedRuns: readonly number[] = []): string {
  const resultsFolder = newResultsFolder();
  const record = newRecord(resultsFolder, huntWork(null, { words: { on: "local" } }));

  for (const [run, name] of classes.entries()) {
    const directory = join(record.folder.directory, `run-${run + 1}`, "stamp");
    mkdirSync(directory, { recursive: true });
    const violations = [{ class: name, checker: "c", fingerprint: `${name}/c`, message: "why" }];
    record.ended(run, resultOf(1, { violations, directory, find: failureKeyOf({ violations }) }), true);
  }
  for (const run of confirmedRuns) record.repeated(run, confirmed);
  return resultsFolder;
}

test("the only find of the latest hunt is taken, however many runs have shown it", () => {
  expect(findOfLatestHunt(resultsWith(["lost write", "lost write"])).run).toMatch(/run-1\/stamp$/);
});

test("the only confirmed one of several finds is taken, and the others are counted", () => {
  const { run, otherCount } = findOfLatestHunt(resultsWith(["lost write", "crash"], [1]));

  expect(run).toMatch(/run-2\/stamp$/);
  expect(otherCount).toBe(1);
});

test("Minos does not choose among several confirmed finds", () => {
  expect(() => findOfLatestHunt(resultsWith(["lost write", "crash"], [0, 1]))).toThrow("has 2 confirmed finds");
});

test("of several finds without a confirmed one, the most frequent is to be shrunk first", () => {
  expect(() => findOfLatestHunt(resultsWith(["crash", "lost write", "lost write"]))).toThrow(
    expect.objectContaining({ hint: expect.stringMatching(/first: minos shrink \S+run-2\/stamp$/) as unknown }),
  );
});

test("without a find, or without a hunt, the user has to name a run", () => {
  expect(() => findOfLatestHunt(resultsWith([]))).toThrow("has no new find");
  expect(() => findOfLatestHunt(newResultsFolder())).toThrow("holds no hunt");
});
