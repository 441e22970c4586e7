// Leads the connections from one node to another through a relay on this machine, for as long as a fault lasts.
//
// The relay listens on the gateway of a network that both nodes share. The caller's packet filter redirects its new
// connections there, and resets those that exist. The caller goes on dialling the same name and address, so it needs no
// setting, and its check of a certificate still succeeds.
import { allOrFirstError } from "../../../common/index.js";
import { ClusterError, linkName, nodeName } from "../../../cluster/index.js";
import type {
  BreakOptions,
  DirectedLink,
  NodeName,
  ServiceConnections,
  ServiceRelays,
} from "../../../cluster/index.js";
import type { RequestTrace } from "../../../extensions/applications/requests/trace.js";
import type { LinkRelay } from "../../../extensions/applications/requests/link-relay.js";
import type { Project } from "../file/project.js";
import { factsOf, type ServiceFacts } from "../file/service-facts.js";
import { openPorts } from "../relays.js";
import type { StartedProject } from "../start.js";
import type { Filter } from "../packet-filter/filter.js";
import { filterPort } from "../packet-filter/filter-program.js";
import { relaysOfLinksTo } from "../../../extensions/applications/requests/relayed-links.js";

/** The services of an application may share an image too, but they run different programs, and a caller keeps no data. */
const areOneStore = (from: ServiceFacts, to: ServiceFacts): boolean =>
  from.image === to.image && (from.isDatastore || from.keepsData || from.peers.includes(to.name));

/**
 * Returns the links on which a node calls another as its client. Links within one store are left to the faults
 * of links. An application may name its database only in a file of its own, so a link to a
 * well-known datastore counts even if the compose file shows no use.
 */
export function callingLinksOf({ model, roles }: Pick<Project, "model" | "roles">): readonly DirectedLink[] {
  const calls = (from: ServiceFacts, to: ServiceFacts): boolean =>
    (to.isDatastore && !from.isDatastore) || (from.uses.includes(to.name) && !areOneStore(from, to));
  // An internal network has no gateway, at which a relay could listen.
  const networksOf = ({ service }: ServiceFacts): readonly string[] =>
    Object.keys(service.networks ?? {}).filter((key) => model.networks?.[key]?.["internal"] !== true);
  const canBeRelayed = (from: ServiceFacts, to: ServiceFacts): boolean =>
    networksOf(from).some((key) => networksOf(to).includes(key));

  const nodes = factsOf(model, roles.nodes, {});
  return nodes.flatMap((from) =>
    nodes
      .filter((to) => to !== from && calls(from, to) && canBeRelayed(from, to))
      .map((to) => ({ from: nodeName(from.name), to: nodeName(to.name) })),
  );
}

/** What the diversions need of a project that runs. */
export interface RunningProject {
  readonly started: () => Promise<StartedProject>;
  readonly filterOf: (service: string) => Promise<Filter> | undefined;
}

interface Diversion {
  readonly relay: LinkRelay;
  /** The fields of each request `redirect` that the caller's filter has carried out. */
  readonly redirections: (readonly string[])[];
}

export class Diversions implements ServiceConnections {
  /** The diversions that are in place, by the names of their links. */
  readonly #active = new Map<string, Diversion>();

  constructor(
    readonly links: readonly DirectedLink[],
    readonly trace: RequestTrace,
    private readonly project: RunningProject,
  ) {}

  relaysTo(callees: readonly NodeName[], options: BreakOptions): ServiceRelays {
    return relaysOfLinksTo(this, callees, options);
  }

  async divert(link: DirectedLink, relay: LinkRelay): Promise<void> {
    const diversion: Diversion = { relay, redirections: [] };
    this.#active.set(linkName(link), diversion);

    const { filters } = await this.project.started();
    const filter = await this.#filterOf(link);
    const callee = filters.get(link.to);
    const ports = openPorts(callee?.State.Pid ?? 0).filter((port) => port !== filterPort);
    const callerNetworks = filters.get(link.from)?.NetworkSettings.Networks ?? {};

    // The caller may have resolved the callee's name to its address in any network that they share.
    for (const [name, { IPAddress: host, Gateway: gateway }] of Object.entries(
      callee?.NetworkSettings.Networks ?? {},
    )) {
      const caller = callerNetworks[name]?.IPAddress;
      if (caller === undefined || gateway === "") continue;

      const pairOf = async (port: number) => `${port}:${await relay.listen({ host, port }, gateway, caller)}`;
      const redirection = [host, gateway, ...(await allOrFirstError(ports.map(pairOf)))];
      await filter.request("redirect", ...redirection);
      diversion.redirections.push(redirection);
      await filter.request("reset-dialled", host, ...ports);
    }
  }

  async restore(link: DirectedLink): Promise<void> {
    const diversion = this.#active.get(linkName(link));
    if (diversion === undefined) return;

    const filter = await this.#filterOf(link);
    for (const redirection of diversion.redirections.splice(0)) await filter.request("end-redirect", ...redirection);
    await diversion.relay.drain();
    this.#active.delete(linkName(link));
  }

  /** Closes the relays that are left, at the teardown. */
  close(): void {
    for (const { relay } of this.#active.values()) relay.close();
  }

  async #filterOf({ from }: DirectedLink): Promise<Filter> {
    const filter = await this.project.filterOf(from);
    if (filter === undefined)
      throw new ClusterError(
        `Minos cannot redirect the connections of ${from}, because it has started no packet filter for that service`,
      );
    return filter;
  }
}
