// Presses Ctrl-C at seeded moments of hunts and campaigns in a store with a bug. A terminal sends that signal to the whole
// process group, and so does the test.
//
// A moment is a short delay after a milestone, so that the moments spread over all phases on a machine of any speed.
import { existsSync, globSync, readFileSync, realpathSync } from "node:fs";
import { dirname, join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { describe, expect, test } from "vitest";
import type { Summary } from "../campaign/index.js";
import { createRandom } from "../common/index.js";
import { cases } from "./testing/cases.js";
import { documentOf, minos, processesWith, startMinos, temporaryFolder, type Started } from "./testing/minos.js";

const small = "--mutant M15 --nodes 3 --rate 40 --time-limit 6s --parallel 1";

/** Each command, and the longest delay after a milestone. */
const subjects = [
  ["a simulated hunt", "hunt --on simulation --mutant M15 --seed 1 --parallel 1", 1_500],
  ["a simulated campaign", `campaign --on simulation ${small} --seed 1..50`, 600],
  ["a hunt on processes", `hunt --on local ${small} --workload register --nemesis pause --speed 1 --seed 1`, 3_000],
  ["a campaign on processes", `campaign --on local ${small} --keys 1 --nemesis pause --seed 1..50`, 2_000],
] as const;

const filesOfRuns = (cwd: string, name: string): readonly string[] =>
  globSync(`results/**/run-*/2*Z/${name}`, { cwd }).map((path) => join(cwd, path));

/** The milestones, the one with the most to lose first. The runs of a simulated hunt have no files, so there the violation counts. */
const milestones = [
  ["the first violation", (_cwd: string, err: string) => err.includes("VIOLATION")],
  ["the first history", (cwd: string, err: string) => hasFile(cwd, "history.jsonl") || err.includes("VIOLATION")],
  ["the first verdict", (cwd: string, err: string) => hasFile(cwd, "verdict.json") || err.includes("VIOLATION")],
  ["the start", (_cwd: string, err: string) => err.includes("live page")],
] as const;

const hasFile = (cwd: string, name: string): boolean => filesOfRuns(cwd, name).length > 0;

/** The folders of the runs whose histories have a violation, whatever their processes have said. */
async function violatedRunsIn(cwd: string): Promise<readonly string[]> {
  const folders = new Set(filesOfRuns(cwd, "history.jsonl").map((file) => realpathSync(dirname(file))));
  const violated: string[] = [];
  for (const folder of folders) if ((await minos(["check", folder], { cwd })).code === 1) violated.push(folder);
  return violated;
}

function pressCtrlC({ child }: Started): void {
  if (child.pid !== undefined && child.exitCode === null) process.kill(-child.pid, "SIGINT");
}

describe.for(subjects)("Ctrl-C in %s", ([name, command, maxDelayMs]) => {
  const random = createRandom(1, name);
  const moments = Array.from({ length: cases(30, name.includes("simulated") ? 2 : 1) }, (_, index) => {
    const [milestone, isReached] = milestones[index % milestones.length] ?? milestones[0];
    // The moments just after a milestone are the most delicate, so short delays come more often.
    return { delayMs: Math.round(maxDelayMs * random.unit() ** 2), milestone, isReached };
  });

  test.for(moments)("$delayMs ms after $milestone loses no find, and blames nobody", async ({ delayMs, isReached }) => {
    const cwd = temporaryFolder();
    const started = startMinos([...command.split(" "), "--json"], { cwd, wrapper: ["setsid"] });
    await expect.poll(() => isReached(cwd, started.err()), { timeout: 100_000, interval: 10 }).toBe(true);
    await setTimeout(delayMs);

    pressCtrlC(started);
    const ended = await started.ended;

    const summary = documentOf(ended) as unknown as Summary & { readonly directory: string };
    const violated = await violatedRunsIn(cwd);
    const hasFind = violated.length > 0 || ended.err.includes("VIOLATION");
    expect(ended.code).toBe(hasFind ? 1 : 2);
    expect(summary).toMatchObject({ phase: "ended", exit_code: ended.code, suspects: { runs: 0 } });

    const failedRuns = summary.results.filter(({ valid }) => valid === false);
    expect(failedRuns.map((row) => row["directory"])).toEqual(expect.arrayContaining([...violated]));
    expect(summary.finds.length > 0).toBe(hasFind);
    for (const { report, status } of summary.finds) {
      expect(existsSync(report ?? "")).toBe(true);
      expect(status ?? "").not.toContain("could not go on");
    }

    expect(summary.results.filter(({ exit_code: code }) => code !== null && code > 2)).toEqual([]);
    const cutShort = summary.results.filter(({ error, unknown }) => error ?? unknown?.[0]?.cause === "cut-short");
    expect(cutShort.filter((row) => row.interrupted !== true && row.valid !== false)).toEqual([]);
    expect(readFileSync(join(summary.directory, "summary.html"), "utf8")).toContain("· Ended <time");
    expect(processesWith(cwd)).toEqual([]);
  });
});
