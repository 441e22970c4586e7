// The table of faults by cluster. It comes from the same capabilities by which plans are refused.
import type { Backend, Capabilities, ClusterOptions } from "../cluster/index.js";
import { capabilitiesOf, nodeNames } from "../cluster/index.js";
import { createDockerCluster } from "../docker/index.js";
import { createLocalCluster } from "../cluster/local/index.js";
import { builtInKinds } from "../nemesis/index.js";
import { SimulatedCluster } from "../cluster/simulation/index.js";
import { tinySystem } from "../test/tiny-system/description.js";
import { merged, table } from "./table.js";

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
  return [...builtInKinds.values()].map(({ kind, needs }) => {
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

export function faultTableSection(): string {
  const rows = faultTable().map(({ kind, cells }) => {
    const able = Object.entries(cells).flatMap(([cluster, cell]) => (cell === "yes" ? cluster : []));
    return [`\`${kind}\``, able.join(", ") || "none, because the store lacks what they need"];
  });
  return `## Faults and clusters

This table is about the store; [the real systems](systems.md#faults-by-system) and
[compose files](compose.md#faults) take fewer kinds. If a plan has an unsupported fault, the run does not start, and Minos gives the reason.

${table(["kinds", "backends"], merged(rows))}

### Faults of disks

- Only the preset \`damage\` [damages files](durability.md#damaged-files). For wiped disks, list the faults in a plan file.
- A node whose disk is damaged or wiped may refuse to serve. Minos expects this, names the node in the
  verdict, and judges the rest normally.
- Minos never damages the disks of more than a minority of a group. It skips a further fault.
- For \`disk-full\`, each node's data is on a volume of 32 MB in memory. Your own disk never fills up.

### Membership changes

\`\`\`sh
npx --no-install minos run --nemesis members --nodes 4 --set spares=1
\`\`\`

etcd, NATS and ZooKeeper take this preset too, and so can [your system](system-module.md#change-members).
It is paced like [\`deep\`](deep.md). A round replaces the leader, and shrinks the group to one member. Then it
makes changes with a kill or a partition during them (the field \`amid\`). More kills and partitions come between the changes. The first three faults run
even after the time limit.

- Each fault undoes its change at its end, so a group ends with its first members. Only a spare makes it larger.
- With \`for_trials\`, a change lasts over later [trials](#trials), whose faults then aim at the remaining members. It is undone earlier if the next
  trial changes members or damages a disk, and always before the final reads.
- A group keeps a majority of whole disks, and two members except in \`member-shrink\`. A further fault waits, or is skipped.
- A removed node of the store goes on serving. A removed node of a real system may exit, and Minos stops it. If it cannot
  be added again, the system need not recover, and the run is unknown at best.
- A node may also exit while it leaves or joins. A panic or a segmentation fault is then still a crash, except for
  the lines in the system's \`mayEndWith\`.
- With a compose file, Minos replaces no member, and removes one only if it goes on serving.
- A replaced node must serve and catch up again.

### Faults of clocks

Each node can have a clock of its own, whatever its language, on local, on docker and with compose. Its image needs
nothing, and your machine's clock stays as it is. \`--nemesis clocks\` draws these faults.

State how wrong a node's clocks may be. Hunts and \`varied\` draw only such faults, and \`clocks\` stays within them:

| the system tolerates | in a module's \`clockTolerance\` | in \`x-minos\` |
| --- | --- | --- |
| any time of day | \`offsetMs: Infinity\` | \`clock_offset: any\` |
| a time of day that is 250 ms off | \`offsetMs: 250\` | \`clock_offset: 250ms\` |
| a monotonic clock at rates from 0.9 to 1.1 | \`drift: 0.1\` | \`clock_drift: 0.1\` |

Without a stated drift, \`--nemesis clock-rate\` halves or doubles the rate. Most leases do not survive that, so a violation
after a fault beyond the tolerance comes with a warning. Without a stated offset, a system must tolerate any time of day.

These faults use the [interceptor](deep.md#crash-points), and have the same limits as crash points. It traces the node, and
translates its timed waits and timers. Only runs with these faults pay [the cost](../bench/RESULTS.md).
With compose, the tracer gets \`SYS_PTRACE\`, as does a health check. The service's programs do not.

Minos refuses the run in these cases, with exit code 254 and the reason. If one shows only after the boot, the run is unknown.

- The machine is not Linux 5.19 or newer on x86-64, or a program has 32 bits.
- The node has a tracer already, or starts one: a debugger, strace or LeakSanitizer.
- Linux hides the memory of a process, as after it has changed its user. Local nodes then need Minos to have \`CAP_SYS_PTRACE\`.
- A program cannot do without io_uring. Its time-outs cannot be translated, so these runs do not offer it.

The times of files and packets, the processor's counter (\`rdtsc\`) and health checks keep the machine's time, and no jump cancels
a \`timerfd\`. An accepted socket keeps the time-out that it has inherited. As under strace, even an ignored signal can cut a
blocking write short. A node that reads no clock cannot confirm a fault.
`;
}
