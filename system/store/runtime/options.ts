// Parses the command line of a node's process. An unknown or missing option is an error, and so is a repeated one other
// than `--peer`, because a node that runs with a wrong idea of its cluster would look like a bug of the protocol.
import { parseSettings, type StoreSettings } from "./settings.js";

export interface SocketAddress {
  readonly host: string;
  readonly port: number;
}

export interface NodeOptions {
  /** This node's name. */
  readonly node: string;
  /** The names of all nodes, in the same order on every node. */
  readonly nodes: readonly string[];
  /** The number of nodes in each group. */
  readonly replication: number;
  readonly settings: StoreSettings;
  /** The time between two ticks is divided by this number, and with it every time-out. Default: 1. */
  readonly speed: number;
  /** An id that all nodes of the cluster share, and that keeps out the nodes of other clusters. */
  readonly cluster: string;
  /** The path of the data directory. */
  readonly data: string;
  readonly listenClient: SocketAddress;
  readonly listenPeer: SocketAddress;
  readonly listenAdmin: SocketAddress;
  /**
   * The address at which this node reaches each other node. When Minos runs the node, that is a proxy which carries
   * only the messages from this node to that one, so that a partition can cut each direction separately.
   */
  readonly peers: ReadonlyMap<string, SocketAddress>;
}

export const usage =
  "usage: node.js --node NAME --nodes NAME,NAME,… --replication N --cluster ID --data DIRECTORY" +
  " --listen-client HOST:PORT --listen-peer HOST:PORT --listen-admin HOST:PORT --peer NAME=HOST:PORT …" +
  " [--set NAME=VALUE,…] [--speed N]";

/** Throws an Error whose message names the wrong argument. */
export function parseOptions(args: readonly string[]): NodeOptions {
  const values = new Map<string, string>();
  const peers = new Map<string, SocketAddress>();
  for (let at = 0; at < args.length; at += 2) {
    const name = args[at] ?? "";
    const value = args[at + 1];
    if (!known.has(name)) throw new Error(`unknown argument "${name}"`);
    if (value === undefined) throw new Error(`${name} needs a value`);
    if (name === "--peer") {
      const [peer, address] = split(value, "=");
      peers.set(peer, parseAddress(name, address));
    } else {
      if (values.has(name)) throw new Error(`${name} is given twice`);
      values.set(name, value);
    }
  }

  // Returns the value of a required option.
  const text = (name: string): string => {
    const value = values.get(name);
    if (value === undefined || value === "") throw new Error(`${name} is missing`);
    return value;
  };

  const nodes = text("--nodes").split(",");
  const node = text("--node");
  const replication = Number(text("--replication"));
  if (new Set(nodes).size !== nodes.length) throw new Error("--nodes names a node twice");
  if (!nodes.includes(node)) throw new Error(`--node ${node} is not one of --nodes`);
  if (!Number.isSafeInteger(replication) || replication < 1)
    throw new Error("--replication must be a positive integer");

  const speed = Number(values.get("--speed") ?? 1);
  if (!Number.isSafeInteger(speed) || speed < 1) throw new Error("--speed must be a positive integer");

  const settings = parseSettings(values.get("--set"));
  const members = nodes.length - settings.spares;
  if (members % replication !== 0)
    throw new Error(`${members} nodes are not a multiple of the replication degree ${replication}`);

  for (const peer of nodes) if (peer !== node && !peers.has(peer)) throw new Error(`--peer ${peer}=… is missing`);
  for (const peer of peers.keys())
    if (peer === node || !nodes.includes(peer))
      throw new Error(`--peer ${peer} must name one of the other nodes in --nodes`);

  return {
    node,
    nodes,
    replication,
    settings,
    speed,
    cluster: text("--cluster"),
    data: text("--data"),
    listenClient: parseAddress("--listen-client", text("--listen-client")),
    listenPeer: parseAddress("--listen-peer", text("--listen-peer")),
    listenAdmin: parseAddress("--listen-admin", text("--listen-admin")),
    peers,
  };
}

/** The names of all options. */
const known = new Set([
  "--node",
  "--nodes",
  "--replication",
  "--cluster",
  "--data",
  "--listen-client",
  "--listen-peer",
  "--listen-admin",
  "--peer",
  "--set",
  "--speed",
]);

/** Parses HOST:PORT. `name` is the option, for the error message. */
function parseAddress(name: string, text: string): SocketAddress {
  const at = text.lastIndexOf(":");
  const host = text.slice(0, at);
  const port = Number(text.slice(at + 1));
  if (at <= 0 || !Number.isSafeInteger(port) || port < 0 || port > 65_535 || text.endsWith(":"))
    throw new Error(`${name}: "${text}" is not HOST:PORT`);
  return { host, port };
}

/** Splits the value of `--peer` at the first `separator`, into the peer's name and its address. */
function split(text: string, separator: string): [string, string] {
  const at = text.indexOf(separator);
  if (at <= 0) throw new Error(`--peer: "${text}" is not NAME=HOST:PORT`);
  return [text.slice(0, at), text.slice(at + 1)];
}
