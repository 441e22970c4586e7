// Reads whom a container talks to from the tables that Linux keeps for its network namespace (proc_net(5)). Reading them
// disturbs nothing, and works for every service of a test, also for one that gets no faults and has no packet filter.
import { parseTcpSocket } from "./real/os/index.js";

/** The part of a cluster that shows the traffic of all its containers or pods, except those that run the clients. */
export interface Traffic {
  containers(): readonly WatchedContainer[];
  /** Resolves to the volumes that several nodes mount, and in which a file has changed since that time of day. */
  changedVolumes?(sinceMs: number): Promise<readonly SharedVolume[]>;
}

export interface SharedVolume {
  /** Where one of the nodes mounts the volume. */
  readonly path: string;
  readonly nodes: readonly string[];
}

export interface WatchedContainer {
  /** The name of a node, or else that of the service or the pod. */
  readonly name: string;
  /** The IPv4 addresses by which the others know this container. */
  readonly addresses: readonly string[];
  /** Whether its name is that of a load balancer, a monitor or the like, which calls all nodes without linking them. */
  readonly isUsualCaller: boolean;
  /**
   * Resolves to the joined texts of the `trafficTables`, and of any table of the match `hashlimit` that lists to whom the
   * container has lately sent datagrams. The text is empty if they cannot be read.
   */
  readTables(): Promise<string>;
}

/** The files in /proc/PID/net that `parseTraffic` needs. */
export const trafficTables = ["tcp", "tcp6", "dev"] as const;

export interface SeenConnection {
  /** Tells this connection from all others of the container. */
  readonly id: string;
  readonly remoteAddress: string;
  /** Whether this container has opened the connection. Otherwise it has accepted it. */
  readonly isDialled: boolean;
  /** The kernel lists a connection for a minute after it was closed. */
  readonly isOpen: boolean;
}

export interface TrafficReading {
  readonly connections: readonly SeenConnection[];
  /** The bytes since the container's start, without the headers of packets. Null if they are not known. */
  readonly payloadBytes: { readonly received: number; readonly sent: number } | null;
}

/** The headers of Ethernet, IPv4 and TCP with time stamps. */
const headerBytes = 66;
const socketRow = /^\s*\d+: [\dA-F]+:[\dA-F]{4} /;
/** The state SYN_SENT. Nobody has answered such a connection, so it has carried nothing. */
const unansweredRow = /:[\dA-F]{4} 02 /;
/** Captures the counters of a network interface other than the loopback. */
const interfaceRow = /^\s*(?!lo:)[^\s:]+:\s*(\d+(?:\s+\d+){15})\s*$/;

/** Captures the destination in a row of `hashlimit`, such as `9 0.0.0.0:0->10.9.0.2:0 …`. */
const datagramRow = /^\d+ \S+->([\d.]+):/;

export function parseTraffic(tables: string): TrafficReading {
  const rows = tables.split("\n");
  const sockets = rows.filter((row) => socketRow.test(row) && !unansweredRow.test(row)).map(parseTcpSocket);
  const listeningPorts = new Set(
    sockets.filter(({ state }) => state === "listening").map(({ localPort }) => localPort),
  );

  const connections = sockets
    .filter(({ state }) => state !== "listening")
    .map(({ state, localPort, remoteHex, remotePort }) => ({
      id: `${localPort} ${remoteHex} ${remotePort}`,
      remoteAddress: addressOf(remoteHex),
      isDialled: !listeningPorts.has(localPort),
      isOpen: state === "established",
    }))
    .filter(({ remoteAddress }) => !remoteAddress.startsWith("127."));

  // UDP has no connections, so the sender of the first datagram counts as the caller.
  for (const remoteAddress of rows.flatMap((row) => datagramRow.exec(row)?.[1] ?? []))
    connections.push({ id: `udp ${remoteAddress}`, remoteAddress, isDialled: true, isOpen: true });

  const interfaces = rows.flatMap((row) => interfaceRow.exec(row)?.[1]?.trim() ?? []).map((row) => row.split(/\s+/));
  /** Each direction has eight columns, of which the first two are its bytes and its packets. */
  const payloadAt = (column: number): number =>
    interfaces.reduce((sum, counts) => sum + Number(counts[column]) - headerBytes * Number(counts[column + 1]), 0);
  return { connections, payloadBytes: interfaces.length === 0 ? null : { received: payloadAt(0), sent: payloadAt(8) } };
}

/** The kernel prints an IPv4 address with its first byte last. In the table of IPv6, it follows a prefix. */
const addressOf = (hex: string): string => Buffer.from(hex.slice(-8), "hex").toReversed().join(".");
