// Loads each kind of cluster on demand, so that a local run does not load the Docker client.
import { nodeNames, type Cluster, type ClusterOptions, type System } from "../cluster/index.js";
import type { ClusterChoice, Plan } from "../run/plan.js";

export interface ClusterSettings {
  /**
   * Path of a `toxiproxy-server`, or `PATH` to search for it. It replaces the built-in proxy, or is
   * packed into an image.
   */
  readonly toxiproxy: string | null;
  /** docker: base image of the nodes; null: made from the host's own Node.js. */
  readonly baseImage: string | null;
}

export type ClusterFactory = (options: ClusterOptions) => Cluster;

/** What such a cluster can do. Creating one without booting it is free. */
export function capabilitiesOf(create: ClusterFactory, system: System, size: Pick<Plan, "nodes" | "replication">) {
  const { nodes, replication } = size;
  return create({ system, nodes: nodeNames(nodes), replication, runId: "capabilities", directory: "." }).capabilities;
}

export async function clusterFactory(on: ClusterChoice, settings: ClusterSettings): Promise<ClusterFactory> {
  switch (on) {
    case "local": {
      const { createLocalCluster } = await import("../local/index.js");
      const proxy = settings.toxiproxy === null ? "builtin" : { toxiproxyServer: settings.toxiproxy };
      return (options) => createLocalCluster({ ...options, proxy });
    }
    case "docker": {
      const { createDockerCluster } = await import("../docker/index.js");
      const baseImage = settings.baseImage === null ? {} : { baseImage: settings.baseImage };
      const { toxiproxy: path } = settings;
      // Without a path, the cluster searches the PATH itself.
      const toxiproxy =
        path === null
          ? {}
          : { toxiproxy: path === "PATH" ? { kind: "binary" as const } : { kind: "binary" as const, path } };
      return (options) => createDockerCluster({ ...options, ...baseImage, ...toxiproxy });
    }
    case "stdio":
      return (await import("../maelstrom/cluster/index.js")).createStdioCluster;
    case "simulation": {
      // This cluster only reports its capabilities. Each run creates its own world.
      const { SimulatedCluster } = await import("../simulation/index.js");
      return ({ system, nodes }) => new SimulatedCluster({ system, nodes, world: null });
    }
  }
}

/** One note for each killed run that left processes, or containers if `on` is docker. */
export async function leftoverNotes(on: ClusterChoice): Promise<readonly string[]> {
  if (on === "simulation") return [];
  // If the search fails, so does the boot, which gives the better error.
  const found = await Promise.allSettled([
    import("../local/index.js").then((local) => local.abandonedRuns()),
    ...(on === "docker" ? [import("../docker/index.js").then((docker) => docker.abandonedRuns())] : []),
  ]);
  return found
    .flatMap((runs) => (runs.status === "fulfilled" ? runs.value : []))
    .map((run) => `the killed run ${run} left nodes behind; \`minos clean\` removes them`);
}
