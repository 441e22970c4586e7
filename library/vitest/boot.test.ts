import { expect, test, vi } from "vitest";
import { ClusterError, type CapabilityName, type Cluster, type System } from "../../cluster/index.js";
import { UsageError } from "../../common/index.js";
import { defineCampaign } from "../index.js";
import { bootPrepared } from "./boot.js";
import { clusterTest } from "./index.js";

/** Boots a made-up cluster that cannot hold threads, and returns what it was prepared for. */
async function preparedWith(
  errorOf: (prepare: readonly CapabilityName[]) => Error | null,
  requested?: readonly CapabilityName[],
) {
  const parts = { nodes: ["n1"], processes: {}, power: {}, clocks: {}, resources: {}, interceptors: {} };
  const preparations = new Map<Cluster, readonly CapabilityName[]>();

  const site = {
    system: { name: "made-up", functions: [] } as unknown as System,
    async create(prepare: readonly CapabilityName[]) {
      const cluster = { ...parts } as unknown as Cluster;
      preparations.set(cluster, prepare);
      return cluster;
    },
    async boot(cluster: Cluster) {
      const error = errorOf(preparations.get(cluster) ?? []);
      if (error !== null) throw error;
    },
  };
  return preparations.get(await bootPrepared(site, requested));
}

test("by default, a cluster is prepared for all that it supports, except what rules out a power cut", async () => {
  const prepared = await preparedWith(() => null);

  expect(prepared).toEqual(expect.arrayContaining(["power-cut", "disk-hang", "clock", "crash-points"]));
  expect(prepared).not.toContain("disk-full");
  expect(prepared).not.toContain("hold-threads");
});

test("a program that refuses a preparation boots without it, and the user is told", async () => {
  using warn = vi.spyOn(console, "warn").mockImplementation(() => undefined);

  const withoutClocks = await preparedWith((prepare) => (prepare.includes("clock") ? new UsageError("static") : null));
  const plain = await preparedWith((prepare) => (prepare.length > 0 ? new ClusterError("no loop device") : null));

  expect(withoutClocks).toContain("power-cut");
  expect(plain).toEqual([]);
  expect(warn.mock.calls).toEqual([[expect.stringContaining("static")], [expect.stringContaining("no loop device")]]);
});

test("what a test asks for is prepared, or refused", async () => {
  expect(await preparedWith(() => null, ["disk-full"])).toEqual(["disk-full"]);
  await expect(preparedWith(() => null, ["hold-threads"])).rejects.toThrow('cannot do "hold-threads"');
  await expect(preparedWith(() => null, ["disk-full", "power-cut"])).rejects.toThrow(UsageError);
  await expect(preparedWith(() => new ClusterError("no disk"), ["power-cut"])).rejects.toThrow("no disk");
});

test("a misspelt field of a plan does not compile, also if a variable holds the plan", () => {
  const right = { on: "local", nodes: 3, time_limit_ms: "12s", rate_per_s: 50 };
  const misspelt = { on: "local", tme_limit_ms: "12s" };

  expect(defineCampaign({ plan: right, matrix: {} }).plan).toBe(right);
  clusterTest({ plan: right });
  // @ts-expect-error -- the field is misspelt.
  clusterTest({ plan: misspelt });
  // @ts-expect-error -- the field is misspelt.
  clusterTest({ plan: { tme_limit_ms: 1 } });
  // @ts-expect-error -- the field is misspelt.
  defineCampaign({ plan: misspelt, matrix: {} });
  // @ts-expect-error -- the number of nodes is no text.
  defineCampaign({ matrix: { plan: { nodes: "three" } } });
});
