// What a known-bad build must show. A script stands in for `minos run`.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { folderWith } from "../../../cli/testing/perform.js";
import type { StoredRepro } from "../repro.js";
import { createRealRegressionWithKnownBad, performRealWithKnownBad } from "./real-regression.js";
import type { RealRegressionWithKnownBad } from "./regressions.js";

const failing = (assertion: string): string => `
  const isBad = process.argv.join().includes("M14");
  const violation = { class: "assertion", checker: "assertions", fingerprint: "assertion/assertions/${assertion}", message: "" };
  console.log(JSON.stringify({ valid: !isBad, summary: "", violations: isBad ? [violation] : [] }));
  process.exitCode = Number(isBad);`;

test("a known-bad build must fail the assertion that it failed at first", async () => {
  const folder = folderWith({ "plan.json": "{}", "minos.cjs": failing("one leader") }).cwd;
  const around = { executable: join(folder, "minos.cjs"), resultsFolder: folder, signal: new AbortController().signal };
  const repro = { plan: { seed: 1 }, signature: { classes: ["assertion"] as readonly string[] } } as StoredRepro;
  const file = await createRealRegressionWithKnownBad(
    repro,
    { planFile: join(folder, "plan.json"), knownBad: "M14" },
    around,
  );
  const regression = { ...file, name: "leaders", folder } as RealRegressionWithKnownBad;
  expect((await performRealWithKnownBad(regression, around)).kind).toBe("passed");
  writeFileSync(around.executable, failing("another"));
  expect((await performRealWithKnownBad(regression, around)).kind).toBe("ineffective");
});
