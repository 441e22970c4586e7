// Leads the connections from one node to another through a relay on this machine, for as long as a fault lasts.
//
// The relay listens on the gateway of a network that both nodes share. The caller's packet filter redirects its new
// connections there, and resets those that exist. The caller goes on dialling the same name and address, so it needs no
// setting, and its check of a certificate still succeeds.
//
// This machine has an address in an internal network too, although no route leads through it. The relay passes only the caller's
// connections on, and only to the callee, so the caller reaches nothing that it could not reach before.
import { networkInterfaces } from "node:os";
import type Docker from "dockerode";
import { allOrFirstError } from "../../../common/index.js";
import { ClusterError, linkName } from "../../../cluster/index.js";
import type {
  BreakOptions,
  DirectedLink,
  NodeName,
  ServiceConnections,
  ServiceRelays,
} from "../../../cluster/index.js";
import type { RequestTrace } from "../../../extensions/applications/requests/trace.js";
import type { LinkRelay } from "../../../extensions/applications/requests/link-relay.js";
import { gatewayOf } from "../outside-service.js";
import { openPorts } from "../relays.js";
import type { StartedProject } from "../start.js";
import type { Filter } from "../packet-filter/filter.js";
import { filterPort } from "../packet-filter/filter-program.js";
import { relaysOfLinksTo } from "../../../extensions/applications/requests/relayed-links.js";

/** What the diversions need of a project that runs. */
export interface RunningProject {
  readonly running: Promise<{ readonly docker: Docker; readonly started: StartedProject }>;
  readonly filterOf: (service: string) => Promise<Filter> | undefined;
}

interface Diversion {
  readonly relay: LinkRelay;
  /** The fields of each request `redirect` that the caller's filter has carried out. */
  readonly redirections: (readonly string[])[];
}

const isAddressOfMachine = (address: string): boolean =>
  Object.values(networkInterfaces()).some((entries) => entries?.some((entry) => entry.address === address));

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

    const { docker, started } = await this.project.running;
    const { filters } = started;
    const filter = await this.#filterOf(link);
    const callee = filters.get(link.to);
    const ports = openPorts(callee?.State.Pid ?? 0).filter((port) => port !== filterPort);
    const callerNetworks = filters.get(link.from)?.NetworkSettings.Networks ?? {};

    // The caller may have resolved the callee's name to its address in any network that they share.
    for (const [name, { IPAddress: host, Gateway }] of Object.entries(callee?.NetworkSettings.Networks ?? {})) {
      const caller = callerNetworks[name]?.IPAddress;
      if (caller === undefined || host === "") continue;

      // The engine does not tell a container the gateway of an internal network.
      const gateway = Gateway || (await gatewayOf(docker, name));
      if (!isAddressOfMachine(gateway)) continue;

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
