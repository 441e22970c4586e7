// Faults that limit a node's memory or CPU time, as a container's limits do.
//
// - `memory-limit` lets the kernel kill the process for lack of memory. The kernel's reason for the exit confirms it.
// - `cpu-quota` starves the process, so that it runs in short bursts. It finds bugs around a node that is too slow to
//   do its work, but not dead. The kernel's counters of used and throttled time confirm it.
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
      "Lowers the target's memory limit until the kernel kills its process. When the fault ends, the node starts again on the same disk, without the limit.",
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
    description:
      "Limits how much processor time the target's processes get together. The field `cores` gives the limit, and may be a fraction.",
    confirmedOn:
      "the kernel has throttled the processes for a while, and they have used no more processor time than the limit allows",
    confirmedOff: "the same process has run for a while without being throttled, and the node reports that it is ready",
    needs: ["cpu-quota"],
    onlySlows: true,
    plan: planOnNodes((nodes, { cores }) => ({
      begin: (cluster) => Promise.all(nodes.map((node) => partOf(cluster, "resources").limitCpu(node, cores))),
      end: (cluster) => Promise.all(nodes.map((node) => partOf(cluster, "resources").limitCpu(node, null))),
      confirmOn: () => confirmCpuThrottled(nodes, cores),
      confirmOff: ({ last }) => confirmCpuUnthrottled(nodes, last),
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

/** The time over which CPU use is measured. It spans several periods of the kernel's quota. */
const windowMs = 400;
/**
 * The length of the period in which the kernel grants a quota of CPU time once. A measurement may include one grant
 * more than its length implies, so one period is added to what is allowed.
 */
const quotaPeriodMs = 100;
/** A margin for the rounding of the CPU times in /proc. */
const roundingMs = 20;

/** The CPU counters of a node, and when they were read. */
interface CpuReading {
  readonly startedMs: number;
  readonly endedMs: number;
  readonly cpuTimeMs: number;
  /** For how long the kernel has held the processes back because of their quota. */
  readonly throttledMs: number;
}

/** Returns null if the node does not run, or if its counters are unknown. */
function readCpu(sample: Sample, node: NodeName): CpuReading | null {
  const process = sample.processes.get(node);
  if (process?.state !== "running") return null;

  const { cpuTimeMs, throttledMs } = process;
  if (cpuTimeMs === null || throttledMs == null) return null;
  return { startedMs: sample.startedMs, endedMs: sample.endedMs, cpuTimeMs, throttledMs };
}

/**
 * Lets `compare` judge each node's current reading against its first one. If it answers "start-over", the current
 * reading becomes the first. The nodes in `ready` are also asked whether they are ready.
 */
function confirmCpu(
  nodes: readonly NodeName[],
  ready: readonly NodeName[],
  compare: (node: NodeName, first: CpuReading, current: CpuReading, sample: Sample) => ObservedNode | "start-over",
): Confirmation {
  const firstReadings = new Map<NodeName, CpuReading>();

  const observeNode = (node: NodeName, sample: Sample): ObservedNode => {
    const current = readCpu(sample, node);
    if (current === null) {
      firstReadings.delete(node);
      return seenAtNode(false, { state: sample.processes.get(node)?.state ?? "unseen" });
    }

    const first = firstReadings.get(node);
    const observation = first === undefined ? "start-over" : compare(node, first, current, sample);
    if (observation !== "start-over") return observation;

    firstReadings.set(node, current);
    return seenAtNode(false, noted("not measured yet"));
  };
  return confirmNodes(nodes, { processes: nodes, ready }, stayConfirmed(observeNode));
}

const usageBetween = (first: CpuReading, current: CpuReading): { readonly [name: string]: JsonValue } => ({
  cpu_time_ms: Math.round(current.cpuTimeMs - first.cpuTimeMs),
  throttled_ms: Math.round(current.throttledMs - first.throttledMs),
  over_ms: Math.round(current.endedMs - first.startedMs),
});

const spansWindow = (first: CpuReading, current: CpuReading): boolean => current.startedMs - first.endedMs >= windowMs;

/** Confirms that each node was throttled and stayed within the quota for a while. */
export function confirmCpuThrottled(nodes: readonly NodeName[], cores: number): Confirmation {
  return confirmCpu(nodes, [], (_node, first, current) => {
    const elapsedAtMostMs = current.endedMs - first.startedMs;
    const allowedMs = cores * (elapsedAtMostMs + quotaPeriodMs) + roundingMs;
    // Too much CPU time may only mean that the first reading was from before the quota applied, so measure again.
    if (current.cpuTimeMs - first.cpuTimeMs > allowedMs) return "start-over";

    const confirmed = spansWindow(first, current) && current.throttledMs > first.throttledMs;
    return seenAtNode(confirmed, { extra: { ...usageBetween(first, current), quota_cores: cores } });
  });
}

/** Confirms that the same process is ready and used CPU time for a while without throttling. */
export function confirmCpuUnthrottled(nodes: readonly NodeName[], before: Sample): Confirmation {
  return confirmCpu(nodes, nodes, (node, first, current, sample) => {
    if (current.throttledMs > first.throttledMs) return "start-over";

    const isSameProcess = sample.processes.get(node)?.incarnation === before.processes.get(node)?.incarnation;
    const ready = sample.ready.get(node) ?? false;
    const confirmed = isSameProcess && ready && spansWindow(first, current) && current.cpuTimeMs > first.cpuTimeMs;
    return seenAtNode(confirmed, { extra: { ...usageBetween(first, current), ready, same_process: isSameProcess } });
  });
}
