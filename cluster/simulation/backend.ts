// The backend `simulation`.
import { ClusterError, type Backend } from "../index.js";
import { Trace } from "./trace.js";
import { WorldCluster } from "./world-cluster.js";

/**
 * Runs all nodes in this process, in virtual time. The seed decides the whole history. The system
 * needs `deterministic` nodes (docs/simulation.md).
 */
export function simulation(): Backend {
  return {
    name: "simulation",
    isVirtual: true,
    async create(options) {
      const { system } = options;
      const deterministic = await system.deterministic?.();
      if (deterministic === undefined)
        throw new ClusterError(`${system.name} cannot be simulated`, "its description has no `deterministic` nodes");
      return new WorldCluster({ ...options, deterministic, trace: new Trace(deterministic) });
    },
  };
}
