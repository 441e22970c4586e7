// Shows which workloads may share a cluster, and what the plan of such a run gives to each of them.
import { expect, test } from "vitest";
import { simulation } from "../../extensions/simulation/cluster/index.js";
import { local } from "../../cluster/local/backend.js";
import type { System } from "../../cluster/index.js";
import { store } from "../../system/index.js";
import { builtInWorkloads, combineWorkloads, defineWorkload, type Workload } from "../../workloads/index.js";
import { expectedGroups, prepare, servingIn, workloadOptionsOf } from "./prepare.js";
import { requirementsOfWorkload } from "./requirements.js";
import { workloadSets, workloadsOfRun } from "./sharing.js";
import type { Test } from "./test.js";
import { bank } from "../../extensions/objects/workloads/native/bank.js";
import { listAppend, rwRegister } from "../../extensions/transactions/workloads.js";
import { logTransactions } from "../../extensions/streams/log/transaction-workload.js";
import { set } from "../../extensions/objects/workloads/set.js";

const { register, readWrite, mixed } = builtInWorkloads;
const system = await store();
const withBank: System = { ...system, functions: [...system.functions, "transfer", "balances"] };

const prepareAll = (workloads: readonly Workload[], more: Partial<Test> = {}) =>
  prepare({ system, on: simulation(), workload: combineWorkloads(workloads), nodes: 3, seed: 1, ...more });

const ownDefinition = {
  name: "seats",
  functions: ["book"],
  reads: [],
  begin: () => ({ next: () => ({ function: "book" }) }),
  checker: { name: "seats", check: () => ({ valid: true }) },
} as const;

const namesOfSets = (candidates: readonly Workload[], more: Partial<Test> = {}) =>
  workloadSets(candidates, { ...more, system: withBank }).map(({ name }) => name);

test("workloads that only mix the same functions differently run once, and the others share one cluster", () => {
  expect(namesOfSets([register, mixed, set, readWrite, listAppend, bank])).toEqual(["register,set,list-append,bank"]);
});

test("a workload that may touch other keys gets a set of its own, unless it says that it does not", () => {
  const keepingToKeys = defineWorkload({ ...ownDefinition, keepsToKeys: true });

  expect(namesOfSets([register, defineWorkload(ownDefinition), logTransactions, set])).toEqual([
    "register,set",
    "seats",
    "log-transactions",
  ]);
  expect(namesOfSets([register, keepingToKeys])).toEqual(["register,seats"]);
});

test("with one key, which a system may ignore, each workload runs alone", async () => {
  expect(namesOfSets([register, set], { load: { keys: 1 } })).toEqual(["register", "set"]);
  await expect(prepareAll([register, set], { load: { keys: 1 } })).rejects.toThrow("only one key");
});

test("under a weak model, the workloads that need more are left out of the sets", () => {
  expect(namesOfSets([readWrite, register, set, listAppend], { consistency: "regular" })).toEqual(["read-write"]);
});

test("a workload that needs more isolation than the run promises is refused", async () => {
  const weak = { system: withBank, consistency: "read-committed" } as const;
  await expect(prepareAll([listAppend, bank], weak)).rejects.toThrow("bank needs snapshot-isolation");
});

test("a workload with faults of its own, and one that is named twice, are refused", () => {
  expect(() => combineWorkloads([register, builtInWorkloads.scenario1])).toThrow("follows a script of its own");
  expect(() => combineWorkloads([set, register, set])).toThrow("named twice");
});

test("too few threads, and options that name no workload, are refused with what to do", async () => {
  await expect(prepareAll([register, set], { load: { concurrency: 5 } })).rejects.toThrow("--concurrency 6 or more");
  await expect(prepareAll([register, set], { load: { options: { read_share: 0.5 } } })).rejects.toThrow(
    "under its name (register, set)",
  );
  await expect(prepareAll([register, set], { load: { options: { set: { colour: 1 } } } })).rejects.toThrow('"colour"');
});

test("each workload gets its own options, model, share of the load and requirements", async () => {
  const load = { timeLimitMs: 20_000, ratePerS: 350, options: { "rw-register": { max_steps: 2 } } };
  const prepared = await prepareAll([register, listAppend, rwRegister], {
    on: local(),
    consistency: "serializable",
    load,
  });
  const groups = expectedGroups(servingIn(prepared).servers, 3);

  const running = workloadsOfRun(prepared.workload, workloadOptionsOf(prepared, groups), null);
  const required = running.map((workload) => requirementsOfWorkload(prepared.plan, workload).requirements);

  expect(prepared.plan.name).toBe("register-list-append-rw-register");
  expect(running.map(({ options }) => options)).toMatchObject([
    { keyPrefix: "k10", ratePerS: 200, concurrency: 12, consistency: undefined, own: { burst: 3 } },
    { keyPrefix: "k11", ratePerS: 100, concurrency: 6, consistency: "serializable", own: { burst: 3 } },
    { keyPrefix: "k12", ratePerS: 50, concurrency: 6, consistency: "serializable", own: { burst: 3, max_steps: 2 } },
  ]);
  expect(required.map((of) => of.completed_operations)).toEqual([1_000, 500, 250]);
  expect(required.map((of) => of.contended_transactions)).toEqual([undefined, 10, 5]);
  expect(required.map((of) => of.exposing_read_share)).toEqual([0.3, undefined, undefined]);
});
