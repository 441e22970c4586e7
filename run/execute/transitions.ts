// Connects the recognition of elections, catch-ups and other transitions (nemesis/transitions/) to a run.
// The watch gets the run's events, statuses and logs, and its findings go into the history.
import { closeSync, openSync, readSync, statSync } from "node:fs";
import { join } from "node:path";
import { logFile, originalLogOf, type Cluster, type NodeName, type Runtime } from "../../cluster/index.js";
import type { TimeNs } from "../../history/index.js";
import { faultsOf, hasBursts, stepsOf, trialsIn, TransitionWatch } from "../../nemesis/index.js";
import { signaturesOf } from "../../workloads/index.js";
import type { PreparedTest } from "../prepare/test.js";
import type { Recording } from "./recording.js";
import type { StatusWatch } from "./status-watch.js";

export interface TransitionsContext {
  readonly cluster: Cluster;
  readonly runtime: Runtime;
  readonly recording: Recording;
  readonly statuses: Pick<StatusWatch, "currentGroups" | "leaderOf">;
  readonly nowNs: () => TimeNs;
  /** The run's folder. A simulated run may have none. */
  readonly directory: string | undefined;
}

/**
 * Returns null if the run needs no watch. Trials need one: if a bug came only with an election, a clean trial without
 * one must not count towards its fix. A simulated run has a watch only if a step waits for it.
 */
export function createTransitionWatch(test: PreparedTest, context: TransitionsContext): TransitionWatch | null {
  const { plan, system, workload } = test;
  const { cluster, runtime, recording, statuses, nowNs, directory } = context;
  const isVirtual = runtime.inside !== undefined;
  if (trialsIn(plan.nemesis).length === 0) return null;
  if (isVirtual && faultsOf(plan.nemesis).every(({ when }) => when === undefined)) return null;

  const signatures = signaturesOf(workload);
  const readsLogs = !isVirtual && directory !== undefined && system.snapshotLines !== undefined;
  return new TransitionWatch({
    system,
    nodes: cluster.nodes,
    links: cluster.links,
    groups: statuses.currentGroups,
    leaderOf: statuses.leaderOf,
    newLinesOf: readsLogs ? followLogs(cluster.nodes, directory) : undefined,
    mayWrite: (name) => signatures.get(name)?.reads !== true,
    isAwaitedIn(number) {
      const trial = trialsIn(plan.nemesis)[number - 1];
      return trial === undefined || !hasBursts(plan.nemesis) || stepsOf(trial).some(({ when }) => when !== undefined);
    },
    nowNs,
    delay: runtime.delay,
    record: (detail) => recording.record({ type: "runner", what: "transition", detail }),
  });
}

/** The most that one look reads of a log. The rest waits for the next look. */
const maxReadBytes = 1024 * 1024;

/**
 * Returns a function that gives the complete lines that a node has logged since the last call. The cluster follows the
 * logs too, but too seldom for a transfer that lasts a few milliseconds.
 */
function followLogs(nodes: readonly NodeName[], directory: string): (node: NodeName) => readonly string[] {
  const pathOf = (node: NodeName): string => originalLogOf(join(directory, "nodes", node, logFile));
  const sizeOf = (node: NodeName): number => statSync(pathOf(node), { throwIfNoEntry: false })?.size ?? 0;
  const offsets = new Map(nodes.map((node) => [node, sizeOf(node)]));

  return (node) => {
    const offset = offsets.get(node) ?? 0;
    const unreadBytes = sizeOf(node) - offset;
    if (unreadBytes <= 0) return [];

    const buffer = Buffer.allocUnsafe(Math.min(maxReadBytes, unreadBytes));
    const file = openSync(pathOf(node), "r");
    try {
      const bytes = buffer.subarray(0, readSync(file, buffer, 0, buffer.length, offset));
      // A line that fills the whole buffer is taken in pieces.
      const completeBytes = bytes.lastIndexOf("\n") + 1 || (bytes.length === maxReadBytes ? maxReadBytes : 0);
      offsets.set(node, offset + completeBytes);
      return bytes.toString("utf8", 0, completeBytes).split("\n");
    } finally {
      closeSync(file);
    }
  };
}
