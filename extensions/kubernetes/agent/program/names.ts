// Asks the cluster's DNS, which the agent reaches in the same way as any other pod of the run's namespace.
import { lookup, Resolver } from "node:dns/promises";

const reverseLookupLimitMs = 1_000;

/** Implements `Queries.addressesOf`. */
export async function addressesOf(name: string): Promise<readonly string[]> {
  const found = await lookup(name, { all: true }).catch(() => []);
  return found.map(({ address }) => address);
}

/** Implements `Queries.nameAt`. */
export async function nameAt(address: string): Promise<string | null> {
  const resolver = new Resolver({ timeout: reverseLookupLimitMs, tries: 1 });
  const [name] = await resolver.reverse(address).catch(() => []);

  // A name is of use in a consent only if it leads back to the address.
  return name !== undefined && (await addressesOf(name)).includes(address) ? name : null;
}
