import { mkdirSync, writeFileSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { beforeEach, expect, test, vi } from "vitest";
import type { System } from "../cluster/index.js";
import type { CatalogueEntry } from "./index.js";
import { temporaryFolder } from "../test/testing/minos.js";
import { parsePlanFile } from "../plan/plan-file.js";
import { realSystem } from "./source.js";
import { prepare } from "../run/prepare/prepare.js";
import { testOf } from "../plan/prepare.js";
import { systemNamed } from "../plan/systems.js";
import { expectLargeFileRefused } from "../cli/testing/large-file.js";

const entry: CatalogueEntry = {
  name: "toy",
  title: "Toy",
  claim: { message: "", source: "" },
  settings: { reads: { help: "", values: ["fresh", "old"] }, fsync: { help: "", values: ["yes", "no"] } },
  packages: ["yaml"],
  errors: [],
  server: {
    file: "toy-server",
    versionOf: (path) => readFile(path, "utf8"),
    debianPackages: ["toy"],
    installer: { source: "a shop", tools: [], install: () => Promise.reject(new Error("a run must install nothing")) },
    image: (version) => `toy:${version}`,
    pinnedVersion: "4.0.1",
  },
  describe: async (release, settings) => ({ ...release, settings }) as unknown as System,
};

beforeEach(() => {
  const root = temporaryFolder();
  vi.stubEnv("MINOS_SYSTEMS", root);
  for (const version of ["3.5.9", "3.5.21", "3.50.0"]) {
    mkdirSync(join(root, "toy", version), { recursive: true });
    writeFileSync(join(root, "toy", version, "toy-server"), version);
  }
  return () => void vi.unstubAllEnvs();
});

test.each([
  [{}, { version: "3.50.0", settings: { reads: "fresh", fsync: "yes" } }],
  [{ system_version: "3.5" }, { version: "3.5.21" }],
  [{ settings: "reads=old,fsync=no,reads=fresh" }, { settings: { reads: "fresh", fsync: "no" } }],
  [
    { system_version: "3.5.2", on: "docker" },
    { version: "3.5.2", path: null },
  ],
  [
    { system_version: "4", on: "docker" },
    { version: "4.0.1", path: null },
  ],
])("%j chooses %j", async (choice, chosen) => {
  expect(await realSystem(entry, choice)).toMatchObject(chosen);
});

test.each([
  [{ system_version: "3.5.2" }, "this machine has 3.50.0, 3.5.21, 3.5.9", "run: minos systems toy --install 3.5.2"],
  [{ system_version: "3.6", on: "docker" }, "toy 3.6 is not installed", "name an exact version"],
  [{ on: "simulation" }, "cannot be simulated", "--on local"],
])("%j is refused with a way out", async (choice, message, hint) => {
  const refusal = { message: expect.stringContaining(message), hint: expect.stringContaining(hint) };
  await expect(realSystem(entry, choice)).rejects.toMatchObject(refusal);
});

test("a misspelt setting is refused, and never replaced by the default", async () => {
  await expect(realSystem(entry, { settings: "read=old" })).rejects.toThrow('unknown setting of toy "read"');
  await expect(realSystem(entry, { settings: "reads=olde" })).rejects.toThrow('unknown value "olde"');
  await expect(systemNamed("store", { settings: "reads=old" })).rejects.toThrow('--set: reads is "old"');
});

test("a missing client package is named", async () => {
  const lacking = realSystem({ ...entry, packages: ["yaml", "toy-client"] }, {});
  await expect(lacking).rejects.toMatchObject({
    hint: "run: npm install --save-dev --ignore-scripts toy-client@latest",
  });
});

test("flags and plan files override a system's defaults, and its nodes stay one group", async () => {
  const file = parsePlanFile("{ keys: 2, settings: snapshot-every=9 }", "plan.yaml");
  const flags = { on: "local", nodes: 5, settings: "reads=log" };
  const asked = await testOf({ flags, file });
  const { plan } = await prepare({
    ...asked,
    system: { ...asked.system, defaults: { nodes: 3, keys: 4, rate_per_s: 70 } },
  });
  expect(plan).toMatchObject({
    nodes: 5,
    replication: 5,
    keys: 2,
    rate_per_s: 70,
    settings: "snapshot-every=9,reads=log",
  });
});

test("--mutant refuses a patch with a line of 600 MB, and names the file and the limit", async () => {
  await expectLargeFileRefused("run --mutant");
});
