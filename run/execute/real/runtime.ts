// The runtime of every cluster on the real clock. A runtime is all that an execution needs of time and I/O: timers,
// clients, and the statuses and decided logs that the nodes give on their admin ports. A simulated cluster does not use
// this file, because it has a runtime of its own.
import { rmSync } from "node:fs";
import { join } from "node:path";
import { connectRelayed, connectTo, sampleStatus, withLabels, withLargeValues } from "../../../cluster/index.js";
import type { Address, Client, Cluster, Decision, NodeName, Runtime } from "../../../cluster/index.js";
import { systemClock } from "../../../history/index.js";
import { delayWithTimer, hasBursts } from "../../../nemesis/index.js";
import type { Recording } from "../recording.js";
import { writeJson } from "../../stored-runs/results-folder.js";
import { recordWaits, type WaitRecorder } from "./node-waits.js";
import { createRealDriver } from "./real-driver.js";
import { recordLag } from "./lag-monitor.js";
import type { PreparedTest } from "../../prepare/test.js";

/** `addresses.json` of a run under way: where its nodes listen for clients. */
export interface RunAddresses {
  readonly client: Readonly<Record<string, Address>>;
}

/**
 * How often each node is asked for its status, unless the system says otherwise. `urgent` applies while a group has no
 * leader, and `resting` while the load rests and nobody waits for a status.
 */
const statusEveryMs = { resting: 800, normal: 250, urgent: 100 };
/** Unless the load rests, nodes are asked at least this often, because `ClusterView` ignores a status after a second. */
const longestStatusEveryMs = 500;
/** The pause between two looks while the run waits for its first leaders. */
const idleMs = 20;
/** The time limit of one request for a page of a decided log. */
const pageTimeoutMs = 5000;

/** The judge compares a decided command with the history, which has only the labels of large values. */
function withLabelsInCommand(decision: Decision): Decision {
  const { command = null } = decision;
  return command === null ? decision : { ...decision, command: { ...command, input: withLabels(command.input) } };
}

export function realRuntime(
  cluster: Cluster,
  { system, plan }: Pick<PreparedTest, "system" | "plan">,
  directory: string,
  recording: Recording,
): Runtime {
  const { messages } = cluster;
  const addressesFile = join(directory, "addresses.json");
  const stop = new AbortController();
  let clock = systemClock();
  let sampling = Promise.resolve();
  let lag: ReturnType<typeof recordLag> | null = null;
  let waits: WaitRecorder | null = null;
  const { signal: neverAborted } = new AbortController();

  /** A relayed client sends through a relay that can break or slow its connections. */
  async function connect(node: NodeName, thread: number, isRelayed: boolean): Promise<Client> {
    if (!isRelayed) return messages?.clientOf(node, thread) ?? connectTo(cluster, system, node, neverAborted);
    return connectRelayed(cluster, system, node, neverAborted);
  }
  const driver = createRealDriver(connect, () => clock());

  return {
    nowMs: () => performance.now(),
    delay: delayWithTimer,
    sample(take, urgencyOf = () => "normal") {
      const client = Object.fromEntries(cluster.nodes.map((node) => [node, cluster.clientAddress(node)]));
      writeJson(addressesFile, { client } satisfies RunAddresses);

      sampling = sampleStatus({
        cluster,
        directory,
        everyMs() {
          const urgency = urgencyOf();
          if (urgency === "resting") return statusEveryMs.resting;
          return Math.min(longestStatusEveryMs, system.timing.statusEveryMs ?? statusEveryMs[urgency]);
        },
        signal: stop.signal,
        nowNs: () => clock(),
        onSample: (sample) => take([sample]),
        onTrouble: recording.note,
      });
    },
    idle: () => delayWithTimer(idleMs, stop.signal),
    begin() {
      // The times of the history count from here.
      clock = systemClock();
      return system.maxValueBytes === undefined ? driver : withLargeValues(driver);
    },
    async drive(phases) {
      lag = recordLag((record) => recording.record(record), hasBursts(plan.nemesis));
      const { pids } = cluster.processes;
      waits = pids === undefined ? null : recordWaits(cluster.nodes, pids, (record) => recording.record(record));

      // A real run cannot be repeated, so what it has recorded is judged even after an error.
      await phases().catch((error: unknown) => recording.cutByError(error));

      driver.close();
      waits?.stop();
      lag.stop();
    },
    isCongested: () => lag?.isCongested() === true,
    // A host has a larger share of the processors than any node, so it may be punctual while the nodes are not.
    isOverloaded: () => lag?.isOverloaded() === true || waits?.isClusterStarving() === true,
    loadOver: () => lag?.loadOver(),
    async decisions(node, group, from) {
      const signal = AbortSignal.timeout(pageTimeoutMs);
      const decisions = (await system.decisions?.(cluster.adminAddress(node), group, from, signal)) ?? [];
      return decisions.map(withLabelsInCommand);
    },
    async end() {
      rmSync(addressesFile, { force: true });
      stop.abort();
      await sampling;
    },
  };
}
