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

  await project.minos(["shrink", "store/latest", "--allow-code", "--budget", "4m"], { VARIANT: "only-final" });

  const failed = attemptsOfShrink(join(project.folder, "store/latest")).filter(({ end }) => end === "failed");
  expect(failed.some(({ passes }) => passes > 1)).toBe(true);
  expect(new Set(failed.map(({ trials }) => trials.length))).toEqual(new Set([1]));
});

test("a rule that names only the sale is blamed on the kill after it, which a replay repeats", async () => {
  const project = projectOf("local");

  const run = await project.minos(onLocalNode("run", "tickets", "--plan kill.yaml"), { VARIANT: "only-sale" });
  const replay = await project.minos(["replay", "store/latest", "--allow-code", "--json"], { VARIANT: "only-sale" });

  expect(run.out).toContain("SIGKILL");
  expect(documentOf(replay), replay.err).toMatchObject({ reproduced: true });
});

test("a lost answer whose retry has succeeded is not blamed for what a later restart sends again", async () => {
  const project = projectOf("local");

  await project.minos(onLocalNode("run", "replays", "--plan lose-kill.yaml --recovery-bound 5s"));

  expect(project.verdict().violations[0]).toMatchObject({ class: "duplicate effect", trial: { trial: 2 } });
});

/**
 * Hunts a bug of programs/local/late_damage.py, whose log says in which trial it has first struck. The `families` take
 * turns. Each test names an innocent one and then the guilty one, so that even a slow machine reaches both.
 */
async function huntPlantedBug(variant: string, families: string) {
  const project = projectOf("local");
  const options = `--runs 1 --speed 1 --nemesis ${families} --time-limit 25s --recovery-bound 8s --json`;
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
  ["drops-refused", "restarts,outside-failures"],
  ["stuck-until-restart", "restarts,outside-failures"],
  ["slow-retry", "restarts,outside-failures"],
  ["queue-in-memory", "pause,restarts"],
  ["expires-in-pause", "restarts,pause"],
  ["lease-returns", "pause,restarts"],
  ["loses-oldest", "pause,restarts"],
  ["loses-newest", "pause,restarts"],
  ["blank-after-pause", "restarts,pause"],
])("the bug %s is blamed on its own trial", async (variant, families) => {
  const { project, directory, origin, story, guilty, page } = await huntPlantedBug(variant, families);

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
  const { origin, guilty } = await huntPlantedBug("crash-after-pause", "restarts,pause");

  expect([origin?.trial, ...(origin?.other_trials ?? [])]).toContain(guilty?.trial);
});
