// Tests the filters, content and escaping of the pages of a results folder. test/serve.browser.nightly.test.ts
// opens them in a browser.
import { expect, test } from "vitest";
import {
  campaignsPage,
  filterRuns,
  runPage,
  runsPage,
  violationsPage,
  type ListedRun,
  type RunFilter,
} from "./results-pages.js";

const anything: RunFilter = {
  verdict: "",
  workload: "",
  nemesis: "",
  on: "",
  settings: "",
  seed: "",
  campaign: "",
  text: "",
};

function run(id: string, more: Partial<ListedRun> = {}): ListedRun {
  return {
    id,
    startedMs: Date.UTC(2026, 0, 2, 3, 4, 5),
    valid: true,
    summary: "Valid: all is well.",
    workload: "register",
    nemesis: "standard",
    on: "local",
    settings: null,
    canary: null,
    seed: 1,
    faults: 9,
    answered: 90,
    campaign: null,
    ...more,
  };
}

const runs = [
  run("a/1"),
  run("a/2", { valid: false, settings: "bug=M14", seed: 2, summary: "Violation: stale read." }),
  run("b/3", { valid: "unknown", workload: "set", on: "docker", nemesis: "links" }),
  run("b/4", { valid: null, answered: null, campaign: "campaigns/b/1", summary: "" }),
];

test.each([
  [{}, ["a/1", "a/2", "b/3", "b/4"]],
  [{ verdict: "violation" }, ["a/2"]],
  [{ verdict: "no verdict" }, ["b/4"]],
  [{ workload: "set" }, ["b/3"]],
  [{ nemesis: "links" }, ["b/3"]],
  [{ on: "local", verdict: "valid" }, ["a/1"]],
  [{ settings: "bug=M14" }, ["a/2"]],
  [{ settings: "none" }, ["a/1", "b/3", "b/4"]],
  [{ seed: "2" }, ["a/2"]],
  [{ campaign: "campaigns/b/1" }, ["b/4"]],
  [{ text: "STALE" }, ["a/2"]],
  [{ text: "b/" }, ["b/3", "b/4"]],
  [{ workload: "mutex" }, []],
] as const)("a list asked for %j holds %j", (asked, ids) => {
  expect(filterRuns(runs, { ...anything, ...asked }).map(({ id }) => id)).toEqual(ids);
});

test("a long list has pages whose links keep the filters", () => {
  const many = Array.from({ length: 250 }, (_, at) => run(`a/${at}`));
  const page = runsPage(many, { ...anything, workload: "register" }, 2);
  expect(page.match(/<a class="mark /g)).toHaveLength(100);
  expect(page).toContain("page 2 of 3");
  expect(page).toContain("workload=register");
  expect(page).toContain("250 of 250 runs: 250 valid, 0 violations, 0 unknown, 0 no verdict");
  expect(runsPage(many, anything, 99)).toContain("page 3 of 3");
});

test("an empty list says whether the results folder is empty or no run matches", () => {
  expect(runsPage([], anything, 1)).toContain("The results folder holds no run yet.");
  expect(runsPage(runs, { ...anything, seed: "77" }, 1)).toContain("No run matches these filters.");
});

const page = (more: Partial<ListedRun>) => ({
  run: run("a/1", more),
  again: "minos run --plan store/a/1/plan.json",
  violations: [],
  unknown: [],
  warnings: [],
  files: [{ path: "report.html", bytes: 10 }],
  hasMoreFiles: false,
});

test("a run links to its report if it has one", () => {
  const text = runPage(page({}));
  expect(text).toContain('href="/files/a/1/report.html">Report<');
  expect(runPage({ ...page({}), files: [] })).not.toContain(">Report<");
});

test("no value of a run becomes markup", () => {
  const evil = `"><script>alert('x')</script>&`;
  const hostile = run(`a/${evil}`, { summary: evil, workload: evil, nemesis: evil, settings: evil, campaign: evil });
  const violation = { fingerprint: evil, subject: evil, state: evil, count: 1, first: evil, last: evil };
  const pages = [
    runsPage([hostile], { ...anything, text: "", seed: "" }, 1),
    runsPage([], { ...anything, text: evil, seed: evil }, 1),
    runPage({
      ...page({}),
      run: hostile,
      violations: [{ class: evil, message: evil }],
      unknown: [{ message: evil }],
      warnings: [evil],
      files: [{ path: evil, bytes: 1 }],
    }),
    campaignsPage([{ id: evil, name: evil, startedMs: null, valid: null, runs: 1, hasPage: true }]),
    violationsPage([{ ...violation, message: evil, cheapest: evil }]),
  ];
  for (const text of pages) {
    expect(text).not.toContain("<script");
    // The value appears, as text.
    expect(text).toMatch(/&lt;script&gt;|%3Cscript%3E/);
  }
});
