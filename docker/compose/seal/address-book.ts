// Decides which address the containers get for each name outside the project.
//
// A firewall sees only addresses, and many names may share one. So each name that is not allowed gets a *stand-in
// address* of its own, which no machine has. A refused connection to that address then tells which name was dialled:
//
//   api.mail.example?  ──►  198.51.100.1          connect 198.51.100.1:443  ──►  "refused api.mail.example:443"
import { isIP } from "node:net";
import type { Model, Service } from "../file/model.js";

/** RFC 5737 reserves 198.51.100.0/24 for examples. */
const standInPrefix = "198.51.100";
const maxStandIns = 254;

/** The names by which the services find each other. */
export function namesOfServices({ services }: Model): ReadonlySet<string> {
  const names = Object.entries(services).flatMap(([name, service]) => {
    const aliases = Object.values(service.networks ?? {}).flatMap((network) => network?.aliases ?? []);
    const fullName = [service["hostname"], service["domainname"]].filter((part) => typeof part === "string").join(".");
    return [name, fullName, ...aliases];
  });
  return new Set(names.map((name) => name.toLowerCase()));
}

/**
 * Whether a name is that of a host outside the project. A name without a dot is taken for a service that is missing or in
 * another network, which a program must see as an unknown name.
 */
export const isOutsideName = (name: string, ownNames: ReadonlySet<string>): boolean =>
  name.includes(".") && !ownNames.has(name) && !/\.(?:arpa|invalid|localhost|localdomain)$/.test(name);

export interface HostEntry {
  readonly name: string;
  /** An IP address, or `host-gateway`. */
  readonly address: string;
}

export function extraHostsOf(service: Service): readonly HostEntry[] {
  // Depending on its version, Compose prints a list or a map.
  const stated = (service["extra_hosts"] ?? []) as string[] | Record<string, string>;
  const entries = Array.isArray(stated) ? stated : Object.entries(stated).map((entry) => entry.join("="));

  return entries.map((entry) => {
    const [, name = "", address = ""] = /^([^:=]*)[:=]\[?(.*?)\]?$/.exec(entry) ?? [];
    return { name: name.toLowerCase(), address };
  });
}

export class AddressBook {
  readonly #addresses = new Map<string, readonly string[]>();
  #standIns = 0;

  constructor(private readonly ownNames: ReadonlySet<string>) {}

  /** Gives a name these addresses. With none, the name does not exist. */
  set(name: string, addresses: readonly string[]): void {
    this.#addresses.set(name, addresses);
  }

  /** Returns the addresses that a name has, or else a new stand-in address if one is left. */
  addressesOf(name: string): readonly string[] {
    if (!this.#addresses.has(name) && this.#standIns < maxStandIns) {
      this.#standIns += 1;
      this.set(name, [`${standInPrefix}.${this.#standIns}`]);
    }
    return this.#addresses.get(name) ?? [];
  }

  /** Returns the IPv4 addresses that DNS gives for a name, or null if the name does not exist. */
  lookUp(name: string): readonly string[] | null {
    if (!this.#addresses.has(name) && !isOutsideName(name, this.ownNames)) return null;

    const addresses = this.addressesOf(name).filter((address) => isIP(address) === 4);
    return addresses.length === 0 ? null : addresses;
  }

  nameAt(address: string): string | undefined {
    return this.#addresses.entries().find(([, addresses]) => addresses.includes(address))?.[0];
  }
}
