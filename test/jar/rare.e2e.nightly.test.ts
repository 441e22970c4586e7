// Takes mistakes of Jar that show only now and then from a failed run to a regression, on real processes.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { documentOf, minos, temporaryFolder } from "../testing/minos.js";
import { jarModule, jarProgram } from "./jar.js";

/** Beside the other tests of the night, the first test takes about a quarter of an hour, and its length is random. */
const timeout = 2_400_000;

/** A plan whose trials each have one fault of the given kind. */
const planOf = (kinds: readonly string[]) => ({
  faults: kinds.map((kind, index) => {
    return { kind, target: { by: "all" }, at_ms: 0, for_ms: 100, glitch: true, paced: true, trial: index + 1 };
  }),
});

/** Repeats a plan on a variant until a run fails, and returns a function that calls Minos in that project. */
async function projectWithFind(variant: string, kinds: readonly string[]) {
  const cwd = temporaryFolder();
  jarProgram("plain");
  const environment = { JARS: join(jarProgram(variant), "..") };
  const call = (...args: readonly string[]) => minos(args, { cwd, environment });
  writeFileSync(join(cwd, "plan.yaml"), JSON.stringify(planOf(kinds)));

  for (let tries = 0; tries < 20; tries += 1) {
    const ended = await call("run", ...jarModule, "--set", `variant=${variant}`, "--plan", "plan.yaml");
    if (ended.code === 1) return { cwd, call, find: /^shrink +.* shrink (\S+)/m.exec(ended.out)?.[1] ?? "" };
  }
  throw new Error(`${variant} did not fail in 20 runs`);
}

const repeated = (count: number, kinds: readonly string[]): readonly string[] =>
  Array.from({ length: count }, () => kinds).flat();

test("a rare bug gets a loop of one fault, a red regression, and a green one after its fix", { timeout }, async () => {
  const { cwd, call, find } = await projectWithFind("one-in-twelve", repeated(15, ["pause", "kill"]));

  const shrunk = documentOf(await call("shrink", find, "--allow-code", "--budget", "5m", "--json"));
  expect(shrunk).toMatchObject({ faults: [{ fault: { kind: "kill" }, looped: true }] });

  expect((await call("ci", "add", find, "--allow-code", "--name", "rare")).code).toBe(0);
  // A regression may miss its bug in up to 5 of 100 tries. So this test, which must not be flaky, gives it three.
  const codes = [await call("ci"), await call("ci"), await call("ci")].map(({ code }) => code);
  expect(codes).toContain(1);

  const planFile = join(cwd, "regressions/rare/plan.json");
  writeFileSync(planFile, readFileSync(planFile, "utf8").replaceAll("one-in-twelve", "plain"));
  expect(await call("ci")).toMatchObject({ code: 0 });
  expect((await call("replay", find, "--allow-code", "--set", "variant=plain")).out).toMatch(/^FIXED/);
});

test("shrinking keeps the earlier fault that a bug needs", { timeout }, async () => {
  const { call, find } = await projectWithFind("stale-clean-mark", [
    "pause",
    "terminate",
    ...repeated(4, ["pause", "kill"]),
  ]);

  const shrunk = documentOf(await call("shrink", find, "--allow-code", "--budget", "5m", "--json"));

  expect(shrunk).toMatchObject({ faults: [{ fault: { kind: "terminate" } }, { fault: { kind: "kill" } }] });
});

test("a bug that shows only once in a cluster's life gets a fresh cluster for each trial", { timeout }, async () => {
  const { call, find } = await projectWithFind("first-restart", ["pause", "pause", "kill", "pause"]);

  const shrunk = documentOf(await call("shrink", find, "--allow-code", "--budget", "5m", "--json"));

  expect(shrunk).toMatchObject({ faults: [{ fault: { kind: "kill" } }], trials_per_cluster: 1 });
});
