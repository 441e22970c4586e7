// The rules with which each service of a project reaches the others and Minos, and nothing else.
import { filterPort } from "../packet-filter/filter-program.js";
import {
  closedRules,
  reachRules,
  versionOf,
  type Destination,
  type IpVersion,
  type Rule,
  type Table,
} from "./firewall-rules.js";
import type { Range } from "./networks.js";

/** The address at which the containers ask for names. RFC 5737 reserves it for examples, and the rules redirect it. */
export const nameServerAddress = "203.0.113.53";

export interface ProjectReach {
  readonly ranges: readonly Range[];
  /** Minos' own listeners, and the hosts that the user has allowed. */
  readonly open: readonly Destination[];
  /** Where Minos answers queries for names, unless no container has a way to this machine. */
  readonly nameServer: Destination | null;
  /** Whether a service may change the packet rules of its namespace, as a VPN or a nested engine does. */
  readonly hasForeignRules?: boolean;
}

/** The file below /proc/PID/net that lists to whom a service has sent datagrams in the last ten seconds (../traffic.ts). */
export const datagramsFile = "ipt_hashlimit/minos-datagrams";

/** Queries for names and the probes of the filters carry no data of a system. */
const recordDatagrams: Rule = {
  match:
    `-p udp -m udp ! --dport 53 -m udp ! --dport ${filterPort} -m hashlimit --hashlimit-name minos-datagrams ` +
    "--hashlimit-mode dstip --hashlimit-upto 1/sec --hashlimit-htable-size 256 --hashlimit-htable-expire 10000",
  passes: null,
};

const pass = (match: string): Rule => ({ match, passes: true });
const refuse = (match: string): Rule => ({ match, passes: false });

/** Returns the input of iptables-restore. */
export function projectRules(version: IpVersion, reach: ProjectReach): string {
  const { ranges, open, nameServer, hasForeignRules = false } = reach;
  const ownRanges = ranges.filter(({ subnet }) => versionOf(subnet) === version);
  const addressesOfHost = ownRanges.flatMap(({ gateway, broadcast }) => [gateway, broadcast ?? []].flat());
  // Some systems find their peers by multicast, which does not leave a network. This machine is a member of the first
  // groups, such as those of all hosts and of mDNS, so its servers would get their datagrams. Other protocols must pass,
  // or else each node of keepalived would miss the others' VRRP, and become the master.
  const multicast = version === 4 ? [refuse("-p udp -d 224.0.0.0/24"), pass("-d 224.0.0.0/4")] : [];

  const further = [
    // A filter redirects connections only to listeners of Minos, such as its relays.
    pass("-m conntrack --ctstate DNAT"),
    // A service may answer the datagrams of a client on this machine.
    pass("-m conntrack --ctstate ESTABLISHED --ctdir REPLY"),
    ...addressesOfHost.map((address) => refuse(`-d ${address}`)),
    recordDatagrams,
    ...ownRanges.map(({ subnet }) => pass(`-d ${subnet}`)),
    ...multicast,
  ];
  const redirection = version === 4 && nameServer !== null ? redirectionTo(nameServer) : "";
  // Such a service often empties the table `filter`, or puts an ACCEPT at its top. A copy in a table that is rarely used
  // outlasts both.
  const tables: readonly Table[] = hasForeignRules ? ["filter", "security"] : ["filter"];
  const rulesIn = (table: Table) =>
    closedRules(version, table) + reachRules(version, { open, silent: [] }, further, table);
  return tables.map(rulesIn).join("") + redirection;
}

/** Only root could listen on the port 53. */
const redirectionTo = ({ address, port }: Destination): string =>
  `*nat\n-A OUTPUT -d ${nameServerAddress} -p udp --dport 53 -j DNAT --to-destination ${address}:${port}\nCOMMIT\n`;
