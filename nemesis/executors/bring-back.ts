// What follows the final heal: nodes that stay down are started again, and the cluster must be seen whole.
import type { Cluster, NodeName } from "../../cluster/index.js";
import type { Polling } from "../faults/confirm.js";
import { mergeEvidence, type Confirmation } from "../faults/confirmation.js";
import type { NodeControl } from "../faults/node-control.js";
import type { RefusedNode } from "./contract.js";

/** The wait doubles each round, so that a node that cannot start does not flood its log. */
const firstWaitMs = 500;

/** Starts each of the nodes that is down, again and again, until the signal aborts. Some systems need their last leader to serve. */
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

/** Finds the nodes with damaged disks that exit or never get ready after their restart. */
export async function refusedNodes(
  control: NodeControl,
  all: readonly NodeName[],
  { nowMs, pollMs }: Polling,
  settleMs: number,
): Promise<readonly RefusedNode[]> {
  const giveUpMs = nowMs() + settleMs;
  const refused: RefusedNode[] = [];
  const open = new Set(control.damaged.keys());
  while (open.size > 0) {
    const nodes = [...open];
    const sample = await control.observer.poll({ processes: nodes, ready: nodes });
    const late = nowMs() >= giveUpMs;
    for (const node of nodes) {
      const seen = sample.processes.get(node);
      const after = `after ${control.damaged.get(node) ?? "damage"} of its disk`;
      if (sample.ready.get(node)) open.delete(node);
      else if (seen?.state === "exited" && ((seen.exitCode ?? 0) !== 0 || control.corrupt.includes(node))) {
        open.delete(node);
        const how = seen.exitSignal ?? `exit code ${seen.exitCode}`;
        refused.push({ node, reason: `it refused to start ${after}, with ${how}` });
      } else if (late) {
        open.delete(node);
        if (seen?.state === "running")
          refused.push({ node, reason: `${after} it runs and was not ready for ${settleMs} ms` });
      }
    }
    if (open.size > 0) await control.wait(pollMs);
  }
  return refused.toSorted((one, other) => all.indexOf(one.node) - all.indexOf(other.node));
}

/** Confirms that the nodes are ready and the links deliver. The evidence lists the exceptions. */
export function confirmAllHealthy(nodes: readonly NodeName[], links: Confirmation): Confirmation {
  return {
    probes: () => ({ ...links.probes(), processes: nodes, ready: nodes }),
    evaluate: (sample) => {
      const down = nodes.filter((node) => sample.processes.get(node)?.state !== "running" || !sample.ready.get(node));
      const { confirmed, evidence } = links.evaluate(sample);
      const ofLinks = confirmed ? {} : evidence;
      return {
        confirmed: down.length === 0 && confirmed,
        evidence: mergeEvidence({ extra: { not_running_or_not_ready: down } }, ofLinks),
      };
    },
  };
}
