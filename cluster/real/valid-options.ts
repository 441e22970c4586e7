// What no real cluster can be made of.
import { ClusterError, type ClusterOptions } from "../cluster.js";

/** Throws ClusterError with the reason. */
export function assertValidOptions({ system, nodes, replication, runId }: ClusterOptions): void {
  if (!/^[a-z0-9-]{1,100}$/.test(runId))
    throw new ClusterError(`invalid run id "${runId}": use lower-case letters, digits and "-"`);
  if (new Set(nodes).size !== nodes.length) throw new ClusterError("two nodes have the same name");
  const problem = system.refuses(nodes.length, replication);
  if (problem !== null) throw new ClusterError(problem);
}
