// The ports and programs of a node, in the form that all real clusters need.
import { ClusterError } from "../cluster.js";
import type { Address, NodeName } from "../names.js";
import type { Plan } from "../plan.js";
import type { NodeContext, Ports } from "../launch.js";
import type { System } from "../system.js";
import { thresholdsIn } from "../thresholds.js";

export const sharesAddresses = ({ peerAddressing }: System): boolean => peerAddressing !== "per-observer";

/** The distinct numbers of the ports that peers dial. `peer` comes first. */
export function peerPortsOf({ client: _client, admin: _admin, peer, ...more }: Ports): readonly number[] {
  return [...new Set([peer, ...Object.values(more)])];
}

/** Whether clients or status requests arrive at a port that peers dial too. */
export const mixesTraffic = (ports: Ports): boolean =>
  peerPortsOf(ports).some((port) => port === ports.client || port === ports.admin);

/** The addresses of a cluster. `port` is a number of the system's `ports`. */
export interface Addresses {
  listen(node: NodeName, port: number): Address;
  /** What `from` dials to reach `to`, which may be itself. */
  dial(from: NodeName, to: NodeName, port: number): Address;
}

type Settings = Pick<NodeContext, "node" | "nodes" | "dataDirectory" | "replication" | "clusterId" | "joined">;

export function nodeContext(system: System, addresses: Addresses, settings: Settings, plan?: Plan): NodeContext {
  const { node, nodes } = settings;
  const numberOf = (name: string): number => {
    const port = system.ports[name];
    if (port === undefined) throw new ClusterError(`${system.name} has no port "${name}"`, "add it to `ports`");
    return port;
  };
  const listenOn = (name: string): Address => addresses.listen(node, numberOf(name));
  const addressOf = (to: NodeName, name = "peer"): Address => {
    if (!peerPortsOf(system.ports).includes(numberOf(name)))
      throw new ClusterError(
        `the nodes of ${system.name} cannot dial each other's port "${name}"`,
        "add another name with the same number to `ports`",
      );
    return addresses.dial(node, to, numberOf(name));
  };
  return {
    ...settings,
    thresholds: thresholdsIn(plan?.thresholds),
    listenOn,
    addressOf,
    listen: { client: listenOn("client"), peer: listenOn("peer"), admin: listenOn("admin") },
    peers: new Map(nodes.filter((peer) => peer !== node).map((peer) => [peer, addressOf(peer)])),
  };
}

/** Quotes one argument for /bin/sh. */
export const quotedForShell = (arg: string): string => `'${arg.replaceAll("'", "'\\''")}'`;

/**
 * One command that starts the companions and then becomes the main program.
 * A companion that ends kills the main program. The cluster must kill what outlives that one.
 */
export function withCompanions(main: readonly string[], companions: readonly (readonly string[])[]): readonly string[] {
  if (companions.length === 0) return main;
  const starts = companions.map(
    (args, index) =>
      `(${args.map(quotedForShell).join(" ")}; echo "minos: companion ${index + 1} ended with code $?"; kill -KILL $$) &`,
  );
  return ["/bin/sh", "-c", `${starts.join(" ")} exec "$@"`, "sh", ...main];
}
