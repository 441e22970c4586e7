// Puts a relay between a client and a service. A relay (cluster/relay/) forwards the connections of one client, and can
// break them at a chosen request.
//
// Minos does not know which port the client dials. So the client gets an IP address that belongs to its relay alone,
// and the relay covers each port on which the service listens:
// - For a client on this machine, the relay listens on a random address in 127.0.0.0/8. low-ports.ts helps it to
//   the ports that need root.
// - For a client in a container, the relay listens on the network's gateway, and the client's filter redirects a
//   random address there.
import { randomInt } from "node:crypto";
import { ClusterError, listeningSockets, type Address, type Relay, type RelayTo } from "../../cluster/index.js";
import { messageOf } from "../../common/index.js";
import { isDenial, type ForwardPort } from "./low-ports.js";
import type { Filter } from "./packet-filter/filter.js";
import type { StartedProject } from "./start.js";

/**
 * Whether a socket listens on 127.x.x.x, where no other container reaches it. The engine's name server does so in each
 * container. The kernel prints an address in hexadecimal with its first byte last, and 127 is 7F.
 */
export const isOnLoopback = ({ localHex }: { readonly localHex: string }): boolean => localHex.endsWith("7F");

/** The TCP ports at which other containers reach the network namespace of this process. */
export function openPorts(pid: number): readonly number[] {
  const reachable = listeningSockets(pid).filter((socket) => !isOnLoopback(socket));
  return [...new Set(reachable.map(({ localPort }) => localPort))];
}

const randomHostIn = (prefix: string): string => `${prefix}.${randomInt(256)}.${randomInt(1, 255)}`;

/** The ports of each service. One with a packet filter lives in the filter's network namespace, so its ports are there. */
export function portsOfServices({ services, filters }: StartedProject): ReadonlyMap<string, readonly number[]> {
  const portsOf = (name: string) => openPorts((filters.get(name) ?? services.get(name))?.State.Pid ?? 0);
  return new Map([...services.keys()].map((name) => [name, portsOf(name)]));
}

/** Makes the connections to the target's port at `host` lead through the relay. */
async function takePort(relay: Relay, target: Address, host: string, forwardPort: ForwardPort | null): Promise<void> {
  const address = { host, port: target.port };
  try {
    await relay.listen(target, address);
  } catch (error) {
    if (!isDenial(error) || forwardPort === null) throw error;
    const { port: freePort } = await relay.listen(target, { host, port: 0 });
    await forwardPort(address, freePort);
  }
}

/**
 * Returns the function that sets up a relay and tells the address that the client must dial. Call this when the system
 * serves. `client` is the service in which the clients run, or null if they run on this machine.
 */
export function relaysTo(
  started: StartedProject,
  client: { readonly name: string; readonly filter: Filter | undefined } | null,
  forwardPort: ForwardPort | null = null,
): RelayTo {
  const { services, filters } = started;
  const containerOf = (name: string) => filters.get(name) ?? services.get(name);
  // The ports are read now, because a node may be down when a client needs its relay.
  const ports = portsOfServices(started);

  return async (relay, node, { host, port }) => {
    const targets = (ports.get(node) ?? []).map((targetPort) => ({ host, port: targetPort }));
    if (client === null) {
      const relayHost = randomHostIn(`127.${randomInt(1, 256)}`);
      // If a port is taken, the user may have started the same compose file outside Minos, and published that port on
      // all addresses. The client would then reach the user's containers instead of the relay, so this is an error.
      for (const target of targets)
        await takePort(relay, target, relayHost, forwardPort).catch((error: unknown) => {
          throw new ClusterError(
            `a relay to ${node} cannot take the port ${target.port} on this machine: ${messageOf(error)}`,
          );
        });
      return { host: relayHost, port };
    }

    const networks = Object.values(containerOf(client.name)?.NetworkSettings.Networks ?? {});
    const gateway = networks.find(({ Gateway }) => Gateway !== "")?.Gateway;
    if (client.filter === undefined || gateway === undefined)
      throw new ClusterError(
        `${client.name} cannot reach the relay through which Minos breaks its connections; attach this service to a network that is not internal`,
      );

    // RFC 2544 reserves 198.18.0.0/15 for tests.
    const virtualHost = randomHostIn(`198.${randomInt(18, 20)}`);
    const relays = await Promise.all(targets.map((target) => relay.listen(target, { host: gateway, port: 0 })));
    const portPairs = targets.map((target, index) => `${target.port}:${relays[index]?.port}`);
    await client.filter.request("redirect", virtualHost, gateway, ...portPairs);
    return { host: virtualHost, port };
  };
}
