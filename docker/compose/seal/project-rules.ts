// The rules with which each service of a project reaches the others and Minos, and nothing else.
import { filterPort } from "../packet-filter/filter-program.js";
import { closedRules, reachRules, versionOf, type Destination, type IpVersion, type Rule } from "./firewall-rules.js";
import type { Range } from "./networks.js";

/** The address at which the containers ask for names. RFC 5737 reserves it for examples, and the rules redirect it. */
export const nameServerAddress = "203.0.113.53";

export interface ProjectReach {
  readonly ranges: readonly Range[];
  /** Minos' own listeners, and the hosts that the user has allowed. */
  readonly open: readonly Destination[];
  /** Where Minos answers queries for names, unless no container has a way to this machine. */
  readonly nameServer: Destination | null;
}

/** The number of the protocol with which a program joins a multicast group. The filters have no /etc/protocols. */
const igmp = 2;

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
export function projectRules(version: IpVersion, { ranges, open, nameServer }: ProjectReach): string {
  const ownRanges = ranges.filter(({ subnet }) => versionOf(subnet) === version);
  const addressesOfHost = ownRanges.flatMap(({ gateway, broadcast }) => [gateway, broadcast ?? []].flat());
  // Some systems find their peers by multicast, which does not leave a network. This machine is a member of the first
  // groups, such as those of all hosts and of mDNS.
  const multicast = version === 4 ? [pass(`-p ${igmp}`), refuse("-d 224.0.0.0/24"), pass("-d 224.0.0.0/4")] : [];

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
  return closedRules(version) + reachRules(version, { open, silent: [] }, further) + redirection;
}

/** Only root could listen on the port 53. */
const redirectionTo = ({ address, port }: Destination): string =>
  `*nat\n-A OUTPUT -d ${nameServerAddress} -p udp --dport 53 -j DNAT --to-destination ${address}:${port}\nCOMMIT\n`;
