// Whole runs of systems in which only some nodes get clients, or whose clients route.
import { expect, test } from "vitest";
import { nodeName, type Driver, type System } from "../../../cluster/index.js";
import type { JsonValue } from "../../../history/index.js";
import { faults, schedule } from "../../../nemesis/index.js";
import { simulation } from "../cluster/index.js";
import { store } from "../../../system/index.js";
import { allWorkloads } from "../../../workloads/index.js";
import { prepare } from "../../../run/prepare/prepare.js";
import type { Test } from "../../../run/prepare/test.js";
import { verdictOf } from "../../../run/judge/verdict.js";
import { simulate } from "./simulate.js";
import { deterministicOf } from "../systems.js";

function workloadOf(name: string) {
  const workload = allWorkloads().get(name);
  if (workload === undefined) throw new Error(`there is no workload ${name}`);
  return workload;
}

const load = { timeLimitMs: 1_000, ratePerS: 40, keys: 2 };

async function prepared(roles: Partial<System>, more: Partial<Test> = {}) {
  const base = await store();
  const system = { ...base, timing: { ...base.timing, loadAfterReturnMs: 200 }, ...roles };
  const defaults = {
    on: simulation(),
    workload: workloadOf("register"),
    nemesis: faults("none"),
    nodes: 3,
    seed: 1,
    load,
  };
  return prepare({ system, ...defaults, ...more });
}

async function runOf(roles: Partial<System>, more: Partial<Test> = {}) {
  const test = await prepared(roles, more);
  const run = await simulate({ ...test, deterministic: await deterministicOf(test.system) });
  const calls = run.events.filter((event) => event.type === "invoke");
  const asked = [...new Set(calls.map(({ node }) => node))].toSorted((one, other) => (`${one}` < `${other}` ? -1 : 1));
  return { plan: test.plan, calls, asked, verdict: verdictOf(run, test, run.history, { corruptions: { count: 0 } }) };
}

const withInvoke =
  (invoke: (driver: Driver) => Driver["invoke"]) =>
  (driver: Driver): Driver => ({
    now: () => driver.now(),
    at: (timeNs, callback) => driver.at(timeNs, callback),
    retire: (thread) => driver.retire(thread),
    invoke: invoke(driver),
  });

const injecting = (kind: string, node: string): Partial<Test> => ({
  nemesis: schedule([{ kind, target: { by: "name", nodes: [node] }, at_ms: 1_000, for_ms: 1_600 }]),
  load: { ...load, timeLimitMs: 5_000, ratePerS: 20 },
});

const twoOfThree = { servers: ["n1", "n2"].map(nodeName) };

test.each(["kill", "client-death"])("a run is valid if a %s targets a node that gets no clients", async (kind) => {
  const { plan, asked, verdict } = await runOf(twoOfThree, injecting(kind, "n3"));
  expect(verdict.summary).toMatch(/^Valid: .* under 1 fault /);
  expect(asked).toEqual(["n1", "n2"]);
  expect(plan.concurrency).toBe(6);
});

test("a proxy that is no node gets all operations, and must answer the final reads although only leaders serve", async () => {
  const wrapDriver = withInvoke((driver) => (call, events) => driver.invoke({ ...call, node: nodeName("n1") }, events));
  const { asked, verdict } = await runOf({ servers: [nodeName("App.proxy_1")], onlyLeaderServes: true, wrapDriver });
  expect(verdict.summary).toMatch(/^Valid/);
  expect(asked).toEqual(["App.proxy_1"]);
});

test("clients that route stay connected, name no node, and a correct system is valid", async () => {
  const dialled = new Set<string>();
  const wrapDriver = withInvoke((driver) => (call, events) => {
    dialled.add(`${call.thread} ${call.node}`);
    driver.invoke(call, events);
  });
  const more = { ...injecting("kill", "n3"), workload: workloadOf("failover") };
  const { plan, asked, verdict } = await runOf({ clientsRoute: true, wrapDriver }, more);
  expect(verdict.summary).toMatch(/^Valid/);
  expect(verdict.notTested?.map(({ message }) => message).join()).toContain("the clients route");
  expect(asked).toEqual([null]);
  expect(dialled.size).toBeLessThanOrEqual(plan.concurrency);
});

test("a stale read through a client that routes is a violation whose sentence names no node", async () => {
  const first = new Map<JsonValue, JsonValue>();
  const wrapDriver = withInvoke((driver) => (call, events) => {
    const done: typeof events.done = (reply) => {
      if (call.function !== "get" || reply.outcome !== "ok") return events.done(reply);
      if (!first.has(call.key)) first.set(call.key, reply.output);
      events.done({ ...reply, output: first.get(call.key) ?? null });
    };
    driver.invoke(call, { ...events, done });
  });
  const { verdict } = await runOf({ clientsRoute: true, wrapDriver });
  expect(verdict.valid).toBe(false);
  expect(verdict.summary).not.toMatch(/\bn\d|null\)/);
});

test("clients that route must still make a final read of each key", async () => {
  const refused = { outcome: "fail", output: null, error: "closed", attempts: 0, systemIndex: null } as const;
  const wrapDriver = withInvoke((driver) => (call, events) => {
    if (call.phase !== "final-read") return driver.invoke(call, events);
    driver.at(driver.now() + 1e6, () => events.done(refused));
  });
  const { verdict } = await runOf({ clientsRoute: true, wrapDriver }, { load: { ...load, recoveryBoundMs: 500 } });
  expect(verdict.summary).toMatch(/^Unknown.*the final reads are incomplete: "k\d+" through any node/);
});

test.each<[Partial<System>, Partial<Test>, string]>([
  [{ servers: [] }, {}, "must name at least one node, and no node twice"],
  [twoOfThree, { load: { ...load, concurrency: 1 } }, "less than the 2 nodes that get clients"],
  [{ clientsRoute: true }, { requirements: { node_share: 0.1 } }, "requirements.node_share cannot be measured"],
])("a test of %j with %j is refused", async (roles, more, why) => {
  await expect(prepared(roles, more)).rejects.toThrow(why);
});
