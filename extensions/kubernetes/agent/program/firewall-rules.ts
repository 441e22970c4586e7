// Writes the rules of a pod's firewall for iptables-restore, and reads what the kernel has recorded of its refusals.
//
// The rules look only at the first packet of a TCP connection, so a pod can answer whoever calls it, such as its kubelet.
// They need no connection tracking, which could lose packets that a fault has delayed.
import { SocketAddress } from "node:net";
import type { Destination, Reach, Refusal } from "./protocol.js";

export type IpVersion = 4 | 6;

const entryChain = "MINOS-FIREWALL";
const reachChain = "MINOS-REACH";
const refusalChain = "MINOS-REFUSE";

/** A queue that nobody reads loses its packets in silence. DROP would make the call that sends a datagram fail. */
const lose = "-j NFQUEUE --queue-num 65535";

export const recordedProtocols = ["tcp", "udp"] as const;
const maxRecords = 256;
const recordsLastMs = 7 * 24 * 3_600_000;

const versionOf = (address: string): IpVersion => (address.includes(":") ? 6 : 4);
const inputOf = (lines: readonly string[]): string => ["*filter", ...lines, "COMMIT", ""].join("\n");

/** The match `hashlimit` limits nothing here. It is the one that lists addresses with their ports in a file. */
const recordingRule = (protocol: Refusal["protocol"]): string =>
  `-A ${refusalChain} -p ${protocol} -m hashlimit --hashlimit-name minos-${protocol} --hashlimit-mode dstip,dstport ` +
  `--hashlimit-upto 1/sec --hashlimit-htable-max ${maxRecords} --hashlimit-htable-expire ${recordsLastMs}`;

/** The file below /proc/PID/net that has the records. It exists for as long as the rules do. */
export const recordsFile = (version: IpVersion, protocol: Refusal["protocol"]): string =>
  `${version === 4 ? "ipt" : "ip6t"}_hashlimit/minos-${protocol}`;

/** The rules of a new firewall, which lets the pod reach nothing but itself. */
export function closedRules(version: IpVersion): string {
  const loopback = version === 4 ? "127.0.0.0/8" : "::1";
  const controlMessages = version === 4 ? "-p icmp ! --icmp-type" : "-p ipv6-icmp ! --icmpv6-type";
  const passing = ["-o lo", `-d ${loopback}`, "-p tcp ! --syn", `${controlMessages} echo-request`];

  return inputOf([
    ...[entryChain, reachChain, refusalChain].map((chain) => `:${chain} - [0:0]`),
    ...recordedProtocols.map(recordingRule),
    `-A ${refusalChain} -p tcp -j REJECT --reject-with tcp-reset`,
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

/** The rules that replace what a firewall lets through. The kernel applies them in one step. */
export function reachRules(version: IpVersion, { open, silent }: Reach): string {
  const openMatches = open.filter(({ address }) => versionOf(address) === version).flatMap(matchesOf);
  const silentAddresses = silent.filter((address) => versionOf(address) === version);

  return inputOf([
    `:${reachChain} - [0:0]`,
    ...openMatches.map((match) => `-A ${reachChain} ${match} -j RETURN`),
    ...silentAddresses.map((address) => `-A ${reachChain} -d ${address} ${lose}`),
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
