// Parses the output of `ss -4tineHO`, which has one line for each TCP socket, with the kernel's byte counts. Then it
// sorts Toxiproxy's sockets into the two sides of its connections:
//
//   dialling node ---> [ accepted socket | Toxiproxy | dialled socket ] ---> target node
//
// "Upstream" is the direction of the arrows, and "downstream" the opposite one.
import type { MeshView } from "../counter-source.js";
import type { Address, MeshProxy } from "../types.js";

export interface TcpSocket {
  /** The kernel's unique id of the socket (its cookie) if `ss` shows one, and otherwise its two addresses. */
  readonly id: string;
  readonly state: string;
  readonly localHost: string;
  readonly localPort: number;
  readonly peerHost: string;
  readonly peerPort: number;
  /** Bytes that came in, whether or not the program has read them. The peer's FIN is not counted. */
  readonly receivedBytes: number;
  /**
   * The bytes that were sent, without retransmissions. The count of acknowledged bytes would lag by 40 ms or more, so
   * it is used only on kernels before 4.19, which report nothing else. There, a dialled socket's SYN counts as one
   * byte.
   */
  readonly sentBytes: number;
}

/** States in which the peer's FIN has arrived; the kernel counts it as one received byte. */
const finReceived: ReadonlySet<string> = new Set(["CLOSE-WAIT", "LAST-ACK", "CLOSING"]);

/**
 * One pattern for each field that Minos needs from a line. Splitting every line into its forty fields instead would
 * take more time than running `ss` does.
 */
const fieldPatterns = {
  sk: /\ssk:(\S*)/,
  bytes_sent: /\sbytes_sent:(\S*)/,
  bytes_acked: /\sbytes_acked:(\S*)/,
  bytes_received: /\sbytes_received:(\S*)/,
  bytes_retrans: /\sbytes_retrans:(\S*)/,
};

function splitAddress(text: string): { readonly host: string; readonly port: number } | null {
  const match = /^(.*):(\d+)$/.exec(text);
  if (match === null) return null;
  // `[::ffff:127.0.0.1]` is an IPv4-mapped address; `%eth0` names the interface.
  const host = (match[1] ?? "")
    .replace(/^\[|\]$/g, "")
    .replace(/%.*$/, "")
    .replace(/^::ffff:/, "");
  return { host, port: Number(match[2]) };
}

/** The first columns are the state, two lengths of queues, the local address and the peer's address. */
const leadingColumns = /^\s*(\S+)\s+\S+\s+\S+\s+(\S+)\s+(\S+)/;

function parseLine(line: string): TcpSocket | null {
  const [, state = "", localText = "", peerText = ""] = leadingColumns.exec(line) ?? [];
  const local = splitAddress(localText);
  const peer = splitAddress(peerText);
  if (local === null || peer === null) return null;

  const field = (name: keyof typeof fieldPatterns): string | null => fieldPatterns[name].exec(line)?.[1] ?? null;
  const count = (name: keyof typeof fieldPatterns): number => Number(field(name) ?? 0);
  const cookie = field("sk");
  // `ss` omits `bytes_sent` if it is 0, or if the kernel is too old to report it. In the first case, at most the SYN
  // has been acknowledged. In the second case, `sent` is null, and the acknowledged bytes are used.
  const sent = field("bytes_sent") ?? (count("bytes_acked") <= 1 ? "0" : null);
  return {
    id: cookie === null ? `${localText}-${peerText}` : `sk:${cookie}`,
    state,
    localHost: local.host,
    localPort: local.port,
    peerHost: peer.host,
    peerPort: peer.port,
    receivedBytes: Math.max(0, count("bytes_received") - (finReceived.has(state) ? 1 : 0)),
    sentBytes: sent === null ? count("bytes_acked") : Math.max(0, Number(sent) - count("bytes_retrans")),
  };
}

/** Parses the output of `ss`, and skips lines that are not TCP sockets. */
export function parseSs(text: string): readonly TcpSocket[] {
  return text
    .split("\n")
    .map(parseLine)
    .filter((socket) => socket !== null);
}

/** The bytes that have passed one socket of a connection so far, by the direction in which they travel. */
export interface SideBytes {
  /** Whether the socket is established, and not closing. */
  readonly open: boolean;
  /** On an accepted socket, the bytes offered by the dialling node. On a dialled one, those delivered to the target. */
  readonly upstreamBytes: number;
  /** On an accepted socket, the bytes delivered to the dialling node. On a dialled one, those offered by the target. */
  readonly downstreamBytes: number;
}

export interface AcceptedSide extends SideBytes {
  readonly id: string;
  /** The name of the proxy that has accepted the socket. */
  readonly proxy: string;
}

export interface DialledSide extends SideBytes {
  readonly id: string;
  /** The node and the port that were dialled, as `targetOf` writes them. */
  readonly target: string;
}

export interface Sides {
  readonly accepted: readonly AcceptedSide[];
  readonly dialled: readonly DialledSide[];
}

/** The hosts with which a socket listens on all addresses. */
const wildcards: ReadonlySet<string> = new Set(["0.0.0.0", "::", ""]);
const looksLikeIp = (host: string): boolean => /^[0-9.]+$/.test(host) || host.includes(":");

/**
 * Whether one end of a socket is at `address`. An address with a host name, which is not resolved, matches any host.
 */
function matchesAddress(address: Address, host: string, port: number): boolean {
  if (address.port !== port) return false;
  return address.host === host || wildcards.has(address.host) || !looksLikeIp(address.host);
}

/** Returns a key for the node and the port to which a link's proxy leads. */
export function targetOf(proxy: MeshProxy): string {
  return proxy.role.kind === "link" ? `${proxy.role.to} ${proxy.role.portIndex}` : "";
}

/**
 * Sorts a real Toxiproxy's sockets into accepted and dialled ones, and ignores those that belong to no link. The local
 * address of an accepted socket identifies its proxy. A dialled socket shows only its target, because all proxies that
 * lead to a node dial the same address.
 */
export function classifySockets(view: MeshView, sockets: readonly TcpSocket[]): Sides {
  const accepted: AcceptedSide[] = [];
  const dialled: DialledSide[] = [];

  for (const socket of sockets) {
    const { id, receivedBytes, sentBytes } = socket;
    const open = socket.state === "ESTAB";
    const owner = view.links.find(({ listen }) => matchesAddress(listen, socket.localHost, socket.localPort));
    if (owner !== undefined) {
      accepted.push({ id, open, proxy: owner.name, upstreamBytes: receivedBytes, downstreamBytes: sentBytes });
      continue;
    }

    const proxyToTarget = view.links.find(({ upstream }) => matchesAddress(upstream, socket.peerHost, socket.peerPort));
    if (proxyToTarget === undefined || socket.state === "SYN-SENT") continue;
    dialled.push({
      id,
      open,
      target: targetOf(proxyToTarget),
      upstreamBytes: sentBytes,
      downstreamBytes: receivedBytes,
    });
  }
  return { accepted, dialled };
}
