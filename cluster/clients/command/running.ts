// The backend for a system that somebody else has started, such as a staging cluster. Only the user's client knows how
// to reach it. Minos knows none of its nodes, so it injects no faults: it only runs the load and judges the history.
import { BootInterrupted, ClusterError, nodeName } from "../../index.js";
import type { Backend, Cluster, ClusterEvent, ClusterOptions, System } from "../../index.js";
import type { DescribedClient } from "./describe.js";
import { prefixOf, withKeyPrefix } from "./prefix.js";
import { statusOf } from "./status.js";
import { systemOfClient } from "./system.js";

/** The name that plans and reports give to a system that already runs, and to its backend. */
export const runningName = "running";

/** A cluster needs at least one node. This one stands for the whole system. */
const node = nodeName("system");
const whyNoFaults = "Minos did not start this system, and injects faults into none of its parts";

/**
 * Returns the `system` and `on` of a test whose system already runs. The client must know its addresses.
 *
 * @example
 * ```ts
 * import { describeClient, run, runningSystem, workloads } from "minos-suite";
 *
 * const client = await describeClient("python3 client.py");
 * const { verdict } = await run({ ...runningSystem(client), workload: workloads.register });
 * ```
 */
export function runningSystem(client: DescribedClient): { readonly system: System; readonly on: Backend } {
  // Minos knows no nodes here, so the client must choose one by itself (`routes`), and is not asked for their status.
  const described = { ...client, routes: true, hasStatus: false };
  const base = systemOfClient(runningName, described);
  const system: System = {
    ...withKeyPrefix(base),
    // The system is up already, so it should serve at once. A longer wait would only delay the report of a wrong
    // address.
    timing: { ...base.timing, bootTimeoutMs: 15_000 },
    defaults: { ...base.defaults, nodes: 1, concurrency: 8, nemesis: "none" },
    unsupportedFaults: { "break-connections": whyNoFaults },
    refuses: (nodes) => (nodes === 1 ? null : "Minos does not know the nodes of a system that already runs"),
  };
  return { system, on: { name: runningName, nodeNames: () => [node], create: async (options) => clusterOf(options) } };
}

/**
 * A cluster that only runs the clients. Its one node always counts as running and ready, and every fault is refused.
 */
function clusterOf({ system, nodes, runId, directory, plan, signatures }: ClusterOptions): Cluster {
  const listeners: ((event: ClusterEvent) => void)[] = [];
  const emit = (event: ClusterEvent): void => listeners.forEach((listener) => listener(event));
  const site = { system, plan, signatures, runId, directory, nodes, addresses: () => new Map(), emit };
  const clients = system.clientsAt?.(site);

  const refuse = (): Promise<never> => Promise.reject(new ClusterError(whyNoFaults));
  const unknownProcess = { pid: null, incarnation: null, cpuTimeMs: null, exitCode: null, exitSignal: null };
  const noAddress = () => ({ host: "", port: 0 });

  return {
    nodes,
    clients,
    processes: {
      start: refuse,
      kill: refuse,
      terminate: refuse,
      pause: refuse,
      resume: refuse,
      observe: async () => ({ node, state: "running", ...unknownProcess }),
    },
    whyUnsupported: () => whyNoFaults,
    async boot(signal) {
      const beganMs = performance.now();
      clients?.warmUp(plan?.concurrency ?? 1);
      await clients?.setUp(signal).catch(async (error: unknown) => {
        await clients.close();
        throw signal.aborted ? new BootInterrupted() : error;
      });
      const keys = `all keys of this run begin with ${prefixOf(runId)}, and stay in the system`;
      return { bootMs: performance.now() - beganMs, details: { started: "clients", keys } };
    },
    onEvent: (listener) => void listeners.push(listener),
    clientAddress: noAddress,
    adminAddress: noAddress,
    status: async () => statusOf(node, nodes),
    healEverything: async () => undefined,
    async teardown() {
      const beganMs = performance.now();
      await clients?.close();
      return { teardownMs: performance.now() - beganMs, leftBehind: [] };
    },
  };
}
