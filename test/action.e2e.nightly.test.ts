// Shows that the GitHub Action's step does its work with the built command: regressions, a hunt and
// a real run.
import { cpSync, existsSync, readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { expect, test } from "vitest";
import { lenientPlan, temporaryFolder } from "./testing/minos.js";
import { runAction } from "./testing/run-action.js";

test("its step runs regressions, a hunt and a real run, and says that all hold", () => {
  const cwd = temporaryFolder();
  cpSync("system/store/regressions/m13", join(cwd, "regressions", "m13"), { recursive: true });
  const inputs = {
    hunt: "--system store --runs 2 --seed 1 --time-limit 3s --budget 5m",
    run: `--system store --on local --time-limit 5s --seed 1 --nodes 3 --rate 40 ${lenientPlan().join(" ")}`,
    minos: `${process.execPath} ${resolve("dist/cli/main.js")}`,
  };
  const { code, out, err, output, summary } = runAction(inputs, cwd);
  expect(code, `${out}\n${err}`).toBe(0);
  expect(output).toContain("exit-code=0\n");
  expect(summary).toMatch(/PASSED[^]*### minos hunt[^]*VALID[^]*### minos run[^]*report/);
  for (const file of ["ci", "hunt", "run"].flatMap((part) => [`${part}.junit.xml`, `${part}.sarif`]))
    expect(existsSync(join(cwd, "results", "reports", file))).toBe(true);

  const junit = readFileSync(join(cwd, "results/reports/ci.junit.xml"), "utf8");
  const countOf = (part: string): number => junit.split(`classname="minos.${part}`).length - 1;
  expect(junit).toContain('failures="0" errors="0" skipped="0"');
  expect(["regressions", "canary", "fixed"].map(countOf), junit).toEqual([1, 7, 1]);
  expect(err).not.toMatch(/^::(?:error|warning)/m);
});
