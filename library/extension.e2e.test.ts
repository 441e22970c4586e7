// A user's own extension, as CONTRIBUTING.md shows it, works through the built package.
import { execFileSync, spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import type { Verdict } from "../checker/index.js";
import { unwrapped } from "../test/testing/unwrapped.js";
import "../extensions/simulation/extension.js";
import "../system/extension.js";

const example = readFileSync("examples/library/own-check.mjs", "utf8");

/** Runs a script in a project that has this Minos installed. Returns the folder of its run, and the verdict. */
function runScript(script: string): { readonly folder: string; readonly verdict: Verdict } {
  const project = mkdtempSync(join(tmpdir(), "minos-extension-"));
  onTestFinished(() => rmSync(project, { recursive: true, force: true }));
  mkdirSync(join(project, "node_modules"));
  symlinkSync(resolve("."), join(project, "node_modules", "minos-suite"));
  writeFileSync(join(project, "check.mjs"), script);

  const options = { cwd: project, encoding: "utf8", stdio: "pipe", timeout: 120_000 } as const;
  const output = execFileSync(process.execPath, ["check.mjs"], options);
  const folder = dirname(output.trimEnd().split("\n").at(-1) ?? "");
  return { folder, verdict: JSON.parse(readFileSync(join(folder, "verdict.json"), "utf8")) as Verdict };
}

test("the example passes the store, and a Minos without the extension does not call that history valid", () => {
  const { folder, verdict } = runScript(example);
  const check = ["dist/cli/main.js", "check", join(folder, "history.jsonl")];
  const { status, stdout } = spawnSync(process.execPath, check, { encoding: "utf8" });

  expect(verdict.checkers).toContainEqual(
    expect.objectContaining({ checker: "snapshots within the log", valid: true }),
  );
  expect(verdict.valid).toBe(true);
  expect(status).toBe(2);
  expect(stdout).toContain('"snapshots"');
  expect(unwrapped(stdout)).toContain(" 0 operations judged");
});

test("the stored plan of a run does not run again without the extension", () => {
  const { folder } = runScript(example);
  const rerun = ["dist/cli/main.js", "run", "--plan", join(folder, "plan.json"), "--results", join(folder, "again")];
  const { status, stderr } = spawnSync(process.execPath, rerun, { encoding: "utf8" });

  expect(status).toBe(254);
  expect(stderr).toContain('the plan needs your extension "snapshots"');
});

test("a hook that throws ends the run, which is then unknown", () => {
  const { verdict } = runScript(example.replace("for (const {", 'throw new Error("no status");\nfor (const {'));

  expect(verdict.valid).toBe("unknown");
  expect(verdict.unknown).toContainEqual(expect.objectContaining({ message: expect.stringContaining("no status") }));
});

test("the violation of an extension's checker is the verdict of the run", () => {
  const { verdict } = runScript(
    example.replace("detail.snapshot > detail.decided", "detail.snapshot <= detail.decided"),
  );

  expect(verdict.violations.map((violation) => violation.class)).toEqual(["snapshot ahead of log"]);
});

test("a run in which the extension could not look is unknown, with the extension's cause and advice", () => {
  const { verdict } = runScript(example.replace("snapshotIndex: snapshot", "noSuchField: snapshot"));

  expect(verdict.valid).toBe("unknown");
  expect(verdict.unknown).toMatchObject([
    { cause: "no-snapshot-position", advice: "let `status` return snapshotIndex and decidedIndex" },
  ]);
});

const install = "install({ name";

test.for([
  [
    "the name of one that comes with Minos",
    'name: "snapshots",',
    'name: "simulation",',
    'Minos has an extension named "simulation" already',
  ],
  [
    "the name of another of your own",
    install,
    `install({ name: "snapshots" });\n${install}`,
    'you have installed an extension named "snapshots" already',
  ],
  [
    "a workload whose name is taken",
    "panels: [panel]",
    "workloads: { mine: { ...workloads.register } }",
    "two workloads are named register",
  ],
  ["a misspelt member", "observe, panels", "observer: observe, panels", 'has the unknown member "observer"'],
  ["a misspelt hook", "checker: withinLog", "check: withinLog", 'has the unknown member "check"'],
  ["an async `observe`", "function observe", "async function observe", "has returned neither an observer nor null"],
] as const)("an extension with %s is refused", ([, right, wrong, message]) => {
  expect(() => runScript(example.replace(right, wrong))).toThrow(message);
});
