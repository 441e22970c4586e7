// Tests which faults and how much time an election gets by default.
import { expect, test } from "vitest";
import { described } from "../../../cluster/clients/command/testing/scripted.js";
import { local, prepare, runningSystem, store, withClient, workloads } from "../../../library/index.js";
import "../../../system/extension.js";

const candidate = { ...described, functions: ["leads"] };

test("an election gets the faults of its candidates, even if its system has none by default", async () => {
  const system = withClient({ ...(await store()), defaults: { nemesis: "none" } }, candidate);

  const { plan } = await prepare({ system, on: local(), workload: workloads.election, seed: 1 });

  expect(plan.nemesis.name).toBe("candidates");
});

test("an election on a system that already runs gets no faults", async () => {
  const { plan } = await prepare({ ...runningSystem(candidate), workload: workloads.election, seed: 1 });

  expect(plan.nemesis.name).toBe("none");
});

test("an election with a long lease gets a run that is long enough for a stall of two leases", async () => {
  const system = { ...(await store()), functions: ["leads"] };
  const load = { options: { lease_ms: 30_000 } };

  const { plan } = await prepare({ system, on: local(), workload: workloads.election, load, seed: 4 });

  expect(plan.time_limit_ms).toBe(360_000);
});
