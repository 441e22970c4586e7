// Limits a node's memory or CPU time. The kernel's exit reason and CPU counters confirm it.
import { partOf, type NodeName } from "../../cluster/index.js";
import type { JsonValue } from "../../history/index.js";
import type { Sample } from "./observe.js";
import { planOnNodes } from "./planning.js";
import {
  confirmNodes,
  mergeEvidence,
  noted,
  stayConfirmed,
  seenAtNode,
  type Confirmation,
  type ObservedNode,
} from "./confirmation.js";
import { defineKind, singleNodeRoles } from "./definition.js";
import { number } from "./fields.js";
import { endsWithRestart, confirmRestarted, confirmStopped } from "./processes.js";

export const resourceFaults = [
  defineKind("memory-limit", {
    ...endsWithRestart,
    description:
      "Lowers the target's memory limit until the kernel kills its process. Afterwards the node starts again on the same disk, without the limit.",
    confirmedOn: "the old process has exited, and the kernel reported that it ran out of memory",
    needs: ["memory-limit"],
    plan: planOnNodes((nodes) => ({
      begin: (cluster) =>
        Promise.all(nodes.map((node) => partOf(cluster, "resources").limitMemory(node, "until-killed"))),
      end: (cluster) =>
        Promise.all(
          nodes.map(async (node) => {
            await partOf(cluster, "resources").limitMemory(node, null);
            await cluster.processes.start(node);
          }),
        ),
      startsNodes: true,
      confirmOn: ({ last }) => confirmOutOfMemory(nodes, last),
      confirmOff: ({ last }) => confirmRestarted(nodes, last),
    })),
    draw: ({ target }) => ({ target: target(singleNodeRoles) }),
  }),
  defineKind("cpu-quota", {
    fields: { cores: number(0.01) },
    description: "Limits how much CPU time the target's processes get together, in cores.",
    confirmedOn:
      "the kernel held the processes back for a while (throttled time grew), and they used no more CPU time than the limit allows",
    confirmedOff:
      "the same process used CPU time for a while and was not held back, and the node reports that it is ready",
    needs: ["cpu-quota"],
    plan: planOnNodes((nodes, { cores }) => ({
      begin: (cluster) => Promise.all(nodes.map((node) => partOf(cluster, "resources").limitCpu(node, cores))),
      end: (cluster) => Promise.all(nodes.map((node) => partOf(cluster, "resources").limitCpu(node, null))),
      confirmOn: () => confirmCpuHeld(nodes, cores),
      confirmOff: ({ last }) => confirmCpuFree(nodes, last),
    })),
    draw: ({ target }) => ({ target: target(singleNodeRoles), cores: 0.01 }),
  }),
] as const;

/** Confirms that the kernel killed the old process because memory ran out. */
function confirmOutOfMemory(nodes: readonly NodeName[], before: Sample): Confirmation {
  const stopped = confirmStopped(nodes, before);
  return {
    probes: stopped.probes,
    evaluate: (sample) => {
      const { confirmed, evidence } = stopped.evaluate(sample);
      const killed = nodes.filter((node) => sample.processes.get(node)?.outOfMemory === true);
      return {
        confirmed: confirmed && killed.length === nodes.length,
        evidence: mergeEvidence(evidence, { extra: { out_of_memory: killed } }),
      };
    },
  };
}

/** Over how long CPU time is measured: several periods of the kernel's quota, each 100 ms long. */
const stretchMs = 400;
/** Tolerance above the quota: one period's share, and the rounding of /proc's ticks. */
const edgeMs = 100;
const tickMs = 20;

type Reading = NonNullable<ReturnType<typeof readingOf>>;

function readingOf(sample: Sample, node: NodeName) {
  const is = sample.processes.get(node);
  if (is?.state !== "running" || is.cpuTimeMs === null || is.throttledMs == null) return null;
  return { startedMs: sample.startedMs, endedMs: sample.endedMs, cpuTimeMs: is.cpuTimeMs, throttledMs: is.throttledMs };
}

/** Compares each node's readings with its first one. After "anew" the next reading is the first. */
function confirmCpu(
  nodes: readonly NodeName[],
  ready: readonly NodeName[],
  evaluate: (node: NodeName, was: Reading, is: Reading, sample: Sample) => ObservedNode | "anew",
): Confirmation {
  const first = new Map<NodeName, Reading>();
  const seeNode = (node: NodeName, sample: Sample): ObservedNode => {
    const is = readingOf(sample, node);
    if (is === null) {
      first.delete(node);
      return seenAtNode(false, { state: sample.processes.get(node)?.state ?? "unseen" });
    }
    const was = first.get(node);
    const observation = was === undefined ? "anew" : evaluate(node, was, is, sample);
    if (observation !== "anew") return observation;
    first.set(node, is);
    return seenAtNode(false, noted("not measured yet"));
  };
  return confirmNodes(nodes, { processes: nodes, ready }, stayConfirmed(seeNode));
}

const used = (was: Reading, is: Reading): { readonly [name: string]: JsonValue } => ({
  cpu_time_ms: Math.round(is.cpuTimeMs - was.cpuTimeMs),
  throttled_ms: Math.round(is.throttledMs - was.throttledMs),
  over_ms: Math.round(is.endedMs - was.startedMs),
});

/** Confirms that each node was throttled and stayed within the quota for a while. */
export function confirmCpuHeld(nodes: readonly NodeName[], cores: number): Confirmation {
  return confirmCpu(nodes, [], (_node, was, is) => {
    const longestMs = is.endedMs - was.startedMs;
    const usedMs = is.cpuTimeMs - was.cpuTimeMs;
    // Restart the measurement: this time may have been used before the quota applied.
    if (usedMs > cores * (longestMs + edgeMs) + tickMs) return "anew";
    const heldMs = is.throttledMs - was.throttledMs;
    const confirmed = is.startedMs - was.endedMs >= stretchMs && heldMs > 0;
    return seenAtNode(confirmed, { extra: { ...used(was, is), quota_cores: cores } });
  });
}

/** Confirms that the same process is ready and used CPU time for a while without throttling. */
export function confirmCpuFree(nodes: readonly NodeName[], before: Sample): Confirmation {
  return confirmCpu(nodes, nodes, (node, was, is, sample) => {
    if (is.throttledMs > was.throttledMs) return "anew";
    const same = sample.processes.get(node)?.incarnation === before.processes.get(node)?.incarnation;
    const ready = sample.ready.get(node) ?? false;
    const confirmed = same && ready && is.startedMs - was.endedMs >= stretchMs && is.cpuTimeMs > was.cpuTimeMs;
    return seenAtNode(confirmed, { extra: { ...used(was, is), ready, same_process: same } });
  });
}
