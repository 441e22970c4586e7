// `minos report FOLDER` lists each run of a folder once, groups the finds, and hides no run that is damaged.
import { readFileSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { documentOf } from "../test/testing/minos.js";
import { folderWith } from "./testing/perform.js";

const plan = {
  version: 2,
  system: "./one/system.js",
  build: "b",
  on: "local",
  workload: { name: "set", options: {} },
  nemesis: { name: "none", options: {}, faults: [] },
  name: "set",
  nodes: 3,
  seed: 1,
  time_limit_ms: 1000,
  replication: 3,
  rate_per_s: 1,
  concurrency: 3,
  keys: 1,
  operation_timeout_ms: 500,
  recovery_bound_ms: 500,
  requirements: {},
  checker: { time_ms: 1000, memory_mb: 1000 },
};

const folderOfDay = (day: number, parent = "set"): string => `results/${parent}/2026010${day}T000000.000Z`;

/** The files of a stored run. The run has a violation if it has a fingerprint. */
function runIn(folder: string, fingerprint: string | null, changes: object = {}): Readonly<Record<string, string>> {
  const violations =
    fingerprint === null ? [] : [{ fingerprint, message: `a <b>${fingerprint}`, class: fingerprint, operations: [] }];
  const lists = { violations, unknown: [], warnings: [], checkers: [], strength: [], limitations: [] };
  const counts = { operations: 7, ok: 7, fail: 0, info: 0 };
  return {
    [`${folder}/plan.json`]: JSON.stringify({ ...plan, ...changes }),
    [`${folder}/verdict.json`]: JSON.stringify({
      version: 3,
      valid: fingerprint === null,
      summary: "",
      counts,
      ...lists,
    }),
    [`${folder}/report.html`]: "",
  };
}

async function reportOf(files: Readonly<Record<string, string>>, ...args: readonly string[]) {
  const { cwd, minos } = folderWith(files);
  symlinkSync(join(cwd, folderOfDay(1)), join(cwd, "results/latest"));

  const ended = await minos("report", "results", "--json", ...args);
  expect(ended.code, ended.err).toBe(0);

  const document = documentOf(ended);
  return { document, page: readFileSync(String(document["report"]), "utf8") };
}

test("each run is listed once with a link to its report, however deep it lies", async () => {
  const deep = folderOfDay(2, "campaigns/night/20260102T000000.000Z/run-0001");

  const { document, page } = await reportOf({ ...runIn(deep, null), ...runIn(folderOfDay(1), null) });

  expect(document).toMatchObject({
    summary: "2 stored runs: 2 valid",
    runs: [
      { directory: folderOfDay(1), valid: true },
      { directory: deep, valid: true },
    ],
  });
  expect(page).toContain('href="set/20260101T000000.000Z/report.html"');
});

test("the links of a page that is written elsewhere lead to the reports", async () => {
  const { page } = await reportOf(runIn(folderOfDay(1), null), "--html", "pages/all.html");

  expect(page).toContain(`href="../${folderOfDay(1)}/report.html"`);
});

test("violations share a find if they have the same symptom and the same system", async () => {
  const { document, page } = await reportOf({
    ...runIn(folderOfDay(1), "crash"),
    ...runIn(folderOfDay(2), "stale read"),
    ...runIn(folderOfDay(3), "stale read"),
    ...runIn(folderOfDay(4), "stale read", { system: "./other/system.js" }),
  });

  expect(document["finds"]).toMatchObject([
    { title: "stale read", runs: [2, 3] },
    { title: "crash", runs: [1] },
    { title: "stale read", runs: [4] },
  ]);
  expect(page).toContain(`shrink ${folderOfDay(2)} --allow-code`);
  expect(page).not.toContain("<b>");
});

test("the deliberate violation of a canary is no find", async () => {
  const { document } = await reportOf({
    ...runIn(folderOfDay(1), null),
    ...runIn(folderOfDay(2), "stale read", { canary: "stale-read" }),
  });

  expect(document).toMatchObject({ summary: "1 stored run: 1 valid", finds: [] });
});

test("a damaged run, a half-written run and a damaged campaign are listed, and are not valid", async () => {
  const { document, page } = await reportOf({
    ...runIn(folderOfDay(1), null),
    ...runIn(folderOfDay(2), null),
    [`${folderOfDay(2)}/verdict.json`]: "{",
    [`${folderOfDay(3)}/plan.json`]: JSON.stringify(plan),
    [`${folderOfDay(3)}/history.jsonl`]: "{}",
    "results/campaigns/night/job/batch.json": "",
  });

  expect(document).toMatchObject({
    summary: "3 stored runs: 1 valid, 2 unknown; 1 campaign or hunt is not valid",
    runs: [{ valid: true }, { valid: null }, { valid: null }],
    campaigns: [{ valid: "unknown", summary: "batch.json is empty" }],
  });
  expect(page).toMatch(/Without a verdict: 2 of 3 runs[^]*verdict\.json[^]*still going, or was killed/);
  expect(page).toMatch(/to judge what it has recorded, run \S*minos report \S+/);
});

test.each([
  ["a folder without runs gets no page", [], "results is not a run, and holds no runs"],
  ["a folder has no picture", ["--svg", "a.svg"], "--svg has no effect on results, which is not a single run"],
])("%s", async (_, args, reason) => {
  const { code, err } = await folderWith({ "results/notes.txt": "" }).minos("report", "results", ...args);

  expect([code, err]).toEqual([254, expect.stringContaining(reason)]);
});
