// `minos ci` distinguishes a correct system, a broken one and an ineffective regression, in every
// output format. These tests use the repository's regressions with real builds.
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { mutants } from "../../../system/store/mutants/index.js";
import { addRegression } from "../../../campaign/repro/regressions/add-regression.js";
import { junitOf, sarifOf } from "../../../campaign/results/files.js";
import { annotationsOf } from "../../../campaign/results/github.js";
import { ciLines, resultsOfCi } from "../../../campaign/repro/regressions/ci-report.js";
import { summariseCi, type CiResult } from "../../../campaign/repro/regressions/ci-summary.js";
import { regressionCheck } from "../../../campaign/repro/regressions/regression-run.js";
import { knownBadBuildOf, type Regression } from "../../../campaign/repro/regressions/regressions.js";
import { withKnownBad } from "../../../plan/index.js";
import { scheduleKind, tryPlan, type ScheduleRegression } from "./schedule-regression.js";
import { readRegressions } from "../../../campaign/index.js";
import { violatedBy } from "./violated.js";

const context = { executable: "", resultsFolder: "results", signal: new AbortController().signal };

function folder(): string {
  const path = mkdtempSync(join(tmpdir(), "minos-regressions-"));
  onTestFinished(() => rmSync(path, { recursive: true, force: true }));
  return path;
}

const m13 = (): ScheduleRegression => scheduleKind.read({ name: "m13", folder: "system/store/regressions/m13" });

/**
 * What minos ci would see if the system had the bug: the known-bad build's run in the place of the
 * good one's.
 */
async function violated(regression: ScheduleRegression): Promise<CiResult> {
  const mutant = knownBadBuildOf(regression);
  const { judged } = await tryPlan(regression.replay.plan, mutant);
  const [violation] = judged.verdict.violations;
  if (violation === undefined) throw new Error("no violation");
  return {
    check: regressionCheck(regression, context),
    outcome: violatedBy(violation, judged),
    tookMs: 1,
    replayFile: "results/ci/m13.replay.json",
    reportFile: "results/hunt/1/report.html",
  };
}

async function performed(regression: Regression): Promise<CiResult> {
  const check = regressionCheck(regression, context);
  return { check, outcome: await check.perform(Infinity), tookMs: 1, replayFile: null, reportFile: null };
}
const same = (path: string): string => path;

test("there is a regression for each mutant", () => {
  const bugs = [...mutants.values()].filter(({ kind }) => kind !== "control").map(({ id }) => id);
  const guarded = readRegressions("system/store/regressions").map((one) => ("known_bad" in one ? one.known_bad : null));
  expect(bugs.length).toBeGreaterThanOrEqual(23);
  expect(guarded).toEqual(expect.arrayContaining(bugs));
});

test("a regression passes while the system passes and its known-bad build fails", async () => {
  const result = await performed(m13());
  expect(result.outcome).toEqual({ kind: "passed", why: "M13 is still detected" });
  expect(summariseCi([result]).exit_code).toBe(0);
  expect(ciLines(summariseCi([result]))).toHaveLength(6);
  expect(ciLines(summariseCi([result]))).toContain("system     the included store");
  expect(annotationsOf(resultsOfCi(summariseCi([result])), same)).toEqual([]);
});

test("a known-bad build that is not detected, one of another class, and an event that is not reached each make a regression ineffective", async () => {
  const weak: readonly (readonly [Partial<ScheduleRegression>, RegExp])[] = [
    [{ known_bad: "C1" }, /its known-bad build C1 is not detected any more/],
    [{ classes: ["forked CAS"] }, /shows replica divergence, and not forked CAS/],
    [{ events: { "receive Prepare": 1, "crash, batch torn": 1 } }, /"crash, batch torn" 0 of 1 times/],
    [{ known_bad: "gone.json" }, /its known-bad build gone.json cannot be built or run/],
  ];
  for (const [change, why] of weak) {
    const result = await performed({ ...m13(), ...change });
    expect(result.outcome).toMatchObject({ kind: "ineffective", why: expect.stringMatching(why) as unknown });
    expect(summariseCi([result], 1).exit_code).toBe(2);
    expect(ciLines(summariseCi([result]))[1]).toMatch(/^why +unknown: ineffective/);
    expect(ciLines(summariseCi([result]))).toContain(
      "rerun      minos ci --regressions system/store/regressions --only m13",
    );
  }
});

test("every format shows a violation's class, sentence, faults and replay line, ahead of unknown results", async () => {
  const red = await violated(m13());
  const asleep: CiResult = { ...red, outcome: { kind: "ineffective", why: "a <reason>" }, replayFile: null };
  const results = [asleep, red];
  expect(summariseCi(results).exit_code).toBe(1);
  const lines = ciLines(summariseCi(results));
  expect(lines[0]).toMatch(/^VIOLATION {2}replica divergence in m13/);
  expect(lines[2]).toMatch(/^faults +.+; the schedule: \d+ operations? on \d nodes, \d+ faults?$/);
  expect(lines.slice(-2)).toEqual([
    "report     results/hunt/1/report.html",
    "replay     minos replay results/ci/m13.replay.json",
  ]);
  expect(junitOf("ci", resultsOfCi(summariseCi(results)))).toMatch(/failures="1" errors="1" skipped="0"/);
  expect(junitOf("ci", resultsOfCi(summariseCi(results)))).toContain("a &lt;reason&gt;");
  expect(junitOf("ci", resultsOfCi(summariseCi(results)))).toContain("report: results/hunt/1/report.html");
  const [first] = annotationsOf(resultsOfCi(summariseCi(results)), same);
  expect(first).toMatch(
    /^::error file=.*m13\/regression.json,title=m13%3A replica divergence::.*%0Aminos replay results/,
  );
  expect(sarifOf("ci", resultsOfCi(summariseCi(results)), "0.1.0", same)).toMatchObject({
    version: "2.1.0",
    runs: [
      {
        results: [
          { ruleId: "replica divergence", level: "error" },
          { ruleId: "ineffective", level: "error" },
        ],
      },
    ],
  });
});

test("a replay file becomes a regression, unless its known-bad build passes or the system fails", async () => {
  const root = folder();
  const add = { ...context, root, from: "system/store/regressions/m13/replay.json", name: "again" };
  const made = await addRegression(add);
  expect(made.regression).toMatchObject({
    kind: "schedule",
    title: "The leader applies and answers a command as soon as its own log holds it.",
    known_bad: "M13",
    classes: ["replica divergence"],
    events: { "receive Accept": 1 },
  });
  expect(made.notes).toEqual([expect.stringContaining("green from the start, because only M13 has this bug")]);
  const [regression] = readRegressions(root);
  if (regression === undefined) throw new Error("nothing was written");
  expect((await performed(regression)).outcome.kind).toBe("passed");
  await expect(addRegression(add)).rejects.toThrow(/already exists/);
  await expect(addRegression({ ...add, name: "none", knownBad: "C1" })).rejects.toThrow(
    /no violation on the known-bad build C1/,
  );
  expect(readRegressions(root)).toHaveLength(1);
});

test("a run whose bug the current build lacks needs a known-bad build", async () => {
  const root = folder();
  const { replay } = m13();
  const from = join(root, "fixed.replay.json");
  writeFileSync(from, JSON.stringify({ ...replay, plan: withKnownBad(replay.plan, null) }));

  await expect(addRegression({ ...context, root, from })).rejects.toThrow(
    "the current build does not show the violation",
  );
});

test("a regression that asks for no event, or is of no known kind, is refused as damaged: it would pass by doing nothing", () => {
  for (const change of [{ events: {} }, { kind: "prayer" }, { known_bad: "" }]) {
    const root = folder();
    cpSync("system/store/regressions/m13", join(root, "m13"), { recursive: true });
    const path = join(root, "m13", "regression.json");
    const file = JSON.parse(readFileSync(path, "utf8")) as object;
    writeFileSync(path, JSON.stringify({ ...file, ...change }));
    expect(() => readRegressions(root), JSON.stringify(change)).toThrow(
      /is not a valid regression: (?:events|kind|known_bad): /,
    );
  }
});
