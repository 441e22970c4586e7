// The record, the summary and the page of a large campaign stay small, and still count every run.
import { expect, test } from "vitest";
import { campaignWork, newRecord, newResultsFolder, reopened, resultOf } from "../testing/records.js";
import { summaryPage } from "../views/summary-page.js";
import { summarise } from "../summary/summary.js";

const violated = (fingerprint: string) =>
  resultOf(1, { violations: [{ class: "stale read", checker: "c", fingerprint, message: "why" }] });

test("the summary counts all runs, and lists the first of each result and of each fingerprint", () => {
  const { tally, folder } = newRecord(newResultsFolder(), campaignWork(3_000));
  const coverage = { seen: ["pair"], possible: [] };
  for (let run = 0; run < 2_998; run++)
    tally.ended(run, run < 1_500 ? violated("usual") : resultOf(0, { coverage }), true);
  tally.ended(2_998, violated("rare"), true);
  const summary = summarise(tally, null);
  expect([summary.results.length, summary.results.at(-1)?.run]).toEqual([1_001, 2_999]);
  const combinations = [{ counts: { violation: 1_501, valid: 1_498, "not run": 1 } }];
  expect(summary).toMatchObject({ valid: false, runs: 2_999, not_run: 1, pairs: { seen: 1 }, combinations });
  const page = summaryPage(summary, folder.directory);
  expect([/1,?498<\/td>/.test(page), page.includes("Every run")]).toEqual([true, false]);
});

test.each([2, 2_001])("a campaign of %s runs lists what no valid run has tested, also when it is reopened", (runs) => {
  const record = newRecord(newResultsFolder(), campaignWork(runs));
  record.ended(0, resultOf(0, { not_tested: [{ id: "partitions" }, { id: "clock-skew" }] }), true);
  record.ended(1, resultOf(0, { not_tested: [{ id: "clock-skew" }] }), true);
  for (const { tally } of [record, reopened(record)])
    expect(summarise(tally, null).not_tested).toEqual([{ id: "clock-skew" }]);
});
