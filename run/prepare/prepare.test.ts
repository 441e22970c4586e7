// A test in code gets its defaults, and a wrong one is refused before anything starts.
import { expect, test } from "vitest";
import { faults, local, prepare, run, simulation, store, workloads, type Test } from "../../library/index.js";
import { parsePlanFile } from "../../plan/plan-file.js";
import { prepareRun } from "../../plan/prepare.js";
import { faultsOf } from "../../nemesis/index.js";
import "../../system/extension.js";
import "../../extensions/simulation/extension.js";

const baseTest: Test = { system: await store(), on: simulation(), workload: workloads.register, seed: 4 };

test("a test in code and the command line give the same plan", async () => {
  const flags = { on: "simulation", seed: 4 };
  expect((await prepare(baseTest)).plan).toEqual((await prepareRun({ flags, file: null })).plan);
  const scripted = await prepareRun({ flags: { ...flags, workload: workloads.scenario2.name }, file: null });
  expect((await prepare({ ...baseTest, workload: workloads.scenario2 })).plan).toEqual(scripted.plan);
});

test("the test's fields win over the system's defaults, and these over those of Minos", async () => {
  const system = { ...baseTest.system, defaults: { nodes: 5, keys: 2, rate_per_s: 30, nemesis: "none" } };
  const { plan } = await prepare({ ...baseTest, system, load: { keys: 3 } });
  expect(plan).toMatchObject({ nodes: 5, replication: 5, concurrency: 15, keys: 3, rate_per_s: 30 });
  expect(plan).toMatchObject({ time_limit_ms: 30_000, nemesis: { name: "none", trials: [] } });
});

test("a test, a flag and a plan file can ask for the highest rate, which has the requirements of a low one", async () => {
  const at = async (ratePerS: number | "max") => (await prepare({ ...baseTest, on: local(), load: { ratePerS } })).plan;
  const plan = await at("max");
  expect(plan).toEqual({ ...(await at(100)), rate_per_s: "max" });
  expect((await prepareRun({ flags: { seed: 4, rate_per_s: "max" }, file: null })).plan).toEqual(plan);
  expect((await prepareRun({ flags: { seed: 4 }, file: parsePlanFile("rate_per_s: max", "p") })).plan).toEqual(plan);
});

test.each<readonly [object, string]>([
  [{ faults: [] }, "test.faults: expected only the fields system, on, workload, nemesis,"],
  [{ load: { timeLimit: 5_000 } }, "test.load.timeLimit: expected only the fields timeLimitMs,"],
  [{ load: { timeLimitMs: 30 } }, "test.load.timeLimitMs: expected a number from 1000 to"],
  [{ load: { options: { bursts: 2 } } }, "bursts"],
  [{ load: { ratePerS: "most" } }, 'test.load.ratePerS: expected a number from 0.1 to 100000, or "max"'],
  [{ load: { ratePerS: "max" } }, "--rate max needs real nodes"],
  [
    { load: { ratePerS: 50_000, timeLimitMs: 600_000 } },
    "ask for 30000000 operations, but one run holds at most 22500000",
  ],
  [{ requirements: { operations: 1 } }, "test.requirements.operations: expected only the fields"],
  [{ nodes: 2.5 }, "test.nodes: expected a whole number from 1 to 30"],
  [{ name: "../elsewhere" }, "test.name: expected lower-case letters"],
  [{ on: "local" }, "test.on: expected a backend, such as local()"],
  [{ on: simulation }, "test.on: expected a backend"],
  [{ system: Promise.resolve(baseTest.system) }, "test.system: expected a system, such as await store()"],
  [{ system: { ...baseTest.system, functions: undefined, status: undefined } }, "test.system lacks functions, status"],
  [{ system: { ...baseTest.system, timing: {} } }, "test.system.timing lacks electionTimeoutMs"],
  [{ workload: { ...workloads.register, checker: "register" } }, 'the "checker" of register is not a checker'],
  [{ system: { ...baseTest.system, checker: () => true } }, 'the "checker" of store is not a checker'],
  [{ workload: undefined }, "test.workload: expected a workload"],
  [{ nemesis: "standard" }, "test.nemesis: expected a nemesis"],
  [{ nemesis: faults("packet-loss") }, "a simulated connection has no packets"],
  [{ consistency: "serializable" }, "the workload register has no transactions"],
])("%j is refused", async (change, message) => {
  const refused = prepare({ ...baseTest, ...change });
  await expect(refused).rejects.toThrow(message);
  await expect(refused).rejects.toHaveProperty("name", "UsageError");
});

test("run refuses an unknown option, and a field that a prepared test would ignore", async () => {
  await expect(run(baseTest, { folder: "runs" } as object)).rejects.toThrow('unknown option of a run "folder"');
  await expect(run({ ...(await prepare(baseTest)), seed: 5 })).rejects.toThrow(
    "test.seed cannot be combined with a plan",
  );
  const renamed = { ...baseTest.workload, name: "other" };
  await expect(run({ ...(await prepare(baseTest)), workload: renamed })).rejects.toThrow(
    "workload register, not other",
  );
});

test.each([{ bug: "M14" }, "bug=M14"])("store(%j) is refused, because it would select no mutant", async (options) => {
  await expect(store(options as object)).rejects.toThrow("store() takes only { settings }");
});

test("a pair of nodes with a leader gets faults by default", async () => {
  const { plan } = await prepare({ ...baseTest, on: local(), nodes: 2, replication: 2 });

  expect(plan.nemesis.name).toBe("kill,pause,partition");
  expect(faultsOf(plan.nemesis)).not.toEqual([]);
});

test("a single node is a group of one, which gets faults and needs no new leader", async () => {
  const { plan } = await prepare({ ...baseTest, on: local(), nodes: 1 });
  expect(plan).toMatchObject({ replication: 1, nemesis: { name: "kill" } });
  expect(plan.requirements).not.toHaveProperty("leaders_deposed");
});
