// The backend `simulation`.
import type { Backend } from "../cluster/index.js";
import { SimulatedCluster } from "./cluster.js";

/**
 * Runs all nodes in this process, in virtual time. The seed decides the whole history, and a run of
 * 30 s takes less than a second. The system needs `deterministic` nodes (docs/simulation.md).
 */
export function simulation(): Backend {
  return {
    name: "simulation",
    isVirtual: true,
    create: async ({ system, nodes }) => new SimulatedCluster({ system, nodes, world: null }),
  };
}
