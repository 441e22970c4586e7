// The backend `docker`. The code of its cluster, and with it the Docker client, is loaded only when a run needs it.
import { assertUnix, type Backend } from "../cluster/index.js";

export interface DockerOptions {
  /**
   * The path of a `toxiproxy-server` from which to build the proxy's image, or the word `PATH` to search for one.
   * By default, Minos tries the official image, this machine's program, and its built-in proxy.
   */
  readonly toxiproxy?: string | null;
  /** An image with `node` on its PATH, for systems in JavaScript. Default: this machine's Node.js. */
  readonly baseImage?: string | null;
}

/**
 * Runs each node in a container, on a network that it shares only with the proxy. It needs a local
 * Docker engine, but no registry (docs/compose.md#backends).
 *
 * @example
 * ```ts
 * import { docker, run, store, workloads } from "minos-suite";
 *
 * const { verdict } = await run({ system: await store(), on: docker(), workload: workloads.register });
 * ```
 */
export function docker({ toxiproxy = null, baseImage = null }: DockerOptions = {}): Backend {
  const chosen = { toxiproxy, baseImage };
  return {
    name: "docker",
    // Each byte passes the engine's networks and Toxiproxy, and each fault is a call to the engine.
    coresPerNode: 0.4,
    create: async (options) => (await import("./cluster.js")).createDockerCluster({ ...options, ...chosen }),
    assertMachineSuffices: () => assertUnix("docker"),
    abandonedRuns: async () => (await import("./clean.js")).abandonedRuns(),
  };
}
