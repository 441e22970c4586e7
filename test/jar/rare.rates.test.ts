// Measures how often a mistake of Jar that shows in one trial of twelve gets from a failed run to a regression.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { documentOf } from "../testing/minos.js";
import { measureRate } from "../testing/rates.js";
import { projectWithFind, repeated } from "./rare.js";

// The luck is in the variant itself, so a seed would change nothing. A regression may miss its bug in 5 of 100 tries.
measureRate("the regression of Jar's one-in-twelve is red", async () => {
  const { cwd, call, find } = await projectWithFind("one-in-twelve", repeated(15, ["pause", "kill"]));

  const shrunk = documentOf(await call("shrink", find, "--allow-code", "--budget", "5m", "--json"));
  expect(shrunk).toMatchObject({ faults: [{ fault: { kind: "kill" }, looped: true }] });

  expect((await call("ci", "add", find, "--allow-code", "--name", "rare")).code).toBe(0);
  const withBug = await call("ci");

  const planFile = join(cwd, "regressions/rare/plan.json");
  writeFileSync(planFile, readFileSync(planFile, "utf8").replaceAll("one-in-twelve", "plain"));
  expect(await call("ci")).toMatchObject({ code: 0 });
  expect((await call("replay", find, "--allow-code", "--set", "variant=plain")).out).toMatch(/^FIXED/);
  return withBug.code === 1;
});
