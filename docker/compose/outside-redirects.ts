// Puts the outside service in front of the addresses in `x-minos.outside` (file/outside.ts).
//
// The application goes on dialling the name and the port that it has always used, wherever it has read them. Its packet
// filter redirects these connections to an entrance of the outside service, on the gateway of its network:
//
//   worker ── wiremock:8080 ──► filter ──► Minos ──► wiremock
//
// A connection that was opened before that would bypass Minos. So the filters and the mocks start first, and the
// application only when the redirections are in place.
import { setTimeout as elapse } from "node:timers/promises";
import type Docker from "dockerode";
import { allOrFirstError } from "../../common/index.js";
import { requireBooted, SystemFailed, type ClusterEvent } from "../../cluster/index.js";
import type { Entrance } from "../../extensions/applications/outside-service/entrance.js";
import {
  describeDistrust,
  hostDialled,
  hostDistrusted,
  hostListed,
} from "../../extensions/applications/outside-service/played-hosts.js";
import type { OutsideService } from "../../extensions/applications/outside-service/service.js";
import { inspectContainer } from "../index.js";
import { callersOfOutside, filterNameOf, servicesWithLinks } from "./file/derive.js";
import type { Model } from "./file/model.js";
import type { Project } from "./file/project.js";
import { mayConfigureNetwork, type FilterOf } from "./network-reset.js";
import { gatewayOf } from "./outside-service.js";
import { openPorts } from "./relays.js";
import { startProject, type StartedProject, type StartOptions } from "./start.js";

const pollEveryMs = 50;

/** An address that a caller may dial in one of its networks. */
interface Dialled {
  readonly network: string;
  readonly host: string;
  readonly port: number;
  readonly entrance: Entrance;
}

export class OutsideRedirects {
  /** For each caller, the fields of its filter's requests `redirect`, by the address that is dialled. */
  readonly #redirections = new Map<string, Map<string, readonly string[]>>();

  constructor(
    private readonly project: Project,
    private readonly outsideService: OutsideService | undefined,
    private readonly filterOf: FilterOf,
    private readonly emit: (event: ClusterEvent) => void,
  ) {}

  /** Starts the project, with its calls redirected from the first one on. */
  async startProject(options: StartOptions): Promise<StartedProject> {
    const callers = callersOfOutside(this.project);
    if (callers.length === 0) return startProject(options);

    this.#recordPlayedHosts();
    const { mocks } = this.project.roles.outside;
    const derived = withOnly(options.derived, [...callers.map(filterNameOf), ...mocks]);

    await this.#redirectAll(await startProject({ ...options, derived }), options);
    const started = await startProject({ ...options, alreadyStarted: Object.keys(derived.services) });
    // A mock may have opened further ports meanwhile.
    await this.#redirectAll(started, options);

    // A filter looks at all packets until it is told its peers. The services without links have none.
    const linked = servicesWithLinks(this.project);
    for (const caller of callers.filter((name) => !linked.includes(name)))
      await (await this.filterOf(caller))?.request("peers");
    return started;
  }

  /** The reset of a node's network also removes the redirections, if the node may have packet rules of its own. */
  async restoreAfterReset(caller: string): Promise<void> {
    if (!mayConfigureNetwork(this.project.model.services[caller] ?? {})) return;

    const filter = await this.filterOf(caller);
    for (const fields of this.#redirections.get(caller)?.values() ?? []) await filter?.request("redirect", ...fields);
  }

  #recordPlayedHosts(): void {
    const addresses = new Map(this.project.roles.outside.played.map(({ hostname, host }) => [hostname, host]));
    for (const [host, address] of addresses) this.emit({ type: "declared", record: hostListed.of({ host, address }) });

    const outsideService = requireBooted(this.outsideService, "the outside service");
    outsideService.onDialled = ({ caller, service: host = "" }) => {
      if (addresses.has(host)) this.emit({ type: "declared", record: hostDialled.of({ host, caller }) });
    };
    outsideService.onDistrust = ({ caller, service: host = "" }) => {
      this.emit({ type: "declared", record: hostDistrusted.of({ host, caller }) });
      this.emit({ type: "output", line: describeDistrust({ host, caller }) });
    };
  }

  async #redirectAll({ services, filters }: StartedProject, options: StartOptions): Promise<void> {
    const { outside, serviceNames, nodes, others } = this.project.roles;
    const mocks = await allOrFirstError(
      outside.mocks.map((name) =>
        untilListening(
          name,
          requireBooted(services.get(name), name).Id,
          requireBooted(filters.get(name), name),
          options,
        ),
      ),
    );

    const isJob = (name: string): boolean => ![...nodes, ...others].includes(name);
    const dialledBy = (caller: string): readonly Dialled[] => {
      const networks = Object.keys(filters.get(caller)?.NetworkSettings.Networks ?? {});
      // A job may be what sets a mock up, and those calls are no effects.
      const ofMocks = (isJob(caller) ? [] : mocks).flatMap(({ name, ports }) =>
        networks.flatMap((network) => {
          const host = filters.get(name)?.NetworkSettings.Networks[network]?.IPAddress;
          const service = serviceNames[name] ?? name;
          if (host === undefined) return [];
          return ports.map((port) => ({ network, host, port, entrance: { caller, service, mock: { host, port } } }));
        }),
      );
      // A played host is dialled through the caller's default route, which also leads to the default network's gateway.
      const ofPlayed = outside.played.map(({ hostname, host, port, protocol, tls }) => {
        return { network: "bridge", host, port, entrance: { caller, service: hostname, protocol, tls } };
      });
      return [...ofMocks, ...ofPlayed];
    };

    const callers = callersOfOutside(this.project);
    await allOrFirstError(callers.map((caller) => this.#redirect(caller, dialledBy(caller), options.docker)));
  }

  async #redirect(caller: string, dialled: readonly Dialled[], docker: Docker): Promise<void> {
    const filter = requireBooted(await this.filterOf(caller), `a filter for ${caller}`);
    const outsideService = requireBooted(this.outsideService, "the outside service");
    const done = this.#redirections.get(caller) ?? new Map<string, readonly string[]>();
    this.#redirections.set(caller, done);

    for (const { network, host, port, entrance } of dialled) {
      if (done.has(`${host}:${port}`)) continue;

      const gateway = await gatewayOf(docker, network);
      const fields = [host, gateway, `${port}:${await outsideService.open(entrance, gateway)}`];
      done.set(`${host}:${port}`, fields);
      await filter.request("redirect", ...fields);
      await filter.request("reset-dialled", host, port);
    }
  }
}

/** Returns the project with only these services, and those on which they depend. */
function withOnly(model: Model, names: readonly string[]): Model {
  const kept = new Set(names);
  for (const name of kept) for (const needed of Object.keys(model.services[name]?.depends_on ?? {})) kept.add(needed);
  return { ...model, services: Object.fromEntries(Object.entries(model.services).filter(([name]) => kept.has(name))) };
}

/** An image that exposes more ports than this names a whole range, of which it uses few. */
const maxExposedPorts = 8;

/** Waits for the first open port of a mock, which may lack a health check. Its ports include those that it exposes. */
async function untilListening(
  name: string,
  id: string,
  filter: Docker.ContainerInspectInfo,
  { docker, bootTimeoutMs, signal }: StartOptions,
) {
  const giveUpMs = performance.now() + bootTimeoutMs;

  for (;;) {
    const { State, Config } = await inspectContainer(docker.getContainer(id), name);
    const open = State.Pid === 0 ? [] : openPorts(State.Pid);
    // The filter has the ports that the file exposes, and the mock those of its image.
    const exposedPorts = { ...filter.Config.ExposedPorts, ...Config.ExposedPorts };
    const exposed = Object.keys(exposedPorts).flatMap((port) => /^(\d+)\/tcp$/.exec(port)?.[1] ?? []);
    const ports = exposed.length > maxExposedPorts ? open : [...open, ...exposed.map(Number)];
    if (open.length > 0) return { name, ports };

    if (State.Status === "exited" || performance.now() > giveUpMs)
      throw new SystemFailed(
        `the mock ${name} ${State.Status === "exited" ? `ended with code ${State.ExitCode}` : "opened no port that other containers can reach"}`,
        `\`docker compose up ${name}\` shows its log; it must listen on 0.0.0.0 within x-minos.boot_timeout`,
      );
    await elapse(pollEveryMs, null, { signal });
  }
}
