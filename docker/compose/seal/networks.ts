// Creates the networks of a project before Compose runs, because the rules of the firewalls need their addresses.
//
// The subnets come from Minos' own pool (docker/subnets.ts). The engine's pools hold only about 30 networks, which a hunt
// could take from the user's other projects.
import type Docker from "dockerode";
import { allOrFirstError } from "../../../common/index.js";
import { ClusterError } from "../../../cluster/index.js";
import { callEngine, formatAddress, formatSubnet, inFreeBlock, isOverlap, parseSubnet } from "../../index.js";
import { engineNetworkOf, mapValues, unescapeDollars, type Model, type Resource, type Service } from "../file/model.js";

/** One range of addresses in a network of the project. */
export interface Range {
  readonly subnet: string;
  /** This machine's address in the range. */
  readonly gateway: string;
  /** The broadcast address, at which this machine listens too. IPv6 has none. */
  readonly broadcast: string | null;
}

export interface Network {
  readonly name: string;
  readonly ranges: readonly Range[];
  /** Whether its containers have a default route, and that leads to this machine. */
  readonly leadsToHost: boolean;
}

async function findNetwork(docker: Docker, name: string): Promise<Network> {
  return networkOf(await callEngine(`find the network ${name}`, () => docker.getNetwork(name).inspect()));
}

/** Returns the networks that services join by their `network_mode`, by the names in that field. */
export async function findEngineNetworks(docker: Docker, { services }: Model): Promise<ReadonlyMap<string, Network>> {
  const names = new Set(Object.values(services).flatMap((service) => engineNetworkOf(service) ?? []));
  return new Map(
    await allOrFirstError([...names].map(async (name) => [name, await findNetwork(docker, name)] as const)),
  );
}

/**
 * Returns the networks to which a service's firewall is open: those of the run, and the others that it joins itself. This
 * machine would route its packets into any further one, such as a LAN that another service has joined.
 */
export function networksOpenTo(
  service: Service,
  model: Model,
  networks: Readonly<Record<string, Network>>,
  engineNetworks: ReadonlyMap<string, Network>,
): readonly Network[] {
  const isOpen = (key: string) => model.networks?.[key]?.external !== true || key in (service.networks ?? {});
  const ofFile = Object.entries(networks).flatMap(([key, network]) => (isOpen(key) ? network : []));
  const ofEngine = engineNetworks.get(engineNetworkOf(service) ?? "");
  return ofEngine === undefined ? ofFile : [...ofFile, ofEngine];
}

/** Returns the networks that the services use, by their keys. An external one exists already. */
export async function createNetworks(
  docker: Docker,
  { services, networks = {} }: Model,
  signal: AbortSignal,
): Promise<Readonly<Record<string, Network>>> {
  const keys = new Set(Object.values(services).flatMap((service) => Object.keys(service.networks ?? {})));
  const entries = await allOrFirstError(
    [...keys].map(async (key) => {
      const resource = networks[key] ?? {};
      const name = resource.name ?? key;
      if (resource.external !== true) await create(docker, name, resource, signal);
      return [key, await findNetwork(docker, name)] as const;
    }),
  );
  return Object.fromEntries(entries);
}

const textsOf = (fields: unknown): Record<string, string> =>
  mapValues((fields ?? {}) as Record<string, unknown>, (value) => unescapeDollars(String(value)));

async function create(docker: Docker, name: string, resource: Resource, signal: AbortSignal): Promise<void> {
  const fixed = (resource.ipam?.config ?? []).map((range) => ({
    Subnet: range["subnet"] as string | undefined,
    IPRange: range["ip_range"] as string | undefined,
    Gateway: range["gateway"] as string | undefined,
    AuxiliaryAddresses: range["aux_addresses"] as Record<string, string> | undefined,
  }));
  const { driver = "default", options: ipamOptions } = (resource.ipam ?? {}) as { driver?: string; options?: object };
  const createWith = (ranges: readonly object[]) => {
    const options = {
      Name: name,
      CheckDuplicate: true,
      Driver: resource.driver ?? "bridge",
      Options: textsOf(resource.driver_opts),
      Internal: resource["internal"] === true,
      EnableIPv6: resource["enable_ipv6"] === true,
      IPAM: { Driver: driver, Options: textsOf(ipamOptions), Config: [...ranges] },
      Labels: textsOf(resource.labels),
    };
    const action = `create the network ${name}`;
    return callEngine(action, (abortSignal) => docker.createNetwork({ ...options, abortSignal }), { signal });
  };

  if (!fixed.some(({ Subnet = "" }) => parseSubnet(Subnet) !== null)) {
    await inFreeBlock(docker, (block) => createWith([{ Subnet: formatSubnet(block) }, ...fixed]));
    return;
  }

  await createWith(fixed).catch((error: unknown) => {
    if (!isOverlap(error)) throw error;
    throw new ClusterError(error.message, "the file fixes a subnet, so only one project or run can use it at a time");
  });
}

export function networkOf({ Name, IPAM, Driver, Internal }: Docker.NetworkInspectInfo): Network {
  const ranges = (IPAM?.Config ?? []).map(({ Subnet: subnet = "", IPRange, Gateway }): Range => {
    // The engine does not always name the gateway. It has then taken the first address that it may give out.
    const pool = IPRange || subnet;
    const whole = parseSubnet(subnet);
    if (whole === null)
      return { subnet, gateway: (Gateway || pool.replace(/::\//, "::1/")).replace(/\/.*/, ""), broadcast: null };

    const first = Math.max(whole.base + 1, parseSubnet(pool)?.base ?? 0);
    const last = whole.base + 2 ** (32 - whole.prefix) - 1;
    return { subnet, gateway: Gateway || formatAddress(first), broadcast: formatAddress(last) };
  });
  return { name: Name, ranges, leadsToHost: Driver === "bridge" && !Internal };
}
