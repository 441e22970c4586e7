// Restarts nodes that stay down after the final heal. Some systems need their last leader to serve.
import type { Cluster, NodeName } from "../../cluster/index.js";
import type { Polling } from "../faults/confirm.js";

/** The wait doubles each round, so that a node that cannot start does not flood its log. */
const firstWaitMs = 500;

/** Starts each of the nodes that is down, again and again, until the signal aborts. */
export async function bringBack(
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
