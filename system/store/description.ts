// Describes one build of the store (`build.ts`) as a `System`: how to launch a node, ask for its status and connect a
// client, and what the store promises. This description is all that the rest of Minos knows about the store.
// `store.ts` chooses the build.
import { join } from "node:path";
import { pathToFileURL } from "node:url";

import {
  textOf,
  type Decision,
  type DeterministicSystem,
  type GroupLayout,
  type JsonValue,
  type NodeContext,
  type NodeStatus,
  type System,
} from "../../cluster/index.js";
import { getJson, completeSystem } from "../../cluster/index.js";
import { withBug } from "../../plan/index.js";
import type { SystemBuild } from "./build.js";
import { drawSettings, leaseOf } from "./draw-settings.js";
import { parseSettings } from "./runtime/settings.js";
import { electionTimeoutMs } from "./runtime/timing.js";

/** What `client.js` of a build exports. */
export type ClientModule = typeof import("./client/index.js");

/**
 * Imports the client of a build. A build with a deliberate bug may have that bug in the client, so the client of the
 * shipped sources will not do.
 */
export async function loadClient(build: SystemBuild): Promise<ClientModule> {
  return (await import(pathToFileURL(join(build.directory, build.client)).href)) as ClientModule;
}

/**
 * Describes a build as a system under test, with the build's own client.
 * `settings` is `NAME=VALUE,…` (see `runtime/settings.ts`). Rejects if a setting is invalid.
 */
export async function storeSystem(
  build: SystemBuild,
  settings = "",
): Promise<System & Required<Pick<System, "deterministic">>> {
  const { spares } = parseSettings(settings);
  const lease = leaseOf(settings);
  const client = await loadClient(build);

  // The settings for a simulated node. Those of the run's plan come after the system's own, and so override them. The
  // setting `bug` is removed, because it has already chosen the build.
  const settingsWith = (planSettings = ""): string => withBug(`${settings},${planSettings}`, null);

  const described = completeSystem({
    name: build.name,
    version: build.version,
    buildHash: build.hash,
    functions: ["get", "put", "cas", "transaction"],
    peerAddressing: "per-observer",
    unsupportedFaults: { "hold-threads": "the store runs on Node.js, whose functions have no fixed addresses" },
    ports: { client: 7000, peer: 7001, admin: 7002 },
    // One election time-out is enough for `loadAfterReturnMs`, because within that time a deposed leader that returns
    // learns from some peer that it has been replaced.
    timing: {
      electionTimeoutMs,
      bootTimeoutMs: 15_000,
      loadAfterReturnMs: electionTimeoutMs,
      ...(lease === null ? {} : { leaseMs: lease.waitMs }),
    },
    // Minos would run a system that has `defaults` as one group of all nodes, unless they name a replication degree.
    defaults: { replication: 3, recovery_bound_ms: 10_000 },
    crashPatterns: [/^FATAL /],
    filesToCollect: ["node.json"],
    rejectsWipedNodes: true,
    dataFiles: ["*.wal", "*.snapshot", "*durable", "node.json"],
    toleratesDamage: true,
    damagePromise: {
      message: "A node with a damaged file loses nothing, or refuses to start.",
      source: "docs/systems.md#the-included-store",
    },
    electsLeaders: true,
    claimsDurability: true,
    maxValueBytes: 2 ** 15,
    snapshotLines: { taken: /"snapshot-done".*"installed":false/, received: /"snapshot-done".*"installed":true/ },
    repeatsRequests: true,
    // Only leases use the time of day, so without them any offset is harmless. A wrong rate of the timers can slow the
    // store down, but none of its guarantees depends on that rate.
    clockTolerance: { offsetMs: lease?.clockBoundMs ?? Infinity, drift: 0.5 },
    // A lease is counted partly in ticks and partly by the time of day, so the ticks must then keep their length.
    maxSpeed: lease === null ? 2 : 1,
    shortensTimeouts: true,
    membership: {
      spares,
      removedNode: "serves",
      functions: ["member-add", "member-remove"],
      change: ({ how, node }, { nodes, invoke }) =>
        // The store numbers its nodes from 1.
        invoke({ function: `member-${how}`, key: null, input: nodes.indexOf(node) + 1 }),
    },
    refuses: (nodes, replication, chosen = settings) =>
      validateGroups(nodes, replication, parseSettings(withBug(chosen, null)).spares),
    launch: (context) => ({
      program: { kind: "node", directory: build.directory, entry: build.node },
      args: [...nodeArguments(context), ...settingArguments(settings, context)],
    }),
    status: async (admin, signal) => (await getJson(admin, "/status", signal)) as NodeStatus,
    groupOfKey: (key, groups) => groupOfKey(client, key, groups),
    decisions: async (admin, group, from, signal) =>
      (await getJson(admin, `/decisions?group=${group}&from=${from}`, signal)) as readonly Decision[],
    connect: async (address, signal) => client.connect(address, signal),
  });
  return {
    ...described,
    deterministic: async () => {
      const module: unknown = await import(pathToFileURL(join(build.directory, build.simulation)).href);
      const system = (module as { readonly deterministicSystem: DeterministicSystem }).deterministicSystem;
      const createNode: DeterministicSystem["createNode"] = (options, disk) =>
        system.createNode({ ...options, settings: settingsWith(options.settings) }, disk);
      return { ...system, createNode, drawSettings, leaseOf: (planSettings) => leaseOf(settingsWith(planSettings)) };
    },
  };
}

/** Returns why this many nodes cannot be divided into groups and spares, or null if they can. */
function validateGroups(nodes: number, replication: number, spares: number): string | null {
  if (replication < 1) return "the replication degree must be at least 1";
  if (spares > 0 && (nodes <= spares || (nodes - spares) % replication !== 0))
    return `${nodes} nodes are not groups of ${replication} and ${spares} on standby: give a multiple of ${replication}, plus ${spares}`;
  if ((nodes - spares) % replication !== 0)
    return `${nodes} nodes cannot be divided into groups of ${replication}: give a multiple of ${replication}`;
  return null;
}

/**
 * The `--set` argument of a node. It has the system's settings, and the thresholds that the run's seed has lowered (see
 * `store.ts`).
 */
function settingArguments(settings: string, { thresholds }: NodeContext): readonly string[] {
  const thresholdPairs = Object.entries(thresholds).map(([name, value]) => `${name}=${value}`);
  const parts = [settings, ...thresholdPairs].filter((part) => part !== "");
  return parts.length === 0 ? [] : ["--set", parts.join(",")];
}

/** The command line of a node process (see `runtime/options.ts`). */
function nodeArguments(context: NodeContext): readonly string[] {
  const { listen } = context;
  const options: Readonly<Record<string, string>> = {
    "--node": context.node,
    "--nodes": context.nodes.join(","),
    "--replication": String(context.replication),
    "--cluster": context.clusterId,
    "--data": context.dataDirectory,
    "--listen-client": textOf(listen.client),
    "--listen-peer": textOf(listen.peer),
    "--listen-admin": textOf(listen.admin),
    ...(context.speed === 1 ? {} : { "--speed": String(context.speed) }),
  };

  const peers = [...context.peers].flatMap(([peer, address]) => ["--peer", `${peer}=${textOf(address)}`]);
  return [...Object.entries(options).flat(), ...peers];
}

/** The group that serves a key, computed by the build's own client. Throws for a key that the store cannot have. */
function groupOfKey(client: ClientModule, key: JsonValue, groups: readonly GroupLayout[]): number {
  const text = client.keyText(key);
  if (text === null) throw new Error(`the store cannot use ${JSON.stringify(key)} as a key`);
  if (groups.length === 0)
    throw new Error("the store cannot assign a key to a group, because the cluster has no groups");
  return client.groupOfKey(text, groups.length);
}
