// What users have stored must open in every later build. `files/` has small files as earlier builds wrote them. Never edit
// one to make this test pass: convert it in its reader. If you raise a version, add a file of the new one.
import { cpSync, globSync, readFileSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { BatchFolder, readRegressions, readReport, readRepro, summaryOfFolders } from "../../campaign/index.js";
import { recordVersion } from "../../campaign/record/header.js";
import { kindToRepeat } from "../../campaign/repro/regressions/add-experiments.js";
import { unlessDisarmed } from "../../campaign/repro/regressions/earlier-regressions.js";
import { readExperimentRegression } from "../../campaign/repro/regressions/experiment-regression.js";
import { formatFields, type RepeatsRegression } from "../../campaign/repro/regressions/regressions.js";
import { verdictVersion } from "../../checker/index.js";
import { folderWith } from "../../cli/testing/perform.js";
import type { TraceHeader } from "../../cluster/index.js";
import { replayVersion } from "../../extensions/simulation/replay/replay-file.js";
import { historyVersion } from "../../history/index.js";
import { readPlanFields, readPlanFile } from "../../plan/index.js";
import { describeDroppedParts, planVersion, runDirectoryAt } from "../../run/index.js";

const files = join(import.meta.dirname, "files");
const regressions = join(files, "regressions");
const textOf = (path: string): string => readFileSync(join(files, path), "utf8");
const summaryOfHunt = () => summaryOfFolders([BatchFolder.at(join(files, "hunt"))]);

/** A project with a copy of all files. */
function project() {
  const { cwd, minos } = folderWith({});
  cpSync(files, cwd, { recursive: true });
  return { cwd, minos };
}

/** The table of docs/verdict.md: each format, the pattern of its files, and its first and its current version. */
const formats: readonly (readonly [name: string, pattern: string, first: number, current: () => number])[] = [
  ["history", "{matrix,operations,run/history}.jsonl", 1, () => historyVersion],
  ["verdict", "**/verdict.json", 3, () => verdictVersion],
  ["plan", "**/plan.json", 2, () => planVersion],
  ["trace", "**/trace.jsonl", 1, (): TraceHeader["version"] => 1],
  ["replay", "**/*replay.json", 1, () => replayVersion],
  ["batch", "**/batch.json", 3, () => recordVersion],
  ["summary", "**/summary.json", 3, () => summaryOfHunt().version],
  ["regression", "**/regression.json", 1, () => formatFields.version],
];

test.for(formats)("each version of the format %s has a file", ([, pattern, first, current]) => {
  const versions = globSync(pattern, { cwd: files }).map((path) => {
    const [firstLine = ""] = textOf(path).split("\n");
    return (JSON.parse(path.endsWith(".jsonl") ? firstLine : textOf(path)) as { version: number }).version;
  });

  const expected = Array.from({ length: current() - first + 1 }, (_, index) => first + index);
  expect(new Set(versions)).toEqual(new Set(expected));
});

test("the report of a stored run has its own verdict, each event of its history, and its trace", () => {
  const stored = JSON.parse(textOf("run/verdict.json")) as { summary: string };
  const linesIn = (path: string): number => textOf(path).trim().split("\n").length;

  const { verdict, judgedAgain, events, trace } = readReport(runDirectoryAt(join(files, "run")));

  expect(judgedAgain).toBe(false);
  expect(verdict).toMatchObject({ summary: stored.summary, unknown: [{ cause: "load-shows-little" }] });
  expect(events.length).toBe(linesIn("run/history.jsonl"));
  expect(trace?.events.length).toBe(linesIn("run/trace.jsonl") - 1);
  expect(trace?.events.find(({ what }) => what === "state")).toMatchObject({ state: { group: 0 } });
});

test("minos check gives a stored history its verdict, with today's name of the cause", async () => {
  const { code, out } = await project().minos("check", "run/history.jsonl", "--json");

  expect(code).toBe(2);
  expect(out).toContain('"load-shows-little"');
  expect(out).not.toContain("reads-show-little");
});

test("minos check judges a history of version 1 that has only operations", async () => {
  const { out } = await project().minos("check", "operations.jsonl");

  expect(out).toContain("1 operation");
});

test("minos check tells the find of a stored matrix as its experiment", async () => {
  const { code, out } = await project().minos("check", "matrix.jsonl", "--json");

  expect(code).toBe(1);
  expect(JSON.parse(out)).toMatchObject({
    results: [
      { violations: [{ class: "lost effect", experiment: { kind: "cell", measured: { failures: 5, trials: 5 } } }] },
    ],
  });
});

test("the summary of a stored hunt comes out of its records again", () => {
  const { runs, exit_code } = JSON.parse(textOf("hunt/summary.json")) as Record<string, unknown>;

  expect(summaryOfHunt()).toMatchObject({ runs, exit_code, damaged: [] });
});

test("a replay file from before schedules had a type shows its stale read again", async () => {
  const { code, out } = await project().minos("replay", "stale-read.replay.json", "--any-build");

  expect(code).toBe(1);
  expect(out).toContain("stale read");
});

test("each earlier kind of regression is read as one of today's, and needs as many clean runs as it did", () => {
  expect(readRegressions(regressions)).toMatchObject([
    { name: "cell", kind: "cell", places: ["POST /legacy"] },
    { name: "counted-runs", kind: "repeats", measured: { failures: 3, trials: 5 }, clean: { clusters: 11 } },
    { name: "counted-seeds", kind: "repeats", known_bad: "M14", clean: { clusters: 3 } },
    { name: "longer-faults-by-default", kind: "repeats" },
    { name: "longer-faults-removed", kind: "repeats" },
    { name: "program", kind: "program", measured: { failures: 6, trials: 6 } },
    { name: "slow-disk", kind: "schedule" },
    { name: "with-housekeeping", kind: "repeats" },
    { name: "without-kind", kind: "schedule", known_bad: "M13" },
  ]);
});

test.for(["cell", "program"])("the stored design of a %s still gives the faults of its stored plan", (name) => {
  const folder = join(regressions, name);
  const { kind, design } = readExperimentRegression({ name, folder });
  const { plan } = readRepro(folder);

  expect(kindToRepeat(kind).planToRepeat(plan, [design])).toMatchObject({ nemesis: plan.nemesis });
});

test.for([
  ["stay off if a user has removed their length in version 1", "longer-faults-removed", 0],
  ["get their default in a file that is older than that field", "with-housekeeping", undefined],
  ["get their default in version 2", "longer-faults-by-default", undefined],
] as const)("the longer faults of a regression %s", ([, name, lengthMs]) => {
  const regression = readRegressions(regressions).find((stored) => stored.name === name) as RepeatsRegression;

  expect(regression.longer_fault_ms).toBe(lengthMs);
});

test("a replay file of version 1 keeps its mutant and its requirements", () => {
  expect(readRepro(join(regressions, "without-kind")).plan).toMatchObject({
    settings: "bug=M13",
    requirements: { max_runner_lag_ms: 2000 },
    nemesis: { type: "overlapping" },
  });
});

test("a fault that has been renamed gets its new name", () => {
  const { nemesis } = readRepro(join(regressions, "slow-disk")).plan;

  expect(nemesis.options["triggers"]).toContainEqual(expect.objectContaining({ do: "slow-call" }));
});

test("each reader of a plan drops a removed threshold, and Minos says so", () => {
  const folder = join(regressions, "with-housekeeping");
  const planFile = join(folder, "plan.json");

  expect(readPlanFile(planFile).options).not.toHaveProperty("thresholds");
  expect(readPlanFields(planFile)).not.toHaveProperty("thresholds");
  expect(readRepro(folder).plan).not.toHaveProperty("thresholds");
  expect(describeDroppedParts(planFile)).toContain("housekeeping-every=20");
});

test.for([
  ["at 0 is dropped without a word", "snapshot-count=50,housekeeping-every=0", false],
  ["above 0 is dropped with a note", "housekeeping-every=10,snapshot-count=50", true],
] as const)("a removed threshold %s, and the others stay", async ([, thresholds, isNoted]) => {
  const plan = { ...JSON.parse(textOf("run/plan.json")), thresholds } as object;
  const { cwd, minos } = folderWith({ "plan.json": JSON.stringify(plan) });

  const { err } = await minos("run", "--plan", "plan.json", "--dry-run");

  expect(readPlanFile(join(cwd, "plan.json")).options.thresholds).toBe("snapshot-count=50");
  expect(err.includes("housekeeping-every")).toBe(isNoted);
});

test.for([
  ["has lost a threshold is ineffective", "with-housekeeping", "ineffective"],
  ["has lost nothing passes", "counted-runs", "passed"],
] as const)("after clean trials, a regression whose plan %s", ([, name, kind]) => {
  const clean = { kind: "passed", why: "6 clean trials", runs: 6 } as const;

  expect(unlessDisarmed(clean, { folder: join(regressions, name) }).kind).toBe(kind);
});

test("a project with only the earlier results folder is told what to change, until it has the new one", async () => {
  const { cwd, minos } = project();
  cpSync(join(cwd, "run"), join(cwd, "store", "run"), { recursive: true });
  symlinkSync("run", join(cwd, "store", "latest"));

  const before = await minos("report");
  symlinkSync("store", join(cwd, "results"));
  const after = await minos("logs");

  expect(before.err).toContain(".gitignore");
  expect(after.err).not.toContain(".gitignore");
});
