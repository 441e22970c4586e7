// Takes mistakes of Jar that show only now and then from a failed run to a regression, on real processes.
// The mistakes draw no random numbers. `campaign/repro/trials/search.test.ts` tests the search on failures that do.
import { copyFileSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { documentOf, lenientRequirements, minos, temporaryFolder } from "../testing/minos.js";
import { jarModule, jarProgram } from "./jar.js";

const timeout = 600_000;

/** A plan whose trials each have one fault of the given kind. */
const planOf = (kinds: readonly string[]) => ({
  seed: 1,
  time_limit_ms: 1_000,
  requirements: lenientRequirements,
  faults: kinds.map((kind, index) => {
    return { kind, target: { by: "all" }, at_ms: 0, for_ms: 100, glitch: true, paced: true, trial: index + 1 };
  }),
});

/** Makes a run that fails, and returns its folder with a function that calls Minos in that project. */
async function projectWithFind(variant: string, kinds: readonly string[]) {
  const programs = temporaryFolder();
  for (const name of ["plain", variant]) copyFileSync(jarProgram(name), join(programs, name));

  const cwd = temporaryFolder();
  const call = (...args: readonly string[]) => minos(args, { cwd, environment: { JARS: programs } });
  writeFileSync(join(cwd, "plan.yaml"), JSON.stringify(planOf(kinds)));

  const ended = await call("run", "--json", ...jarModule, "--set", `variant=${variant}`, "--plan", "plan.yaml");
  expect(ended.code, ended.out + ended.err).toBe(1);
  return { cwd, call, find: String(documentOf(ended)["directory"]) };
}

test("a rare bug gets a loop of one fault, a red regression, and a green one after its fix", { timeout }, async () => {
  const { cwd, call, find } = await projectWithFind("one-in-three", ["kill", "kill", "pause", "kill"]);

  // Tuning cannot make this bug more frequent, and would use up a larger budget. `ci add` completes the measurement.
  const shrunk = await call("shrink", find, "--allow-code", "--budget", "90s", "--json");
  expect(documentOf(shrunk), shrunk.err).toMatchObject({ faults: [{ fault: { kind: "kill" }, looped: true }] });

  const added = await call("ci", "add", find, "--allow-code", "--name", "rare");
  expect(added.code, added.out + added.err).toBe(0);
  const withBug = await call("ci");
  expect(withBug.code, withBug.out + withBug.err).toBe(1);

  const planFile = join(cwd, "regressions/rare/plan.json");
  writeFileSync(planFile, readFileSync(planFile, "utf8").replaceAll("one-in-three", "plain"));
  const fixed = await call("ci");
  expect(fixed.code, fixed.out + fixed.err).toBe(0);
  const replayed = await call("replay", find, "--allow-code", "--set", "variant=plain");
  expect(replayed.out, replayed.err).toMatch(/^FIXED/);
});

test("shrinking keeps the earlier fault that a bug needs", { timeout }, async () => {
  const { call, find } = await projectWithFind("stale-clean-mark", ["terminate", "pause", "kill"]);

  const shrunk = await call("shrink", find, "--allow-code", "--budget", "5m", "--json");

  const faults = [{ fault: { kind: "terminate" } }, { fault: { kind: "kill" } }];
  expect(documentOf(shrunk), shrunk.err).toMatchObject({ faults });
});
