// Adds and performs a regression without a known-bad build. A fake `minos run` replaces the cluster.
import { readFileSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { expect, test } from "vitest";
import { folderWith } from "../../../cli/testing/perform.js";
import { addRegression } from "./add-regression.js";
import { ciLines } from "./ci-report.js";
import { regressionCheck, checksOf } from "./regression-run.js";
import { readRegressions } from "./regressions.js";
import { parts } from "./check.js";

/** Ends as the first letter of the file `ends` says, and removes that letter. */
const fake = `import { readFileSync, writeFileSync } from "node:fs";
const file = new URL("ends", import.meta.url);
const [end, ...rest] = readFileSync(file, "utf8");
writeFileSync(file, rest.join(""));
const violations = end === "1" ? [{ class: "stale read", fingerprint: "f", sentence: "It was stale." }] : [];
console.log(JSON.stringify({ valid: [true, false, "unknown"][end], summary: "so it ended", violations }));
process.exitCode = Number(end);`;

test("a real run becomes a regression that is red until enough repeats are valid", async () => {
  const { cwd, minos } = folderWith({ "fake.mjs": fake });
  const args = "run --on simulation --nodes 3 --keys 1 --time-limit 1s --seed 1 --nemesis none --canary stale-read";
  await minos(...args.split(" "));
  const [from, root] = [join(cwd, "store", "latest"), join(cwd, "regressions")];
  const { canary: _, ...plan } = JSON.parse(readFileSync(join(from, "plan.json"), "utf8")) as Record<string, unknown>;
  const real = { ...plan, on: "local", system: resolve("own/system.js"), settings: "reads=local" };
  writeFileSync(join(from, "plan.json"), JSON.stringify(real));
  const around = { executable: join(cwd, "fake.mjs"), resultsFolder: cwd, signal: new AbortController().signal };
  const ending = async <T>(ends: string, work: () => Promise<T>): Promise<T> => {
    writeFileSync(join(cwd, "ends"), ends);
    const result = await work();
    expect(readFileSync(join(cwd, "ends"), "utf8")).toBe("");
    return result;
  };
  const add = (repeats: number) => addRegression({ ...around, root, from, allowCode: true, repeats });

  await expect(ending("0", () => add(1))).rejects.toThrow("0 of 1 repeats");
  const { folder, regression, notes } = await ending("121", () => add(2));
  expect(regression).toMatchObject({ kind: "repeats", measured: { shown: 2, runs: 2 }, clean_repeats: 22 });
  expect(notes).toEqual([expect.stringContaining("with reads=local")]);
  expect(readFileSync(join(folder, "plan.json"), "utf8")).toContain('"system": "./own/system.js"');

  const regressions = readRegressions(root).map((one) => ({ ...one, clean_repeats: 2 }));
  expect(await checksOf({ regressions, parts, commit: null }, around)).toHaveLength(1);
  for (const check of regressions.map((one) => regressionCheck(one, around))) {
    const linesOf = async (ends: string): Promise<string> => {
      const outcome = await ending(ends, () => check.perform(Infinity));
      return ciLines([{ check, outcome, tookMs: 0, replayFile: null, reportFile: null }], 0.1).join("\n");
    };
    expect(await linesOf("01")).toMatch(/^VIOLATION[^]*in repeat 2[^]*also change "settings"/);
    expect(await linesOf("0222")).toMatch(/^UNKNOWN[^]*only 1 of 2 clean repeats/);
    const green = await linesOf("020");
    expect(green).toMatch(/^PASSED[^]*fixed: 2 clean repeats; with the bug, 2 of 2 failed/);
    expect(green).not.toContain("known-bad");
  }
});
