// Writes the rules of a firewall for iptables-restore, and reads what the kernel has recorded of its refusals. A firewall
// lives in the network namespace of one service or pod. The agent for Kubernetes bundles this file, so it imports nothing
// else of Minos.
//
// The rules look only at the first packet of a TCP connection, so a service can answer whoever calls it, such as a client
// or a kubelet. They need no connection tracking for that, which could lose packets that a fault has delayed.
import { SocketAddress } from "node:net";

export interface Destination {
  /** An address, or a range such as `10.1.0.0/16`. */
  readonly address: string;
  /** Null stands for all ports and all protocols. */
  readonly port: number | null;
}

/** What a firewall lets through. It refuses and records all else. */
export interface Reach {
  readonly open: readonly Destination[];
  /** The addresses of pods that are gone. Packets to them are lost, because a refusal would tell a peer of the death. */
  readonly silent: readonly string[];
}

export interface Refusal {
  readonly address: string;
  readonly port: number;
  readonly protocol: "tcp" | "udp";
}

export type IpVersion = 4 | 6;

/** A table of iptables. A packet must pass each of them, and only `filter` can answer it with a reset. */
export type Table = "filter" | "security";

const entryChain = "MINOS-FIREWALL";
const reachChain = "MINOS-REACH";
const refusalChain = "MINOS-REFUSE";

/** A queue that nobody reads loses its packets in silence. DROP would make the call that sends a datagram fail. */
const lose = "-j NFQUEUE --queue-num 65535";

export const recordedProtocols = ["tcp", "udp"] as const;
const maxRecords = 256;
const recordsLastMs = 7 * 24 * 3_600_000;

export const versionOf = (address: string): IpVersion => (address.includes(":") ? 6 : 4);
const inputOf = (table: Table, lines: readonly string[]): string => [`*${table}`, ...lines, "COMMIT", ""].join("\n");

/** The match `hashlimit` limits nothing here. It is the one that lists addresses with their ports in a file. */
const recordingRule = (protocol: Refusal["protocol"]): string =>
  `-A ${refusalChain} -p ${protocol} -m hashlimit --hashlimit-name minos-${protocol} --hashlimit-mode dstip,dstport ` +
  `--hashlimit-upto 1/sec --hashlimit-htable-size ${maxRecords} --hashlimit-htable-max ${maxRecords} --hashlimit-htable-expire ${recordsLastMs}`;

/** The file below /proc/PID/net that has the records. It exists for as long as the rules do. */
export const recordsFile = (version: IpVersion, protocol: Refusal["protocol"]): string =>
  `${version === 4 ? "ipt" : "ip6t"}_hashlimit/minos-${protocol}`;

/** The rules of a new firewall, which lets the namespace reach nothing but itself. */
export function closedRules(version: IpVersion, table: Table = "filter"): string {
  const loopback = version === 4 ? "127.0.0.0/8" : "::1";
  const controlMessages = version === 4 ? "-p icmp ! --icmp-type" : "-p ipv6-icmp ! --icmpv6-type";
  const passing = ["-o lo", `-d ${loopback}`, "-p tcp ! --syn", `${controlMessages} echo-request`];

  return inputOf(table, [
    ...[entryChain, reachChain, refusalChain].map((chain) => `:${chain} - [0:0]`),
    ...recordedProtocols.map(recordingRule),
    ...(table === "filter" ? [`-A ${refusalChain} -p tcp -j REJECT --reject-with tcp-reset`] : []),
    `-A ${refusalChain} ${lose}`,
    `-A ${reachChain} -g ${refusalChain}`,
    ...passing.map((match) => `-A ${entryChain} ${match} -j RETURN`),
    `-A ${entryChain} -g ${reachChain}`,
    `-I OUTPUT -j ${entryChain}`,
    // A pod forwards the packets of the containers or virtual machines that it runs itself.
    `-I FORWARD -j ${entryChain}`,
  ]);
}

function matchesOf({ address, port }: Destination): readonly string[] {
  if (port === null) return [`-d ${address}`];
  return recordedProtocols.map((protocol) => `-d ${address} -p ${protocol} --dport ${port}`);
}

/** A rule for the packets that a match of iptables selects, such as `-d 10.0.0.1`. */
export interface Rule {
  readonly match: string;
  /** Null lets the next rule decide. Such a rule only records. */
  readonly passes: boolean | null;
}

function targetOf({ passes }: Rule): string {
  if (passes === null) return "";
  return passes ? " -j RETURN" : ` -g ${refusalChain}`;
}

/**
 * The rules that replace what a firewall lets through. The kernel applies them in one step. Of the `further` rules, the
 * first that matches decides about a packet to a destination that is not open.
 */
export function reachRules(
  version: IpVersion,
  { open, silent }: Reach,
  further: readonly Rule[] = [],
  table: Table = "filter",
): string {
  const openMatches = open.filter(({ address }) => versionOf(address) === version).flatMap(matchesOf);
  const silentAddresses = silent.filter((address) => versionOf(address) === version);

  return inputOf(table, [
    `:${reachChain} - [0:0]`,
    ...openMatches.map((match) => `-A ${reachChain} ${match} -j RETURN`),
    ...silentAddresses.map((address) => `-A ${reachChain} -d ${address} ${lose}`),
    ...further.map((rule) => `-A ${reachChain} ${rule.match}${targetOf(rule)}`),
    `-A ${reachChain} -g ${refusalChain}`,
  ]);
}

/** Reads lines such as `604798 0.0.0.0:0->10.9.0.2:80 …`. The kernel writes every digit of an IPv6 address. */
export function parseRecords(text: string, protocol: Refusal["protocol"]): readonly Refusal[] {
  return [...text.matchAll(/->(\S+):(\d+) /g)].map(([, written = "", port]) => {
    const { address } = new SocketAddress({ address: written, family: `ipv${versionOf(written)}` });
    return { address, port: Number(port), protocol };
  });
}
