// Flags and stored plans can name what a module exports, and only together with that module.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { workloadNamed } from "../names.js";
import { testOf } from "../prepare.js";
import { parseOption, type OptionValues } from "../../run/index.js";

function testWith(exports: string, flags: OptionValues = {}, made = '{ functions: ["get"], launch() {} }') {
  const folder = mkdtempSync(join(tmpdir(), "minos-parts-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const system = join(folder, "system.mjs");
  writeFileSync(system, `export default ${made};\n${exports}`);
  return testOf({ flags: { system, ...flags }, file: null });
}

const workload = (name: string): string =>
  `export const workloads = [{ name: "${name}", description: "Reads.", functions: ["get"], begin() {} }];`;

test("flags name a module's workload, fault and backend, and no other system gets them", async () => {
  const { system, ...parts } = await testWith(
    `${workload("mine")}
    export const faults = [{ kind: "flood", plan() {} }];
    export const backends = [{ name: "cloud", create() {} }];`,
    { workload: "mine", nemesis: "flood" },
  );
  expect(parts).toMatchObject({ workload: { name: "mine" }, nemesis: { name: "flood" }, on: { name: "cloud" } });
  expect(workloadNamed("mine", system)).toBe(parts.workload);
  expect(() => workloadNamed("mine")).toThrow('unknown workload "mine"');
});

test.each([
  [workload("register"), "a workload called register already exists"],
  ['export const backends = [{ name: "local", create() {} }];', "a backend called local already exists"],
  ['export const faults = [{ kind: "kill", plan() {} }];', "two kinds of fault are named kill"],
  ["export const workloads = {};", 'its export "workloads" is not a list'],
  ['export const backends = ["cloud"];', 'backends[0] has no function "create"'],
])("%s is refused", async (exports, message) => {
  await expect(testWith(exports)).rejects.toThrow(message);
});

const declared = 'export const settings = { reads: ["local", "primary"], image: "db:1" };';
const ofSettings = '(chosen) => ({ functions: ["get"], launch() {}, version: JSON.stringify(chosen) })';

test("a module gets its declared settings with their defaults, and the plan keeps those that were set", async () => {
  const settings = parseOption("settings", "image=host:5000/db@sha256:0f", "--set");
  const { system, labels } = await testWith(declared, { settings }, ofSettings);
  expect(JSON.parse(system.version)).toEqual({ reads: "local", image: "host:5000/db@sha256:0f" });
  expect(labels).toEqual({ settings });
});

test.each([
  [declared, "raeds=local", ofSettings, /unknown setting of .* "raeds"; use reads or image/],
  [declared, "reads=any", ofSettings, /unknown value "any"; use local or primary/],
  [declared, "reads=local", undefined, /must be a function that takes them/],
  ["export const settings = { reads: 1 };", "reads=1", ofSettings, /must map each name to a string/],
  ["", "reads=local", undefined, /has no settings/],
])("with %j, --set %s is refused", async (exports, settings, made, message) => {
  await expect(testWith(exports, { settings }, made)).rejects.toThrow(message);
});
