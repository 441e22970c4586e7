// Tests how a resumed campaign handles unfinished and crashed runs. A stub replaces `minos`: its
// `run` writes the files that the test needs, and its `check` and `clean` answer like the real
// ones.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { installedSelfTest } from "../../run/index.js";
import type { BatchRecord } from "../record/record.js";
import { performSession } from "../course/session.js";
import { campaignWork, newRecord, newResultsFolder, resultOf } from "../testing/records.js";
import { campaignRunner } from "./campaign-runs.js";
import { runNameOf } from "../record/header.js";

/** Each call adds a line to `calls`. A history that contains `bad` is a violation. */
const program = `
const fs = require("node:fs"), path = require("node:path");
const [command, ...rest] = process.argv.slice(2);
if (command === "host-runs" || command === "report") process.exit(0);
fs.appendFileSync(path.join(__dirname, "calls"), command + (command === "run" ? " " + rest[rest.indexOf("--name") + 1] : rest.includes("--keep-images") ? " --keep-images" : "") + "\\n");
const say = (document, code) => { console.log(JSON.stringify(document)); process.exitCode = code; };
if (command === "clean") say({ removed: [], kept: [], failed: [] }, 0);
else if (command === "run") say({ valid: true, seed: 1, title: process.title, arguments: process.execArgv }, 0);
else {
  const bad = fs.readFileSync(path.join(rest[0], "history.jsonl"), "utf8").includes("bad");
  say({ results: [{ valid: !bad, summary: bad ? "stale read" : "fine" }] }, bad ? 1 : 0);
}
`;

/** A dead process: real pids are never this high. */
const gonePid = 2 ** 30;
const crash = resultOf(255);

interface Campaign {
  readonly record: BatchRecord;
  leave(place: number, file: string, text: string): void;
  /** `isLate`: the time limit has passed. */
  perform(isLate?: boolean): Promise<readonly string[]>;
  calls(): readonly string[];
}

function campaignWith(runs: number, canary = false): Campaign {
  const folder = newResultsFolder();
  const file = join(folder, "minos.cjs");
  writeFileSync(file, program);
  const work = campaignWork(runs, { canary });
  const record = newRecord(folder, work);
  return {
    record,
    leave(place, name, text) {
      const directory = join(record.folder.directory, runNameOf(record.header, place), "20260101T000000.000Z");
      mkdirSync(directory, { recursive: true });
      writeFileSync(join(directory, name), text);
    },
    async perform(isLate = false) {
      const notes: string[] = [];
      const runner = campaignRunner(work, { record, executable: file, note: (text) => void notes.push(text) });
      const session = { record, runner, executable: file, workers: 1, untilMs: isLate ? 0 : Infinity };
      const stopped = await performSession(session, { signal: new AbortController().signal });
      expect(stopped).toBe(isLate ? "the time is up" : null);
      return notes;
    },
    calls: () => readFileSync(join(folder, "calls"), "utf8").trimEnd().split("\n"),
  };
}

const endOf = ({ record }: Campaign, place: number): readonly unknown[] => {
  const { last, final, attempts } = record.tally.state(place);
  return [last?.exit_code, final, attempts];
};

test("a new campaign starts each run once and does not look for leftovers", async () => {
  const campaign = campaignWith(2);
  expect(await campaign.perform()).toEqual([]);
  expect(campaign.calls()).toEqual(["run run-0001", "run run-0002"]);
});

test("a run that was killed after it recorded a violation is a violation, and is not made again", async () => {
  const campaign = campaignWith(3);
  for (const place of [0, 1, 2]) campaign.record.started(place, gonePid);
  const verdict = { valid: false, summary: "lost write" };
  campaign.leave(0, "history.jsonl", "bad");
  campaign.leave(1, "verdict.json", JSON.stringify(verdict));
  campaign.leave(2, "history.jsonl", "good");
  expect(await campaign.perform()).toEqual([
    "run 1 was under way: it had recorded a violation, which stands",
    "run 2 was under way: it had recorded a violation, which stands",
    "run 3 was under way: it is made again",
  ]);
  expect([0, 1, 2].map((place) => endOf(campaign, place))).toEqual([
    [1, true, 1],
    [1, true, 1],
    [0, true, 2],
  ]);
  expect(campaign.calls()).toEqual(["clean --keep-images", "check", "check", "run run-0003"]);
});

test("a suspect that ended after its session was killed stands, and other unknown runs are made again", async () => {
  const campaign = campaignWith(2);
  for (const [place, code] of ["not-settled", "interrupted"].entries()) {
    campaign.record.started(place, gonePid);
    campaign.leave(place, "verdict.json", JSON.stringify({ valid: "unknown", unknown: [{ code, message: "why" }] }));
  }

  expect(await campaign.perform()).toEqual([
    "run 1 was under way: it had recorded a suspicion, which stands",
    "run 2 was under way: it is made again",
  ]);
  expect(campaign.record.tally.suspects).toBe(1);
});

test("the history of a crashed run is judged before the run is repeated", async () => {
  const campaign = campaignWith(2);
  for (const place of [0, 1]) {
    campaign.record.started(place, gonePid);
    campaign.record.ended(place, crash, false);
  }
  campaign.leave(0, "history.jsonl", "bad");
  await campaign.perform();
  expect([0, 1].map((place) => endOf(campaign, place))).toEqual([
    [1, true, 1],
    [0, true, 2],
  ]);
});

test("leftovers are removed even when no run was under way", async () => {
  const campaign = campaignWith(1);
  campaign.record.started(0, gonePid);
  campaign.record.ended(0, resultOf(0), true);
  await campaign.perform();
  expect(campaign.calls()).toEqual(["clean --keep-images"]);
});

test("a campaign whose session still lives is not resumed, and its run is left alone", async () => {
  const campaign = campaignWith(1);
  const { directory } = campaign.record.folder;
  // This process is the living session, and the child has the command line of its first run.
  const args = ["-e", "setInterval(() => {}, 1000)", "--", "--results", directory, "--name", "run-0001"];
  const run = spawn(process.execPath, args);
  onTestFinished(() => void run.kill("SIGKILL"));
  await once(run, "spawn");
  campaign.record.started(0, run.pid ?? gonePid);

  await expect(campaign.perform()).rejects.toThrow(`is still under way, in process ${process.pid}`);

  expect(run.signalCode).toBeNull();
});

test("runs are made by the same node and loader as the campaign", async () => {
  const before = process.execArgv;
  onTestFinished(() => {
    process.execArgv = before;
  });
  process.execArgv = ["--inspect=0", "--title=as the parent"];
  const campaign = campaignWith(1);
  await campaign.perform();
  expect(campaign.record.tally.state(0).last).toMatchObject({
    title: "as the parent",
    arguments: ["--title=as the parent"],
  });
});

test.runIf(installedSelfTest() !== undefined)("after the time limit only the canary starts", async () => {
  const campaign = campaignWith(2, true);
  campaign.record.started(0, gonePid);
  await campaign.perform(true);
  expect(campaign.calls()).toEqual(["clean --keep-images", "run canary-stale-read"]);
  await campaign.perform();
  expect([0, 1].map((place) => endOf(campaign, place))).toEqual([
    [0, true, 2],
    [0, true, 1],
  ]);
});

test("a violation survives a lost record and a damaged verdict", async () => {
  const campaign = campaignWith(3);
  for (const place of [1, 2]) campaign.record.started(place, gonePid);
  for (const place of [0, 1, 2]) campaign.leave(place, "history.jsonl", "bad");
  campaign.leave(1, "verdict.json", "");
  campaign.leave(2, "verdict.json", "{}");
  await campaign.perform();
  expect([0, 1, 2].map((place) => endOf(campaign, place)[0])).toEqual([1, 1, 1]);
});
