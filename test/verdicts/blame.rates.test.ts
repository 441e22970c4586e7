// Measures how often a hunt finds a bug that shows long after its fault, and blames the right trial. The story, the grid
// of the hunt and shrinking must then point to that trial too.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import type { Summary } from "../../campaign/index.js";
import { documentOf } from "../testing/minos.js";
import { measureRate } from "../testing/rates.js";
import { onLocalNode, projectOf } from "./project.js";
import { attemptsOfShrink } from "./shrink-attempts.js";

const textOf = (...path: readonly string[]): string => readFileSync(join(...path), "utf8");

/**
 * Hunts a bug of programs/local/late_damage.py, whose log says in which trial it has first struck. The `families` take
 * turns. Each row names an innocent one and then the guilty one, so that even a slow machine reaches both.
 * Returns null if the hunt finds nothing.
 */
async function huntPlantedBug(variant: string, families: string, seed: string) {
  const project = projectOf("local");
  const options = `--runs 1 --speed 1 --nemesis ${families} --time-limit 25s --recovery-bound 8s --seed ${seed} --json`;
  const summary = documentOf(await project.minos(onLocalNode("hunt", "late_damage", options), { VARIANT: variant }));
  const { finds, results } = summary as unknown as Summary;
  const { directory = "", origin, summary: told, note = "" } = finds[0] ?? {};
  const story = `${told} ${note}`;
  if (directory === "") return null;

  const struckUnixMs = 1000 * Number(/PLANTED (\S+)/.exec(textOf(directory, "nodes/n1/log.txt"))?.[1]);
  const { clock_zero_unix_ms: zeroMs } = JSON.parse(textOf(directory, "environment.json")) as {
    clock_zero_unix_ms: number;
  };
  const { reached } = results.find((run) => run["directory"] === directory) ?? {};
  const guilty = reached?.trials.findLast((trial) => zeroMs + trial.begin_ns / 1e6 <= struckUnixMs);
  return { project, directory, origin, story, guilty, page: textOf(String(summary["directory"]), "summary.html") };
}

const rows = [
  ["drops-refused", "restarts,outside-failures"],
  ["stuck-until-restart", "restarts,outside-failures"],
  ["slow-retry", "restarts,outside-failures"],
  ["queue-in-memory", "pause,restarts"],
  ["expires-in-pause", "restarts,pause"],
  ["lease-returns", "pause,restarts"],
  ["loses-oldest", "pause,restarts"],
  ["loses-newest", "pause,restarts"],
  ["blank-after-pause", "restarts,pause"],
] as const;

for (const [variant, families] of rows) {
  measureRate(`a hunt finds the bug ${variant}, and blames its own trial`, async (seed) => {
    const find = await huntPlantedBug(variant, families, seed);
    if (find?.guilty === undefined || find.origin?.trial !== find.guilty.trial) return false;

    const { project, directory, origin, story, guilty, page } = find;
    expect(origin, story).toMatchObject({ family: guilty.family });
    expect(story).toContain(`point to trial ${guilty.trial} `);
    const badRows = page.split("<tr>").filter((row) => row.includes('<td class="bad">'));
    expect(badRows).toContainEqual(expect.stringContaining(guilty.family));

    await project.minos(["shrink", directory, "--allow-code", "--budget", "1s"], { VARIANT: variant });
    const loopedTrials = attemptsOfShrink(directory).map(({ candidate }) => candidate.injected.at(-1)?.fault.trial);
    expect(loopedTrials).toContain(guilty.trial);
    return true;
  });
}

measureRate(
  "a hunt finds a crash long after its fault, and names the guilty trial among those that fit",
  async (seed) => {
    const { origin, guilty } = (await huntPlantedBug("crash-after-pause", "restarts,pause", seed)) ?? {};

    return guilty !== undefined && [origin?.trial, ...(origin?.other_trials ?? [])].includes(guilty.trial);
  },
);
