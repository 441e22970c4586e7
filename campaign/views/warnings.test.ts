// Shows which warnings of its runs the result of a hunt or a campaign repeats.
import { expect, test } from "vitest";
import { sizeNames, type Sizes } from "../../run/index.js";
import type { RunSummary } from "../batch/run-summary.js";
import { campaignWork, huntWork, newRecord, newResultsFolder, reopened, resultOf } from "../testing/records.js";
import { runsOf, type Header } from "../record/header.js";
import { shortSummary } from "./short-summary.js";
import { confidenceLines } from "./summary-text.js";
import { summarise, summaryOfFolders, type Summary } from "../summary/summary.js";
import type { Shard } from "../record/shards.js";

const sizes = Object.fromEntries(sizeNames.map((name) => [name, 100])) as Sizes;
const warned = (code: 0 | 1, ofSetup: readonly string[], others: readonly string[] = []): RunSummary =>
  resultOf(code, { sizes, warnings: [...ofSetup, ...others], setup_warnings: ofSetup });

function recordOf(runs: readonly RunSummary[], work: Header["work"], shard: Shard | null = null) {
  const record = newRecord(newResultsFolder(), work, shard);
  for (const run of runsOf(record.header, shard)) record.ended(run, runs[run] ?? resultOf(0), true);
  record.close();
  return record;
}

const printedWarnings = (summary: Summary): readonly string[] =>
  shortSummary(summary)
    .flat()
    .flatMap(({ label, text }) => (label === "warning" ? text : []));

test.each([0, 1] as const)(
  "a hunt and a campaign with the exit code %i print each warning about the set-up once, also when resumed or merged",
  (code) => {
    const runs = [warned(0, ["mail"]), warned(0, ["mail", "sms"]), warned(0, ["mail"]), warned(code, [])];

    for (const work of [huntWork(4), campaignWork(4)]) {
      const record = recordOf(runs, work);
      const shards = [1, 2].map((index) => recordOf(runs, work, { index, of: 2 }).folder);
      const merged = summaryOfFolders(shards);

      for (const summary of [summarise(record.tally, null), summarise(reopened(record).tally, null), merged])
        expect(printedWarnings(summary)).toEqual(["mail", "sms"]);
      expect(confidenceLines(merged).filter((line) => line.startsWith("warning"))).toHaveLength(2);
    }
  },
);

test.each([
  [0, ["common"]],
  [1, []],
] as const)("of the other warnings, a hunt with the exit code %i prints %j", (code, expected) => {
  const runs = [warned(0, [], ["common", "rare"]), warned(0, [], ["common"]), warned(0, []), warned(code, [])];

  expect(printedWarnings(summarise(recordOf(runs, huntWork(4)).tally, null))).toEqual(expected);
});
