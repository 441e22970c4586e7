// A run is cut off in whatever state its process is. A script stands for `minos`, so no node starts.
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { kindOfRun } from "../batch/account.js";
import { campaignRunner } from "../many-runs/campaign-runs.js";
import { runNameOf } from "../record/header.js";
import { performSession, type Runner } from "../course/session.js";
import { campaignWork, newRecord, newResultsFolder } from "../testing/records.js";

/** Its `run` hangs, and ignores signals. Its `check` finds a violation in a history that says "bad". */
const program = `
const [command, folder] = process.argv.slice(2);
if (command === "run") {
  process.on("SIGINT", () => undefined);
  setInterval(() => undefined, 1000);
} else if (command === "check") {
  const isBad = require("node:fs").readFileSync(folder + "/history.jsonl", "utf8") === "bad";
  console.log(JSON.stringify({ results: [{ valid: !isBad, summary: "checked" }] }));
  process.exitCode = Number(isBad);
}`;

test.for([
  ["the violation in the history of a run that hangs is kept", "bad", "violation"],
  ["a run that hangs is not clean, even if its history so far is valid", "fine", "unjudged"],
  ["a run that hangs before it has a history is not clean", null, "unjudged"],
] as const)("%s", async ([, history, kind]) => {
  const folder = newResultsFolder();
  const executable = join(folder, "minos.cjs");
  writeFileSync(executable, program);
  const work = campaignWork(1);
  const record = newRecord(folder, work);

  const ofCampaign = campaignRunner(work, { record, executable, note: () => undefined });
  const runner: Runner = {
    ...ofCampaign,
    requestOf(run) {
      const directory = join(record.folder.directory, runNameOf(record.header, run), "20260101T000000.000Z");
      mkdirSync(directory, { recursive: true });
      if (history !== null) writeFileSync(join(directory, "history.jsonl"), history);
      return { args: [], cutOff: { interruptAtMs: performance.now() + 300, killAtMs: performance.now() + 400 } };
    },
  };
  await performSession(
    { record, runner, executable, workers: 1, untilMs: Infinity },
    { signal: new AbortController().signal },
  );

  expect(kindOfRun(record.tally.state(0).last ?? { valid: true })).toBe(kind);
});
