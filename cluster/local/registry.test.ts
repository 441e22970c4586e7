// Shows that records and claims distinguish dead owners from living ones, that a claim has one
// holder, and that invalid records are rejected. The tests use their own registry.
import { spawn } from "node:child_process";
import {
  chmodSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { startTimeOf, currentOwner, formatOwner, privateFolder } from "../index.js";
import { cleanLocal } from "./clean.js";
import { claimPortBlock, releasePortBlock, RunRegistration, storedRuns } from "./registry.js";

let directory = "";
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "minos-registry-"));
  // Cleaning also looks into the cache, where other tests leave folders.
  vi.stubEnv("TMPDIR", directory).stubEnv("XDG_CACHE_HOME", join(directory, "cache"));
});
afterEach(() => {
  vi.unstubAllEnvs();
  rmSync(directory, { recursive: true });
});

const deadOwner = { ...currentOwner(), startTime: "1" };

function store(name: string, value: unknown): string {
  const folder = join(privateFolder(), "runs");
  mkdirSync(folder, { recursive: true });
  const path = join(folder, `${name}.json`);
  writeFileSync(path, JSON.stringify(value));
  return path;
}

test("a block of ports has one holder, and a dead holder's block can be had", () => {
  expect(claimPortBlock(20_000)).toBe(true);
  expect(claimPortBlock(20_000)).toBe(false);
  releasePortBlock(20_000);
  writeFileSync(join(privateFolder(), "ports", "20000"), formatOwner(deadOwner));
  expect(claimPortBlock(20_000)).toBe(true);
  expect(claimPortBlock(20_000)).toBe(false);
  expect(readdirSync(join(privateFolder(), "ports"))).toEqual(["20000"]);
});

test("a run is on disk in two places while it lasts, with every child, and in neither afterwards", () => {
  const registration = new RunRegistration("run-1", directory);
  registration.add("this very process", currentOwner());
  const stored = storedRuns();
  expect(stored).toHaveLength(1);
  expect(stored[0]?.record).toMatchObject({ runId: "run-1", children: [{ pid: process.pid }] });
  expect(JSON.parse(readFileSync(join(directory, "owner.json"), "utf8"))).toEqual(stored[0]?.record);
  registration.remove(process.pid);
  expect(storedRuns()[0]?.record?.children).toEqual([]);
  registration.close();
  expect(storedRuns()).toEqual([]);
  expect(readdirSync(directory)).not.toContain("owner.json");
});

test("cleaning leaves a living owner's run, even when a child's pid was reused", async () => {
  const token = "0".repeat(24);
  const children = [{ what: "n1", pid: process.pid, startTime: "1" }];
  const run = { version: 1, runId: "run-2", token, directory, children };
  store("living", { ...run, owner: currentOwner() });
  expect(await cleanLocal()).toMatchObject({ removed: [], kept: [expect.stringContaining("run run-2")], failed: [] });
  store("dead", { ...run, owner: deadOwner });
  // This process has the child's pid but not its start time. A kill would end the test.
  expect((await cleanLocal()).removed).toEqual(["run run-2: its record"]);
  expect(storedRuns()).toHaveLength(1);
});

test("cleaning spares a process that has the pid and the start time of a node from an earlier boot", async () => {
  const bystander = spawn("sleep", ["60"]);
  onTestFinished(() => void bystander.kill("SIGKILL"));
  const { pid = 0 } = bystander;
  const children = [{ what: "n1", pid, startTime: startTimeOf(pid) }];
  const owner = { ...currentOwner(), bootId: "an earlier boot" };
  store("rebooted", { version: 1, runId: "run-3", token: "1".repeat(24), directory, children, owner });

  expect((await cleanLocal()).removed).toEqual(["run run-3: its record"]);
});

test("an invalid record is reported and not used", async () => {
  const path = store("strange", { version: 1, owner: deadOwner, children: [{ pid: process.pid }], token: "../.." });
  expect(await cleanLocal()).toEqual({ removed: [], kept: [], failed: [`${path} is not a run's record`] });
});

test("a record in a registry that others may write is not used", () => {
  store("strange", {});
  chmodSync(privateFolder(), 0o777);
  expect(storedRuns()).toEqual([]);
});

test("a record is still found after a link has given the default name free", () => {
  const defaultFolder = privateFolder();
  rmSync(defaultFolder, { recursive: true });
  symlinkSync(directory, defaultFolder);
  const path = store("strange", {});
  expect(path).toContain(`${defaultFolder}-`);
  rmSync(defaultFolder);
  expect(privateFolder()).toBe(defaultFolder);
  expect(storedRuns()).toMatchObject([{ path }]);
});

test("a temporary folder that others may write is refused, unless it is sticky", () => {
  chmodSync(directory, 0o777);
  expect(() => privateFolder()).toThrow("another user can replace");
  chmodSync(directory, 0o1777);
  expect(privateFolder()).toContain(directory);
});

test("a registration that cannot write its second copy leaves no record", () => {
  expect(() => new RunRegistration("run", join(directory, "missing"))).toThrow("ENOENT");
  expect(readdirSync(join(privateFolder(), "runs"))).toEqual([]);
});
