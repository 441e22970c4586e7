// Whole runs under models below linearizability: of a store whose nodes lag, and of clients that falsify answers.
import { expect, test } from "vitest";
import { weakerModels } from "../../../checker/index.js";
import { simulation } from "../cluster/index.js";
import type { System } from "../../../cluster/index.js";
import type { JsonValue } from "../../../history/index.js";
import { faults } from "../../../nemesis/index.js";
import { planFileOf, prepareRun } from "../../../plan/index.js";
import { store } from "../../../system/index.js";
import { isNightly } from "../../../test/testing/cases.js";
import { builtInWorkloads } from "../../../workloads/index.js";
import { canaryOf, withCanary } from "../../canaries/index.js";
import { prepare } from "../../../run/prepare/prepare.js";
import type { Test } from "../../../run/prepare/test.js";
import { verdictOf } from "../../../run/judge/verdict.js";
import { simulate } from "./simulate.js";
import { deterministicOf } from "../systems.js";
// Some cases name a model or a workload of this extension.
import "../../objects/extension.js";
// Some cases rest on the consistency models that this extension judges.
import "../../weaker-models/extension.js";
// Some cases name a workload of this extension.
import "../../transactions/extension.js";

const load = { timeLimitMs: 1_500, ratePerS: 40, keys: 2, recoveryBoundMs: 2_000 };
const common = {
  on: simulation(),
  workload: builtInWorkloads.readWrite,
  nemesis: faults("none"),
  nodes: 3,
  seed: 1,
  load,
};

async function verdictOn(system: System, more: Partial<Test>) {
  const prepared = await prepare({ system, ...common, ...more });
  const run = await simulate({ ...prepared, deterministic: await deterministicOf(system) });
  return verdictOf(run, prepared, run.history, { corruptions: { count: 0 } });
}

/** The store, but a get through n3 returns what the key held `lagMs` ago. So its sessions cannot move. */
async function lagging(lagMs: number): Promise<System> {
  const written: { key: JsonValue; value: JsonValue; timeNs: number }[] = [];
  const wrapDriver: System["wrapDriver"] = (driver) => ({
    now: () => driver.now(),
    at: (time, callback) => driver.at(time, callback),
    retire: (thread) => driver.retire(thread),
    invoke: ({ ...call }, events) =>
      driver.invoke(call, {
        ...events,
        done(reply) {
          if (reply.outcome !== "ok") return events.done(reply);
          if (call.function === "put") written.push({ key: call.key, value: call.input, timeNs: driver.now() });
          const old = written.findLast(({ key, timeNs }) => key === call.key && timeNs < driver.now() - lagMs * 1e6);
          const seen = call.node === "n3" ? (old?.value ?? null) : reply.output;
          events.done({ ...reply, output: call.function === "get" ? seen : null, sessionToken: null });
        },
      }),
  });
  return { ...(await store()), wrapDriver };
}

test("a node that lags gets the time to converge, and breaks only the models that forbid lag", async () => {
  expect(await verdictOn(await lagging(500), { consistency: "eventual" })).toMatchObject({
    valid: true,
    consistency: "eventual",
  });
  const { violations } = await verdictOn(await lagging(500), { consistency: "regular" });
  expect(violations[0]).toMatchObject({ class: "stale read", checker: "consistency" });
});

test("a node that never catches up is a violation, unless the user requires no convergence", async () => {
  const { violations } = await verdictOn(await lagging(1e6), { consistency: "monotonic-reads" });
  expect(violations[0]?.class).toBe("replica divergence");
  const { summary } = await verdictOn(await lagging(1e6), { consistency: "monotonic-reads", convergence: "off" });
  expect(summary).toMatch(/^Valid/);
});

test.each(isNightly ? weakerModels : (["monotonic-writes"] as const))("%s notices the canary", async (consistency) => {
  if (isNightly) expect((await verdictOn(await store(), { consistency })).summary).toMatch(/^Valid/);
  const longer = { ...load, timeLimitMs: isNightly ? 5_000 : load.timeLimitMs };
  const verdict = await verdictOn(withCanary(await store(), "stale-read"), { consistency, load: longer });
  expect(canaryOf(verdict)).toMatchObject({ caught: true, caught_by: "consistency" });
});

test("a weaker model gets a workload without cas, and refuses those that need more", async () => {
  const flags = { on: "simulation", nemesis: "none", consistency: "regular" } as const;
  const planOf = async (more: object) => (await prepareRun({ flags: { ...flags, ...more }, file: null })).plan;
  expect(await planOf({})).toMatchObject({ consistency: "regular", workload: { name: "read-write" } });
  for (const workload of ["register", "counter", "queue", "list-append"])
    await expect(planOf({ workload }), workload).rejects.toThrow(`the workload ${workload}`);
  await expect(planOf({ consistency: "eventual", canary: "late-put" })).rejects.toThrow("eventual may allow this");
  await expect(planOf({ consistency: "eventual", convergence: "off" })).rejects.toThrow("promises only convergence");
});

test("a field `isolation` is refused", async () => {
  const system = await store();
  const former = { isolation: "causal" };
  const naming = { hint: expect.stringContaining("consistency") as string };
  await expect(prepare({ system, ...common, ...former })).rejects.toMatchObject(naming);
  await expect(prepare({ ...common, system: { ...system, defaults: former as object } })).rejects.toMatchObject(naming);
  expect(() => planFileOf(former, "p.yaml")).toThrow("isolation: no plan has this field");
});
