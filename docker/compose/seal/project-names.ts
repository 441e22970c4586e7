// Settles, before the start, what each name outside the project means to its containers, and which addresses are open.
//
// An allowed name is looked up once, on this machine, and keeps those addresses for the whole run. So the firewalls never
// need to change, and do not depend on Minos.
import { lookup } from "node:dns/promises";
import { BlockList, isIP } from "node:net";
import type { Model, Service } from "../file/model.js";
import type { PlayedHost } from "../file/outside.js";
import { AddressBook, extraHostsOf, namesOfServices, type HostEntry } from "./address-book.js";
import { covers, ipVersionOf, type AllowedHost } from "./allowed-hosts.js";
import type { Destination } from "./firewall-rules.js";
import type { Range } from "./networks.js";
import { nameServerAddress } from "./project-rules.js";

export interface NameOptions {
  readonly allowedHosts: readonly AllowedHost[];
  readonly played: readonly PlayedHost[];
  readonly ranges: readonly Range[];
  /** Returns the address for which `host-gateway` stands. */
  readonly findHostGateway: () => Promise<string>;
  /** Returns the addresses of an allowed name. Default: those that this machine finds. */
  readonly lookUp?: (name: string) => Promise<readonly string[]>;
}

export interface ProjectNames {
  readonly book: AddressBook;
  /** The addresses of the allowed hosts. */
  readonly open: readonly Destination[];
  /** The addresses of each allowed host. A name that this machine cannot find has none. */
  readonly allowed: ReadonlyMap<string, readonly string[]>;
  /** Returns the name by which the user knows an address, if it has one. */
  readonly nameAt: (address: string) => string | undefined;
  /** Returns the fields `dns`, `dns_search` and `extra_hosts` that a service has inside the seal. */
  fieldsOf(service: Service): Service;
}

const hostGateway = "host-gateway";
/** The engine's own name server in each container, which must not pass queries on to itself. */
const engineResolver = "127.0.0.11";

async function lookUpHere(name: string): Promise<readonly string[]> {
  const found = await lookup(name, { all: true, family: 4 }).catch(() => []);
  return found.map(({ address }) => address);
}

export async function settleNames(model: Model, options: NameOptions): Promise<ProjectNames> {
  const { allowedHosts, played, lookUp = lookUpHere } = options;
  const book = new AddressBook(namesOfServices(model));
  const isInside = insideTest(options.ranges);
  const isAllowed = (host: string): boolean => allowedHosts.some((consent) => covers(consent, { host, port: null }));

  const stated = Object.values(model.services).flatMap(extraHostsOf);
  const usesGateway = isAllowed(hostGateway) || stated.some(({ address }) => address === hostGateway);
  const needsGateway = allowedHosts.length > 0 && usesGateway;
  const gateway = needsGateway ? await options.findHostGateway() : hostGateway;
  const realAddressOf = ({ address }: HostEntry): string => (address === hostGateway ? gateway : address);

  // This machine's addresses in the project's networks differ from run to run, so a consent needs names for them.
  const ofMachine = new Map([
    [hostGateway, [...options.ranges.map((range) => range.gateway), gateway]],
    ["broadcast", [...options.ranges.flatMap((range) => range.broadcast ?? []), "255.255.255.255"]],
  ]);

  // The entries of `extra_hosts` come before DNS, as they do in a container.
  const addressesOf = async (host: string): Promise<readonly string[]> => {
    const known = ipVersionOf(host) === 0 ? ofMachine.get(host) : [host];
    if (known !== undefined) return known;

    const entries = stated.filter(({ name }) => name === host);
    const addresses = entries.length > 0 ? [...new Set(entries.map(realAddressOf))] : await lookUp(host);
    book.set(host, addresses);
    return addresses;
  };
  const consents = await Promise.all(
    allowedHosts.map(async (consent) => ({ ...consent, addresses: await addressesOf(consent.host) })),
  );

  const playedEntries = played.map(({ hostname, host }) => ({ name: hostname, address: host }));
  for (const { name, address } of playedEntries) book.set(name, [address]);

  // With these entries, an allowed name works even if this machine's firewall keeps the containers from the name server.
  const allowedEntries = consents
    .filter(({ host }) => ipVersionOf(host) === 0 && !ofMachine.has(host))
    .filter(({ host }) => [...stated, ...playedEntries].every(({ name }) => name !== host))
    .flatMap(({ host, addresses }) => addresses.map((address) => ({ name: host, address })));

  const sealedEntriesOf = (entry: HostEntry): readonly HostEntry[] => {
    const { name } = entry;
    const address = realAddressOf(entry);
    if (playedEntries.some((other) => other.name === name)) return [];
    if (isInside(address) || [name, address, entry.address].some(isAllowed)) return [{ name, address }];
    return book.addressesOf(name).map((standIn) => ({ name, address: standIn }));
  };

  return {
    book,
    open: consents.flatMap(({ addresses, port }) => addresses.map((address) => ({ address, port }))),
    allowed: new Map(consents.map(({ host, addresses }) => [host, addresses])),
    nameAt: (address) => book.nameAt(address) ?? ofMachine.entries().find(([, all]) => all.includes(address))?.[0],
    fieldsOf(service) {
      const entries = [...extraHostsOf(service).flatMap(sealedEntriesOf), ...playedEntries, ...allowedEntries];
      // Minos takes the place of each server outside. A loopback address is the container's own, as for a sidecar.
      const isUsable = (server: string) => server !== engineResolver && (isInside(server) || isAllowed(server));
      const statedServers = [(service["dns"] ?? []) as string | string[]].flat();
      const servers = statedServers.map((server) => (isUsable(server) ? server : nameServerAddress));
      return {
        extra_hosts: [...new Set(entries.map(({ name, address }) => `${name}:${address}`))],
        dns: servers.length > 0 ? [...new Set(servers)] : [nameServerAddress],
        // With this machine's search domains, the name of a missing service would look like that of a host outside.
        dns_search: service["dns_search"] ?? ["."],
      };
    },
  };
}

/** Returns the function that tells whether an address is one of a container itself, or of another in the project. */
function insideTest(ranges: readonly Range[]): (address: string) => boolean {
  const familyOf = (address: string) => (isIP(address) === 6 ? "ipv6" : "ipv4");
  const inside = new BlockList();
  for (const subnet of ["0.0.0.0/32", "127.0.0.0/8", "::/127", ...ranges.map((range) => range.subnet)]) {
    const [base = "", length] = subnet.split("/");
    inside.addSubnet(base, Number(length), familyOf(base));
  }
  return (address) => inside.check(address, familyOf(address)) && ranges.every(({ gateway }) => gateway !== address);
}
