// Brings the cluster back to health at the end of a run, so that the final reads can be taken. This is the last part
// of the *final heal*, in which the executor undoes all faults that are still on.
//
// A node with an intact disk must get ready, and is started again for as long as it keeps exiting. A node whose disk a
// fault has damaged need not get ready, because refusing to serve from bad data is correct. Such a node is listed as
// "refused".
import type { Cluster, NodeName } from "../../cluster/index.js";
import type { Polling } from "../faults/confirm.js";
import { mergeEvidence, type Confirmation } from "../faults/confirmation.js";
import type { NodeControl } from "../faults/node-control.js";
import type { RefusedNode } from "./contract.js";

/**
 * The wait before the first restart. The wait doubles after each attempt, so that a node that cannot start does not
 * flood its log.
 */
const firstWaitMs = 500;

/**
 * Starts each of the nodes that has exited, again and again, until the signal aborts. One start may not be enough,
 * because in some systems a node exits again unless the last leader is back already.
 */
export async function keepRestarting(
  cluster: Cluster,
  nodes: readonly NodeName[],
  delay: Polling["delay"],
  signal: AbortSignal,
): Promise<void> {
  for (let waitMs = firstWaitMs; !signal.aborted; waitMs *= 2) {
    await delay(waitMs, signal);
    if (signal.aborted) return;

    await Promise.all(
      nodes.map(async (node) => {
        // Errors can be ignored: the caller confirms that the node runs.
        const observed = await cluster.processes.observe(node).catch(() => null);
        if (observed?.state === "exited") await cluster.processes.start(node).catch(() => undefined);
      }),
    );
  }
}

/**
 * Watches the nodes with damaged disks for up to `settleMs`. Returns the nodes that refuse to serve, because they exit
 * or never get ready. The result is in the order of `allNodes`.
 */
export async function refusedNodes(
  control: NodeControl,
  allNodes: readonly NodeName[],
  { nowMs, pollMs }: Polling,
  settleMs: number,
): Promise<readonly RefusedNode[]> {
  const giveUpMs = nowMs() + settleMs;
  const refused: RefusedNode[] = [];
  /** The damaged nodes that have neither got ready nor refused so far. */
  const undecided = new Set(control.damaged.keys());

  while (undecided.size > 0) {
    const nodes = [...undecided];
    const sample = await control.observer.poll({ processes: nodes, ready: nodes });
    const isTimeUp = nowMs() >= giveUpMs;

    for (const node of nodes) {
      const process = sample.processes.get(node);
      const afterDamage = `after ${control.damaged.get(node) ?? "damage"} of its disk`;
      // If `damage-file` has damaged the node's files (`corrupt`), any exit is a refusal. After a wiped disk or an
      // unreadable sector, only an exit with an error code is.
      const isRefusal = (process?.exitCode ?? 0) !== 0 || control.corrupt.includes(node);

      if (sample.ready.get(node)) {
        undecided.delete(node);
      } else if (process?.state === "exited" && isRefusal) {
        undecided.delete(node);
        const exit = process.exitSignal ?? `exit code ${process.exitCode}`;
        refused.push({ node, reason: `it refused to start ${afterDamage}, with ${exit}` });
      } else if (isTimeUp) {
        undecided.delete(node);
        if (process?.state === "running")
          refused.push({ node, reason: `it started ${afterDamage}, but did not become ready within ${settleMs} ms` });
      }
    }
    if (undecided.size > 0) await control.wait(pollMs);
  }

  return refused.toSorted((one, other) => allNodes.indexOf(one.node) - allNodes.indexOf(other.node));
}

/**
 * Confirms that the nodes run and are ready, and that the confirmation `links` succeeds too. The evidence lists the
 * nodes that are not ready. It includes the evidence of `links` only while that confirmation fails.
 */
export function confirmAllHealthy(nodes: readonly NodeName[], links: Confirmation): Confirmation {
  return {
    probes: () => ({ ...links.probes(), processes: nodes, ready: nodes }),
    evaluate: (sample) => {
      const down = nodes.filter((node) => sample.processes.get(node)?.state !== "running" || !sample.ready.get(node));
      const { confirmed, evidence } = links.evaluate(sample);
      const linkEvidence = confirmed ? {} : evidence;
      return {
        confirmed: down.length === 0 && confirmed,
        evidence: mergeEvidence({ extra: { not_running_or_not_ready: down } }, linkEvidence),
      };
    },
  };
}
