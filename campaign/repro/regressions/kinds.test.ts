// Tests the outcomes and refusals of campaign and performance regressions.
// A fake `minos run` replaces the real cluster.
import { mkdtempSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { isNightly } from "../../../test/testing/cases.js";
import { addRegression, type AddInput } from "./add-regression.js";
import { changeOf, performPerformance } from "./performance-regression.js";
import { performRegression } from "./regression-run.js";
import { readRegressions, type Regression } from "./regressions.js";
import { readReplayFile } from "../replay-file.js";

const context = { executable: "", resultsFolder: "store", signal: new AbortController().signal };

function adding(from: string, more: Partial<AddInput> = {}): AddInput {
  const root = join(folder(), "regressions");
  const common = { ...context, root, from, name: "one" };
  return { ...common, ...more };
}

function folder(): string {
  const path = mkdtempSync(join(tmpdir(), "minos-kinds-"));
  onTestFinished(() => rmSync(path, { recursive: true, force: true }));
  return path;
}

function only(root: string): Regression {
  const [regression] = readRegressions(root);
  if (regression === undefined) throw new Error("nothing was written");
  return regression;
}

/** A run's folder, and a program that ends as `ends` says for a seed and a build. */
function cluster(ends: (seed: number, isBad: boolean) => "valid" | "violated" | "starved"): {
  readonly from: string;
  readonly executable: string;
} {
  const root = folder();
  const from = join(root, "run");
  mkdirSync(from);
  const { plan } = readReplayFile("system/store/regressions/m14/replay.json");
  writeFileSync(join(from, "plan.json"), JSON.stringify({ ...plan, on: "local", seed: 5, settings: "bug=M14" }));
  const answers = Object.fromEntries(
    [5, 6, 7].flatMap((seed) => [false, true].map((isBad) => [`${seed} ${isBad}`, ends(seed, isBad)])),
  );
  const executable = join(root, "executable.mjs");
  writeFileSync(
    executable,
    `const valueOf = (flag) => process.argv[process.argv.indexOf(flag) + 1];
    const end = ${JSON.stringify(answers)}[valueOf("--seed") + " " + process.argv.includes("--mutant")];
    const violation = { class: "stale read", fingerprint: "f", message: "It was stale.", timeNs: null };
    console.log(JSON.stringify({
      valid: end === "valid" ? true : end === "violated" ? false : "unknown",
      violations: end === "violated" ? [violation] : [],
      unknown: end === "starved" ? [{ code: "starved", message: "no time" }] : [],
      report: "report.html",
    }));
    process.exitCode = { valid: 0, violated: 1, starved: 2 }[end];`,
  );
  return { from, executable };
}

test("runs on a cluster pass while all of them are valid and one of the known-bad build's is detected", async () => {
  const { from, executable } = cluster((seed, isBad) => (isBad && seed !== 5 ? "violated" : "valid"));
  const add = adding(from, { executable });
  expect((await addRegression(add)).regression).toMatchObject({
    kind: "campaign",
    classes: ["stale read"],
    seeds: [5, 6, 7],
  });
  const outcome = await performRegression(only(add.root), { ...context, executable });
  expect(outcome).toEqual({ kind: "passed", why: "M14 is still detected, in run 2", runs: 3 });
});

test("one violating run on a cluster fails the regression; the others give its rate", async () => {
  const good = cluster((_, isBad) => (isBad ? "violated" : "valid"));
  const add = adding(good.from, { executable: good.executable });
  await addRegression(add);
  const perform = (executable: string) => performRegression(only(add.root), { ...context, executable });
  const once = await perform(cluster((seed) => (seed === 6 ? "violated" : "valid")).executable);
  expect(once).toMatchObject({
    kind: "violated",
    remarks: ["in 1 of 3 runs on a real cluster"],
    report: "report.html",
  });
  expect(once).toMatchObject({ again: expect.stringMatching(/^minos run --plan .* --seed 6$/) as unknown });
  expect(await perform(cluster(() => "valid").executable)).toMatchObject({ kind: "ineffective" });
  const starved = cluster((seed) => (seed === 7 ? "starved" : "valid"));
  expect(await perform(starved.executable)).toMatchObject({ kind: "starved", share: 1 / 3 });
});

if (isNightly)
  test("refuses a cluster run if the system has the bug, or the known-bad build rarely shows it", async () => {
    const refused = async (ends: Parameters<typeof cluster>[0]): Promise<void> => {
      const { from, executable } = cluster(ends);
      await addRegression(adding(from, { executable }));
    };
    await expect(refused(() => "violated")).rejects.toThrow(/the system does not pass .*: It was stale/);
    await expect(refused((seed, isBad) => (isBad && seed === 5 ? "violated" : "valid"))).rejects.toThrow(
      /in 1 of 3 runs .* too rarely/,
    );
  });

test.each([
  [10.4, "inside"],
  [5, "inside"],
  [10.7, "between"],
  [11, "slower"],
] as const)("with a band of a twentieth a cost of %s that was 10 is %s", (figure, change) => {
  expect(changeOf(figure, 10, 0.05)).toBe(change);
});

if (isNightly)
  test("the baseline decides whether a cost passes, is slower, or is undecided", async () => {
    const found = readRegressions("system/store/regressions").find(({ name }) => name === "accept-after-own-fsync");
    if (found?.kind !== "performance") throw new Error("the regression is gone");
    const regression = { ...found, seeds: found.seeds.slice(-1) };
    const kindAt = async (baseline: number) => performPerformance({ ...regression, baseline }, context);
    const slower = await kindAt(0.1);
    expect(slower).toMatchObject({ kind: "violated", violation: { class: "slower" } });
    const [, now = ""] = /is ([\d.]+) ms/.exec(slower.kind === "violated" ? slower.violation.message : "") ?? [];
    expect(await kindAt(Number(now))).toMatchObject({ kind: "passed" });
    expect(await kindAt(Number(now) / 1.07)).toMatchObject({ kind: "undecided" });
    expect(await kindAt(Number(now) * 3)).toMatchObject({ kind: "ineffective" });
  });
