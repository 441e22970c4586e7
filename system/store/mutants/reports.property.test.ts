// Shows that the report of a run with a planted bug agrees with the terminal, with JUnit and with the history, and that
// each cause that it states is in the trace. By day a few bugs get one seed, and at night each bug gets ten.
import { existsSync, readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { expect, test } from "vitest";
import { folderWith } from "../../../cli/testing/perform.js";
import { sentencesOf } from "../../../reports/index.js";
import { isNightly } from "../../../test/testing/cases.js";
import { mutants } from "./catalog.js";
import { flawsOfCause } from "./testing/cause-in-trace.js";
import { expectCauseInTrace, expectCountsOfHistory, expectStoryOfHistory, storedPage } from "./testing/stored-page.js";

const simulated = ["run", "--on", "simulation", "--nodes", "3"];
const unwrapped = (text: string): string => text.replaceAll(/\s+/g, " ");
const labelled = (out: string, label: string): string => new RegExp(`^${label} +(.*)$`, "m").exec(out)?.[1] ?? "";

/** Makes a run, and checks all that holds for any run. */
async function checkedRun(...args: readonly string[]) {
  const { cwd, minos } = folderWith({});
  const { out, err } = await minos(...simulated, ...args, "--junit", "junit.xml");
  expect(out, err).toMatch(/^report /m);
  const report = labelled(out, "report");
  const page = storedPage(join(cwd, report));
  const { summary, verdict } = page.payload;

  expectCountsOfHistory(page);
  expectStoryOfHistory(page);
  expectCauseInTrace(page);

  const { operations, ok, fail, info } = summary.counts;
  const told =
    page.story === null
      ? [`${operations} operation`, `(${ok} ok, ${fail} failed, ${info} info)`]
      : sentencesOf(page.story);
  for (const text of [summary.headline, ...summary.violations.notes, ...told])
    expect(unwrapped(out)).toContain(unwrapped(text));

  const printed = [...out.matchAll(/^(rerun|control|inspect|next) +(.*)$/gm)].map(([, label, command]) => ({
    label,
    command,
  }));
  expect(summary.commands).toEqual(printed);

  const junit = readFileSync(join(cwd, "junit.xml"), "utf8");
  expect(junit.includes("<failure")).toBe(verdict.valid === false);
  if (verdict.valid !== true) expect(junit).toContain(report);
  return { ...page, out, cwd, report, minos };
}

const bugs = isNightly
  ? [...mutants.values()].filter(({ kind }) => kind !== "control").map(({ id }) => id)
  : ["M13", "M15"];
const seeds = Array.from({ length: isNightly ? 10 : 1 }, (_, index) => index + 1);

test.each(seeds.flatMap((seed) => bugs.map((bug) => [bug, seed] as const)))(
  "the report of %s with seed %i agrees with the terminal, the history and the trace",
  async (bug, seed) => {
    const { payload } = await checkedRun("--mutant", bug, "--seed", `${seed}`, "--time-limit", "6s", "--rate", "40");
    expect(payload.summary.commands.at(-1)?.label).toBe(payload.verdict.violations.length > 0 ? "next" : "rerun");
  },
);

const replayFileOf = (bug: string): string =>
  resolve(import.meta.dirname, "../regressions", bug.toLowerCase().replace("+", "-"), "replay.json");

// Ten seeds miss many bugs, but the schedule of a regression is known to show its bug.
test.each(isNightly ? bugs.filter((bug) => existsSync(replayFileOf(bug))) : ["M15"])(
  "the report of the regression of %s agrees with its files, and its folder can repeat it",
  async (bug) => {
    const { cwd, minos } = folderWith({});
    const { out } = await minos("replay", replayFileOf(bug), "--any-build");
    const page = storedPage(join(cwd, labelled(out, "report")));
    expect(page.story).not.toBeNull();
    expectCountsOfHistory(page);
    expectStoryOfHistory(page);
    expectCauseInTrace(page);
    expect(page.payload.summary.commands.at(-1)?.command).toBe(labelled(out, "next"));

    const { runs } = JSON.parse((await minos("report", "results", "--json")).out) as { runs: { rerun: string }[] };
    const again = await minos(...(runs[0]?.rerun.split(" ").slice(1) ?? []));
    expect([again.code, labelled(again.out, "history")], again.err).toEqual([1, "identical, byte for byte"]);
  },
);

test("the report of README's run names the stale copy, the pause of the other nodes, and the lag at that moment", async () => {
  const { finding, story, payload, operations, trace } = await checkedRun("--mutant", "M14", "--seed", "1");

  expect(finding).toMatchObject({ isCause: true, node: "n2" });
  expect(finding?.text).toMatch(/^n2 answers “get k7” .* from its own copy/);
  expect(story?.circumstances.join(" ")).toContain("At 6.033 s, Minos paused n1 and n3");
  expect(payload.progressAtViolation?.nodes.find(({ node }) => node === "n2")?.behind).toBe(15);

  // The independent check must be able to fail.
  const own = (payload.verdict.violations[0]?.operations ?? []).flatMap((row) => operations[row] ?? []);
  const { text = "", timeNs = 0 } = finding ?? {};
  const ofDisks = text.replace(/ from its own.*/, ", though it is on the disk of n1 only; 2 of 3 are needed.");
  for (const wrong of [ofDisks, text.replace("n2", "n3"), text.replace("k7", "k6")])
    expect(flawsOfCause({ text: wrong, timeNs }, own, trace)).toHaveLength(wrong.startsWith("n3") ? 2 : 1);
});

test("a run that never wrote some keys calls them unknown, and its test too weak, also in --json", async () => {
  const args = ["--seed", "1", "--time-limit", "6s", "--rate", "0.5"];
  const { payload, minos, report, cwd } = await checkedRun(...args);

  expect(payload.summary).toMatchObject({
    keys: { judged: 8, violated: 0, unknown: 4 },
    strength: { standing: "too weak" },
  });
  expect(payload.verdict.checkers[0]?.keys?.find(({ key }) => key === "k2")).toMatchObject({
    valid: "unknown",
    reason: 'key "k2" has no completed write',
  });
  expect(JSON.parse((await minos(...simulated, ...args, "--json")).out)).toMatchObject({
    report_summary: payload.summary,
  });

  const copy = join(report, "../mine.html");
  expect((await minos("report", join(report, ".."), "--html", copy)).out.trim()).toBe(join(cwd, copy));
  expect(storedPage(join(cwd, copy)).payload.summary).toEqual(payload.summary);
});
