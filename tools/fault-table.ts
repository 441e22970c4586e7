// The table of faults by cluster. It comes from the same capabilities by which plans are refused.
import type { Backend, Capabilities, ClusterOptions } from "../cluster/index.js";
import { capabilitiesOf, nodeNames } from "../cluster/index.js";
import { createDockerCluster } from "../docker/index.js";
import { createLocalCluster } from "../cluster/local/index.js";
import { builtInKinds } from "../nemesis/index.js";
import { SimulatedCluster } from "../extensions/simulation/cluster/index.js";
import { tinySystem } from "../test/tiny-system/description.js";

/** A stand-in that has the same capabilities as the store. */
const system = {
  ...tinySystem(),
  name: "the store",
  runningVersion: async () => "",
  wipedNodeMayRejoin: false,
  rejectsWipedNodes: true,
  repeatsRequests: true,
  maxValueBytes: 2 ** 15,
  membership: { spares: 1, removedNode: "serves" as const, change: async () => undefined },
};

/** The clusters that can run the store. */
type ClusterKind = "simulation" | "local" | "docker";

/** The tables assume that all optional tools are installed, and that Minos runs as root. */
const installed = { noPowerCuts: null, noSlowDisks: null, isRoot: true };

export const equippedBackends = {
  local: { name: "local", create: async (options) => createLocalCluster({ ...options, ...installed }) },
  docker: { name: "docker", create: async (options) => createDockerCluster({ ...options, ...installed }) },
} as const satisfies Record<string, Backend>;

export function capabilitiesByCluster(): Readonly<Record<ClusterKind, Capabilities>> {
  const options: ClusterOptions = {
    system,
    nodes: nodeNames(3),
    replication: 3,
    runId: "capabilities",
    directory: ".",
  };
  return {
    simulation: capabilitiesOf(new SimulatedCluster(system, options.nodes), system),
    local: capabilitiesOf(createLocalCluster({ ...options, ...installed }), system),
    docker: capabilitiesOf(createDockerCluster({ ...options, ...installed }), system),
  };
}

/** "yes", or why not, for each kind of fault on each cluster. */
export function faultTable(): readonly {
  readonly kind: string;
  readonly cells: Readonly<Record<ClusterKind, string>>;
}[] {
  const clusters = capabilitiesByCluster();
  return [...builtInKinds().values()].map(({ kind, needs }) => {
    const cell = (cluster: ClusterKind): string => {
      const reasons = needs.flatMap((name) => {
        const capability = clusters[cluster][name];
        return capability.able ? [] : [capability.reason];
      });
      return reasons.length === 0 ? "yes" : `unsupported: ${[...new Set(reasons)].join("; ")}`;
    };
    return { kind, cells: { simulation: cell("simulation"), local: cell("local"), docker: cell("docker") } };
  });
}
