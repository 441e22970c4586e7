// The terminal, the page and the tools of CI show the same summary. The results of the runs are made up.
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import "../../extensions/install.js";
import type { RunSummary } from "../batch/run-summary.js";
import type { BatchRecord } from "../record/record.js";
import { interrupted, timeIsUp } from "../record/state.js";
import { junitOf } from "../results/files.js";
import { resultsOfSummary } from "../results/of-runs.js";
import { summarise } from "../summary/summary.js";
import {
  campaignWork,
  huntWork,
  newRecord,
  newResultsFolder,
  reopened,
  resultOf,
  unknownFor,
} from "../testing/records.js";
import { shortSummary } from "./short-summary.js";
import { plainLine } from "./summary-line.js";
import { summaryPage } from "./summary-page.js";

/** A run with a violation for each of these fingerprints, which begin with their class. */
function violated(...fingerprints: readonly string[]): RunSummary {
  const violations = fingerprints.map((fingerprint) => {
    const [name = ""] = fingerprint.split("/");
    return { class: name, checker: "register", fingerprint, message: `It had a ${name}.` };
  });
  return resultOf(1, { violations });
}

/** The views of what a later reader finds in the folder. */
function viewsOf(record: BatchRecord) {
  const summary = summarise(reopened(record).tally);
  return {
    summary,
    terminal: shortSummary(summary).flat().map(plainLine).join("\n"),
    page: summaryPage(summary, record.folder.directory),
    junit: junitOf("campaign", resultsOfSummary(summary, null)),
  };
}

test("a campaign that its budget has ended counts only the runs that it has made, and says how to go on", () => {
  const record = newRecord(newResultsFolder(), campaignWork(8));
  for (const run of [0, 1]) record.ended(run, violated("stale read"), true);
  record.entered({ phase: "ended", stopped: timeIsUp });

  const { summary, terminal, page, junit } = viewsOf(record);

  expect(page).toMatch(/It showed in 2 of 2 runs.*violation in 2 of 2, 6 not run/);
  expect(summary.resume).toBe(`minos campaign --resume ${record.folder.directory}`);
  for (const view of [terminal, page, junit]) {
    expect(view).toContain("the budget ran out after 2 of 8 runs");
    expect(view).toContain(`campaign --resume ${record.folder.directory}`);
  }
});

test.for([
  ["a simulated hunt", huntWork(null)],
  ["a campaign", campaignWork(4)],
] as const)("each view of %s has the same finds", ([, work]) => {
  const record = newRecord(newResultsFolder(), work);
  const results = [
    violated("stale read/k1"),
    violated("stale read/k2", "lost write"),
    violated("lost write", "stale read/k1"),
    violated("stale read/k2"),
  ];
  results.forEach((result, run) => record.ended(run, result, true));

  const { summary, terminal, page, junit } = viewsOf(record);

  expect(summary.finds).toMatchObject([
    { classes: ["stale read"], runs: [1, 2, 4], other_classes: ["lost write"] },
    { classes: ["lost write"], runs: [3], other_classes: ["stale read"] },
  ]);
  expect(page).toMatch(/<h2>2 finds<.*<h3>stale read<.*in 3 of 4 runs.*<h3>lost write<.*in 1 of 4 runs/);
  expect(page).toMatch(/What was not reached.*No run was valid/);
  for (const view of [terminal, junit])
    expect(
      view
        .match(/found +[a-z ]+ in [^(]*/g)
        ?.slice(0, 3)
        .map((line) => line.replace(/found +/, "").trim()),
    ).toEqual(["stale read in 3 runs, first in run 1", "lost write in run 3"]);
});

test.for([
  ["local", "shrink"],
  ["simulation", "trace"],
] as const)(
  "the page of a campaign on %s names its set-up and its date, and offers `minos %s` for a find",
  ([on, command]) => {
    const record = newRecord(newResultsFolder(), campaignWork(1));
    const directory = join(record.folder.directory, "run-0001", "then");
    mkdirSync(directory, { recursive: true });
    writeFileSync(join(directory, "plan.json"), JSON.stringify({ on }));
    record.isSetUp({ backends: [on], workload: "register", nemesis: "standard" });
    record.ended(0, { ...violated("stale read"), directory }, true);

    const { page } = viewsOf(record);

    expect(page).toMatch(
      new RegExp(`in the included store</strong>.*Backend: ${on} · Began <time datetime="${record.header.began}`),
    );
    expect(page).toMatch(new RegExp(`Next, run</strong> <code>[^<]* ${command} ${directory}<`));
    expect(page).toMatch(/<th scope="col">standard<.*<th scope="row">register</);
  },
);

test("each view of a simulated hunt tells the shrunk run, and the page also says what was not reached", () => {
  const results = newResultsFolder();
  const record = newRecord(results, huntWork(null, { keep_going: false }));
  record.ended(0, violated("stale read"), true);
  const sizes = { found: { faults: 12, operations: 273 }, shrunk: { faults: 1, operations: 3 } };
  record.kept(0, {
    directory: join(record.folder.directory, "hunt", "then"),
    replay: { file: join(results, "hunt", "seed-10.replay.json"), summary: "The small run.", ...sizes },
    shrinking: { end: "done", tried: 40, elapsed_ms: 2_000 },
    steps: ["Minos paused n1."],
  });

  const { terminal, page, junit } = viewsOf(record);

  for (const view of [terminal, page, junit]) {
    expect(view).toMatch(/Minos paused n1\.[^]*The small run\.[^]*Shrunk from 12 faults and 273 operations to 1 and 3/);
    expect(view).toContain("hunt/then/report.html");
    expect(view).not.toContain("It had a stale read");
  }
  expect(page).toMatch(/href="hunt\/then\/report.html">Open the report.*ci add \S*seed-10.replay.json/);
  expect(page).toMatch(/What was not reached.*--keep-going/);
});

test("no view blames the machine for an interrupted run", () => {
  const record = newRecord(newResultsFolder(), campaignWork(2));
  record.ended(0, unknownFor("interrupted", { interrupted: true }), false);
  record.entered({ phase: "ended", stopped: interrupted });

  const { terminal, page, junit } = viewsOf(record);

  for (const view of [terminal, page, junit]) {
    expect(view).toContain("1 run: 1 interrupted, 1 not run");
    expect(view).not.toMatch(/calmer machine|find out what ended/);
  }
});
