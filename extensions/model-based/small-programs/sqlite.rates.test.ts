// Measures how often a plain hunt confirms each planted bug of the store on SQLite as its small program, and in time.
import { statSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import type { Summary } from "../../../campaign/index.js";
import { readJson, readStoredHistory, runDirectoryAt } from "../../../run/index.js";
import { documentOf } from "../../../test/testing/minos.js";
import { measureRate } from "../../../test/testing/rates.js";
import { objectProblem } from "../events.js";
import { programsByBug, sqliteProject, system } from "../testing/sqlite/project.js";
import "../extension.js";

const limits = { steps: 10, ms: 60_000 };

/** When the run in this folder has seen its first wrong answer, by the machine's clock. */
function firstWrongAnswerMs(folder: string): number {
  const directory = runDirectoryAt(folder);
  const { clock_zero_unix_ms: zeroMs } = readJson(directory.environmentFile) as { clock_zero_unix_ms: number };
  const [first] = objectProblem.in(readStoredHistory(directory).events ?? []);
  return zeroMs + (first?.time ?? 0) / 1e6;
}

for (const bug of Object.keys(programsByBug)) {
  measureRate(
    `a hunt confirms ${bug} on SQLite as a program of at most ten steps, within a minute of its first wrong answer`,
    async (seed) => {
      const ended = await sqliteProject().run(bug, "hunt", ...system, "--budget", "2m", "--seed", seed, "--json");

      const { finds, results } = documentOf(ended) as unknown as Summary;
      const find = finds?.find(({ confirmed, site }) => confirmed && site !== undefined);
      const failed = results.find(({ run }) => run === find?.runs[0])?.["directory"];
      if (find?.directory === undefined || typeof failed !== "string") {
        console.log(`${bug}: ${finds?.[0]?.status ?? "The hunt has met no wrong answer."}`);
        return false;
      }

      expect(find.measured?.failures).toBe(find.measured?.trials);
      const tookMs = statSync(join(find.directory, "verdict.json")).mtimeMs - firstWrongAnswerMs(failed);
      console.log(`${bug}: after ${Math.round(tookMs / 1000)} s, ${find.site}`);
      return find.steps.length <= limits.steps && tookMs <= limits.ms;
    },
  );
}
