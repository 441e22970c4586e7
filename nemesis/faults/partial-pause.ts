// Faults in which a part of a node stands still while the rest of it runs on.
//
// - `pause-program` pauses one of the node's programs, such as the agent that manages a database. It finds a database
//   that goes on as the primary when its agent can no longer demote it.
// - `slow-call` holds the node's calls at a crash point, which is a kind of call and a file (`crash-point.ts`). By
//   default it holds each sync, as a stalled disk does. It finds a node that still sends heartbeats or answers,
//   although it cannot store anything. With `latency_ms`, each call goes on after that time, as on a slow disk.
//
// The state of the program's processes confirms `pause-program`. A `slow-call` is confirmed by the node's interceptor,
// which watches the node's calls and reports when it holds one.
import { allOrFirstError } from "../../common/index.js";
import { partOf, type Cluster, type Interceptors, type NodeName, type Point } from "../../cluster/index.js";
import type { JsonValue } from "../../history/index.js";
import type { Action } from "./actions.js";
import { confirmGathered, confirmNodes, seenAtNode } from "./confirmation.js";
import { point } from "./crash-point.js";
import { defineKind, singleNodeRoles, subjects } from "./definition.js";
import { optional, whole } from "./fields.js";
import type { NodeControl } from "./node-control.js";
import { planOnNodes } from "./planning.js";
import { onAnyDisk } from "./simulated-disks.js";
import { alternatives, fileCallOf } from "./phrase.js";
import { haltsOfNodes } from "./processes.js";

/** The longest wait for a program to be seen paused, or resumed. */
const signalTimeoutMs = 2_000;

/** The crash points that a `slow-call` holds by default, and the only ones that a simulated disk can hold. */
const allSyncs = "sync *";

export const partialPauseFaults = [
  defineKind("pause-program", {
    fields: {
      program: optional(whole(0), "Which one, in the order of their names; the count wraps around. Default: 0."),
    },
    description:
      "Pauses only one of the target's programs with SIGSTOP. For example, it pauses the agent that manages a database, while the database goes on. Shells do not count as programs.",
    confirmedOn: "a process of that program is stopped",
    confirmedOff: "none of its processes is stopped",
    needs: ["pause-program"],
    onlyByName: true,
    phrase: (_, { nodes, lasting }) => `paused one program of ${nodes} ${lasting}`,
    worksWithoutLoad: true,
    takesAway: "node",
    plan: planOnNodes((nodes, { program = 0 }) => pauseProgram(nodes, program)),
    draw: ({ target, members, random }) => ({
      // A group of one has no follower, so the slice leaves it only the role "leader".
      target: target(singleNodeRoles.slice(0, members.length)),
      program: random.integer(0, 5),
    }),
  }),
  defineKind("slow-call", {
    fields: {
      point: optional(point, "Default: `sync *`."),
      latency_ms: optional(whole(1), "Each call goes on after this time. Default: all wait for the end of the fault."),
    },
    description:
      "Holds the target's system calls at a [crash point](faults.md#crash-points), as a stalled disk would, and then lets them succeed. Without a `point`, it holds all syncs. Each call waits for `latency_ms`, or else until the fault ends. A simulation takes no other `point`, and no `latency_ms`.",
    confirmedOn: "Minos is holding such a call, or the simulated disk has stopped completing syncs",
    confirmedOff: "Minos has let the held calls go on",
    title: (spec) => `slow-call: ${spec.point ?? allSyncs}`,
    needs: ["hold-syncs"],
    needsOf: ({ point = allSyncs, latency_ms }) =>
      point === allSyncs && latency_ms === undefined ? ["hold-syncs"] : ["crash-points"],
    onlyByName: true,
    onlySlows: true,
    phrase(faults, parts) {
      const { nodes, lasting } = parts;
      const call = fileCallOf(parts);
      const calls = `${call === undefined ? "file calls" : `the call "${call}"`} of ${nodes}`;
      const latency = alternatives(faults.map((fault) => fault.latency_ms));
      return latency === "" ? `held ${calls} ${lasting}` : `slowed ${calls} by ${latency} ms ${lasting}`;
    },
    subject: subjects.disks,
    // Without `latency_ms` the disk hangs, and an orderly stop would then hang too.
    mayBeOverlaidBy: (fault, later) =>
      "latency_ms" in fault && [...haltsOfNodes, "terminate", "pause-program"].includes(later.kind),
    takesAway: "node",
    plan: planOnNodes((nodes, spec) =>
      onAnyDisk(nodes, "slow-call", holdCalls(nodes, spec.point ?? allSyncs, spec.latency_ms)),
    ),
    draw: ({ target, members }) => ({ target: target(singleNodeRoles.slice(0, members.length)) }),
  }),
] as const;

/** Confirms once the action has gathered evidence for each of the nodes. */
const confirmEachIn = (evidence: ReadonlyMap<NodeName, JsonValue>, nodes: readonly NodeName[]) =>
  confirmGathered(() => ({
    confirmed: evidence.size === nodes.length,
    evidence: { extra: Object.fromEntries(evidence) },
  }));

/**
 * The action that pauses one program of each node. `programIndex` counts through the node's programs in the order of
 * their names, and wraps around.
 */
function pauseProgram(nodes: readonly NodeName[], programIndex: number): Action {
  /** The program of each node. It is chosen once, so that the heal resumes the one that was paused. */
  const chosen = new Map<NodeName, string>();
  // The evidence for each node whose program was seen paused, and for each whose program was seen resumed.
  const paused = new Map<NodeName, JsonValue>();
  const resumed = new Map<NodeName, JsonValue>();

  async function setPaused(node: NodeName, isPaused: boolean, cluster: Cluster, control: NodeControl): Promise<void> {
    const programs = partOf(cluster, "nodePrograms");
    const names = (await programs.observe(node)).map(({ name }) => name).toSorted();
    const program = chosen.get(node) ?? names[programIndex % names.length] ?? "";
    chosen.set(node, program);
    await programs.setPaused(node, program, isPaused);

    const hasTakenEffect = async (): Promise<boolean> => {
      const observed = await programs.observe(node);
      const isSeenPaused = observed.some((candidate) => candidate.name === program && candidate.isPaused);
      return isSeenPaused === isPaused;
    };
    const evidence = isPaused ? paused : resumed;
    if (await control.pollUntil(hasTakenEffect, signalTimeoutMs)) evidence.set(node, { program });
  }

  return {
    begin: (cluster, control) => allOrFirstError(nodes.map((node) => setPaused(node, true, cluster, control))),
    end: (cluster, control) => allOrFirstError(nodes.map((node) => setPaused(node, false, cluster, control))),
    outlastsFinalHeal: () => true,
    confirmOn: () => confirmEachIn(paused, nodes),
    confirmOff: () => confirmEachIn(resumed, nodes),
  };
}

/** The action that holds the nodes' calls at the crash points that match `pattern`, for `latencyMs` or until its end. */
function holdCalls(nodes: readonly NodeName[], pattern: Point, latencyMs: number | undefined): Action {
  /** The point at which each node's interceptor has held a call. */
  const held = new Map<NodeName, Point>();
  const released = new Map<NodeName, JsonValue>();
  const order = { point: pattern, skip: 0, act: "hold" } as const;
  let stopListening = (): void => undefined;
  let isOver = false;

  /** Lets the held calls go on after their delay, and then waits for the next one. */
  async function delayCall(interceptors: Interceptors, control: NodeControl, node: NodeName): Promise<void> {
    if (latencyMs === undefined) return;
    await control.wait(latencyMs);
    if (!isOver) await interceptors.release(node);
    if (!isOver) await interceptors.arm(node, order);
  }

  return {
    // An order ends with its process, so a sequence calls this again after a restart (`mayBeOverlaidBy`).
    async begin(cluster, control) {
      const interceptors = partOf(cluster, "interceptors");
      stopListening();
      stopListening = interceptors.listen((event) => {
        if (event.type !== "reached" || !nodes.includes(event.node)) return;
        held.set(event.node, event.point);
        // The node may have ended meanwhile, and then has no call left to delay.
        delayCall(interceptors, control, event.node).catch(() => undefined);
      });
      await allOrFirstError(nodes.map((node) => interceptors.arm(node, order)));
    },
    async end(cluster) {
      isOver = true;
      stopListening();
      await allOrFirstError(nodes.map((node) => partOf(cluster, "interceptors").release(node)));
      for (const node of nodes) released.set(node, "released");
    },
    confirmOn: () =>
      confirmNodes(nodes, {}, (node) => {
        const point = held.get(node);
        return point === undefined ? seenAtNode(false, {}) : seenAtNode(true, { held_call: point });
      }),
    confirmOff: () => confirmEachIn(released, nodes),
  };
}
