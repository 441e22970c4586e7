// The cluster that consists of the services of a compose file.
//
// A node is a service that gets faults. The boot makes a copy of the user's compose project with names that belong to
// this run alone (file/derive.ts), closes its way out (seal/), lets Compose start it (start.ts), and connects to the
// packet filter of each node (links/). Once the system serves, Minos turns the nodes' restart policies off. From then
// on, it injects faults through the Docker engine and the filters, and learns of exits from the engine's events.
import { mkdirSync } from "node:fs";
import { totalmem } from "node:os";
import { resolve } from "node:path";
import { setTimeout as elapse } from "node:timers/promises";
import type Docker from "dockerode";
import { all } from "../../checker/index.js";
import { allOrFirstError, deferred, messageOf, unlessAborted, type Deferred } from "../../common/index.js";
import {
  capabilitiesOfStartedNodes,
  type CapabilityName,
  certainCrashOf,
  ClusterError,
  requireBooted,
  RealCluster,
  serviceLog,
  signalOfExitCode,
} from "../../cluster/index.js";
import { playedHostsChecker } from "../../extensions/applications/outside-service/played-hosts.js";
import { RequestKinds } from "../../extensions/applications/requests/kinds.js";
import { isOnlyUnreadable, linkOutOfReach, linksChecker } from "../../extensions/applications/requests/out-of-reach.js";
import { RequestTrace } from "../../extensions/applications/requests/trace.js";
import type { Address, BootReport, ClusterEvent, ClusterOptions, NodeName, NodeStatus } from "../../cluster/index.js";
import type { Evidence, Inspection, Packets, Processes, RelayTo, Resources } from "../../cluster/index.js";
import type { Traffic } from "../../cluster/index.js";
import { connectEngine, ContainerLog, createLoopDisks, endsContainer, EngineEvents, Images } from "../index.js";
import { inspectContainer, linesBeforeExit, newIdentity, readEngine, removeCluster } from "../index.js";
import type { ContainerEvent, RunIdentity, RunInEngine } from "../index.js";
import { behindBoots, oldMemoryOf } from "./boots.js";
import { startIn, argsOf } from "./client-service.js";
import { withFilledCopies } from "./copies.js";
import { dataMountsOf, disksOf } from "./file/data.js";
import { deriveProject, filterContainerOf, servicesWithFilterProgram, servicesWithLinks } from "./file/derive.js";
import { firstPortOf, graceMsOf, restartPolicyOf, type Model } from "./file/model.js";
import type { Project } from "./file/project.js";
import { hasReplicatedPeers } from "./file/replicas.js";
import { healthCommandOf } from "./health.js";
import { behindInterceptors } from "./interceptors.js";
import { Captures } from "./links/captures.js";
import { callingLinksOf, linksOutOfReachOf } from "./links/calling-links.js";
import { Diversions } from "./links/diversions.js";
import { attachFilter, filterImage } from "./links/filter.js";
import { filterCommand } from "./packet-filter/filter-program.js";
import { FilteredLinks, type Endpoint } from "./packet-filter/filtered-links.js";
import type { Filter } from "./packet-filter/filter.js";
import { LateSegments } from "./links/late-segments.js";
import { forwarderFor } from "./low-ports.js";
import { resetAfterExit, resetAfterPowerCut, type FilterOf } from "./network-reset.js";
import { OutsideRedirects } from "./outside-redirects.js";
import { namesOutsideService, withOutsideService } from "./outside-service.js";
import { withRefusals } from "./seal/failed-boot.js";
import { endByRefusal, refusalChecker } from "./seal/refused-connection.js";
import { Seal } from "./seal/seal.js";
import { portsOfServices, relaysTo } from "./relays.js";
import { unsupportedReasonsOf, rejectFileAccess } from "./unsupported.js";
import { ServiceNode } from "./service-node.js";
import { changedSharedVolumes } from "./shared-volumes.js";
import { endedAtBoot, hostOf, type StartedProject } from "./start.js";
import { tracingHint } from "./tracing.js";
import { watchedHosts, watchedServices } from "./traffic.js";
import { Trust } from "./trust/trust.js";
import { ServiceVersions } from "./upgrade.js";
import { OutsideService, outsideServiceOf } from "../../extensions/applications/outside-service/service.js";

export interface ComposeClusterOptions extends ClusterOptions {
  readonly project: Project;
  /** The command that the service of `x-minos.client` runs. */
  readonly client?: string | undefined;
  /** Whether idle links get a datagram now and then, so that byte counts can confirm their faults. Default: true. */
  readonly probes?: boolean;
}

/** An engine that shuts down signals all its containers within this time. */
const engineStopMs = 1_000;
const megabyte = 1024 * 1024;

/** Whether ids are followed, or faults aim at requests. */
const needsRequests = ({ functions = [], prepare = [] }: ClusterOptions): boolean =>
  functions.includes("submit") || prepare.includes("service-connections");

export class ComposeCluster extends RealCluster<ServiceNode, FilteredLinks> {
  readonly capabilities: readonly CapabilityName[] = [
    ...capabilitiesOfStartedNodes,
    "count-lost-bytes",
    "packet-loss",
    "service-connections",
    "cpu-quota",
    "memory-limit",
  ];
  override readonly versions: ServiceVersions;
  readonly serviceConnections: Diversions;
  readonly hasReplicatedPeers: boolean;
  readonly checker = all(refusalChecker, playedHostsChecker, linksChecker);
  readonly #captures: Captures;
  readonly #identity: RunIdentity;
  readonly #redirects: OutsideRedirects;
  readonly #seal: Seal;
  readonly #trust = new Trust();
  /** Resolves when the services run. Rejects if the teardown comes first. */
  readonly running: Deferred<{ readonly docker: Docker; readonly started: StartedProject }>;
  /**
   * Resolves after the boot, with the function that puts a relay between a client and a service. A relay forwards the
   * client's connections, and can break them (relays.ts).
   */
  readonly #relays: Deferred<RelayTo>;
  /** The IP address at which clients reach each service. The map is empty until all services are ready. */
  readonly #hosts = new Map<string, string>();
  /** The services that have a packet filter, each with the connection to that filter. */
  readonly #endpoints: Endpoint[] = [];
  /** The connections to filters that have been opened so far, by the names of their services. */
  readonly #filters = new Map<string, Promise<Filter>>();
  /** The logs of the services that are not nodes. */
  readonly #serviceLogs = new Map<string, ContainerLog>();
  /** A service with a restart policy may fail again and again, and the user needs to read that only once. */
  readonly #toldExits = new Set<string>();
  /** Null until all services are ready. */
  #traffic: Required<Traffic> | null = null;
  #docker: Docker | null = null;
  #events: EngineEvents | null = null;
  /** Minos signals the filters only at the teardown, so an earlier signal means that the engine is shutting down. */
  #isEngineStopping = false;
  /** Aborts the boot. If a service has failed, the reason of the abort is that ClusterError. */
  readonly #bootAbort = new AbortController();

  constructor(private readonly options: ComposeClusterOptions) {
    const { nodes, client, serviceNames } = options.project.roles;
    const { servers = [] } = options.system;

    // The base class needs functions that start clients and relays now, but these can work only after the boot. So they
    // await the promises `running` and `relays`, which the boot resolves.
    const running = deferred<{ readonly docker: Docker; readonly started: StartedProject }>();
    const clientContainer = async () => {
      const { docker, started } = await running.promise;
      return {
        docker,
        container: docker.getContainer(requireBooted(started.services.get(client ?? ""), "clients").Id),
      };
    };
    const relays = deferred<RelayTo>();

    // A file that names the outside service gets it, even if its client does not need it.
    const namesService = namesOutsideService(options.project);
    const realOptions = { ...options, hostedServices: namesService ? [new OutsideService()] : undefined };
    super(realOptions, unsupportedReasonsOf(options.project, options.system), {
      addresses: () => new Map([...nodes, ...servers].map((name) => [name, this.clientAddress(name)])),
      hostnames: serviceNames,
      logOf: (name) => this.#logOf(name),
      start: client === null ? undefined : startIn(clientContainer),
      relayTo: async (...args) => {
        const relayTo = await relays.promise;
        return relayTo(...args);
      },
    });

    this.versions = new ServiceVersions(this, options, (event) => this.emit(event));
    this.hasReplicatedPeers = !namesService && hasReplicatedPeers(options.project);

    const links = callingLinksOf(options.project);
    const trace = new RequestTrace(new RequestKinds(options.system.services));
    const started = async () => (await running.promise).started;
    this.serviceConnections = new Diversions(links, trace, { running: running.promise, filterOf: this.#filterOf });
    // A capture costs processor time, so it runs only if the requests matter.
    this.#captures = new Captures(needsRequests(options) ? links : [], trace, started, (line) =>
      this.emit({ type: "output", line }),
    );

    this.#redirects = new OutsideRedirects(options.project, outsideServiceOf(this), this.#filterOf, (event) =>
      this.emit(event),
    );
    this.#seal = new Seal(options.project, (event) => this.emit(event));
    this.running = running;
    this.#relays = relays;
    this.#identity = newIdentity(options.runId);
  }

  /**
   * Boots the services, and then takes the nodes over. Their restart policies apply until the system serves, because
   * many services exit again and again until the services that they need are up.
   */
  override async boot(signal: AbortSignal): Promise<BootReport> {
    const interrupt = (): void => this.#bootAbort.abort();
    signal.addEventListener("abort", interrupt, { once: true });
    if (signal.aborted) interrupt();

    try {
      const report = await super.boot(this.#bootAbort.signal);
      await allOrFirstError([...this.realNodes.values()].map((member) => this.#takeOver(member)));

      const name = this.options.project.roles.client;
      const filter = this.#endpoints.find((endpoint) => endpoint.name === name)?.filter;
      const { docker, started } = await this.running.promise;
      const hasRelaysHere = name === null && this.options.prepare?.includes("break-connections") === true;
      const relayPorts = hasRelaysHere ? [...portsOfServices(started).values()].flat() : [];
      const forwardPort = await forwarderFor(relayPorts, { docker, identity: this.#identity });
      this.#relays.resolve(relaysTo(started, name === null ? null : { name, filter }, forwardPort));
      return report;
    } catch (error) {
      await this.teardown();
      if (this.options.prepare?.includes("hold-threads") && !signal.aborted)
        this.emit({ type: "output", line: tracingHint });
      const { reason } = this.#bootAbort.signal as { readonly reason: unknown };
      throw withRefusals(reason instanceof ClusterError ? reason : error, this.#seal.refusals());
    } finally {
      signal.removeEventListener("abort", interrupt);
    }
  }

  protected async launch(signal: AbortSignal): Promise<BootReport["details"]> {
    const { project, client, system, prepare = [] } = this.options;
    const identity = this.#identity;
    const docker = connectEngine();
    const onProgress = (line: string): void => this.emit({ type: "output", line });
    const engine = await readEngine(docker, signal, onProgress);
    const run: RunInEngine = { docker, engine, identity };
    this.#docker = docker;

    const images = await Images.of(run, signal);
    const onEventsLost = (detail: string): void => this.emit({ type: "error", detail, endsRun: true });
    this.#events = new EngineEvents(docker, identity.cluster, (event) => void this.#handleEvent(event), onEventsLost);

    const hasLoopDisks = prepare.includes("power-cut");
    const emit = (event: ClusterEvent) => this.emit(event);
    const storage = {
      disksOf: (node: NodeName) => disksOf(project, node),
      oldMemoryOf: (node: NodeName) => oldMemoryOf(project.model, node),
    };
    const [image, powerCutParts] = await allOrFirstError([
      filterImage(images),
      hasLoopDisks ? createLoopDisks(run, this.nodes, images, emit, storage) : Promise.resolve(null),
      project.build({ signal, onProgress }),
      this.#events.open(),
    ]);
    for (const [node, disk] of powerCutParts?.disks ?? []) this.loopDisks.set(node, disk);
    for (const [node, machine] of powerCutParts?.machines ?? []) this.machines.set(node, machine);

    const clientCommand = client === undefined ? null : argsOf(client);
    // The project is completed in three steps. `unfilled` has the run's names and the filters, but its volumes for
    // private copies of the user's folders are still empty. `filled` has those copies, the addresses of the outside
    // service, and the seal. `derived` also has the wrappers: the programs that watch the system calls of nodes
    // (interceptors.ts), and that boot them (boots.ts).
    const unfilled = deriveProject({
      project,
      identity,
      filter: { image, command: filterCommand() },
      clientCommand,
      hasLoopDisks,
      // `watchOf` begins to follow the file of the node's assertions. That must happen before the start, because a node
      // that restarts during the boot may empty the file.
      assertionsFileOf: (node) => this.watchOf(node).assertions.path,
    });
    const copied = await withFilledCopies(unfilled, project, run, { signal, onProgress });
    const outsideService = outsideServiceOf(this);
    const names = Object.keys(project.model.services);
    const { model: unsealed, listeners } =
      outsideService === undefined
        ? { model: copied, listeners: [] }
        : await withOutsideService(copied, names, outsideService, run);
    const filled = await this.#seal.apply(unsealed, { ...run, image, listeners, signal });
    const tlsHosts = new Set(project.roles.outside.played.flatMap(({ hostname, tls }) => (tls ? hostname : [])));
    const authority = tlsHosts.size === 0 ? undefined : await outsideService?.certify([...tlsHosts]);
    const withWrappers = async (model: Model) => {
      const options = { docker, identity, project, signal, onProgress };
      const trusting = authority === undefined ? model : await this.#trust.apply(model, authority, options);
      const intercepted = await behindInterceptors(trusting, (node) => this.interceptors.of(node), options);
      return hasLoopDisks ? behindBoots(intercepted, options) : intercepted;
    };
    const derived = await withWrappers(filled);

    await this.versions.prepare({
      docker,
      project,
      images,
      filled,
      withWrappers,
      trust: this.#trust,
      member: (node) => this.member(node),
      startInTurn: (node, start) => this.startInTurn(node, start),
    });

    const directory = resolve(this.options.directory);
    const { bootTimeoutMs } = system.timing;
    const start = {
      ...run,
      project,
      derived,
      trust: this.#trust,
      directory,
      bootTimeoutMs,
      signal,
      onProgress,
      onSealed: this.#seal.watch,
    };
    const started = await this.#redirects.startProject(start);
    for (const name of started.services.keys()) this.#hosts.set(name, hostOf(name, started, project.roles.client));
    const watched = [...watchedServices(started, project.roles.client), ...watchedHosts(this.#seal.allowedHosts)];
    this.#traffic = {
      containers: () => watched,
      changedVolumes: (sinceMs) =>
        changedSharedVolumes({ model: project.model, nodes: this.nodes, started }, sinceMs, { ...run, images }),
    };
    this.running.resolve({ docker, started });

    // Which links are unreadable, the run sees for itself.
    for (const link of needsRequests(this.options) ? linksOutOfReachOf(project) : [])
      if (!isOnlyUnreadable(link)) this.emit({ type: "declared", record: linkOutOfReach.of(link) });

    await allOrFirstError([
      this.#connectLinks(docker, started),
      ...[...started.services].map(([name, inspection]) => this.#watchService(run, name, inspection)),
    ]);

    // An image that Compose builds gets another id on each machine, and the hash of its context identifies it anyway.
    const pulled = [...started.services].filter(([name]) => project.model.services[name]?.build === undefined);
    this.images = Object.fromEntries(pulled.map(([, container]) => [container.Config.Image, container.Image]));

    const imageOf = (node: NodeName) => `${node}: ${started.services.get(node)?.Config.Image}`;
    return {
      engine: `Docker ${engine.version} (API ${engine.apiVersion})`,
      compose: `Docker Compose ${project.version}, project ${derived.name}`,
      node_image: this.nodes.map(imageOf).join(", "),
      image_ids: this.nodes.map((node) => `${node}: ${started.services.get(node)?.Image}`).join(", "),
      addresses: [...this.#hosts].map((pair) => pair.join(" ")).join(", "),
      links: "a packet filter in the network namespace of each node",
    };
  }

  /** Connects to the packet filter of each service with links, and tells the filters each other's addresses. */
  async #connectLinks(docker: Docker, { filters }: StartedProject): Promise<void> {
    const { project, probes = true, prepare = [] } = this.options;
    const ends = await allOrFirstError(
      servicesWithLinks(project).map(async (name) => {
        const { NetworkSettings } = requireBooted(filters.get(name), `a filter for ${name}`);
        const networks = Object.entries(NetworkSettings.Networks);
        const hasIpv6 = networks.some(([, { GlobalIPv6Address }]) => GlobalIPv6Address !== "");
        // IPv6 packets would bypass a cut. That matters only if links can be cut at all in this project.
        if (hasIpv6 && this.whyUnsupported("cut-drop") === null)
          throw new ClusterError(
            `${name} has an IPv6 address, but Minos can inject network faults only into IPv4`,
            "set enable_ipv6: false for the networks of this service in the compose file",
          );

        const addresses = new Map(networks.map(([network, { IPAddress }]) => [network, IPAddress]));
        const endpoint = { name, addresses, filter: requireBooted(await this.#filterOf(name), `a filter for ${name}`) };
        this.#endpoints.push(endpoint);
        return endpoint;
      }),
    );

    const startLate = (node: NodeName, senders: readonly (readonly string[])[]) =>
      LateSegments.start(docker, node, requireBooted(filters.get(node), `a filter for ${node}`), senders);
    const late = prepare.includes("late-messages") && { startLate };
    this.proxies = await FilteredLinks.connect({ ends, nodes: this.nodes, probes, ...late });
  }

  /** Connects to a service's filter at the first call. The filter's container must run by then. */
  readonly #filterOf: FilterOf = (service) => {
    const name = servicesWithFilterProgram(this.options.project).find((candidate) => candidate === service);
    if (name === undefined) return undefined;

    const docker = requireBooted(this.#docker, "an engine");
    const container = docker.getContainer(filterContainerOf(this.#identity, name));
    const filter = this.#filters.get(name) ?? attachFilter(docker, container, name);
    this.#filters.set(name, filter);
    return filter;
  };

  /** Resets the network of a node that has exited during the boot, before its restart policy starts it again. */
  async #resetDuringBoot({ node: name, containerId }: ContainerEvent): Promise<void> {
    const node = this.nodes.find((candidate) => candidate === name);
    if (node === undefined) return;

    const { State } = await inspectContainer(requireBooted(this.#docker, "an engine").getContainer(containerId), node);
    if (State.Restarting) await this.#resetNetwork(node);
  }

  /** Reports a mistake or a fatal signal during the boot, which the node's restart policy would hide. */
  async #reportCrashDuringBoot({ node: name, containerId, exitCode }: ContainerEvent): Promise<void> {
    const node = this.nodes.find((candidate) => candidate === name);
    if (node === undefined || exitCode === null || exitCode === 0) return;

    const container = requireBooted(this.#docker, "an engine").getContainer(containerId);
    const lines = await linesBeforeExit(container, node);
    const signal = signalOfExitCode(exitCode);
    const crash = certainCrashOf(node, { program: node, code: signal === null ? exitCode : null, signal }, lines);
    if (crash !== null) this.emit(crash);
  }

  async #resetNetwork(node: NodeName): ReturnType<typeof resetAfterExit> {
    const result = await resetAfterExit(this.options.project.model, node, this.#filterOf);
    await this.#redirects.restoreAfterReset(node);
    return result;
  }

  protected override async removeSockets(node: NodeName): Promise<void> {
    const result = await resetAfterPowerCut(this.options.project.model, node, this.#filterOf);
    if (result !== null) this.watchOf(node).networkLeftovers.afterReset(result);
  }

  /** Follows the log of a started service. If the service is a node, also creates its ServiceNode. */
  async #watchService(
    { docker, engine }: RunInEngine,
    name: string,
    inspection: Docker.ContainerInspectInfo,
  ): Promise<void> {
    const node = this.nodes.find((candidate) => candidate === name);
    if (node === undefined) return this.#followServiceLog(docker, name, inspection.Id);

    // These are the limits that apply when no fault is active. The engine can change a limit, but not remove it. So for
    // a service without limits, the memory and the cores of the whole machine are used.
    const { Memory: memoryBytes = 0, NanoCpus: nanoCpus = 0 } = inspection.HostConfig;
    const limits = {
      memoryMb: Math.floor((memoryBytes || totalmem()) / megabyte),
      cpus: nanoCpus / 1e9 || engine.cpus,
    };

    const member = new ServiceNode({
      docker,
      node,
      inspection,
      limits,
      graceMs: graceMsOf(this.options.project.model.services[node] ?? {}),
      disk: this.loopDisks.get(node) ?? null,
      data: dataMountsOf(this.options.project, node),
      resetNetwork: () => this.#resetNetwork(node),
      networkLeftovers: this.watchOf(node).networkLeftovers,
      interceptor: this.interceptors.of(node),
      machine: this.machines.get(node),
      follower: this.watchOf(node).log,
      emit: (event) => this.emit(event),
      // When the engine shuts down, a node may exit before any filter gets its signal. So if no filter has got one yet,
      // wait a moment before answering.
      isEngineStopping: () => elapse(this.#isEngineStopping ? 0 : engineStopMs).then(() => this.#isEngineStopping),
    });

    this.realNodes.set(node, member);
    await member.watch();
    await this.#checkBoot(member);
  }

  async #followServiceLog(docker: Docker, name: string, id: string): Promise<void> {
    if (this.#serviceLogs.has(name)) return;
    const log = new ContainerLog(this.#logOf(name), (why) => this.emit({ type: "notice", detail: `${name}: ${why}` }));
    this.#serviceLogs.set(name, log);
    await log.followStarted(docker, docker.getContainer(id), name);
  }

  /** Returns the path of a service's log. */
  #logOf(name: string): string {
    const node = this.nodes.find((candidate) => candidate === name);
    return node === undefined ? serviceLog(resolve(this.options.directory), name) : this.member(node).log.path;
  }

  /**
   * Handles the failed exit of a service that is not a node. If nothing restarts the service, and the boot has not
   * ended after a third of its time limit, that exit is the likely cause. The boot then fails with the service's log.
   */
  async #failBootIfStuck(name: string, { containerId, exitCode }: ContainerEvent): Promise<void> {
    if (restartPolicyOf(this.options.project.model.services[name] ?? {}) !== undefined) return;
    await elapse(this.options.system.timing.bootTimeoutMs / 3, null, { ref: false });
    if (this.stage !== "booting") return;

    await this.#followServiceLog(requireBooted(this.#docker, "an engine"), name, containerId);
    const tail = (await this.#serviceLogs.get(name)?.tail()) ?? [];
    if (this.stage === "booting") this.#bootAbort.abort(endedAtBoot(name, exitCode ?? 1, this.#logOf(name), tail));
  }

  /** Aborts the boot if the node's container has ended for good. */
  async #checkBoot(member: ServiceNode): Promise<void> {
    const failure = await member.bootFailure(this.#mayBeJob(member)).catch(() => null);
    if (failure !== null) this.#bootAbort.abort(failure);
  }

  /**
   * Turns the node's restart policy off. The node may turn out to be a job, a service that does one task and exits with
   * code 0. If it has ended in that way, this reports the exit. It also notes that the node never listened on a port,
   * which Minos takes into account when it decides whether the exit is a crash.
   */
  async #takeOver(member: ServiceNode): Promise<void> {
    if (await member.takeOver(this.#mayBeJob(member))) return;
    this.exits.addEvidence((node) => (node === member.node ? { hasListened: false } : {}));
    this.emit({ type: "exited", node: member.node, code: 0, signal: null, expected: false, logTail: [] });
  }

  /** Whether nothing in the file says that the node is a server, so that it may be a job that ends by design. */
  readonly #mayBeJob = ({ node }: ServiceNode): boolean => this.exitsByDesignOf(node).isDeclaredServer === false;

  /** Returns what the file says about the node's exits, from which Minos decides whether an exit is a crash. */
  protected override exitsByDesignOf(node: NodeName): Evidence {
    const { model, roles } = this.options.project;
    const service = model.services[node] ?? {};
    const hasCheck = healthCommandOf(this.member(node).inspection) !== null;
    return {
      mayExit: roles.mayExit.includes(node) || super.exitsByDesignOf(node).mayExit === true,
      restartPolicy: restartPolicyOf(service),
      isDeclaredServer: roles.servers.includes(node) || firstPortOf(service) !== 0 || hasCheck,
      obstacleNamedIn: (message) => endByRefusal(message, this.#seal.refusalsOf(node)),
    };
  }

  /** Publishes an event. After an unexpected exit of a node with a restart policy, also suggests `may_exit`. */
  protected override publish(event: ClusterEvent): void {
    super.publish(event);
    // An exit with `unknown` says nothing about the system. An exit without a `code` came from a signal.
    if (event.type !== "exited" || event.expected || event.unknown !== undefined || event.code === null) return;

    const { restartPolicy, mayExit } = this.exitsByDesignOf(event.node);
    const line = `if ${event.node} ends by design and relies on its restart policy, list it in x-minos.may_exit`;
    // The hint is of no use if the node is listed already, has died of its own mistake, or had its disk damaged by a fault.
    const mayBeDesign = mayExit !== true && event.panic?.cause !== "mistake" && !this.damaged.has(event.node);
    if (restartPolicy !== undefined && mayBeDesign) this.emit({ type: "output", line });
  }

  clientAddress(name: NodeName): Address {
    return this.#addressOf(name, this.options.system.ports.client);
  }

  adminAddress(name: NodeName): Address {
    return this.#addressOf(name, this.options.system.ports.admin);
  }

  /**
   * Returns the address of a service's port. `port` is 0 if the system names none, because the user has given only a
   * client command. Then the first port that the service publishes or exposes applies.
   */
  #addressOf(name: NodeName, port: number): Address {
    const host = requireBooted(this.#hosts.get(name), `an address for ${name}`);
    return { host, port: port || firstPortOf(this.options.project.model.services[name] ?? {}) };
  }

  override async status(node: NodeName, signal: AbortSignal): Promise<NodeStatus> {
    await this.member(node).assertReady(signal);

    const { status } = this.clients ?? {};
    if (status === undefined) return super.status(node, signal);

    this.watchOf(node).noteReady();
    // The user's client may be unable to report a node's status before the client's set-up has run, and that runs only
    // when all nodes are ready. So during the boot, the health check above is enough.
    if (this.stage === "booting") return { node, ready: true, groups: [] };
    // The status may include a summary of the node's replicated log. That is dropped if a fault has corrupted the
    // node's files, because the node may then report anything about its log.
    return this.withoutUntrustedLog(await unlessAborted(signal, status(node, signal)));
  }

  readonly processes: Processes = { ...this.realProcesses, suspendNow: (node) => this.member(node).suspendNow() };

  readonly packets: Packets = {
    drop: async (links, percent) => this.mesh().packets.drop(links, percent),
    observe: async () => this.mesh().packets.observe(),
  };

  readonly traffic: Traffic = {
    containers: () => this.#traffic?.containers() ?? [],
    changedVolumes: async (sinceMs) => (await this.#traffic?.changedVolumes(sinceMs)) ?? [],
  };

  readonly resources: Resources = {
    limitCpu: (node, cores) => this.member(node).limits.limitCpu(cores),
    limitMemory: (node, limit) => this.member(node).limitMemory(limit),
    slowDisk: rejectFileAccess,
    probeWrites: rejectFileAccess,
    fillDisk: rejectFileAccess,
    observeDisk: rejectFileAccess,
  };

  readonly inspection: Inspection = {
    attachLine: (node) => this.member(node).attachLine(),
    copyData: async (node, directory) => {
      mkdirSync(directory, { recursive: true });
      await this.member(node).copyVolumes(directory);
    },
  };

  override async healEverything(): Promise<void> {
    await super.healEverything();
    if (!this.mesh().hasHitOnlyUnusedLinks) return;
    const line = `the nodes sent each other nothing, so no fault of a link can be confirmed: let the service between them get faults too, or use --nemesis crashes`;
    this.emit({ type: "output", line });
  }

  override teardown(): ReturnType<RealCluster<ServiceNode, FilteredLinks>["teardown"]> {
    this.#seal.close();
    this.running.reject(new ClusterError("the services of the compose file are not running"));
    return super.teardown();
  }

  protected async remove(): Promise<readonly string[]> {
    for (const member of this.realNodes.values()) member.expectEnd();
    this.#events?.close();
    this.#seal.close();
    this.serviceConnections.close();
    this.#captures.close();
    // A connection that is still being opened is closed as soon as it is there.
    for (const filter of this.#filters.values()) filter.then((opened) => opened.close()).catch(() => undefined);

    const leftBehind =
      this.#docker === null
        ? []
        : await removeCluster(this.#docker, this.#identity.cluster, () => this.closeLoopDisks());

    this.#trust.close();
    for (const log of this.#serviceLogs.values()) log.close();
    for (const member of this.realNodes.values()) member.close();
    return leftBehind;
  }

  async #handleEvent(event: ContainerEvent): Promise<void> {
    const { role, node, action, exitCode } = event;
    if (action === "start" && role === "filter" && this.#docker !== null)
      this.#captures.begin(this.#docker, node ?? "", event.containerId);

    const hasServiceFailed = action === "die" && role === "service" && exitCode !== 0;
    if (this.stage === "booting" && hasServiceFailed) this.#failBootIfStuck(node ?? "", event).catch(() => undefined);
    if (this.stage === "booting" && action === "die" && role === "node") {
      // If this reset fails, the filter has ended, and the boot reports that.
      this.#resetDuringBoot(event).catch(() => undefined);
      this.#reportCrashDuringBoot(event).catch((error: unknown) =>
        this.emit({ type: "output", line: `${node} ended while it booted, and its log is lost: ${messageOf(error)}` }),
      );
    }
    // Until all services are ready, `startProject` notices each exit itself.
    if (this.stage === "torn-down" || this.#hosts.size === 0) return;

    const endRun = (detail: string): void => this.emit({ type: "error", detail, endsRun: true });
    if (role === "filter" && endsContainer(event)) {
      this.#isEngineStopping = true;
      endRun(`the packet filter of ${node} got a stop signal: the engine is probably shutting down`);
    } else if (action === "die" && role === "filter") {
      endRun(`the packet filter of ${node} ended with code ${exitCode}`);
    } else if (action === "die" && role === "disks") {
      endRun(`the container that holds the disks ended with code ${exitCode}`);
    } else if (hasServiceFailed) {
      const detail = `${node}, which gets no faults, ended with code ${exitCode}; its log is ${this.#logOf(node ?? "")}`;
      if (node === this.options.project.roles.client) endRun(detail);
      else if (!this.#toldExits.has(detail)) this.emit({ type: "output", line: detail });
      this.#toldExits.add(detail);
    }

    if (role !== "node") return;
    const member = [...this.realNodes.values()].find((candidate) => candidate.node === node);
    if (member === undefined) return;
    if (this.stage !== "booting") await member.handleEvent(event);
    else if (action === "die") await this.#checkBoot(member);
  }
}
