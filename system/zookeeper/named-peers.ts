// Keeps the traffic between ZooKeeper's servers on Minos' proxies in a run that changes members. Faults of links act on
// these proxies.
//
// ZooKeeper's `reconfig` gives all servers the same list of addresses, and each server listens on its own entry. So an
// entry cannot be a proxy. Instead the list has host names, such as `n2:2890:3890`. Each server has its own hosts file,
// which resolves these names to loopback addresses that only it uses, and a relay connects those to its proxies.
import { scriptText } from "../../common/index.js";
import { type Launch, type NodeContext, type NodeName } from "../../cluster/index.js";

const ports = { peer: 2890, election: 3890 } as const;

export const namedAddressesOf = (node: NodeName): string => `${node}:${ports.peer}:${ports.election}`;

/**
 * The loopback address at which this server sees `node`. Its middle two bytes are this server's own peer port, so no
 * other server on the machine uses the same address.
 */
const hostOf = (node: NodeName, { nodes, listen: { peer } }: NodeContext): string =>
  `127.${peer.port >> 8}.${peer.port & 255}.${nodes.indexOf(node) + 1}`;

/** The file for Java's `jdk.net.hosts.file`. */
export const hostsFileOf = (context: NodeContext): string =>
  ["127.0.0.1 localhost\n", ...context.nodes.map((node) => `${hostOf(node, context)} ${node}\n`)].join("");

/**
 * How long a refused connection to a server is dialled again. Followers may dial a new leader just before it has opened
 * its port, and must not take that refusal for the leader's death.
 */
export const redialMs = 500;

/**
 * A further program of the node. It passes the server's outgoing connections to the proxies of its peers, and the
 * incoming connections from the proxies to the server.
 */
export function namesRelay(context: NodeContext): Pick<Launch, "program" | "args"> {
  const routes = context.nodes.flatMap((node) =>
    Object.entries(ports).map(([name, port]) => {
      const named = { host: hostOf(node, context), port };
      return node === context.node
        ? { from: context.listenOn(name), to: named, redialMs }
        : { from: named, to: context.addressOf(node, name), redialMs: 0 };
    }),
  );
  const script = scriptText("system/zookeeper/scripts/names-relay.cjs");
  return { program: { kind: "executable", path: process.execPath }, args: ["--eval", script, JSON.stringify(routes)] };
}
