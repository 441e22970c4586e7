// Faults that stop, restart or pause a node's process, and the confirmations that other faults share with them.
//
// - `kill` stands for a crash, and `terminate` for an orderly shutdown. Both find state that a node needs after its
//   restart, but has kept only in memory. `restart` brings the node back at once, before the others may have noticed.
// - `pause` stands for a long garbage collection or a suspended machine. The node goes on as if no time had passed, so
//   the fault finds leaders that trust a lease or a role that they have lost meanwhile.
//
// The operating system or the container engine confirms these faults. Each start of a node gets a new identifier, its
// `incarnation`, by which a new process is told from the old one.
import * as v from "valibot";
import type { NodeName } from "../../cluster/index.js";
import type { Action } from "./actions.js";
import type { Sample } from "./observe.js";
import { planOnNodes } from "./planning.js";
import { confirmNodes, seenAtNode, type Confirmation, type Observation } from "./confirmation.js";
import { defineKind, listTargets, type Draw } from "./definition.js";
import { oneOf, type Target } from "./fields.js";
import type { NodeEvidence } from "../../history/index.js";

/** SIGKILL, or the system's own stop signal. */
const stopModes = ["kill", "terminate"] as const;
type StopMode = (typeof stopModes)[number];

/** The kinds that work on a node whose disk is slow or that is shutting down. They do not need its interceptor. */
export const haltsOfNodes: readonly string[] = ["kill", "power-cut", "pause"];

/** Shared by faults that end with a restart. */
export const endsWithRestart = {
  confirmedOff: "a new process runs, and the node reports that it is ready",
  ends: (_: unknown, targets: readonly string[]) => `Started again: ${listTargets(targets)}`,
} as const;

const sharedByStops = {
  ...endsWithRestart,
  confirmedOn: "the old process has exited, and no child process is left",
  tests: ["recovery-from-disk"],
} as const;

/** Shared by the faults that take a node out for as long as they last. */
const sharedByOutages = {
  canFlap: true,
  unseatsLeader: ({ target }: { readonly target: Target }) => target.by === "leader",
  draw: ({ target }: Draw) => ({ target: target() }),
} as const;

export const processFaults = [
  defineKind("kill", {
    ...sharedByStops,
    ...sharedByOutages,
    description: "Kills the target with SIGKILL. When the fault ends, the node starts again on the same disk.",
    needs: ["kill"],
    phrase: (_, { nodes, lasting }) => `took ${nodes} down with SIGKILL ${lasting}`,
    worksWithoutLoad: true,
    plan: planOnNodes((nodes) => stop(nodes, "kill")),
  }),
  defineKind("terminate", {
    ...sharedByStops,
    ...sharedByOutages,
    description:
      "Stops the target in an orderly way, with the system's own stop signal. When the fault ends, the node starts again on the same disk.",
    needs: ["terminate"],
    phrase: (_, { nodes, lasting }) => `shut ${nodes} down ${lasting}`,
    worksWithoutLoad: true,
    sendsStopSignal: () => true,
    mayBeOverlaidBy: (_, later) => haltsOfNodes.includes(later.kind),
    plan: planOnNodes((nodes) => stop(nodes, "terminate")),
  }),
  defineKind("restart", {
    fields: { how: v.pipe(oneOf(stopModes), v.description("SIGKILL, or the system's own stop signal.")) },
    ...sharedByStops,
    description:
      "Stops the target, and starts it again at once on the same disk. The field `how` is `kill` or `terminate`.",
    confirmedOn: "the old process exited before the start, and a new one runs",
    needs: ["kill", "terminate"],
    needsOf: ({ how }) => [how],
    phrase: (_, { nodes }) => `restarted ${nodes}`,
    worksWithoutLoad: true,
    sendsStopSignal: ({ how }) => how === "terminate",
    plan: planOnNodes((nodes, { how }) => ({
      begin: (_, control) => Promise.all(nodes.map((node) => control.restart(node, how))),
      end: (_, control) => Promise.all(nodes.map((node) => control.startIfDown(node))),
      startsNodes: true,
      confirmOn: ({ last }) => confirmNewProcess(nodes, last),
      confirmOff: ({ last }) => confirmRestarted(nodes, last),
    })),
    draw: ({ target, random }) => ({ target: target(), how: random.pick(stopModes) }),
  }),
  defineKind("pause", {
    ...sharedByOutages,
    description:
      "Pauses the target with SIGSTOP, or with the freezer of the container engine. When the fault ends, the node goes on where it was, as after a long garbage collection.",
    confirmedOn: "all processes of the node are stopped, and their CPU time does not grow",
    confirmedOff: "no process of the node is stopped, and the node reports that it is ready",
    ends: (_, targets) => `Resumed: ${listTargets(targets)}`,
    tests: ["paused-leaders"],
    needs: ["pause"],
    phrase: (_, { nodes, lasting }) => `paused ${nodes} ${lasting}`,
    worksWithoutLoad: true,
    outage: "pause",
    plan: planOnNodes((nodes) => ({
      begin: (cluster) => Promise.all(nodes.map((node) => cluster.processes.pause(node))),
      end: (cluster) => Promise.all(nodes.map((node) => cluster.processes.resume(node))),
      confirmOn: ({ observationMs }) => confirmPaused(nodes, observationMs),
      confirmOff: (_, beforeHeal) => confirmResumed(nodes, beforeHeal),
    })),
  }),
] as const;

/** The action that stops the nodes, and starts them again at its end. */
export const stop = (nodes: readonly NodeName[], stopMode: StopMode): Action => ({
  begin: (_, control) => Promise.all(nodes.map((node) => control.stop(node, stopMode))),
  beginsSlowly: stopMode === "terminate",
  // A kill during the shutdown (`mayBeOverlaidBy`) has started the node already.
  end: (cluster, control) =>
    Promise.all(nodes.map((node) => (stopMode === "kill" ? cluster.processes.start(node) : control.startIfDown(node)))),
  startsNodes: true,
  confirmOn: ({ last }) => confirmStopped(nodes, last),
  confirmOff: ({ last }) => confirmRestarted(nodes, last),
});

/**
 * Confirms that the process that ran before the fault is gone. `allowsNewContainer` also accepts a new container that
 * has not run yet, which is how some disks are emptied.
 */
export const confirmStopped = (nodes: readonly NodeName[], before: Sample, allowsNewContainer = false): Confirmation =>
  confirmNodes(nodes, { processes: nodes }, (node, sample) => {
    const earlier = before.processes.get(node);
    const current = sample.processes.get(node);
    const isGone = current?.state === "exited" || (allowsNewContainer && current?.state === "never-started");
    const extra = {
      pid: earlier?.pid ?? null,
      incarnation: earlier?.incarnation ?? null,
      exit_code: current?.exitCode ?? null,
      exit_signal: current?.exitSignal ?? null,
    };
    return seenAtNode(earlier?.state === "running" && isGone, { state: current?.state ?? "unseen", extra });
  });

/** Confirms that a new process runs in place of the one before the fault. The node need not be ready. */
export const confirmNewProcess = (nodes: readonly NodeName[], before: Sample): Confirmation =>
  confirmNodes(nodes, { processes: nodes }, (node, sample) => {
    const earlier = before.processes.get(node);
    const current = sample.processes.get(node);
    const wasRunning = earlier?.state === "running" && earlier.incarnation !== null;
    const extra = {
      pid: [earlier?.pid ?? null, current?.pid ?? null],
      incarnation: [earlier?.incarnation ?? null, current?.incarnation ?? null],
    };
    return seenAtNode(wasRunning && current?.state === "running" && isNewProcess(node, before, sample), {
      state: current?.state ?? "unseen",
      extra,
    });
  });

/** Whether the sample shows a newer process than `before`. */
export function isNewProcess(node: NodeName, before: Sample, sample: Sample): boolean {
  const incarnation = sample.processes.get(node)?.incarnation ?? null;
  return incarnation !== null && incarnation !== (before.processes.get(node)?.incarnation ?? null);
}

/** A node with damaged files need not get ready, so its start is watched only for this long. */
const damagedStartMs = 5_000;

/**
 * Confirms that a new process runs and reports that it is ready. A node with damaged files may also exit, or not get
 * ready in time. `moreEvidence` adds fields to the evidence of each node.
 */
export function confirmRestarted(
  nodes: readonly NodeName[],
  before: Sample,
  moreEvidence?: (node: NodeName, isReady: boolean) => NodeEvidence,
): Confirmation {
  let firstSampleMs: number | undefined;
  return confirmNodes(nodes, { processes: nodes, ready: nodes }, (node, sample) => {
    firstSampleMs ??= sample.startedMs;
    const current = sample.processes.get(node);
    const ready = sample.ready.get(node) ?? false;
    const extra = {
      pid: current?.pid ?? null,
      incarnation: current?.incarnation ?? null,
      ready,
    };

    const isUp = current?.state === "running" && ready;
    const hasFailedToStart = current?.state === "exited" || sample.endedMs - firstSampleMs >= damagedStartMs;
    const mayFailToStart = sample.corrupt?.includes(node) === true;
    const isStartOver = isUp || (hasFailedToStart && mayFailToStart);
    return seenAtNode(isStartOver && isNewProcess(node, before, sample), {
      state: current?.state ?? "unseen",
      ...moreEvidence?.(node, ready),
      extra,
    });
  });
}

/**
 * A node that stays exited for this long counts as down for good. If a system is allowed to exit by itself, the cluster
 * starts its node again in less time than this.
 */
const downForGoodMs = 3_000;

/** Like `confirmRestarted`, but it gives up early if a node has exited and stays down. */
export function confirmRecovered(nodes: readonly NodeName[], before: Sample): Confirmation {
  const confirmation = confirmRestarted(nodes, before);
  /** Since when some node has been exited in every sample, or Infinity if none is exited now. */
  let downSinceMs = Infinity;

  function evaluate(sample: Sample): Observation {
    const processes = nodes.map((node) => sample.processes.get(node));
    const isDown = processes.some((process) => process?.state === "exited" && process.awaitsRestart !== true);
    downSinceMs = isDown ? Math.min(downSinceMs, sample.endedMs) : Infinity;
    return { ...confirmation.evaluate(sample), isFinal: sample.startedMs - downSinceMs >= downForGoodMs };
  }

  return { ...confirmation, evaluate };
}

/** Confirms that each process is reported as stopped, and that its CPU time has not grown for `observationMs`. */
function confirmPaused(nodes: readonly NodeName[], observationMs: number): Confirmation {
  /** The CPU time of each paused node, and since when it has had this value. */
  const cpuTimes = new Map<NodeName, { readonly cpuTimeMs: number; readonly sinceMs: number }>();
  return confirmNodes(nodes, { processes: nodes }, (node, sample) => {
    const { state = "unseen", cpuTimeMs = null } = sample.processes.get(node) ?? {};
    if (state !== "paused" || cpuTimeMs === null) {
      cpuTimes.delete(node);
      return seenAtNode(false, { state, extra: { cpu_time_ms: cpuTimeMs } });
    }

    const lastChange = cpuTimes.get(node);
    const isIdle = lastChange?.cpuTimeMs === cpuTimeMs;
    if (!isIdle) cpuTimes.set(node, { cpuTimeMs, sinceMs: sample.endedMs });

    const unchangedMs = isIdle ? Math.max(0, sample.startedMs - lastChange.sinceMs) : 0;
    const extra = { cpu_time_ms: cpuTimeMs, unchanged_ms: Math.round(unchangedMs) };
    return seenAtNode(unchangedMs >= observationMs, { state, extra });
  });
}

/** Confirms that each process runs again and is ready. Its CPU time need not grow, because an idle node uses none. */
const confirmResumed = (nodes: readonly NodeName[], beforeHeal: Sample): Confirmation =>
  confirmNodes(nodes, { processes: nodes, ready: nodes }, (node, sample) => {
    const state = sample.processes.get(node)?.state ?? "unseen";
    const ready = sample.ready.get(node) ?? false;
    const cpuTimesMs = [beforeHeal, sample].map(({ processes }) => processes.get(node)?.cpuTimeMs ?? null);
    return seenAtNode(state === "running" && ready, { state, extra: { cpu_time_ms: cpuTimesMs, ready } });
  });
