// The cluster of the backend `docker`: one container for each node, and one for Toxiproxy.
//
// Each node is alone with Toxiproxy in an internal network, so no byte can reach another node without passing a proxy.
// README.md has a picture. The boot creates the networks, then the images and containers, then the proxies, and only
// then starts the nodes. Faults that need special disks or packet rules get a helper container.
import { mkdirSync } from "node:fs";
import { join, resolve } from "node:path";
import type Docker from "dockerode";
import { allOrFirstError } from "../common/index.js";
import {
  capabilitiesOfProxiedNodes,
  type CapabilityName,
  exitOnDamage,
  requireBooted,
  peerPortsOf,
  RealCluster,
  type Address,
  type BootReport,
  type Cluster,
  type DirectedLink,
  type Inspection,
  type Launch,
  type NodeName,
  type Processes,
  type Resources,
  type UpgradeStep,
} from "../cluster/index.js";
import { builtinCounters, kernelCounters, LinkMesh, type ProxyRole } from "../cluster/toxiproxy/index.js";
import { withFilesOfCompanions } from "./companions.js";
import { dataDirectory } from "./host-files.js";
import { connectEngine, messageOf, readEngine } from "./engine.js";
import { endsContainer, EngineEvents, type ContainerEvent } from "./events.js";
import type { RunInEngine } from "./helper-container.js";
import { Images, retryIfImageGone, type ToxiproxyImage } from "./images.js";
import { newIdentity, type RunIdentity } from "./labels.js";
import { addressesOf, linkListen, linkTarget, nodeLayout, type ClusterLayout } from "./layout.js";
import { capabilitiesOfPacketRules, PacketRules, packetsOf } from "./packet-rules.js";
import { createLimitedDisks, type LimitedDisks } from "./limited-disks.js";
import { defaultNodeLimits, describeLimits, type ContainerLimits } from "./limits.js";
import { createLoopDisks } from "./loop-disks.js";
import { containerOptions } from "./container-options.js";
import { unsupportedReasonsOf, usesBuiltinProxy, type DockerClusterOptions } from "./options.js";
import { createNetworks } from "./networks.js";
import { NodeContainer } from "./node-container.js";
import { chooseImage, type NodeImage } from "./node-image.js";
import { ProxyContainer } from "./proxy-container.js";
import { removeCluster } from "./remove.js";
import { probeWrites } from "./slow-disk.js";
import { volumeOf } from "./volumes.js";

/** How often `#isEngineStopping` checks whether Toxiproxy has got a signal. */
const enginePollMs = 25;
/** An engine that shuts down signals all its containers within this time. */
const engineStopMs = 1_000;

/** The containers without which a run cannot continue, by their role, with the names that messages use. */
const helperNames: ReadonlyMap<string | null, string> = new Map([
  ["toxiproxy", "Toxiproxy"],
  ["sampler", "the container that counts Toxiproxy's bytes"],
  ["packets", "the container that drops packets"],
  ["disks", "the container that holds the disks"],
]);

export const createDockerCluster = (options: DockerClusterOptions): Cluster => new DockerCluster(options);

class DockerCluster extends RealCluster<NodeContainer, LinkMesh<NodeName>> {
  readonly capabilities: readonly CapabilityName[] = [
    ...capabilitiesOfProxiedNodes,
    ...capabilitiesOfPacketRules,
    "cpu-quota",
    "memory-limit",
    "disk-full",
    "disk-slow",
  ];
  /**
   * How long the boot waits for a node to say whether it is ready. The first connections to a starting container may
   * hang, so the time is short, and the boot soon asks again.
   */
  protected override readonly readyAnswerMs = 1_000;
  readonly #identity: RunIdentity;
  readonly #limits: ContainerLimits;
  #docker: Docker | null = null;
  #events: EngineEvents | null = null;
  #proxy: ProxyContainer | null = null;
  #disks: LimitedDisks | null = null;
  #packets: PacketRules | null = null;
  /**
   * Minos confirms that a link is cut by trying a connection over it, with a script that needs Node.js. This flag is
   * true if a node's image may lack Node.js. The script then runs in Toxiproxy's network namespace, not in the node.
   */
  #dialsFromProxy = false;
  /** Minos signals Toxiproxy only at the teardown, so an earlier signal means that the engine is shutting down. */
  #hasProxyGotSignal = false;

  constructor(private readonly options: DockerClusterOptions) {
    super(options, unsupportedReasonsOf(options));
    this.#identity = newIdentity(options.runId);
    this.#limits = { ...defaultNodeLimits, ...options.nodeLimits };
  }

  protected async launch(signal: AbortSignal): Promise<BootReport["details"]> {
    const { prepare = [], baseImage = null, toxiproxy = null } = this.options;
    const identity = this.#identity;
    const docker = connectEngine();
    const engine = await readEngine(docker, signal, (line) => this.emit({ type: "output", line }));
    const run: RunInEngine = { docker, engine, identity };
    this.#docker = docker;
    const images = await Images.of(run, signal, baseImage);

    const events = new EngineEvents(
      docker,
      identity.cluster,
      (event) => void this.#handleEvent(event),
      // If the event stream is lost, the crash of a node would go unnoticed, so the run must end.
      (detail) => this.emit({ type: "error", detail, endsRun: true }),
    );
    this.#events = events;

    const findProxyImage = () => (usesBuiltinProxy(this.options) ? images.builtinProxy() : images.toxiproxy(toxiproxy));
    const [layout, foundImage] = await allOrFirstError([
      createNetworks(docker, identity, this.nodes, signal),
      findProxyImage(),
      events.open(),
    ]);
    const proxy = new ProxyContainer({
      ...run,
      toolsImage: () => images.hostBase(),
      layout,
      directory: resolve(this.options.directory),
      onLogError: (detail) => this.emit({ type: "error", detail }),
    });
    this.#proxy = proxy;

    await this.#createDisks(run, images);

    const startProxy = async () => {
      const image = await retryIfImageGone(async (isRetry) => {
        const found = isRetry ? await findProxyImage() : foundImage;
        await proxy.create(found);
        return found;
      });
      await proxy.start(signal);
      return image;
    };
    const [nodeImages, proxyImage] = await allOrFirstError([this.#createNodes(run, images, layout), startProxy()]);
    signal.throwIfAborted();

    this.proxies = await this.#createMesh(layout, proxy, proxyImage);
    if (prepare.some((name) => capabilitiesOfPacketRules.includes(name))) {
      this.#packets = new PacketRules({ ...run, layout, images, proxy: proxy.container() });
      await this.#packets.start();
    }

    await allOrFirstError([...this.realNodes.values()].map((container) => container.start()));

    // These details are shown to the user, and stored with the run.
    const choices = new Set(nodeImages.map(({ choice }) => choice).filter((choice) => choice !== null));
    return {
      engine: `Docker ${engine.version} (API ${engine.apiVersion})`,
      proxy: proxyImage.description,
      proxy_api: proxy.api,
      node_image: [...new Set(nodeImages.map(({ reference }) => reference))].join(", "),
      ...(choices.size === 0 ? {} : { nodes_run_in: [...choices].join("; ") }),
      base_image: baseImage ?? `this machine's Node.js ${process.version}`,
      node_limits: describeLimits(this.#limits, engine),
      addresses: `${layout.front.subnet} and ${this.nodes.length} internal networks after it`,
      link_attempts: this.#dialsFromProxy
        ? "made in Toxiproxy's network namespace, as the nodes' image has no Node.js"
        : "made in the dialling node's network namespace",
    };
  }

  /** Creates special disks for the nodes, if the run's faults need them. */
  async #createDisks(run: RunInEngine, images: Images): Promise<void> {
    const { prepare = [] } = this.options;
    // `prepare` lists the kinds of faults that the run will inject.
    if (prepare.includes("disk-full")) {
      this.#disks = await createLimitedDisks(run, this.nodes, images);
    } else if (prepare.includes("power-cut")) {
      const { disks, machines } = await createLoopDisks(run, this.nodes, images, (event) => this.emit(event));
      for (const [node, disk] of disks) this.loopDisks.set(node, disk);
      for (const [node, machine] of machines) this.machines.set(node, machine);
    }
  }

  /** Builds the nodes' images, and creates their containers without starting them. */
  async #createNodes(run: RunInEngine, images: Images, layout: ClusterLayout): Promise<readonly NodeImage[]> {
    const { stopSignal } = this.options.system;
    const { engine } = run;
    const limits = { ...this.#limits, cpus: Math.min(this.#limits.cpus, engine.cpus) };

    // Nodes with the same program share one image. A retry builds it again, because it has disappeared.
    const built = new Map<string, Promise<NodeImage>>();
    const imageOf = ({ program }: Launch, isRetry: boolean): Promise<NodeImage> => {
      const key = JSON.stringify(program);
      const image = (isRetry ? undefined : built.get(key)) ?? chooseImage(images, program, this.options.prepare ?? []);
      built.set(key, image);
      return image;
    };

    const addresses = addressesOf(layout, this.options.system);
    /** The program, arguments and files with which a node starts. With `step`, they are those of that upgrade. */
    const launchOf = (node: NodeName, step?: UpgradeStep) =>
      withFilesOfCompanions(this.launchOf(node, addresses, dataDirectory, step));
    return allOrFirstError(
      this.nodes.map(async (node) => {
        // Only this node can reach the gateway of its own network.
        for (const service of this.hostedServices) await service.admit(node, nodeLayout(layout, node).gateway);
        const firstImage = await imageOf(launchOf(node), false);
        // The images of upgrades are fetched now, because a build or a pull must not delay an upgrade under load.
        const upgradeImages = await allOrFirstError(
          this.versions.steps.map((step) => imageOf(launchOf(node, step), false)),
        );
        if ([firstImage, ...upgradeImages].some(({ program }) => program.kind === "image")) this.#dialsFromProxy = true;

        // The data directory is on a disk of limited size, on a disk that can lose power, or else in the container.
        const loopDisk = this.loopDisks.get(node) ?? null;
        const volume = this.#disks === null ? loopDisk : "limited";
        const disk = volume === null ? null : volumeOf(run.identity, node);
        // `follower` watches the node's log for crashes. The node reports its own assertions in the file `assertions`.
        const { log: follower, assertions } = this.watchOf(node);
        const plan = { ...run, node, stopSignal, layout, limits, disk, assertionsFile: assertions.path };
        const container = new NodeContainer({
          ...plan,
          // Describes the container that the node needs for its next start.
          async blueprint(isRetry) {
            const described = launchOf(node);
            const { reference, program } = await imageOf(described, isRetry);
            const launch = { ...described, program };
            return { launch, container: containerOptions({ ...plan, launch }, reference) };
          },
          interceptor: this.interceptors.of(node),
          machine: this.machines.get(node),
          follower,
          volume,
          filledPath: volume === "limited" ? dataDirectory : undefined,
          emit: (event) => this.emit(event),
          isEngineStopping: () => this.#isEngineStopping(),
        });
        this.realNodes.set(node, container);
        await container.create();
        return firstImage;
      }),
    );
  }

  /** Creates a proxy in Toxiproxy for each link, and for each node's client port and admin port. */
  #createMesh(layout: ClusterLayout, proxy: ProxyContainer, image: ToxiproxyImage): Promise<LinkMesh<NodeName>> {
    const { ports } = this.options.system;
    const addresses = addressesOf(layout, this.options.system);
    const tools = proxy.tools();

    /** Returns the address at which Toxiproxy listens for one of its proxies. */
    const listen = (role: ProxyRole<NodeName>): Address => {
      if (role.kind === "link") return linkListen(layout, role.from, role.to, role.portIndex);
      const { clientPort, adminPort } = nodeLayout(layout, role.node);
      return { host: layout.front.proxyAddress, port: role.kind === "client" ? clientPort : adminPort };
    };

    return LinkMesh.create<NodeName>({
      api: proxy.api,
      nodes: layout.nodes.map(({ name, nodeAddress: host }) => {
        const addressAt = (port: number): Address => ({ ...addresses.listen(name, port), host });
        return {
          name,
          peerPorts: peerPortsOf(ports).map(addressAt),
          client: addressAt(ports.client),
          admin: addressAt(ports.admin),
        };
      }),
      counters: image.kind === "builtin" ? builtinCounters(proxy.api) : kernelCounters(() => tools.ss()),
      listen,
      redialMs: this.options.system.timing.redialMs,
      attempt: (link, address) => this.#attempt(layout, link, address),
    });
  }

  /**
   * Tries a connection over a link, whose proxy listens at `listen`. The connection starts inside the sending node if
   * possible, so that it takes the same path to Toxiproxy as the node's own connections.
   */
  async #attempt(layout: ClusterLayout, link: DirectedLink, listen: Address): Promise<"accepted" | "refused"> {
    if (!this.#dialsFromProxy) {
      const { host, port } = linkTarget(layout, link.to);
      const answer = await this.member(link.from).dial(host, port);
      if (answer !== null) return answer;
      this.emit({
        type: "notice",
        detail: `${link.from} cannot try a connection now; the attempt was made in Toxiproxy's network namespace`,
      });
    }
    return requireBooted(this.#proxy, "Toxiproxy").tools().dial(listen.host, listen.port);
  }

  clientAddress(node: NodeName): Address {
    return requireBooted(this.#proxy, "Toxiproxy").published(this.mesh().clientAddress(node).port);
  }

  adminAddress(node: NodeName): Address {
    return requireBooted(this.#proxy, "Toxiproxy").published(this.mesh().adminAddress(node).port);
  }

  readonly processes: Processes = { ...this.realProcesses, suspendNow: (node) => this.member(node).suspendNow() };

  override async healEverything(): Promise<void> {
    // Links and nodes are healed even when the rules for packets cannot be taken away.
    try {
      await this.#packets?.healAll();
    } finally {
      await super.healEverything();
    }
  }

  readonly packets = packetsOf(() => requireBooted(this.#packets, "rules for packets"));

  readonly resources: Resources = {
    limitCpu: (node, cores) => this.member(node).limits.limitCpu(cores),
    limitMemory: (node, limit) => this.member(node).limitMemory(limit),
    slowDisk: async (node, bytesPerS) => {
      this.assertCapable("disk-slow");
      await this.member(node).limits.slowDisk(bytesPerS);
    },
    probeWrites: async (node, bytes) =>
      probeWrites(this.member(node).options.docker, this.member(node).container(), bytes),
    fillDisk: async (node, full) => {
      // `damaged` has the nodes whose disks a fault has harmed, each with the kind of harm.
      // A node may exit on a full disk, because it must not acknowledge what it cannot store. Marking the node as
      // damaged keeps such an exit from counting as a crash.
      if (!this.damaged.has(node)) this.markDamaged(node, "full");
      await requireBooted(this.#disks, "disks of a limited size")(full ? "fill" : "empty", node);
      if (full || this.damaged.get(node) !== "full") return;

      // The disk has room again. But the process that has met the full disk may still exit because of it, so its exit
      // stays expected until the node restarts.
      this.damaged.delete(node);
      this.exits.expectExit(node, { ...exitOnDamage("full"), until: this.exits.untilRestart(node) });
    },
    observeDisk: (node) => requireBooted(this.#disks, "disks of a limited size")("measure", node),
  };

  readonly inspection: Inspection = {
    attachLine: (node) => this.member(node).attachLine(),
    copyData: async (node, directory) => {
      mkdirSync(directory, { recursive: true });
      await this.member(node).collect(["."], directory);
    },
  };

  protected async remove(wasRunning: boolean): Promise<readonly string[]> {
    for (const container of this.realNodes.values()) container.expectEnd();
    this.#events?.close();

    let leftBehind: readonly string[] = [];
    if (this.#docker !== null) {
      const closed = this.proxies?.close();
      leftBehind = await removeCluster(this.#docker, this.#identity.cluster, async () => {
        if (wasRunning) await this.#collectFiles();
        await this.closeLoopDisks();
      });
      await closed;
    }

    this.#proxy?.close();
    for (const container of this.realNodes.values()) container.close();
    return leftBehind;
  }

  /** Copies the files that the system names in `filesToCollect` from each node into the run's directory. */
  async #collectFiles(): Promise<void> {
    const { filesToCollect } = this.options.system;
    await Promise.all(
      [...this.realNodes.values()].map(async (container) => {
        const directory = join(this.directoryOf(container.node), "data");
        try {
          await container.collect(filesToCollect, directory);
        } catch (error) {
          this.emit({ type: "error", detail: `files of ${container.node} were not kept: ${messageOf(error)}` });
        }
      }),
    );
  }

  async #handleEvent(event: ContainerEvent): Promise<void> {
    if (this.stage === "torn-down") return;
    if (event.role === "toxiproxy" && endsContainer(event)) {
      this.#hasProxyGotSignal = true;
      const detail = "Toxiproxy got a stop signal: the engine is probably shutting down";
      this.emit({ type: "error", detail, endsRun: true });
    }

    const helper = event.action === "die" ? helperNames.get(event.role) : undefined;
    if (helper !== undefined) {
      const tail = event.role === "toxiproxy" ? ((await this.#proxy?.logTail()) ?? []) : [];
      const detail = [`${helper} ended with code ${event.exitCode}`, ...tail.slice(-5)].join("\n");
      this.emit({ type: "proxy-died", detail });
    }

    for (const container of this.realNodes.values())
      if (container.node === event.node) await container.handleEvent(event);
  }

  /** Whether the engine is shutting down. Waits briefly, because a node may exit before Toxiproxy gets its signal. */
  async #isEngineStopping(): Promise<boolean> {
    const giveUpMs = performance.now() + engineStopMs;
    while (!this.#hasProxyGotSignal && performance.now() < giveUpMs)
      await new Promise((resolve) => setTimeout(resolve, enginePollMs));
    return this.#hasProxyGotSignal;
  }
}
