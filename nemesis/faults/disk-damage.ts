// Faults after which a node cannot use its disk's data: `latent-error` makes a sector of its log unreadable, and
// `wipe-disk` stands for a disk that was replaced by an empty one.
//
//   kill the target -> damage or wipe its disk -> the fault lasts -> start the target
//
// Such faults find nodes that rejoin as if nothing had happened, although they have forgotten their votes and the
// writes that they acknowledged. Refusing to start is correct. Such faults hit at most a minority of each group
// (`planning.ts`).
import { partOf, type NodeName } from "../../cluster/index.js";
import type { Action } from "./actions.js";
import type { Sample } from "./observe.js";
import { planOnNodes } from "./planning.js";
import { confirmNodes, seenAtNode, type Confirmation } from "./confirmation.js";
import { defineKind, subjects } from "./definition.js";
import { isNewProcess, confirmStopped } from "./processes.js";

/** The kinds of fault that harm a node's disk. */
export type DiskDamage = "damage-file" | "latent-error" | "wipe-disk";

export const diskDamageFaults = [
  defineKind("latent-error", {
    tests: ["damaged-disks"],
    description: "Kills the target, and makes a sector of its log unreadable. From then on, the node refuses to start.",
    confirmedOn: "the old process has exited, and the sector cannot be read",
    confirmedOff: "Minos has tried to start the node, and the node has refused",
    needs: ["latent-error"],
    subject: subjects.disks,
    damagesDisks: true,
    plan: planOnNodes((nodes) => damageDisks(nodes, "latent-error")),
  }),
  defineKind("wipe-disk", {
    description:
      "Kills the target and starts it again on an empty disk. If the system does not let a node rejoin without its data, the node refuses to start from then on.",
    confirmedOn: "the old process has exited, and its disk is empty or its container is new",
    confirmedOff: "a new process runs on the empty disk, or has refused to start",
    needs: ["wipe-disk"],
    needsOfSystem: "either `wipedNodeMayRejoin` or `rejectsWipedNodes`",
    subject: subjects.disks,
    damagesDisks: true,
    plan: planOnNodes((nodes) => damageDisks(nodes, "wipe-disk")),
  }),
] as const;

/** Kills the nodes, and damages their disks before they start again. */
const damageDisks = (nodes: readonly NodeName[], kind: "latent-error" | "wipe-disk"): Action => ({
  begin: (cluster, control) =>
    Promise.all(
      nodes.map(async (node) => {
        await cluster.processes.kill(node);
        // Only a stopped node's disk may be touched.
        await control.waitForState(node, "exited");
        const disks = partOf(cluster, "disks");
        await (kind === "wipe-disk" ? disks.wipe(node) : disks.breakSector(node));
        control.damaged.set(node, kind);
      }),
    ),
  end: (cluster) => Promise.all(nodes.map((node) => cluster.processes.start(node))),
  startsNodes: true,
  harmsDisks: true,
  // An exited process does not prove the damage. `begin` checks the disk after it has damaged it, and throws if the
  // damage is missing. So the fault counts only if `begin` has succeeded.
  callMustSucceed: true,
  confirmOn: ({ last }) => confirmStopped(nodes, last, kind === "wipe-disk"),
  confirmOff: ({ last }) => confirmStartAttempted(nodes, last),
});

/** Confirms that a new process has started on the damaged disk. It may run, or have exited with an error. */
const confirmStartAttempted = (nodes: readonly NodeName[], before: Sample): Confirmation =>
  confirmNodes(nodes, { processes: nodes, ready: nodes }, (node, sample) => {
    const process = sample.processes.get(node);
    const extra = {
      incarnation: process?.incarnation ?? null,
      exit_code: process?.exitCode ?? null,
      ready: sample.ready.get(node) ?? false,
    };
    const hasStarted = process?.state === "running" || (process?.state === "exited" && process.exitCode !== 0);
    return seenAtNode(hasStarted && isNewProcess(node, before, sample), { state: process?.state ?? "unseen", extra });
  });
