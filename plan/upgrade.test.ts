import { expect, test } from "vitest";
import { local } from "../cluster/local/backend.js";
import { faults } from "../nemesis/index.js";
import { prepare, type Test } from "../run/index.js";
import { tinySystem } from "../test/tiny-system/description.js";
import { builtInWorkloads } from "../workloads/index.js";
import { planFileOf } from "./plan-file.js";

const upgradeTo = (wanted: string) => ({ ...tinySystem(), version: wanted === "2" ? "2.0.1" : wanted });
const system = { ...tinySystem(), upgradeTo, runningVersion: async () => "1" };
const baseTest: Test = { system, on: local(), workload: builtInWorkloads.register, nodes: 3, upgradeTo: "2,3" };

test("a stored plan keeps the exact versions, and its faults are those of an upgrade", async () => {
  const { plan } = await prepare(baseTest);
  expect(planFileOf(plan, "plan.json").options).toMatchObject({ upgrade_to: "2.0.1,3", nemesis: "upgrade" });
});

test.for<[string, Partial<Test>]>([
  ["upgrade no node", { nemesis: faults("standard") }],
  ["add --upgrade-to", { nemesis: faults("upgrade"), upgradeTo: undefined }],
  ["already run version 1", { upgradeTo: "1" }],
  ["two steps of the upgrade lead to version 3", { upgradeTo: "3,4,3" }],
  ["its module has no function upgradeTo", { system: tinySystem() }],
  ["which version a node runs", { system: { ...tinySystem(), upgradeTo } }],
])("a run that could confirm no upgrade is refused: %s", async ([message, change]) => {
  await expect(prepare({ ...baseTest, ...change })).rejects.toThrow(message);
});
