// Faults that cost a node its whole disk. They hit at most a minority of each group.
import { partOf, type NodeName } from "../../cluster/index.js";
import type { Action } from "./actions.js";
import type { Sample } from "./observe.js";
import { planOnNodes } from "./planning.js";
import { confirmNodes, seenAtNode, type Confirmation } from "./confirmation.js";
import { defineKind } from "./definition.js";
import { isNewProcess, confirmStopped } from "./processes.js";

export type DiskDamage = "damage-file" | "latent-error" | "wipe-disk";

export const diskDamageFaults = [
  defineKind("latent-error", {
    tests: ["damaged-disks"],
    description:
      "Makes a sector of the target's log unreadable, while the target is killed. The node refuses to start, for good.",
    confirmedOn: "the old process has exited, and the sector cannot be read",
    confirmedOff: "the node was started again and refused",
    needs: ["latent-error"],
    plan: planOnNodes((nodes) => damage(nodes, "latent-error")),
  }),
  defineKind("wipe-disk", {
    description:
      "Kills the target and starts it again on an empty disk. If the system does not allow this, the node refuses to start, for good.",
    confirmedOn: "the old process has exited, and its disk is empty or its container is new",
    confirmedOff: "a new process runs on the empty disk, or has refused",
    needs: ["wipe-disk"],
    needsOfSystem: "`wipedNodeMayRejoin`, or `rejectsWipedNodes` as the store has",
    plan: planOnNodes((nodes) => damage(nodes, "wipe-disk")),
  }),
] as const;

/** Kills the nodes, and damages their disks before they start again. */
const damage = (nodes: readonly NodeName[], how: "latent-error" | "wipe-disk"): Action => ({
  begin: (cluster, control) =>
    Promise.all(
      nodes.map(async (node) => {
        await cluster.processes.kill(node);
        // Only a stopped node's disk may be touched.
        await control.waitForState(node, "exited");
        await (how === "wipe-disk" ? partOf(cluster, "disks").wipe(node) : partOf(cluster, "disks").breakSector(node));
        control.damaged.set(node, how);
      }),
    ),
  end: (cluster) => Promise.all(nodes.map((node) => cluster.processes.start(node))),
  startsNodes: true,
  harmsDisks: true,
  // An exited process does not prove the damage. Only the call reads the disk back.
  callMustSucceed: true,
  confirmOn: ({ last }) => confirmStopped(nodes, last, how === "wipe-disk"),
  confirmOff: ({ last }) => confirmRefused(nodes, last),
});

/** A new process has started on the damaged disk. It runs, or has ended by itself. */
const confirmRefused = (nodes: readonly NodeName[], before: Sample): Confirmation =>
  confirmNodes(nodes, { processes: nodes, ready: nodes }, (node, sample) => {
    const is = sample.processes.get(node);
    const extra = {
      incarnation: is?.incarnation ?? null,
      exit_code: is?.exitCode ?? null,
      ready: sample.ready.get(node) ?? false,
    };
    const started = is?.state === "running" || (is?.state === "exited" && is.exitCode !== 0);
    return seenAtNode(started && isNewProcess(node, before, sample), { state: is?.state ?? "unseen", extra });
  });
