// The page of `minos ci` says what the terminal, JUnit and the document of --json say.
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { junitOf } from "../../results/files.js";
import { newResultsFolder } from "../../testing/records.js";
import type { Check, Outcome } from "./check.js";
import { CiPageFile } from "./ci-page.js";
import { ciLines, resultsOfCi } from "./ci-report.js";
import { summariseCi, type CiResult } from "./ci-summary.js";

const violated: Outcome = {
  kind: "violated",
  violation: { class: "stale read", fingerprint: "stale read", message: "n2 returned <b>7</b>." },
};
const passed: Outcome = { kind: "passed", why: "6 clean trials" };

function resultOf(folder: string, name: string, outcome: Outcome, part: Check["part"] = "regressions"): CiResult {
  const file = part === "regressions" ? `regressions/${name}/regression.json` : null;
  const check = { part, name, title: `the bug ${name}`, file, needMs: 1, perform: async () => outcome };
  const reportFile = join(folder, name, "report.html");
  mkdirSync(join(folder, name), { recursive: true });
  writeFileSync(reportFile, "");
  return { check, outcome, tookMs: 1, replayFile: null, reportFile };
}

function pageIn(folder: string) {
  const file = new CiPageFile(folder);
  return { file, text: () => readFileSync(file.path, "utf8") };
}

test("each view names the report of each check that has failed, and the page has all of them", () => {
  const folder = newResultsFolder();
  const summary = summariseCi([
    resultOf(folder, "fine", passed),
    resultOf(folder, "seeds", violated, "fixed seeds"),
    resultOf(folder, "broken", violated),
    resultOf(folder, "unsure", { kind: "suspect", why: "n1 did not recover" }),
  ]);
  const { file, text } = pageIn(folder);
  file.finish(summary);
  const lines = ciLines(summary, file.path);
  const junit = junitOf("ci", resultsOfCi(summary));

  for (const name of ["seeds", "broken", "unsure"]) {
    expect(lines.join("\n")).toContain(`${name}/report.html`);
    expect(junit).toContain(`${name}/report.html`);
    expect(text()).toContain(`<a class="open" href="../${name}/report.html">`);
  }
  expect(lines[0]).toBe("VIOLATION  stale read in broken: the bug broken");
  expect(text()).toContain("<h1>Violation</h1><p>stale read in broken: the bug broken</p>");
  expect(text()).toMatch(/<strong>fine<\/strong>.*?passed.*?6 clean trials.*?href="\.\.\/fine\/report\.html"/);
  expect(text()).toMatch(/ci --only broken<\/code>/);
  expect(text()).not.toContain("<b>7</b>");
});

test("the page of an earlier pass is gone once the next command has begun", () => {
  const folder = newResultsFolder();
  const first = resultOf(folder, "first", passed);
  const second = resultOf(folder, "second", passed);
  const { file, text } = pageIn(folder);
  file.finish(summariseCi([first, second]));
  expect(text()).toContain("<h1>Passed</h1>");

  file.follow([first.check, second.check], () => summariseCi([first]));
  file.stop();

  expect(text()).toContain("<h1>Under way</h1><p>1 of 2 checks ended</p>");
  expect(text()).toContain("Checking second");
});
