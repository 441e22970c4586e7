// The runtime of every cluster on the real clock: timers, clients over sockets, and the admin ports.
import { rmSync } from "node:fs";
import { join } from "node:path";
import { connectTo, relayedClient, sampleStatus } from "../../../cluster/index.js";
import type { Address, Cluster, Runtime, System } from "../../../cluster/index.js";
import { systemClock } from "../../../history/index.js";
import { delayWithTimer } from "../../../nemesis/index.js";
import type { Recording } from "../recording.js";
import { writeJson } from "../../stored-runs/results-folder.js";
import { recordWaits } from "./node-waits.js";
import { createRealDriver } from "./real-driver.js";
import { recordLag } from "./lag-monitor.js";

/** `addresses.json` of a run under way: where its nodes listen for clients. */
export interface RunAddresses {
  readonly client: Readonly<Record<string, Address>>;
}

const everyMs = { normal: 250, urgent: 100 };
/** `ClusterView` ignores a status after a second. */
const longestEveryMs = 500;
const idleMs = 20;
const pageTimeoutMs = 5000;

export function realRuntime(cluster: Cluster, system: System, directory: string, recording: Recording): Runtime {
  const { messages } = cluster;
  const addressesFile = join(directory, "addresses.json");
  const stop = new AbortController();
  let clock = systemClock();
  let sampling = Promise.resolve();
  let lag: ReturnType<typeof recordLag> | null = null;
  const { signal: never } = new AbortController();
  const driver = createRealDriver(
    async (node, thread, isRelayed) =>
      isRelayed
        ? (cluster.clients?.connectRelayed?.(node) ??
          relayedClient(cluster.clientAddress(node), (relay) => system.connect(relay, never)))
        : (messages?.clientOf(node, thread) ?? connectTo(cluster, system, node, never)),
    () => clock(),
  );
  return {
    nowMs: () => performance.now(),
    delay: delayWithTimer,
    sample(take, isUrgent = () => false) {
      const client = Object.fromEntries(cluster.nodes.map((node) => [node, cluster.clientAddress(node)]));
      writeJson(addressesFile, { client } satisfies RunAddresses);
      sampling = sampleStatus({
        cluster,
        directory,
        everyMs: () =>
          Math.min(longestEveryMs, system.timing.statusEveryMs ?? everyMs[isUrgent() ? "urgent" : "normal"]),
        signal: stop.signal,
        nowNs: () => clock(),
        onSample: (sample) => take([sample]),
        onTrouble: recording.note,
      });
    },
    idle: () => delayWithTimer(idleMs, stop.signal),
    begin() {
      clock = systemClock();
      return driver;
    },
    async drive(phases) {
      lag = recordLag((record) => recording.record(record));
      const { pids } = cluster.processes;
      const stopWaits =
        pids === undefined ? null : recordWaits(cluster.nodes, pids, (record) => recording.record(record));
      // A real run cannot be repeated, so what it has recorded is judged even after an error.
      await phases().catch((error: unknown) => recording.cutByError(error));
      driver.close();
      stopWaits?.();
      lag.stop();
    },
    loadOver: () => lag?.loadOver(),
    decisions: async (node, group, from) =>
      (await system.decisions?.(cluster.adminAddress(node), group, from, AbortSignal.timeout(pageTimeoutMs))) ?? [],
    async end() {
      rmSync(addressesFile, { force: true });
      stop.abort();
      await sampling;
    },
  };
}
