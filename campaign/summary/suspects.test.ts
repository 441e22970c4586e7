// Shows how runs that are unknown for a reason in the system count in a hunt and in a campaign.
import { expect, test } from "vitest";
import { unknownReason, type Cause } from "../../checker/index.js";
import { isOnlySmall, type RunSummary } from "../batch/run-summary.js";
import { junitOf } from "../results/files.js";
import { jobSummaryOf } from "../results/github.js";
import { resultsOfSummary } from "../results/of-runs.js";
import { campaignWork, huntWork, newRecord, newResultsFolder, reopened, resultOf } from "../testing/records.js";
import { runsOf, type Header } from "../record/header.js";
import { maxListed } from "../record/large-campaign.js";
import type { Shard } from "../record/shards.js";
import { shortSummary } from "../views/short-summary.js";
import { plainLine } from "../views/summary-line.js";
import { summaryPage } from "../views/summary-page.js";
import { confidenceLines, describeSummary, headingOf } from "../views/summary-text.js";
import { summarise, summaryOfFolders } from "./summary.js";

function unknownBy(cause: Cause, isAccepted?: boolean): RunSummary {
  const known = isAccepted === undefined ? undefined : { title: "hang", link: "https://example.org/7", isAccepted };
  return resultOf(2, { unknown: [{ ...unknownReason(cause, "why"), ...(known && { known }) }] });
}

const results = {
  valid: resultOf(0),
  violation: resultOf(1),
  starved: unknownBy("nodes-starved"),
  small: unknownBy("too-short"),
  stuck: unknownBy("not-settled"),
  hung: unknownBy("fault-not-ended"),
  labelled: unknownBy("not-settled", false),
  accepted: unknownBy("not-settled", true),
};
type Names = readonly (keyof typeof results)[];

function recordOf(names: Names, work: Header["work"] = huntWork(names.length), shard: Shard | null = null) {
  const record = newRecord(newResultsFolder(), work, shard);
  for (const run of runsOf(record.header, shard)) record.ended(run, results[names[run] ?? "valid"], true);
  record.close();
  return record;
}

test.each<[Names, number, number]>([
  [["valid", "valid", "valid", "stuck"], 2, 2],
  [["valid", "valid", "valid", "labelled"], 2, 2],
  [["valid", "valid", "valid", "accepted"], 0, 0],
  [["valid", "valid", "accepted", "hung"], 2, 2],
  [["valid", "accepted", "accepted", "accepted"], 2, 2],
  [["valid", "valid", "starved", "small"], 0, 2],
  [["valid", "starved", "starved", "starved"], 2, 2],
  [["valid", "valid", "accepted", "violation"], 1, 1],
])("the runs %j end a hunt with %i, and a campaign with %i, also when resumed or merged", (names, ...exitCodes) => {
  for (const [index, work] of [huntWork(4), campaignWork(4)].entries()) {
    const record = recordOf(names, work);
    const shards = [1, 2].map((shard) => recordOf(names, work, { index: shard, of: 2 }).folder);
    const summaries = [
      summarise(record.tally, null),
      summarise(reopened(record).tally, null),
      summaryOfFolders(shards),
    ];
    for (const summary of summaries) expect(summary.exit_code).toBe(exitCodes[index]);
  }
});

test("a hunt groups its suspects by cause, says how to repeat them, and gives no bound", () => {
  const summary = summarise(
    recordOf(["valid", "stuck", "hung", "stuck", "starved", "valid", "valid", "valid"]).tally,
    null,
  );
  expect(describeSummary(summary)).toBe("8 runs: 4 valid, 3 suspect, 1 unknown (1 starved)");
  expect(
    shortSummary(summary)
      .flat()
      .filter(({ label }) => label !== "advice")
      .map(plainLine),
  ).toEqual([
    "suspect  not-settled in 2 runs, first in run 2",
    "story    why",
    "suspect  fault-not-ended in run 3",
    "story    why",
    "result   unknown after 8 runs: 4 valid, 3 suspect, 1 unknown (1 starved)",
    "unknown  the system may have a bug in 3 runs, so this hunt does not pass",
    "         Fix it, or accept it with `causes` in a list of known bugs (docs/hunt.md#known-bugs).",
    "system   the included store",
    expect.stringMatching(/^tried {4}8 simulated runs/),
    "next     minos hunt --seed 11 --runs 1 --set bug=M31",
    "         minos hunt --seed 12 --runs 1 --set bug=M31",
  ]);
  expect(summary.violation_rate_below).toBeNull();
});

test("the page, JUnit and the job summary of a hunt show its suspects, and not its starved runs", () => {
  const summary = summarise(recordOf(["valid", "stuck", "starved", "accepted", "valid", "valid"]).tally, null);
  const ofHunt = resultsOfSummary(summary, null);
  expect(ofHunt.cases.map(({ state, label }) => `${state}: ${label}`)).toEqual([
    "unknown: unknown",
    "unknown: not-settled",
    "skipped: known bug",
  ]);
  expect(junitOf("hunt", ofHunt)).toContain('<error type="not-settled"');
  expect(jobSummaryOf("hunt", ofHunt)).toMatch(/suspect {2}not-settled in run 2.*the system may have a bug, although/s);
  expect(summaryPage(summary, ".")).toMatch(/Look at the system.*Run 2.*calmer machine.*Run 3/);
});

test("a hunt that passes with accepted suspects is not headed as valid", () => {
  const summary = summarise(recordOf(["valid", "accepted"]).tally, null);
  expect([headingOf(summary), describeSummary(summary), ...confidenceLines(summary)]).toEqual([
    "Only known bugs",
    "2 runs: 1 valid, 1 known",
    "known    1 run: hang (https://example.org/7)",
  ]);
});

test("neither thousands of other unknown runs nor a later result of its own run hide a suspect", () => {
  const { tally } = newRecord(newResultsFolder(), huntWork(3 * maxListed));
  for (let run = 0; run <= 2 * maxListed; run++) tally.ended(run, results.small, true);
  for (const result of [results.valid, results.stuck, results.valid]) tally.ended(2500, result, true);
  expect(summarise(tally, null).suspects).toMatchObject({ runs: 1, groups: [{ runs: [2501] }] });
});

test("a suspect does not pass for a small run, although both have the code vacuous", () => {
  expect([isOnlySmall(unknownBy("keys-untouched")), isOnlySmall(results.hung)]).toEqual([true, false]);
});
