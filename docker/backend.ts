// The backend `docker`. It loads its cluster, and with it the Docker client, only when a run needs it.
import { assertUnix, type Backend } from "../cluster/index.js";

export interface DockerOptions {
  /** The path of a `toxiproxy-server` for the proxy's image, or `PATH` to search for it. */
  readonly toxiproxy?: string | null;
  /** An image with `node` on its PATH, for systems in JavaScript. Default: this machine's Node.js. */
  readonly baseImage?: string | null;
}

/**
 * Runs each node in a container, on a network that it shares only with the proxy. It needs a local
 * Docker engine, but no registry (docs/backends.md).
 */
export function docker({ toxiproxy = null, baseImage = null }: DockerOptions = {}): Backend {
  const chosen = { toxiproxy, baseImage };
  return {
    name: "docker",
    create: async (options) => (await import("./cluster.js")).createDockerCluster({ ...options, ...chosen }),
    assertMachineSuffices: () => assertUnix("docker"),
    abandonedRuns: async () => (await import("./clean.js")).abandonedRuns(),
  };
}
