// The table of faults by cluster. It comes from the same capabilities by which plans are refused.
import type { Capabilities, ClusterOptions } from "../cluster/index.js";
import { capabilitiesOf, nodeNames } from "../cluster/index.js";
import { createDockerCluster } from "../docker/index.js";
import { createLocalCluster } from "../local/index.js";
import { builtInKinds } from "../nemesis/index.js";
import { SimulatedCluster } from "../simulation/index.js";
import { tinySystem } from "../test/tiny-system/description.js";
import { table } from "./table.js";

/** A stand-in that has the same capabilities as the store. */
const system = {
  ...tinySystem(),
  name: "the store",
  wipedNodeMayRejoin: false,
  refusesWipedNodes: true,
  durableRanges: () => [],
  noticesTruncation: true,
  repeatsRequests: true,
  membership: { spares: 1, request: () => ({ function: "", key: null, input: null }) },
};

/** The clusters that can run the store. */
type ClusterKind = "simulation" | "local" | "docker";

export function capabilitiesByCluster(): Readonly<Record<ClusterKind, Capabilities>> {
  const options: ClusterOptions = {
    system,
    nodes: nodeNames(3),
    replication: 3,
    runId: "capabilities",
    directory: ".",
  };
  // The table assumes that all optional tools are installed.
  const installed = { ...options, faketime: "libfaketimeMT.so.1", noPowerCuts: null };
  return {
    simulation: capabilitiesOf(new SimulatedCluster(system, options.nodes), system),
    local: capabilitiesOf(createLocalCluster(installed), system),
    docker: capabilitiesOf(createDockerCluster({ ...installed, noSlowDisks: null }), system),
  };
}

/** "yes", or why not, for each kind of fault on each cluster. */
export function faultTable(): readonly {
  readonly kind: string;
  readonly cells: Readonly<Record<ClusterKind, string>>;
}[] {
  const clusters = capabilitiesByCluster();
  return [...builtInKinds.values()].map(({ kind, needs }) => {
    const cell = (cluster: ClusterKind): string => {
      const refused = needs.flatMap((name) => {
        const capability = clusters[cluster][name];
        return capability.able ? [] : [capability.reason];
      });
      return refused.length === 0 ? "yes" : `refused: ${[...new Set(refused)].join("; ")}`;
    };
    return { kind, cells: { simulation: cell("simulation"), local: cell("local"), docker: cell("docker") } };
  });
}

export function faultTableSection(): string {
  const rows = faultTable().map(({ kind, cells }) => [`\`${kind}\``, cells.simulation, cells.local, cells.docker]);
  return `## Faults and clusters

This table is about the store. If a plan has a fault that is refused, the run does not start, and Minos
gives the reason.

${table(["kind", "simulation", "local", "docker"], rows)}

### Faults of disks

- No preset damages disks for good. List such faults in a plan file, below \`faults\`.
- The preset \`varied\` may fill or slow disks for a while, where the cluster supports it.
- A node whose disk is damaged or wiped may refuse to serve. Minos expects this, names the node in the
  verdict, and judges the rest as usual.
- Minos never damages the disks of more than a minority of a group. A further fault is void.
- For \`disk-full\`, each node's data is on a volume of 32 MB in memory. Your own disk never fills up.

### Changes of members

\`\`\`sh
npx minos run --nemesis members --nodes 4 --set spares=1
\`\`\`

- Each fault undoes its change at its end, so a group ends with its first members.
- Minos asks for a change through one node after the other, until it is acknowledged. During a partition
  that may take until the heal. \`for_ms\` counts from then. The final heal completes what is still open.
- A group keeps at least two members, and a majority of whole disks. A further fault waits, or is void.
- A replaced node is not excused, as a node after \`wipe-disk\` is: it must serve and catch up again.

### Faults of clocks

These faults need libfaketime, which \`bash docker/prepare.sh\` installs. They change only the time of day
that a node reads. Its monotonic clock and its timers continue, and your machine's clock stays as it is.
`;
}
