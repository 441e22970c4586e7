// The preset `clocks` finds three mistakes with clocks, and does not accuse their right versions. It needs Go.
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { expect, test } from "vitest";
import { lenientRequirements, lenientPlan, minos, temporaryFolder } from "../testing/minos.js";

/** Under a lease only the leader serves, and one node may never lead. */
const requirements = { ...lenientRequirements, operations_per_node: 0 };

async function run(settings: string, timeLimit: string) {
  const program = join(temporaryFolder(), "store");
  const env = { ...process.env, CGO_ENABLED: "0" };
  execFileSync("go", ["build", "-o", program, join(import.meta.dirname, "store.go")], { env });
  const system = ["--system", join(import.meta.dirname, "system.mjs"), "--set", settings];
  const args = [
    "run",
    ...system,
    "--nemesis",
    "clocks",
    "--time-limit",
    timeLimit,
    ...lenientPlan({ seed: 1, requirements }),
  ];
  return minos(args, { cwd: temporaryFolder(), environment: { CLOCK_STORE: program } });
}

test.for([
  ["variant=last-write-time-of-day", "variant=last-write-by-counter"],
  ["variant=lease-time-of-day", "variant=lease-monotonic"],
  ["variant=lease-monotonic,drift=0.3", "variant=lease-with-margin,drift=0.3"],
] as const)("%s is found, and %s is valid", async ([wrong, right]) => {
  const found = await run(wrong, "60s");
  expect([found.code, found.out], found.err).toEqual([1, expect.stringMatching(/VIOLATION +\[linearizable\]/)]);
  const valid = await run(right, "25s");
  expect(valid.code, valid.out + valid.err).toBe(0);
});
