// Seals a project: its containers reach each other and Minos, and nothing else. README.md explains the approach.
import type { Socket } from "node:dgram";
import type Docker from "dockerode";
import { readText, type ClusterEvent } from "../../../cluster/index.js";
import type { RunInEngine } from "../../index.js";
import { isFilter } from "../file/derive.js";
import { escapeDollars, mapValues, type Model, type Service } from "../file/model.js";
import { entryFor } from "../file/outside.js";
import type { Project } from "../file/project.js";
import { mayConfigureNetwork } from "../network-reset.js";
import type { AddressBook } from "./address-book.js";
import { consentFor, covers } from "./allowed-hosts.js";
import { sealingCommand } from "./filter-entry.js";
import { parseRecords, recordedProtocols, recordsFile, type Destination } from "./firewall-rules.js";
import { hostGatewayOf } from "./host-gateway.js";
import { startNameServer, type Resolver } from "./name-server.js";
import { createNetworks, findEngineNetworks, networksOpenTo, type Network } from "./networks.js";
import { settleNames, type ProjectNames } from "./project-names.js";
import { nameServerAddress, projectRules } from "./project-rules.js";
import { describeRefusalWithConsent, refusedConnection, type RefusedConnection } from "./refused-connection.js";

export interface SealOptions extends RunInEngine {
  /** The image of the filters. */
  readonly image: string;
  /** The listeners of Minos that containers dial directly, and not through a redirection. */
  readonly listeners: readonly Destination[];
  readonly signal: AbortSignal;
}

const readEveryMs = 500;
/** A service that scans a range of addresses must not fill the history. */
const maxRefusals = 200;

export class Seal {
  /** The filters whose firewalls are in place, by the names of their services. */
  readonly #filters = new Map<string, Docker.ContainerInspectInfo>();
  /** The keys tell refusals apart, so that each is reported once. */
  readonly #refusals = new Map<string, RefusedConnection>();
  #names: ProjectNames | null = null;
  #nameServer: Socket | null = null;
  #timer: NodeJS.Timeout | undefined;

  constructor(
    private readonly project: Pick<Project, "model" | "roles">,
    private readonly emit: (event: ClusterEvent) => void,
  ) {}

  /** Creates the networks and the name server, and returns the derived project with a firewall in each filter. */
  async apply(model: Model, options: SealOptions): Promise<Model> {
    const { allowedHosts, outside } = this.project.roles;
    const networks = await createNetworks(options.docker, model, options.signal);
    const engineNetworks = await findEngineNetworks(options.docker, model);
    const allNetworks = [...Object.values(networks), ...engineNetworks.values()];

    const findHostGateway = () => hostGatewayOf(options, options.image);
    const names = await settleNames(this.project.model, {
      allowedHosts,
      played: outside.played,
      ranges: allNetworks.flatMap((network) => network.ranges),
      findHostGateway,
    });
    this.#names = names;
    for (const [name] of names.allowed.entries().filter(([, addresses]) => addresses.length === 0))
      this.emit({
        type: "output",
        line: `the allowed host ${name} stays closed, because this machine finds no address for it`,
      });

    const nameServer = await this.#startNameServer(allNetworks, names.book);
    const open = [...options.listeners, ...names.open];
    const hasForeignRules = Object.values(this.project.model.services).some(mayConfigureNetwork);

    const sealed = (filter: Service): Service => {
      const ranges = networksOpenTo(filter, model, networks, engineNetworks).flatMap((network) => network.ranges);
      const sealing = sealingCommand((version) => projectRules(version, { ranges, open, nameServer, hasForeignRules }));
      const entrypoint = [...sealing.map(escapeDollars), ...(filter.entrypoint ?? [])];
      return { ...filter, ...names.fieldsOf(filter), entrypoint };
    };

    return {
      ...model,
      networks: mapValues(networks, ({ name }) => ({ name, external: true })),
      services: mapValues(model.services, (service) => (isFilter(service) ? sealed(service) : service)),
    };
  }

  async #startNameServer(networks: readonly Network[], book: AddressBook): Promise<Destination | null> {
    // A container reaches each address of this machine through its default route, so one listener serves all networks.
    const ranges = networks.filter(({ leadsToHost }) => leadsToHost).flatMap((network) => network.ranges);
    const gateway = ranges.find(({ broadcast }) => broadcast !== null)?.gateway;
    if (gateway === undefined) return null;

    this.#nameServer = await startNameServer(gateway, (sender) => this.#resolverFor(sender, book));
    return { address: gateway, port: this.#nameServer.address().port };
  }

  #resolverFor(sender: string, book: AddressBook): Resolver | null {
    const hasSent = ({ NetworkSettings }: Docker.ContainerInspectInfo): boolean =>
      Object.values(NetworkSettings.Networks).some(({ IPAddress }) => IPAddress === sender);
    const [from] = this.#filters.entries().find(([, filter]) => hasSent(filter)) ?? [];
    if (from === undefined) return null;

    return ({ name, asksFor }) => {
      // The name of a service's record begins with labels such as `_mongodb._tcp`.
      const host = name.replace(/^(?:_[^.]*\.)+/, "");
      const addresses = book.lookUp(host);

      // A program that gets no such record dials nothing, so the query is the only sign of its attempt.
      const isAllowed = this.project.roles.allowedHosts.some((consent) => covers(consent, { host, port: null }));
      if (asksFor === "service" && addresses !== null && !isAllowed)
        this.#report({ from, host, address: host, port: null, protocol: "udp" });
      return addresses;
    };
  }

  /** The addresses of each allowed host. */
  get allowedHosts(): ProjectNames["allowed"] {
    return this.#names?.allowed ?? new Map();
  }

  /** Begins to report what the firewall of a service refuses. */
  readonly watch = (service: string, filter: Docker.ContainerInspectInfo): void => {
    this.#filters.set(service, filter);
    this.#timer ??= setInterval(() => this.#readRecords(), readEveryMs).unref();
  };

  /** Returns all that has been refused up to this moment. */
  refusals(): readonly RefusedConnection[] {
    this.#readRecords();
    return [...this.#refusals.values()];
  }

  refusalsOf(service: string): readonly RefusedConnection[] {
    return this.refusals().filter(({ from }) => from === service);
  }

  /** Reports the last refusals, and stops answering for names. The firewalls stay until their containers are removed. */
  close(): void {
    this.#readRecords();
    this.#filters.clear();
    clearInterval(this.#timer);
    this.#nameServer?.close();
    this.#nameServer = null;
  }

  #readRecords(): void {
    for (const [from, { State }] of this.#filters) {
      const records = ([4, 6] as const).flatMap((version) =>
        recordedProtocols.flatMap((protocol) =>
          parseRecords(readText(`/proc/${State.Pid}/net/${recordsFile(version, protocol)}`) ?? "", protocol),
        ),
      );
      for (const record of records.filter(({ address }) => address !== nameServerAddress))
        this.#report({ from, host: this.#names?.nameAt(record.address) ?? record.address, ...record });
    }
  }

  #report(attempt: Omit<RefusedConnection, "consent">): void {
    const outside = attempt.protocol === "tcp" ? entryFor(attempt.host, attempt.port) : undefined;
    const refused = { ...attempt, consent: consentFor(attempt), ...(outside !== undefined && { outside }) };
    const key = `${refused.from} ${refused.consent} ${refused.protocol}`;
    if (this.#refusals.has(key) || this.#refusals.size >= maxRefusals) return;

    const isNewDestination = this.#refusals.values().every(({ consent }) => consent !== refused.consent);
    this.#refusals.set(key, refused);
    this.emit({ type: "declared", record: refusedConnection.of(refused) });
    if (isNewDestination) this.emit({ type: "output", line: describeRefusalWithConsent(refused) });
  }
}
