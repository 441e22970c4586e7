import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { processFolder } from "../../../cluster/index.js";
import { UsageError } from "../../../common/index.js";
import { systemNamed } from "../../../plan/systems.js";
import { boundOf, type Plan } from "../../../run/index.js";
import { huntPlan, defaultLoad } from "./hunt-plan.js";
import { withBug } from "../../../plan/index.js";
import { faultsOf } from "../../../nemesis/index.js";
import { deterministicOf } from "../systems.js";
import "../../../system/extension.js";

async function plans(count: number, settings?: string): Promise<readonly Plan[]> {
  const system = await systemNamed("store");
  const base = { system, deterministic: await deterministicOf(system), settings, ...defaultLoad };
  return Array.from({ length: count }, (_, seed) => huntPlan(seed, base));
}

test("seeds draw all kinds of reads, small and default limits, large groups and heavy load", async () => {
  const drawn = await plans(300);
  const descriptions = drawn.flatMap((plan) => [
    ...(plan.settings ?? "").split(","),
    `group of ${plan.replication}`,
    `rate ${plan.rate_per_s}`,
  ]);
  const wanted = ["reads=log", "reads=index", "reads=lease", "snapshot-every=4", "snapshot-every=25000", "sessions=4"];
  expect(descriptions).toEqual(
    expect.arrayContaining([...wanted, "group of 5", "group of 7", "rate 500", "rate 1250"]),
  );
});

test.each([
  [{ recovery_bound_ms: 120_000 }, { bound_ms: 120_000 }],
  [{}, { bound_ms: 10_000, is_bound_assumed: true }],
])("a system with the defaults %j is hunted under the bound %j", async (defaults, bound) => {
  const system = { ...(await systemNamed("store")), defaults };

  const plan = huntPlan(1, { system, deterministic: await deterministicOf(system), ...defaultLoad });

  expect(boundOf(plan)).toEqual(bound);
});

test("a system that refuses more than one node, and names no size, is hunted with one", async () => {
  const refuses = (nodes: number): string | null => (nodes === 1 ? null : "it has one node");
  const system = { ...(await systemNamed("store")), refuses };

  const plan = huntPlan(1, { system, deterministic: await deterministicOf(system), ...defaultLoad });

  expect(plan).toMatchObject({ nodes: 1, replication: 1 });
});

test("more than one seed in thirty keeps splitting a group of seven, and as many have slow and flaky links", async () => {
  const drawn = await plans(600);
  const splits = drawn.filter(
    ({ replication, nemesis }) =>
      replication === 7 &&
      faultsOf(nemesis).filter((fault) => "shape" in fault && fault.shape === "halves").length >= 5,
  );
  const flaky = drawn.filter(
    ({ nemesis }) =>
      faultsOf(nemesis).some(({ kind }) => kind === "latency") &&
      JSON.stringify(nemesis.options).includes("resetEveryMs"),
  );
  expect(splits.length).toBeGreaterThan(20);
  expect(flaky.length).toBeGreaterThan(20);
});

test("a pinned setting is in every plan, and with leases no clock leaves its bound", async () => {
  const drawn = await plans(100, "reads=lease,clock-bound-ms=150");
  const errorsMs = drawn.flatMap(({ nemesis }) =>
    faultsOf(nemesis).flatMap((fault) => {
      if ("ms_per_s" in fault) return [Math.abs(fault.ms_per_s * fault.for_ms) / 1000];
      return "offset_ms" in fault ? [Math.abs(fault.offset_ms)] : [];
    }),
  );
  expect(Math.max(...errorsMs)).toBe(150);
  for (const { settings } of drawn) expect(settings).toMatch(/^reads=lease,.*clock-bound-ms=150/);
});

test("a patch that changes nothing in the simulated code is not simulated", async () => {
  const path = join(processFolder(), "unsimulated.json");
  writeFileSync(
    path,
    JSON.stringify({ file: "runtime/admin-server.ts", find: "response, 404", replace: "response, 410" }),
  );
  const refused = deterministicOf(await systemNamed("store", { settings: withBug("", path) }));
  await expect(refused).rejects.toThrow(UsageError);
  await expect(refused).rejects.toThrow("changes nothing in the simulated code");
});

test("a system that says that it has one node gets one in each run, and only faults that it can have", async () => {
  const system = { ...(await systemNamed("store")), defaults: { nodes: 1 } };
  const base = { system, deterministic: await deterministicOf(system), ...defaultLoad };

  const drawn = Array.from({ length: 40 }, (_, seed) => huntPlan(seed, base));

  expect(new Set(drawn.map(({ nodes }) => nodes))).toEqual(new Set([1]));
  const kinds = drawn.flatMap(({ nemesis }) => faultsOf(nemesis).map(({ kind }) => kind));
  expect(new Set(kinds)).toEqual(new Set(["kill", "pause"]));
});
