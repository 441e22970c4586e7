// Assigns all ports of a local cluster in advance, because nodes and proxies must know each other's before they start.
//
// All nodes share 127.0.0.1, so each port that a system declares is replaced by a free one for each node. Each directed
// link gets further ports for its proxies. Every port has a "purpose", a key such as "link n1 n2 2380", which stands
// for the proxy through which n1 reaches the declared port 2380 of n2.
import { peerPortsOf, sharesAddresses, type Address, type Addresses, type NodeName, type System } from "../index.js";
import type { ProxyRole } from "../toxiproxy/index.js";
import { leasePorts } from "./ports.js";
import type { SharedAddress } from "./router.js";

export interface PortPlan extends Addresses {
  /** Returns the address at which a proxy listens. */
  readonly proxy: (role: ProxyRole<NodeName>) => Address;
  /** The addresses of the router (router.ts). Empty unless all nodes must dial the same address for a peer. */
  readonly shared: readonly SharedAddress[];
  /** The port of the proxy server's API. */
  readonly proxyApi: number;
  /**
   * A real Toxiproxy has no router, so a built-in proxy server then runs beside it for that. This is the port of that
   * second server's API.
   */
  readonly routerApi: number;
  /** Lets other runs use the ports. */
  readonly release: () => void;
}

export async function planPorts(system: System, nodes: readonly NodeName[]): Promise<PortPlan> {
  const peerPorts = peerPortsOf(system.ports);
  const peerEndpoints = nodes.flatMap((node) => peerPorts.map((port) => ({ node, port })));
  const sharedEndpoints = sharesAddresses(system) ? peerEndpoints : [];
  const purposes = new Set([
    "proxy-api",
    "router-api",
    ...nodes.flatMap((node) => Object.values(system.ports).map((port) => `listen ${node} ${port}`)),
    ...peerEndpoints.flatMap(({ node, port }) =>
      nodes.filter((from) => from !== node).map((from) => `link ${from} ${node} ${port}`),
    ),
    ...sharedEndpoints.map(({ node, port }) => `shared ${node} ${port}`),
  ]);

  const lease = await leasePorts(purposes.size);
  const byPurpose = new Map([...purposes].map((purpose, index) => [purpose, lease.ports[index]]));
  const address = (purpose: string): Address => {
    const port = byPurpose.get(purpose);
    if (port === undefined) throw new Error(`Minos needs a port for "${purpose}", but has not reserved one`);
    return { host: "127.0.0.1", port };
  };

  // `route` is where the bytes from one node to another must go. Usually a node dials that address itself. If all nodes
  // must dial the same address for a peer, they dial the router, which then forwards to `route`.
  const listen: Addresses["listen"] = (node, port) => address(`listen ${node} ${port}`);
  const route: Addresses["dial"] = (from, to, port) =>
    from === to ? listen(to, port) : address(`link ${from} ${to} ${port}`);
  return {
    listen,
    dial: sharesAddresses(system) ? (_from, to, port) => address(`shared ${to} ${port}`) : route,
    shared: sharedEndpoints.map(({ node, port }) => ({
      node,
      address: address(`shared ${node} ${port}`),
      routeFrom: (caller) => route(caller, node, port),
    })),
    proxy: (role) => {
      if (role.kind === "link") return address(`link ${role.from} ${role.to} ${peerPorts[role.portIndex]}`);
      throw new Error(
        "Minos asked for the proxy of a client or admin port, but a local cluster has proxies only between nodes",
      );
    },
    proxyApi: address("proxy-api").port,
    routerApi: address("router-api").port,
    release: lease.release,
  };
}
