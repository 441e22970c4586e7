// The story, the grid of a hunt, shrinking and the measured rate all point to the fault that has done the damage.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import type { Summary } from "../../campaign/index.js";
import type { Entry } from "../../campaign/repro/trials/journal.js";
import { documentOf } from "../testing/minos.js";
import { onLocalNode, projectOf } from "./project.js";

const textOf = (...path: readonly string[]): string => readFileSync(join(...path), "utf8");

function attemptsOfShrink(run: string): readonly Entry[] {
  const lines = textOf(run, "shrink/attempts.jsonl").trim().split("\n");
  return lines.map((line) => JSON.parse(line) as Entry);
}

test("a loss that only the final reads show counts for the first kill of a loop", async () => {
  const project = projectOf("local");
  await project.minos(onLocalNode("run", "tickets", "--plan kill.yaml"), { VARIANT: "only-final" });

  await project.minos(["shrink", "store/latest", "--allow-code", "--budget", "45s"], { VARIANT: "only-final" });

  const failed = attemptsOfShrink(join(project.folder, "store/latest")).filter(({ end }) => end === "failed");
  expect(failed.some(({ passes }) => passes > 1)).toBe(true);
  expect(new Set(failed.map(({ trials }) => trials.length))).toEqual(new Set([1]));
});

test("a rule that names only the sale is blamed on the kill after it, which a replay repeats", async () => {
  const project = projectOf("local");

  const run = await project.minos(onLocalNode("run", "tickets", "--plan kill.yaml"), { VARIANT: "only-sale" });
  const replay = await project.minos(["replay", "store/latest", "--allow-code"], { VARIANT: "only-sale" });

  expect(run.out).toContain("SIGKILL");
  expect(replay.out).toContain("REPRODUCED");
});

test("a lost answer whose retry has succeeded is not blamed for what a later restart sends again", async () => {
  const project = projectOf("local");

  await project.minos(onLocalNode("run", "replays", "--plan lose-kill.yaml --recovery-bound 5s"));

  expect(project.verdict().violations[0]).toMatchObject({ class: "duplicate effect", trial: { trial: 2 } });
});

/** Hunts a bug of programs/local/late_damage.py, whose log says in which trial it has first struck. */
async function huntPlantedBug(variant: string, runs = 1) {
  const project = projectOf("local");
  const options = `--runs ${runs} --speed 1 --time-limit 45s --recovery-bound 8s --json`;
  const summary = documentOf(await project.minos(onLocalNode("hunt", "late_damage", options), { VARIANT: variant }));
  const { finds, results } = summary as unknown as Summary;
  const { directory = "", origin, summary: told, note = "" } = finds?.[0] ?? {};
  const story = `${told} ${note}`;
  expect(directory, JSON.stringify(results.map((run) => run.summary))).not.toBe("");

  const struckUnixMs = 1000 * Number(/PLANTED (\S+)/.exec(textOf(directory, "nodes/n1/log.txt"))?.[1]);
  const { clock_zero_unix_ms: zeroMs } = JSON.parse(textOf(directory, "environment.json")) as {
    clock_zero_unix_ms: number;
  };
  const { reached } = results.find((run) => run["directory"] === directory) ?? {};
  const guilty = reached?.trials.findLast((trial) => zeroMs + trial.begin_ns / 1e6 <= struckUnixMs);
  return { project, directory, origin, story, guilty, page: textOf(String(summary["directory"]), "summary.html") };
}

test.each([
  "drops-refused",
  "stuck-until-restart",
  "slow-retry",
  "queue-in-memory",
  "expires-in-pause",
  "lease-returns",
  "loses-oldest",
  "loses-newest",
  "blank-after-pause",
])("the bug %s is blamed on its own trial", async (variant) => {
  const { project, directory, origin, story, guilty, page } = await huntPlantedBug(variant);

  expect(origin, story).toMatchObject({ trial: guilty?.trial, family: guilty?.family });
  expect(story).toContain(`point to trial ${guilty?.trial} `);
  expect(
    page.split("<tr>").find((row) => row.includes('<td class="bad">') && row.includes(guilty?.family ?? "?")),
  ).toBeDefined();

  await project.minos(["shrink", directory, "--allow-code", "--budget", "1s"], { VARIANT: variant });
  const loopedTrials = attemptsOfShrink(directory).map(({ candidate }) => candidate.injected.at(-1)?.fault.trial);
  expect(loopedTrials).toContain(guilty?.trial);
});

test("a crash long after its fault names the guilty trial among those that fit", async () => {
  // The first run in a store of one node has only restarts and crash points.
  const { origin, guilty } = await huntPlantedBug("crash-after-pause", 3);

  expect([origin?.trial, ...(origin?.other_trials ?? [])]).toContain(guilty?.trial);
});
