// Held threads expose the planted races, and do not accuse the correct servers. It needs Go and gcc.
import { join } from "node:path";
import { expect, test } from "vitest";
import { lenientPlan, minos, temporaryFolder } from "../testing/minos.js";
import { build } from "./programs.js";

function run(source: string, variant: string, nemesis: string, timeLimit: string) {
  const system = ["--system", join(import.meta.dirname, "system.mjs"), "--set", `variant=${variant}`];
  const args = ["run", ...system, "--nemesis", nemesis, "--time-limit", timeLimit, ...lenientPlan({ seed: 1 })];
  return minos(args, { cwd: temporaryFolder(), environment: { RACING_SERVER: build(source) } });
}

test.for([
  ["split-cas", "server.go", "hold-threads"],
  ["write-during-stop", "server.go", "orderly-stops"],
  ["shared-buffer", "server.c", "hold-threads"],
] as const)("the race %s of %s is found under %s", async ([variant, source, nemesis]) => {
  const { code, out, err } = await run(source, variant, nemesis, "90s");

  expect([code, out], err).toEqual([1, expect.stringMatching(/VIOLATION/)]);
});

test.for(["server.go", "server.c"])("the correct variant of %s is valid", async (source) => {
  const { code, out, err } = await run(source, "correct", "hold-threads,orderly-stops", "15s");

  expect(code, out + err).toBe(0);
});
