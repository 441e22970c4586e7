// Rolling upgrades of the store on real processes, from the flag to the verdict.
import { writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { expect, test } from "vitest";
import { run as runTest, simulation, store, workloads, type System } from "../library/index.js";
import { documentOf, minos, lenientPlan, temporaryFolder } from "./testing/minos.js";
import "../system/extension.js";
import "../extensions/simulation/extension.js";

const runIn = async (cwd: string, ...args: readonly string[]) =>
  documentOf(await minos(["run", ...args, "--json"], { cwd }));
const planOf = (nodes: number) =>
  lenientPlan({ nodes, seed: 1, keys: 2, rate_per_s: 50, time_limit_ms: "5s", operation_timeout_ms: 500 });

test("an upgrade to a compatible version is valid, and names the versions", async () => {
  const run = await runIn(temporaryFolder(), ...planOf(3), "--upgrade-to", "next");
  expect(run).toMatchObject({ valid: true, summary: expect.stringMatching(/n1, n2, n3: \S+ → next/) });
});

test("a version that misreads the log of the old one is detected, also by the stored plan", async () => {
  const cwd = temporaryFolder();
  const first = await runIn(cwd, ...planOf(3), "--upgrade-to", "incompatible");
  const again = await runIn(cwd, "--plan", join(String(first["directory"]), "plan.json"));
  expect([first, again]).toMatchObject([{ valid: false }, { valid: false }]);
});

test("that version is correct among its like, so only an upgrade shows its bug", async () => {
  const system = (await (await store()).upgradeTo?.("incompatible", "")) as System;
  const { verdict } = await runTest(
    { system, on: simulation(), workload: workloads.register, nodes: 3, seed: 1 },
    { results: temporaryFolder() },
  );
  expect(verdict.valid).toBe(true);
});

test("a module whose upgrade starts the old program again is not valid", async () => {
  const cwd = temporaryFolder();
  writeFileSync(
    join(cwd, "lazy.mjs"),
    `import { store } from ${JSON.stringify(resolve("dist/library/index.js"))};
    const system = await store();
    export default { ...system, upgradeTo: (version) => ({ version, launch: system.launch }) };`,
  );
  const run = await runIn(cwd, ...planOf(1), "--system", "./lazy.mjs", "--upgrade-to", "2");
  expect(run).toMatchObject({ valid: "unknown", summary: expect.stringContaining("n1 was started in 2, but") });
});
