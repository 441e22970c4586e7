// Draws all ports of a cluster in advance, because proxies and nodes must know each other's.
import { peerPortsOf, sharesAddresses, type Address, type Addresses, type NodeName, type System } from "../index.js";
import type { ProxyRole } from "../toxiproxy/index.js";
import { leasePorts } from "./ports.js";
import type { SharedAddress } from "./router.js";

export interface PortPlan extends Addresses {
  readonly proxy: (role: ProxyRole<NodeName>) => Address;
  /** Empty unless the system's nodes share their addresses. */
  readonly shared: readonly SharedAddress[];
  readonly proxyApi: number;
  /** For a built-in server beside a real Toxiproxy. */
  readonly routerApi: number;
  readonly release: () => void;
}

export async function planPorts(system: System, nodes: readonly NodeName[]): Promise<PortPlan> {
  const peerPorts = peerPortsOf(system.ports);
  const targets = nodes.flatMap((node) => peerPorts.map((port) => ({ node, port })));
  const shared = sharesAddresses(system) ? targets : [];
  const purposes = new Set([
    "proxy-api",
    "router-api",
    ...nodes.flatMap((node) => Object.values(system.ports).map((port) => `listen ${node} ${port}`)),
    ...targets.flatMap(({ node, port }) =>
      nodes.flatMap((from) => (from === node ? [] : `link ${from} ${node} ${port}`)),
    ),
    ...shared.map(({ node, port }) => `shared ${node} ${port}`),
  ]);
  const lease = await leasePorts(purposes.size);
  const byPurpose = new Map([...purposes].map((purpose, index) => [purpose, lease.ports[index]]));
  const address = (purpose: string): Address => {
    const port = byPurpose.get(purpose);
    if (port === undefined) throw new Error(`no port was drawn for "${purpose}"`);
    return { host: "127.0.0.1", port };
  };
  const listen: Addresses["listen"] = (node, port) => address(`listen ${node} ${port}`);
  const route: Addresses["dial"] = (from, to, port) =>
    from === to ? listen(to, port) : address(`link ${from} ${to} ${port}`);
  return {
    listen,
    dial: sharesAddresses(system) ? (_from, to, port) => address(`shared ${to} ${port}`) : route,
    shared: shared.map(({ node, port }) => ({
      node,
      address: address(`shared ${node} ${port}`),
      routeFrom: (caller) => route(caller, node, port),
    })),
    proxy: (role) => {
      if (role.kind === "link") return address(`link ${role.from} ${role.to} ${peerPorts[role.portIndex]}`);
      throw new Error("the local cluster reaches client and admin ports directly");
    },
    proxyApi: address("proxy-api").port,
    routerApi: address("router-api").port,
    release: lease.release,
  };
}
