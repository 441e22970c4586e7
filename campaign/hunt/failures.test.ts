// How a hunt on real nodes groups its violations, and what it makes of runs without a verdict. The results are made up.
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { EndedAtBoot } from "../../cluster/index.js";
import type { RunSummary } from "../batch/run-summary.js";
import { campaignRunner } from "../many-runs/campaign-runs.js";
import { performSession } from "../course/session.js";
import { timeIsUp } from "../record/state.js";
import { summarise } from "../summary/summary.js";
import { Tally } from "../record/tally.js";
import { resultsOfSummary } from "../results/of-runs.js";
import { huntWork, newRecord, newResultsFolder, resultOf } from "../testing/records.js";
import { failureKeyOf } from "../summary/failure-key.js";

const work = huntWork(null, { words: { on: "local" }, load_words: ["--on", "local"] });

function violation(name: string, logLine = ""): RunSummary {
  const violations = [{ class: name, checker: "c", fingerprint: `${name}/c`, message: "why", logLine }];
  return resultOf(1, { violations, directory: "/runs/one", find: failureKeyOf({ violations }) });
}

test("a find has one kind of symptom, and crashes are told apart by their last words", () => {
  const crashes = ["gap at 0x1f", "cannot read the log", "gap at 0x2a"].map((line) => violation("crash", line));

  const { finds } = summarise(tallyOf([violation("lost write"), ...crashes, violation("stale read")]), null);

  expect(finds.map(({ classes, runs }) => `${classes.join(", ")}: ${runs.join(", ")}`)).toEqual([
    "lost write: 1",
    "crash: 2, 4",
    "crash: 3",
    "stale read: 5",
  ]);
});

test("a known bug is a find of its own, and hides no other violation of its run", () => {
  const [crash = [], loss = []] = ["crash", "lost write"].map((name) => violation(name).violations);
  const known = loss.map((violation) => ({
    ...violation,
    known: { title: "a gap", link: "https://x", isAccepted: true },
  }));
  const finds = [known, loss, crash, [...known, ...crash]].map((violations) => failureKeyOf({ violations }));
  expect(finds.map((find) => finds.indexOf(find))).toEqual([0, 1, 2, 2]);
});

test("a violation that the system documents is a find of its own, and hides no other", () => {
  const { violations: loss = [] } = violation("lost write");
  const documented = loss.map((violation) => ({
    ...violation,
    documented: { message: "It syncs later.", source: "https://x" },
  }));
  const finds = [documented, loss, [...documented, ...loss]].map((violations) => failureKeyOf({ violations }));
  expect(finds).toEqual(["It syncs later.", expect.stringContaining("lost write"), finds[1]]);
});

test("a hunt goes on after a node has failed to boot, but not after three in a row", async () => {
  const record = newRecord(newResultsFolder(), work);
  const requestOf = (): never => {
    throw new EndedAtBoot("n1 ended while it booted");
  };
  const session = { record, runner: { requestOf, isFinal: () => true }, workers: 2, untilMs: Infinity };
  const stopped = await performSession(session, { signal: new AbortController().signal });
  expect([stopped, summarise(record.tally, stopped).exit_code]).toEqual(["3 runs in a row came to no verdict", 2]);
});

test("a documented violation is not counted to the known bug beside it", () => {
  const { violations: loss = [] } = violation("lost write");
  const known = loss.map((violation) => ({
    ...violation,
    known: { title: "a gap", link: "https://x", isAccepted: true },
  }));
  const documented = loss.map((violation) => ({
    ...violation,
    documented: { message: "It syncs later.", source: "https://x" },
  }));
  expect(failureKeyOf({ violations: [...known, ...documented] })).toBe("It syncs later.");
});

function tallyOf(results: readonly RunSummary[]): Tally {
  const tally = new Tally(newRecord(newResultsFolder(), work).header, null);
  for (const [run, result] of results.entries()) tally.ended(run, result, true);
  return tally;
}

test.each([true, false])("a known bug gets a command to shrink it only if it is not accepted: %s", (isAccepted) => {
  const result = violation("crash");
  const known = { title: "a gap", link: "https://x", isAccepted };
  const violations = (result.violations ?? []).map((violation) => ({ ...violation, known }));
  const { finds } = summarise(tallyOf([{ ...result, violations }]), null);
  expect(finds.map(({ shrink }) => shrink === undefined)).toEqual([isAccepted]);
});

test("a run that a resume has drawn anew is listed with the options of the attempt that has ended", () => {
  const record = newRecord(newResultsFolder(), work);
  const cell = record.tally.cellOf(0);
  record.drew(0, { ...cell, nemesis: "churn" });
  record.ended(0, resultOf(2), false);

  record.drew(0, { ...cell, nemesis: "restarts" });

  expect(summarise(record.tally, null).results.map(({ nemesis }) => nemesis)).toEqual(["churn"]);
});

test("a violation that a resume has recovered joins the runs with the same failure", async () => {
  const record = newRecord(newResultsFolder(), work);
  record.ended(0, violation("crash", "the log has a gap"), true);
  record.drew(1, record.tally.cellOf(1));
  const folder = join(record.folder.directory, "run-0002", "20260101T000000.000Z");
  mkdirSync(folder, { recursive: true });
  const { violations } = violation("crash", "the log has a gap");
  writeFileSync(join(folder, "verdict.json"), JSON.stringify({ valid: false, violations }));
  // A resume asks this program to clean the machine, so it must not be Minos.
  const executable = join(record.folder.directory, "nothing.cjs");
  writeFileSync(executable, "");
  await campaignRunner({ plans: [], words: {} }, { record, executable, note: () => undefined }).cleanUp?.();
  expect(summarise(record.tally, null).finds.map(({ runs }) => runs)).toEqual([[1, 2]]);
});

test.each([
  ["system", timeIsUp, 0],
  ["system", "3 runs in a row came to no verdict", 2],
  ["killed", timeIsUp, 2],
  ["module", timeIsUp, 2],
] as const)("two valid runs and an error of the kind %s, until %s, end with %i", (code, stopped, exitCode) => {
  const failed = resultOf(2, { error: { code, message: "n1 was not ready" } });
  const summary = summarise(tallyOf([resultOf(0), failed, resultOf(0)]), stopped);
  const hasFailedCase = resultsOfSummary(summary, null).cases.some(({ state }) => state === "failed");
  expect([summary.exit_code, hasFailedCase]).toEqual([exitCode, exitCode !== 0]);
});

test.each([
  ["no documentation", {}],
  ["a documented loss", { documented: { message: "It replicates later.", source: "https://x" } }],
])("with %s, split brains are one find, and a plain loss is another", (_, annotations) => {
  const splitBrain = {
    leaders: [
      { node: "n1", writes: 9 },
      { node: "n2", writes: 9 },
    ],
    fromNs: 1e9,
    toNs: 2e9,
  } as const;
  const runOf = (name: string, more = {}): RunSummary => {
    const result = violation(name);
    const violations = (result.violations ?? []).map((seen) => ({ ...seen, ...annotations, ...more }));
    return { ...result, violations, find: failureKeyOf({ violations }) };
  };

  const runs = [runOf("lost write", { splitBrain }), runOf("lost write"), runOf("stale read", { splitBrain })];

  expect(summarise(tallyOf(runs), null).finds).toMatchObject([{ runs: [1, 3], split_brain: true }, { runs: [2] }]);
});
