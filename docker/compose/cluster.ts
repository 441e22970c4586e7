// The cluster of a compose file. Compose starts its services; from then on Minos talks to the engine.
import { mkdirSync } from "node:fs";
import { totalmem } from "node:os";
import { resolve } from "node:path";
import { setTimeout as elapse } from "node:timers/promises";
import type Docker from "dockerode";
import { allOrFirstError, unlessAborted } from "../../common/index.js";
import { ClusterError, made, RealCluster } from "../../cluster/index.js";
import type { Address, BootReport, ClusterEvent, ClusterOptions, NodeName, NodeStatus } from "../../cluster/index.js";
import type { Evidence, Inspection, Packets, Processes, RelayTo, Resources } from "../../cluster/index.js";
import { connectEngine, ContainerLog, createLoopDisks, endsContainer, EngineEvents, Images } from "../index.js";
import { imageLabelsOf, newIdentity, readEngine, removeCluster } from "../index.js";
import type { ContainerEvent, RunIdentity, RunInEngine } from "../index.js";
import { startIn, argsOf } from "./client-service.js";
import { withFilledCopies } from "./copies.js";
import { dataMountsOf, disksOf } from "./file/data.js";
import { derive, filteredOf } from "./file/derive.js";
import { firstPortOf, graceMsOf, restartPolicyOf, type Model } from "./file/model.js";
import type { Project } from "./file/project.js";
import { healthCommandOf } from "./health.js";
import { behindInterceptors } from "./interceptors.js";
import { attachFilter, filterImage } from "./links/filter.js";
import { filterCommand } from "./links/filter-program.js";
import { FilteredLinks, type End } from "./links/filtered-links.js";
import { relaysTo } from "./relays.js";
import { unsupportedReasonsOf, rejectFileAccess } from "./unsupported.js";
import { ServiceNode } from "./service-node.js";
import { endedAtBoot, hostOf, serviceLog, startProject, type Started } from "./start.js";
import { ServiceVersions } from "./upgrade.js";

export interface ComposeClusterOptions extends ClusterOptions {
  readonly project: Project;
  /** The command that the service of `x-minos.client` runs. */
  readonly client?: string | undefined;
  /** Whether idle links get probes. Default: true. */
  readonly probes?: boolean;
}

/** A stopping engine signals all its containers within this time. */
const engineStopMs = 1_000;
const megabyte = 1024 * 1024;

export class ComposeCluster extends RealCluster<ServiceNode, FilteredLinks> {
  override readonly versions: ServiceVersions;
  readonly #identity: RunIdentity;
  /** Resolves when the services run, and rejects at the teardown. */
  readonly running: Deferred<{ readonly docker: Docker; readonly started: Started }>;
  readonly #relays: Deferred<RelayTo>;
  readonly #hosts = new Map<string, string>();
  readonly #ends: End[] = [];
  /** Those of the services that are no nodes. */
  readonly #logs = new Map<string, ContainerLog>();
  #docker: Docker | null = null;
  #events: EngineEvents | null = null;
  #engineStops = false;
  /** Ends the boot. Its reason is the failure of a node, if that is the cause. */
  readonly #bootOver = new AbortController();

  constructor(private readonly options: ComposeClusterOptions) {
    const { nodes, client } = options.project.roles;
    const { servers = [] } = options.system;
    const running = deferred<{ readonly docker: Docker; readonly started: Started }>();
    const clientContainer = async () => {
      const { docker, started } = await running.promise;
      return { docker, container: docker.getContainer(made(started.services.get(client ?? ""), "clients").Id) };
    };
    const relays = deferred<RelayTo>();
    super(options, unsupportedReasonsOf(options.project, options.system), {
      addresses: () => new Map([...nodes, ...servers].map((name) => [name, this.clientAddress(name)])),
      logOf: (name) => this.#logOf(name),
      start: client === null ? undefined : startIn(clientContainer),
      relayTo: async (...asked) => (await relays.promise)(...asked),
    });
    this.versions = new ServiceVersions(this, options, (event) => this.emit(event));
    this.running = running;
    this.#relays = relays;
    this.#identity = newIdentity(options.runId);
  }

  /** The restart policies apply until the system serves, because many services end until what they need is up. */
  override async boot(signal: AbortSignal): Promise<BootReport> {
    const interrupt = (): void => this.#bootOver.abort();
    signal.addEventListener("abort", interrupt, { once: true });
    if (signal.aborted) interrupt();
    try {
      const report = await super.boot(this.#bootOver.signal);
      await allOrFirstError([...this.realNodes.values()].map((member) => this.#takeOver(member)));
      const name = this.options.project.roles.client;
      const filter = this.#ends.find((end) => end.name === name)?.filter;
      this.#relays.resolve(relaysTo((await this.running.promise).started, name === null ? null : { name, filter }));
      return report;
    } catch (error) {
      await this.teardown();
      const { reason } = this.#bootOver.signal as { readonly reason: unknown };
      throw reason instanceof ClusterError ? reason : error;
    } finally {
      signal.removeEventListener("abort", interrupt);
    }
  }

  protected async launch(signal: AbortSignal): Promise<BootReport["details"]> {
    const { project, client, system, prepare = [] } = this.options;
    const identity = this.#identity;
    const docker = connectEngine();
    const tell = (line: string): void => this.emit({ type: "output", line });
    const engine = await readEngine(docker, signal, tell);
    const run: RunInEngine = { docker, engine, identity };
    this.#docker = docker;
    const images = new Images(docker, engine, imageLabelsOf(identity), null, signal);
    const lost = (detail: string): void => this.emit({ type: "error", detail, endsRun: true });
    this.#events = new EngineEvents(docker, identity.cluster, (event) => void this.#take(event), lost);
    const hasLoopDisks = prepare.includes("power-cut");
    const emit = (event: ClusterEvent) => this.emit(event);
    const disksOfNode = (node: NodeName) => disksOf(project, node);
    const [image, disks] = await allOrFirstError([
      filterImage(images),
      hasLoopDisks ? createLoopDisks(run, this.nodes, images, emit, disksOfNode) : Promise.resolve([]),
      project.build({ signal, tell }),
      this.#events.open(),
    ]);
    for (const [node, disk] of disks) this.loopDisks.set(node, disk);
    const clientCommand = client === undefined ? null : argsOf(client);
    const unfilled = derive({
      project,
      identity,
      filter: { image, command: filterCommand() },
      clientCommand,
      hasLoopDisks,
      // The watch begins now, because a restart policy may let a node empty this file during the boot.
      assertionsFileOf: (node) => this.watchOf(node).assertions.path,
    });
    const own = await withFilledCopies(unfilled, project, run, { signal, tell });
    const withInterceptors = (model: Model) =>
      behindInterceptors(model, (node) => this.interceptors.of(node), { docker, project, signal, tell });
    const derived = await withInterceptors(own);
    await this.versions.prepare({
      docker,
      project,
      images,
      own,
      withInterceptors,
      member: (node) => this.member(node),
    });
    const directory = resolve(this.options.directory);
    const { bootTimeoutMs } = system.timing;
    const started = await startProject({ ...run, project, derived, directory, bootTimeoutMs, signal, tell });
    for (const name of started.services.keys()) this.#hosts.set(name, hostOf(name, started, project.roles.client));
    this.running.resolve({ docker, started });
    await allOrFirstError([
      this.#connectLinks(docker, started),
      ...[...started.services].map(([name, inspection]) => this.#watch(run, name, inspection)),
    ]);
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

  async #connectLinks(docker: Docker, { filters }: Started): Promise<void> {
    const { project, probes = true } = this.options;
    const ends = await allOrFirstError(
      filteredOf(project).map(async (name) => {
        const { Id, NetworkSettings } = made(filters.get(name), `a filter for ${name}`);
        const networks = Object.entries(NetworkSettings.Networks);
        const hasIpv6 = networks.some(([, { GlobalIPv6Address }]) => GlobalIPv6Address !== "");
        if (hasIpv6 && this.whyUnsupported("cut-drop") === null)
          throw new ClusterError(
            `${name} has an IPv6 address, and the packet filters see only IPv4`,
            "write enable_ipv6: false for its networks",
          );
        const addresses = new Map(networks.map(([network, { IPAddress }]) => [network, IPAddress]));
        const end = { name, addresses, filter: await attachFilter(docker, docker.getContainer(Id), name) };
        this.#ends.push(end);
        return end;
      }),
    );
    this.proxies = await FilteredLinks.connect({ ends, nodes: this.nodes, probes });
  }

  async #watch({ docker, engine }: RunInEngine, name: string, inspection: Docker.ContainerInspectInfo): Promise<void> {
    const node = this.nodes.find((one) => one === name);
    if (node === undefined) return this.#follow(docker, name, inspection.Id);
    // The engine cannot take a limit away. So after a fault, the limit of a service without one is the machine.
    const { Memory: memory = 0, NanoCpus: cpus = 0 } = inspection.HostConfig;
    const member = new ServiceNode({
      docker,
      node,
      inspection,
      limits: { memoryMb: Math.floor((memory || totalmem()) / megabyte), cpus: cpus / 1e9 || engine.cpus },
      graceMs: graceMsOf(this.options.project.model.services[node] ?? {}),
      disk: this.loopDisks.get(node) ?? null,
      data: dataMountsOf(this.options.project, node),
      interceptor: this.interceptors.of(node),
      follower: this.watchOf(node).log,
      emit: (event) => this.emit(event),
      isEngineStopping: () => elapse(this.#engineStops ? 0 : engineStopMs).then(() => this.#engineStops),
    });
    this.realNodes.set(node, member);
    await member.watch();
    await this.#checkBoot(member);
  }

  async #follow(docker: Docker, name: string, id: string): Promise<void> {
    if (this.#logs.has(name)) return;
    const log = new ContainerLog(this.#logOf(name), (why) => this.emit({ type: "notice", detail: `${name}: ${why}` }));
    this.#logs.set(name, log);
    await log.followStarted(docker, docker.getContainer(id), name);
  }

  #logOf(name: string): string {
    const node = this.nodes.find((one) => one === name);
    return node === undefined ? serviceLog(resolve(this.options.directory), name) : this.member(node).log.path;
  }

  /** A service without faults has failed. If the boot does not end soon, that is the likely cause. */
  async #blame(name: string, { containerId, exitCode }: ContainerEvent): Promise<void> {
    if (restartPolicyOf(this.options.project.model.services[name] ?? {}) !== undefined) return;
    await elapse(this.options.system.timing.bootTimeoutMs / 3, null, { ref: false });
    if (this.stage !== "booting") return;
    await this.#follow(made(this.#docker, "an engine"), name, containerId);
    const tail = (await this.#logs.get(name)?.tail()) ?? [];
    if (this.stage === "booting") this.#bootOver.abort(endedAtBoot(name, exitCode ?? 1, this.#logOf(name), tail));
  }

  async #checkBoot(member: ServiceNode): Promise<void> {
    const failure = await member.bootFailure(this.#mayBeJob(member)).catch(() => null);
    if (failure !== null) this.#bootOver.abort(failure);
  }

  async #takeOver(member: ServiceNode): Promise<void> {
    if (await member.takeOver(this.#mayBeJob(member))) return;
    this.exits.addEvidence((node) => (node === member.node ? { hasListened: false } : {}));
    this.emit({ type: "exited", node: member.node, code: 0, signal: null, expected: false, logTail: [] });
  }

  readonly #mayBeJob = ({ node }: ServiceNode): boolean => this.designOf(node).isDeclaredServer === false;

  protected override designOf(node: NodeName): Evidence {
    const { model, roles } = this.options.project;
    const service = model.services[node] ?? {};
    const hasCheck = healthCommandOf(this.member(node).inspection) !== null;
    return {
      mayExit: roles.mayExit.includes(node) || super.designOf(node).mayExit === true,
      restartPolicy: restartPolicyOf(service),
      isDeclaredServer: roles.servers.includes(node) || firstPortOf(service) !== 0 || hasCheck,
    };
  }

  protected override publish(event: ClusterEvent): void {
    super.publish(event);
    if (event.type !== "exited" || event.expected || event.unknown !== undefined || event.code === null) return;
    const { restartPolicy, mayExit } = this.designOf(event.node);
    const line = `if ${event.node} ends by design and relies on its restart policy, list it in x-minos.may_exit`;
    const mayBeDesign = mayExit !== true && event.panic?.isCertain !== true && !this.damaged.has(event.node);
    if (restartPolicy !== undefined && mayBeDesign) this.emit({ type: "output", line });
  }

  clientAddress(name: NodeName): Address {
    return this.#addressOf(name, this.options.system.ports.client);
  }

  adminAddress(name: NodeName): Address {
    return this.#addressOf(name, this.options.system.ports.admin);
  }

  /** A system that only a client describes knows no ports. */
  #addressOf(name: NodeName, port: number): Address {
    const host = made(this.#hosts.get(name), `an address for ${name}`);
    return { host, port: port || firstPortOf(this.options.project.model.services[name] ?? {}) };
  }

  override async status(node: NodeName, signal: AbortSignal): Promise<NodeStatus> {
    await this.member(node).assertReady(signal);
    const { status } = this.clients ?? {};
    if (status === undefined) return super.status(node, signal);
    // A client may know no status before its set-up, which follows when all nodes are ready.
    if (this.stage === "booting") return { node, ready: true, groups: [] };
    return this.toJudge(await unlessAborted(signal, status(node, signal)));
  }

  readonly processes: Processes = { ...this.realProcesses, suspendNow: (node) => this.member(node).suspendNow() };

  readonly packets: Packets = {
    drop: async (links, percent) => this.mesh().packets.drop(links, percent),
    observe: async () => this.mesh().packets.observe(),
  };

  readonly resources: Resources = {
    limitCpu: (node, cores) => this.member(node).limits.limitCpu(cores),
    limitMemory: (node, how) => this.member(node).limitMemory(how),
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
    this.running.reject(new ClusterError("the services do not run"));
    return super.teardown();
  }

  protected async remove(): Promise<readonly string[]> {
    for (const member of this.realNodes.values()) member.expectEnd();
    this.#events?.close();
    for (const { filter } of this.#ends) filter.close();
    const leftBehind =
      this.#docker === null
        ? []
        : await removeCluster(this.#docker, this.#identity.cluster, () => this.closeLoopDisks());
    for (const log of this.#logs.values()) log.close();
    for (const member of this.realNodes.values()) member.close();
    return leftBehind;
  }

  async #take(event: ContainerEvent): Promise<void> {
    const { role, node, action, exitCode } = event;
    if (this.stage === "booting" && action === "die" && role === "service" && exitCode !== 0)
      this.#blame(node ?? "", event).catch(() => undefined);
    // Until all services are ready, the wait for them notices each end.
    if (this.stage === "torn-down" || this.#hosts.size === 0) return;
    const fail = (detail: string): void => this.emit({ type: "error", detail, endsRun: true });
    if (role === "filter" && endsContainer(event)) {
      this.#engineStops = true;
      fail(`the packet filter of ${node} got a stop signal: the engine is probably shutting down`);
    } else if (action === "die" && (role === "filter" || role === "disks"))
      fail(
        `${role === "filter" ? `the packet filter of ${node}` : "the container that holds the disks"} ended with code ${exitCode}`,
      );
    else if (action === "die" && role === "service" && exitCode !== 0) {
      const detail = `${node}, which gets no faults, ended with code ${exitCode}; its log is ${this.#logOf(node ?? "")}`;
      this.emit(
        node === this.options.project.roles.client
          ? { type: "error", detail, endsRun: true }
          : { type: "output", line: detail },
      );
    }
    const member = [...this.realNodes.values()].find((one) => role === "node" && one.node === node);
    if (member === undefined) return;
    if (this.stage !== "booting") await member.take(event);
    else if (action === "die") await this.#checkBoot(member);
  }
}

interface Deferred<T> {
  readonly promise: Promise<T>;
  readonly resolve: (value: T) => void;
  readonly reject: (error: Error) => void;
}

function deferred<T>(): Deferred<T> {
  let settle: Omit<Deferred<T>, "promise"> = { resolve: () => undefined, reject: () => undefined };
  const promise = new Promise<T>((resolve, reject) => (settle = { resolve, reject }));
  // Only clients in a container await it.
  promise.catch(() => undefined);
  return { promise, ...settle };
}
