// The backend `simulation`, which runs a whole cluster in this process. `index.ts` gives an overview.
import { ClusterError, type Backend } from "../../../cluster/index.js";
import { parseSettings } from "./settings.js";
import { Trace } from "./trace.js";
import { settingsOption, WorldCluster } from "./world-cluster.js";

/**
 * A backend that runs all nodes in this process, in virtual time. The seed decides the whole history.
 *
 * The system must have `deterministic` nodes, which do no I/O (docs/simulation.md). For any other system, creating
 * the cluster fails with ClusterError.
 *
 * @example
 * ```ts
 * import { run, simulation, store, workloads } from "minos-suite";
 *
 * const { verdict } = await run({ system: await store(), on: simulation(), workload: workloads.register, seed: 7 });
 * console.log(verdict.summary);
 * ```
 */
export function simulation(): Backend {
  return {
    name: "simulation",
    isVirtual: true,
    assertScheduleOptions(options) {
      parseSettings(options[settingsOption]);
    },
    async create(options) {
      const { system } = options;
      const deterministic = await system.deterministic?.();
      if (deterministic === undefined)
        throw new ClusterError(
          `${system.name} cannot be simulated`,
          "use --on local, or give its module `deterministic` nodes (docs/simulation.md)",
        );

      return new WorldCluster({ ...options, deterministic, trace: new Trace(deterministic) });
    },
  };
}
