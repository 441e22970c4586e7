// Shows how runs with known bugs count in a campaign and in a hunt.
import { expect, test } from "vitest";
import { junitOf } from "../results/files.js";
import { resultsOfSummary } from "../results/of-runs.js";
import { campaignWork, huntWork, newRecord, newResultsFolder, resultOf } from "../testing/records.js";
import type { Header } from "../record/header.js";
import { maxListed } from "../record/large-campaign.js";
import { openRuns } from "./resume.js";
import { summaryPage } from "../views/summary-page.js";
import { confidenceLines, describeSummary } from "../views/summary-text.js";
import { summarise, summaryOfFolders } from "./summary.js";

const crash = { class: "crash", checker: "crash", fingerprint: "crash/crash/exited", message: "" };
const listed = (isAccepted: boolean) => ({
  ...crash,
  known: { title: "gap", link: "https://example.org/7", isAccepted },
});
const results = {
  valid: resultOf(0),
  known: resultOf(1, { violations: [listed(true)] }),
  labelled: resultOf(1, { violations: [listed(false)] }),
  mixed: resultOf(1, { violations: [listed(true), crash] }),
  failed: resultOf(255, { violations: [listed(true)] }),
};

function recordOf(names: readonly (keyof typeof results)[], work: Header["work"]) {
  const record = newRecord(newResultsFolder(), work, null);
  for (const [run, name] of names.entries()) record.ended(run, results[name], true);
  return record;
}

test.each([
  [["valid", "known", "valid", "known"], 0],
  [["known", "known", "valid", "known"], 2],
  [["known", "known", "known", "known"], 2],
  [["valid", "labelled", "valid", "valid"], 1],
  [["valid", "known", "valid", "mixed"], 1],
  [["valid", "failed", "valid", "mixed"], 1],
] as const)("the runs %j end with %i, also when they are read again", (names, exitCode) => {
  for (const work of [campaignWork(4), huntWork(4)]) {
    const record = recordOf(names, work);
    const summaries = [summarise(record.tally, null), summaryOfFolders([record.folder])];
    expect(summaries.map((one) => one.exit_code)).toEqual([exitCode, exitCode]);
  }
});

test("a summary counts known bugs apart, gives no bound, and advises if they are most runs", () => {
  const summary = summarise(recordOf(["known", "known", "valid"], campaignWork(3)).tally, null);
  expect([describeSummary(summary), ...confidenceLines(summary)]).toEqual([
    "3 runs: 1 valid, 2 known",
    "known    2 runs: gap (https://example.org/7)",
    "unknown  2 of 3 runs are unknown or inconclusive, or end in a known bug (fix it, or leave out its faults with --nemesis), so this campaign proves too little",
  ]);
  expect(summary.violation_rate_below).toBeNull();
  expect(junitOf("campaign", resultsOfSummary(summary, null))).toContain('failures="0" errors="1" skipped="2"');
});

test("a hunt goes on after a known bug, and ends at another", () => {
  const hasMore = (last: "known" | "mixed") =>
    openRuns(recordOf([last], huntWork(4, { keep_going: false }))).next().done !== true;
  expect([hasMore("known"), hasMore("mixed")]).toEqual([true, false]);
});

test("known bugs hide no other violation: neither of the same run, nor after thousands of them", () => {
  const { tally } = recordOf([], huntWork(3 * maxListed));
  for (let run = 0; run <= 2 * maxListed; run++) tally.ended(run, results.known, true);
  for (const run of [0, 2500]) tally.ended(run, results.mixed, true);
  tally.ended(0, results.known, true);
  expect([tally.counts[1] - tally.accepted, tally.listed().includes(2500)]).toEqual([2, true]);
});

test("a campaign that passes with a known bug is not headed as valid", () => {
  const summary = summarise(recordOf(["valid", "known"], campaignWork(2)).tally, null);
  expect(resultsOfSummary(summary, null).lines[0]).toMatch(/^ONLY KNOWN BUGS {2}2 runs/);
  expect(summaryPage(summary, ".")).toContain("<title>Only known bugs");
});
