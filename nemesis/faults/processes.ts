// Faults that end, restart or pause processes. The operating system or the engine confirms them. A
// process is known by its pid and its incarnation.
import * as v from "valibot";
import type { NodeName } from "../../cluster/index.js";
import type { Action } from "./actions.js";
import type { Sample } from "./observe.js";
import { planOnNodes } from "./planning.js";
import { confirmNodes, seenAtNode, type Confirmation, type Observation } from "./confirmation.js";
import { defineKind, type Draw } from "./definition.js";
import { oneOf, type Target } from "./fields.js";
import type { NodeEvidence } from "../../history/index.js";

/** SIGKILL, or the system's own stop signal. */
const ways = ["kill", "terminate"] as const;
type Way = (typeof ways)[number];

/** Shared by faults that end with a restart. */
export const endsWithRestart = {
  confirmedOff: "a new process runs, and the node reports that it is ready",
  ends: (_: unknown, targets: readonly string[]) => `Started again: ${targets.slice(0, 4).join(", ")}`,
} as const;

const stopping = {
  ...endsWithRestart,
  confirmedOn: "the old process has exited, and no child process is left",
  tests: ["recovery-from-disk"],
} as const;

/** Shared by faults that may last or flap. */
const lasting = {
  canFlap: true,
  unseatsLeader: ({ target }: { readonly target: Target }) => target.by === "leader",
  draw: ({ target }: Draw) => ({ target: target() }),
} as const;

export const processFaults = [
  defineKind("kill", {
    ...stopping,
    ...lasting,
    description: "Kills the target with SIGKILL. Afterwards it starts again on the same disk.",
    needs: ["kill"],
    plan: planOnNodes((nodes) => stop(nodes, "kill")),
  }),
  defineKind("terminate", {
    ...stopping,
    ...lasting,
    description: "Stops the target with the system's own stop signal. Afterwards it starts again on the same disk.",
    needs: ["terminate"],
    plan: planOnNodes((nodes) => stop(nodes, "terminate")),
  }),
  defineKind("restart", {
    fields: { how: v.pipe(oneOf(ways), v.description("SIGKILL, or the system's own stop signal.")) },
    ...stopping,
    description: "Stops the target (`how`: `kill` or `terminate`) and starts it again at once, on the same disk.",
    confirmedOn: "the old process exited before the start, and a new one runs",
    needs: ["kill", "terminate"],
    needsOf: ({ how }) => [how],
    plan: planOnNodes((nodes, { how }) => ({
      begin: (_, control) => Promise.all(nodes.map((node) => control.restart(node, how))),
      end: (_, control) => Promise.all(nodes.map((node) => control.startIfDown(node))),
      startsNodes: true,
      confirmOn: ({ last }) => confirmNewProcess(nodes, last),
      confirmOff: ({ last }) => confirmRestarted(nodes, last),
    })),
    draw: ({ target, random }) => ({ target: target(), how: random.pick(ways) }),
  }),
  defineKind("pause", {
    ...lasting,
    description: "Pauses the target with SIGSTOP, or with the freezer of the container engine.",
    confirmedOn: "all processes of the node are stopped, and their CPU time does not grow",
    confirmedOff: "no process of the node is stopped, and the node reports that it is ready",
    ends: (_, targets) => `Resumed: ${targets.slice(0, 4).join(", ")}`,
    tests: ["paused-leaders"],
    needs: ["pause"],
    plan: planOnNodes((nodes) => ({
      begin: (cluster) => Promise.all(nodes.map((node) => cluster.processes.pause(node))),
      end: (cluster) => Promise.all(nodes.map((node) => cluster.processes.resume(node))),
      confirmOn: ({ observationMs }) => confirmPaused(nodes, observationMs),
      confirmOff: (_, beforeHeal) => confirmResumed(nodes, beforeHeal),
    })),
  }),
] as const;

export const stop = (nodes: readonly NodeName[], how: Way): Action => ({
  begin: (_, control) => Promise.all(nodes.map((node) => control.stop(node, how))),
  beginsSlowly: how === "terminate",
  end: (cluster) => Promise.all(nodes.map((node) => cluster.processes.start(node))),
  startsNodes: true,
  confirmOn: ({ last }) => confirmStopped(nodes, last),
  confirmOff: ({ last }) => confirmRestarted(nodes, last),
});

/**
 * Confirms that the old process is gone. `renewed` also accepts a new container that has not run
 * yet, which is how some disks are emptied.
 */
export const confirmStopped = (nodes: readonly NodeName[], before: Sample, renewed = false): Confirmation =>
  confirmNodes(nodes, { processes: nodes }, (node, sample) => {
    const was = before.processes.get(node);
    const is = sample.processes.get(node);
    const gone = is?.state === "exited" || (renewed && is?.state === "never-started");
    const extra = {
      pid: was?.pid ?? null,
      incarnation: was?.incarnation ?? null,
      exit_code: is?.exitCode ?? null,
      exit_signal: is?.exitSignal ?? null,
    };
    return seenAtNode(was?.state === "running" && gone, { state: is?.state ?? "unseen", extra });
  });

/** A new process runs. Whether it is ready is checked when the fault ends. */
export const confirmNewProcess = (nodes: readonly NodeName[], before: Sample): Confirmation =>
  confirmNodes(nodes, { processes: nodes }, (node, sample) => {
    const was = before.processes.get(node);
    const is = sample.processes.get(node);
    const ran = was?.state === "running" && was.incarnation !== null;
    const extra = {
      pid: [was?.pid ?? null, is?.pid ?? null],
      incarnation: [was?.incarnation ?? null, is?.incarnation ?? null],
    };
    return seenAtNode(ran && is?.state === "running" && isNewProcess(node, before, sample), {
      state: is?.state ?? "unseen",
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

/** A new process runs and reports that it is ready. On damaged files, it may also end or wait. `more` adds evidence. */
export function confirmRestarted(
  nodes: readonly NodeName[],
  before: Sample,
  more?: (node: NodeName, isReady: boolean) => NodeEvidence,
): Confirmation {
  let sinceMs: number | undefined;
  return confirmNodes(nodes, { processes: nodes, ready: nodes }, (node, sample) => {
    sinceMs ??= sample.startedMs;
    const is = sample.processes.get(node);
    const ready = sample.ready.get(node) ?? false;
    const extra = {
      pid: is?.pid ?? null,
      incarnation: is?.incarnation ?? null,
      ready,
    };
    const hasFailedToStart = is?.state === "exited" || sample.endedMs - sinceMs >= damagedStartMs;
    const isOver = (is?.state === "running" && ready) || (hasFailedToStart && sample.corrupt?.includes(node) === true);
    return seenAtNode(isOver && isNewProcess(node, before, sample), {
      state: is?.state ?? "unseen",
      ...more?.(node, ready),
      extra,
    });
  });
}

/** A cluster starts a node that may exit again sooner than this. */
const downForGoodMs = 3_000;

/** Like `confirmRestarted`, but it does not wait for a new process that has ended and stays down. */
export function confirmRecovered(nodes: readonly NodeName[], before: Sample): Confirmation {
  const confirmation = confirmRestarted(nodes, before);
  let downSinceMs = Infinity;
  function evaluate(sample: Sample): Observation {
    const isDown = nodes.some((node) => sample.processes.get(node)?.state === "exited");
    downSinceMs = isDown ? Math.min(downSinceMs, sample.endedMs) : Infinity;
    return { ...confirmation.evaluate(sample), isFinal: sample.startedMs - downSinceMs >= downForGoodMs };
  }
  return { ...confirmation, evaluate };
}

/** The system reports a stopped process, whose CPU time does not grow for a while. */
function confirmPaused(nodes: readonly NodeName[], observationMs: number): Confirmation {
  const idle = new Map<NodeName, { readonly cpuTimeMs: number; readonly sinceMs: number }>();
  return confirmNodes(nodes, { processes: nodes }, (node, sample) => {
    const { state = "unseen", cpuTimeMs = null } = sample.processes.get(node) ?? {};
    if (state !== "paused" || cpuTimeMs === null) {
      idle.delete(node);
      return seenAtNode(false, { state, extra: { cpu_time_ms: cpuTimeMs } });
    }
    const since = idle.get(node);
    const isIdle = since?.cpuTimeMs === cpuTimeMs;
    if (!isIdle) idle.set(node, { cpuTimeMs, sinceMs: sample.endedMs });
    const unchangedMs = isIdle ? Math.max(0, sample.startedMs - since.sinceMs) : 0;
    const extra = { cpu_time_ms: cpuTimeMs, unchanged_ms: Math.round(unchangedMs) };
    return seenAtNode(unchangedMs >= observationMs, { state, extra });
  });
}

/** The process is no longer stopped, and reports that it is ready. Its CPU time need not grow: an idle node uses none. */
const confirmResumed = (nodes: readonly NodeName[], beforeHeal: Sample): Confirmation =>
  confirmNodes(nodes, { processes: nodes, ready: nodes }, (node, sample) => {
    const state = sample.processes.get(node)?.state ?? "unseen";
    const ready = sample.ready.get(node) ?? false;
    const cpuTimesMs = [beforeHeal, sample].map(({ processes }) => processes.get(node)?.cpuTimeMs ?? null);
    return seenAtNode(state === "running" && ready, { state, extra: { cpu_time_ms: cpuTimesMs, ready } });
  });
