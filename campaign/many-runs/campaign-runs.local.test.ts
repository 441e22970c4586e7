// Tests how a resumed campaign handles unfinished and crashed runs. A stub replaces `minos`: its
// `run` writes the files that the test needs, and its `check` and `clean` answer like the real
// ones.
import { mkdtempSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { campaignOf } from "./campaign-file.js";
import { CampaignRecord, headerOf } from "./campaign-record.js";
import { fixedParallel } from "../batch/parallel.js";
import { performCampaign, runNameOf } from "./campaign-runs.js";
import type { RunDocument } from "./runs.js";

/** Each call adds a line to `calls`. A history that contains `bad` is a violation. */
const program = `
const fs = require("node:fs"), path = require("node:path");
const [word, ...rest] = process.argv.slice(2);
fs.appendFileSync(path.join(__dirname, "calls"), word + (word === "run" ? " " + rest[rest.indexOf("--name") + 1] : "") + "\\n");
const say = (document, code) => { console.log(JSON.stringify(document)); process.exitCode = code; };
if (word === "clean") say({ removed: [], kept: [], failed: [] }, 0);
else if (word === "run") say({ valid: true, seed: 1, title: process.title, arguments: process.execArgv }, 0);
else {
  const bad = fs.readFileSync(path.join(rest[0], "history.jsonl"), "utf8").includes("bad");
  say({ files: [{ valid: !bad, summary: bad ? "stale read" : "fine" }] }, bad ? 1 : 0);
}
`;

/** A dead process: real pids are never this high. */
const gonePid = 2 ** 30;
const crash = { exitCode: 255, document: null, durationMs: 5, stderrTail: "killed" } as const;

interface Campaign {
  readonly record: CampaignRecord;
  leave(place: number, file: string, text: string): void;
  /** `timeMs` is a time limit that expires before all runs are done. */
  perform(timeMs?: number | null): Promise<readonly string[]>;
  calls(): readonly string[];
}

function campaignWith(runs: number): Campaign {
  const folder = mkdtempSync(join(tmpdir(), "minos-campaign-"));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const file = join(folder, "minos.cjs");
  writeFileSync(file, program);
  const header = headerOf(campaignOf({ matrix: { seeds: `1..${runs}` } }), {
    parallel: 1,
    shard: null,
    flags: [],
    words: {},
    build: null,
  });
  const record = CampaignRecord.create(folder, header, new Date(0));
  onTestFinished(() => record.close());
  return {
    record,
    leave(place, name, text) {
      const directory = join(record.directory, runNameOf(place), "20260101T000000.000Z");
      mkdirSync(directory, { recursive: true });
      writeFileSync(join(directory, name), text);
    },
    async perform(timeMs = null) {
      const notes: string[] = [];
      const note = (text: string): void => void notes.push(text);
      const signal = new AbortController().signal;
      const common = { record, program: file, signal, note, onResult: () => undefined };
      const stopped = await performCampaign({ ...common, parallel: fixedParallel(1), timeMs });
      expect(stopped).toBe(timeMs === null ? null : "the time is up");
      return notes;
    },
    calls: () => readFileSync(join(folder, "calls"), "utf8").trimEnd().split("\n"),
  };
}

const endOf = ({ record }: Campaign, place: number): readonly unknown[] => {
  const { last, final, attempts } = record.state(place);
  return [last?.exitCode, final, attempts];
};

test("a new campaign starts each run once and does not look for leftovers", async () => {
  const campaign = campaignWith(2);
  expect(await campaign.perform()).toEqual([]);
  expect(campaign.calls()).toEqual(["run run-0001", "run run-0002"]);
});

test("a run that was killed after it recorded a violation is a violation, and is not made again", async () => {
  const campaign = campaignWith(3);
  for (const place of [0, 1, 2]) campaign.record.started(place, gonePid);
  const verdict: RunDocument = { valid: false, summary: "lost write" };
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
  expect(campaign.calls()).toEqual(["clean", "check", "check", "run run-0003"]);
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
  campaign.record.ended(0, { ...crash, exitCode: 0, document: { valid: true } }, false);
  await campaign.perform();
  expect(campaign.calls()).toEqual(["clean"]);
});

test("runs are made by the same node and loader as the campaign", async () => {
  const before = process.execArgv;
  onTestFinished(() => void (process.execArgv = before));
  process.execArgv = ["--inspect=0", "--title=as the parent"];
  const campaign = campaignWith(1);
  await campaign.perform();
  expect(campaign.record.state(0).last?.document).toMatchObject({
    title: "as the parent",
    arguments: ["--title=as the parent"],
  });
});

test("the time limit covers all sessions together", async () => {
  const campaign = campaignWith(2);
  const hourMs = 3_600_000;
  const now = vi.spyOn(Date.prototype, "toISOString");
  // An earlier session that took an hour.
  now.mockReturnValueOnce("2026-01-01T00:00:00.000Z").mockReturnValueOnce("2026-01-01T01:00:00.000Z");
  campaign.record.beginSession(new Date(0));
  campaign.record.started(0, gonePid);
  now.mockRestore();
  expect(campaign.record.spentMs(new Date("2026-01-01T01:00:00.000Z"))).toBe(hourMs);
  await campaign.perform(hourMs);
  expect(campaign.calls()).toEqual(["clean"]);
  expect(campaign.record.spentMs(new Date())).toBeLessThan(2 * hourMs);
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
