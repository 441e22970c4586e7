// The base class of clusters whose nodes are real programs: local processes (cluster/local/) or containers (docker/).
//
// A subclass starts and removes the nodes and the proxies between them, and presents them as `RealNode` and
// `LinkProxies`. This class builds the rest of `Cluster` from those two: the boot and the teardown, and the parts
// through which faults act on processes, links, disks, power and clocks. Every event passes `ExpectedExits` before the
// listeners get it, so that an exit that a fault has caused is not taken for a crash.
import { mkdirSync } from "node:fs";
import { join, resolve } from "node:path";
import { installedExtensions, messageOf, allOrFirstError, withLimit, UsageError } from "../../common/index.js";
import { thresholdsIn, type Thresholds } from "../thresholds.js";
import { clockRateOf } from "../../history/index.js";
import { askStatus, Readiness } from "../clients/ask-status.js";
import { assertCapable, neededForShape, type CapabilityName, type UnsupportedReasons } from "../capabilities.js";
import type { Clients, ClientSite } from "../clients.js";
import { BootInterrupted, ClusterError, EndedAtBoot, requireBooted, SystemFailed } from "../cluster.js";
import type { BootReport, Cluster, ClusterEvent, ClusterOptions, TeardownReport } from "../cluster.js";
import type { Evidence } from "../crashes.js";
import { exitOnDamage, isRewritten, withoutLog, type DiskState } from "../damage.js";
import { ExpectedExits } from "../expected-exits.js";
import type { Machine } from "./boot/machine.js";
import { ExitFeed, leaseExitFeed } from "./exits/exit-feed.js";
import { blameInterceptor } from "./interceptor/program.js";
import { RealInterceptors } from "./interceptor/real-interceptors.js";
import type { LinkProxies, Recreated, RealNode } from "./real-node.js";
import { programsOf } from "./node-programs.js";
import { NodeWatch } from "./node-watch.js";
import { oneAtATime } from "./os/index.js";
import type { DiskUser, LoopDisk } from "./loop-disk.js";
import type { Address, NodeName } from "../names.js";
import { adminActionsOf, type AdminActions } from "../admin-actions.js";
import type { Clocks, CutResult, Disks, Links, Power, PowerCut, Processes } from "../parts.js";
import { assertValidOptions } from "./unsupported.js";
import { SystemMembers } from "../clients/system-members.js";
import { completeLaunch } from "../complete-system.js";
import type { Launch, NodeContext } from "../launch.js";
import { speedOf } from "../speed.js";
import type { NodeStatus } from "../status.js";
import { nodeContext, type Addresses } from "./topology.js";
import { RealVersions } from "./real-versions.js";
import type { HostedService } from "../hosted-service.js";
import type { ClusterExtension } from "../extension.js";

/** The time limit of a request for a node's status. */
const statusLimitMs = 10_000;
/** During the boot, the pause between two such requests to a node that is not ready yet. */
const readyPollMs = 50;

export interface RealClusterOptions extends ClusterOptions {
  /** Why the power cannot be cut, or null if it can. Default: detected on this machine. */
  readonly noPowerCuts?: string | null;
  /** The services that Minos plays for the nodes. Default: those that the extensions bring for this system. */
  readonly hostedServices?: readonly HostedService[] | undefined;
}

export abstract class RealCluster<Node extends RealNode, Proxies extends LinkProxies> implements Cluster {
  readonly nodes: readonly NodeName[];
  readonly clients: Clients | undefined;
  /** The system's own administrative commands, such as a transfer of leadership. */
  readonly adminActions: AdminActions;
  readonly thresholds: Thresholds;
  /** Adds nodes to the system's membership, and removes them. */
  readonly members: SystemMembers;
  /** Carries out rolling upgrades. */
  readonly versions: RealVersions;
  /** Decides for each exit of a node whether a fault explains it, or whether it is a crash. */
  readonly exits = new ExpectedExits();
  /** The services that Minos plays for the nodes. A subclass admits its nodes before it starts them. */
  readonly hostedServices: readonly HostedService[];
  /** The disks that can lose power. Empty unless the run has power cuts. */
  protected readonly loopDisks = new Map<NodeName, LoopDisk>();
  /** What a power cut resets besides the disks. Empty unless the run has power cuts. */
  protected readonly machines = new Map<NodeName, Machine>();
  /** The helper processes that hold nodes at crash points and change their clocks (interceptor/contract.ts). */
  readonly interceptors = new RealInterceptors(this.exits, (event) => this.emit(event), this.loopDisks);
  readonly threads = this.interceptors.threads;
  /** Pauses single programs of a node that consists of several. */
  readonly nodePrograms = programsOf((node) => this.member(node).pids("search"), this.interceptors);
  protected readonly realNodes = new Map<NodeName, Node>();
  protected proxies: Proxies | null = null;
  /** Nodes with damaged disks. `markDamaged` adds them. */
  protected readonly damaged = new Map<NodeName, DiskState>();
  /** The time-out of each status request during boot. */
  protected readonly readyAnswerMs: number = statusLimitMs;
  protected stage: "new" | "booting" | "running" | "torn-down" = "new";
  readonly #listeners: ((event: ClusterEvent) => void)[] = [];
  /** The configuration files that Minos writes for each node before it starts. */
  readonly #configurations = new Map<NodeName, Launch["files"]>();
  /** What the system's `launch` was last told about each node, such as its addresses. */
  readonly #contexts = new Map<NodeName, NodeContext>();
  readonly #watches = new Map<NodeName, NodeWatch>();
  #exitFeed: ReturnType<typeof leaseExitFeed> | null = null;
  readonly #turns = new Map<NodeName, ReturnType<typeof oneAtATime>>();

  /**
   * `unsupported` says for each capability that this cluster lacks why it does. `site` overrides the defaults of what
   * the system's clients are told about the cluster.
   */
  constructor(
    private readonly clusterOptions: RealClusterOptions,
    private readonly unsupported: UnsupportedReasons,
    site: Partial<ClientSite> = {},
  ) {
    const { system, nodes } = clusterOptions;
    const addresses = () => new Map(nodes.map((node) => [node, this.clientAddress(node)]));
    const emit = (event: ClusterEvent): void => this.emit(event);

    this.nodes = nodes;
    this.thresholds = thresholdsIn(clusterOptions.plan?.thresholds);
    this.hostedServices =
      clusterOptions.hostedServices ??
      installedExtensions<ClusterExtension>().flatMap(({ hostedServices }) => hostedServices?.(system) ?? []);

    // To judge an exit, `exits` needs two kinds of evidence: what was seen of the node while it ran, and whether the
    // node may exit by design. The second is left out for a node with a damaged disk, to which the rule of
    // `markDamaged` applies instead.
    this.exits.addEvidence((node) => (this.realNodes.has(node) ? this.watchOf(node).evidence() : {}));
    this.exits.addEvidence((node) =>
      this.realNodes.has(node) && !this.damaged.has(node) ? this.exitsByDesignOf(node) : {},
    );

    this.adminActions = adminActionsOf(this, clusterOptions);
    this.members = new SystemMembers(system, this, this.#contexts);
    this.versions = new RealVersions(this, clusterOptions, emit);
    this.clients = system.clientsAt?.({
      ...clusterOptions,
      addresses,
      emit,
      logOf: (node) => this.member(node).log.path,
      ...site,
    });
  }

  /** A backend with containers sets this in `launch`. */
  protected images: BootReport["images"];

  /** Starts proxies and nodes, and sets `proxies` and `realNodes`. Returns the details of the boot. */
  protected abstract launch(signal: AbortSignal): Promise<BootReport["details"]>;
  /** Removes the nodes, the proxies and all else that `launch` made. Returns what could not be removed. */
  protected abstract remove(wasRunning: boolean): Promise<readonly string[]>;
  /**
   * A backend whose nodes' sockets may outlive them removes those in a power cut. `noteSockets` is called just before
   * the kill, and `removeSockets` right after the exit.
   */
  protected noteSockets?(node: NodeName): Promise<void>;
  protected removeSockets?(node: NodeName): Promise<void>;
  abstract clientAddress(node: NodeName): Address;
  abstract adminAddress(node: NodeName): Address;

  onEvent(listener: (event: ClusterEvent) => void): void {
    this.#listeners.push(listener);
  }

  async boot(signal: AbortSignal): Promise<BootReport> {
    if (this.stage !== "new")
      throw new ClusterError("this cluster has already been booted, and cannot be booted a second time");
    const beganMs = performance.now();
    this.stage = "booting";

    try {
      assertValidOptions(this.clusterOptions);
      await this.versions.open();
      for (const node of this.nodes) mkdirSync(this.directoryOf(node), { recursive: true });
      this.#exitFeed = leaseExitFeed();
      await this.#exitFeed.value.opened;
      await this.#openInterceptors();
      this.clients?.warmUp(this.clusterOptions.plan?.concurrency ?? 1);

      const details = await this.launch(signal);
      await this.#waitUntilReady(signal);
      await this.#setUpSystem(signal);

      await this.versions.booted();
      this.interceptors.endBoot();
      // Make the state after the boot durable, so that a power cut hits an established cluster. Otherwise a node could
      // lose all its files, and would then only wait for the other nodes, which tests nothing.
      await allOrFirstError([...this.loopDisks.values()].map((disk) => disk.flush()));
      this.stage = "running";
      return { bootMs: performance.now() - beganMs, details, images: this.images };
    } catch (error) {
      const refusal = this.interceptors.refusalOfClocks(error instanceof SystemFailed);
      await this.teardown();
      if (signal.aborted) throw new BootInterrupted();
      if (refusal !== null) throw refusal;
      if (error instanceof ClusterError) throw blameInterceptor(error);
      if (error instanceof UsageError) throw error;
      throw new ClusterError(messageOf(error));
    }
  }

  async #openInterceptors(): Promise<void> {
    const { system, plan, prepare = [] } = this.clusterOptions;
    const clockRate = clockRateOf(speedOf(system, plan));
    const neededForSpeed = clockRate === 1 ? [] : (["clock", "clock-rate"] as const);
    // A stored plan may come from another machine. Without its faster clock, the checkers would mismeasure each lease.
    this.assertCapable(...neededForSpeed);

    // `prepare` lists the capabilities that the run's faults will need. Only the supported ones are set up.
    const prepared = [...prepare.filter((name) => this.whyUnsupported(name) === null), ...neededForSpeed];
    await this.interceptors.open(this.nodes, (node) => this.directoryOf(node), prepared, clockRate);
  }

  /** Runs the one-time setup of the system and of its clients, such as creating a table. */
  async #setUpSystem(signal: AbortSignal): Promise<void> {
    const addresses = new Map(this.nodes.map((node) => [node, this.clientAddress(node)]));
    const [firstContext] = this.#contexts.values();

    try {
      if (firstContext !== undefined)
        await this.clusterOptions.system.setUp?.(addresses, signal, firstContext, this.clusterOptions.functions);
      await this.clients?.setUp(signal);
    } catch (error) {
      if (error instanceof ClusterError) throw error;
      throw new SystemFailed(`the set-up of the system failed: ${messageOf(error)}`);
    }
  }

  async readLogs(): Promise<void> {
    await Promise.all([...this.#watches.values()].map((watch) => watch.reportCrashes()));
    for (const { assertions } of this.#watches.values()) assertions.read(true);
  }

  async teardown(): Promise<TeardownReport> {
    const beganMs = performance.now();
    const wasRunning = this.stage === "running";
    this.stage = "torn-down";

    await Promise.all([...this.#watches.values()].map((watch) => watch.close()));
    await this.#exitFeed?.release();
    if (wasRunning) await this.versions.close();
    await this.clients?.close();
    const leftBehind = await this.interceptors.closeAfter(() => this.remove(wasRunning));
    for (const service of this.hostedServices) service.close();
    for (const watch of this.#watches.values()) await watch.closeFiles();
    return { teardownMs: performance.now() - beganMs, leftBehind };
  }

  async status(node: NodeName, signal: AbortSignal): Promise<NodeStatus> {
    const { system, nodes } = this.clusterOptions;
    const admin = this.adminAddress(node);
    const status = await withLimit(signal, statusLimitMs, (limited) =>
      askStatus({ system, node, nodes, thresholds: this.thresholds, admin, signal: limited }),
    );
    if (status.ready) this.watchOf(node).noteReady();
    return this.withoutUntrustedLog(status);
  }

  /**
   * If Minos has corrupted the node's files, this removes what the status says about the replicated log. The node may
   * then report anything about its log, and no checker must blame it for that.
   */
  protected withoutUntrustedLog(status: NodeStatus): NodeStatus {
    return this.damaged.get(status.node) === "corrupt" ? withoutLog(status) : status;
  }

  whyUnsupported(name: CapabilityName): string | null {
    return this.unsupported[name] ?? null;
  }

  abstract readonly capabilities: readonly CapabilityName[];
  abstract readonly processes: Processes;
  /** The operations on processes that all real clusters share. A subclass builds its `processes` from them. */
  protected readonly realProcesses: Processes = {
    start: (node) => this.startInTurn(node, () => this.member(node).start()),
    kill: (node) => this.#kill(node),
    terminate: async (node) => this.member(node).end(this.clusterOptions.system.stopSignal),
    pause: async (node) => this.interceptors.pausing(node, () => this.member(node).pause()),
    resume: async (node) => {
      this.interceptors.of(node)?.beforeResume(await this.member(node).pids("known"));
      await this.member(node).resume();
    },
    observe: async (node) => this.member(node).observe(),
    pids: async (node, lookup = "known") => this.member(node).pids(lookup),
  };

  readonly links: Links = {
    cut: async (links, mode) => {
      this.assertCapable(`cut-${mode}`);
      await this.mesh().cut(links, mode);
    },
    shape: async (links, shape) => {
      this.assertCapable(...neededForShape(shape));
      await this.mesh().shape(links, shape);
    },
    heal: async (links) => this.#reportRecreated(await this.mesh().heal(links)),
    holdNext: async (links, collectMs) => {
      this.assertCapable("late-messages");
      await this.mesh().holdNext?.(links, collectMs);
    },
    observe: async () => this.mesh().observeLinks(),
    attempt: async (link) => this.mesh().attempt(link),
  };

  async healEverything(): Promise<void> {
    this.#assertRunning();
    for (const service of this.hostedServices) service.heal();
    // Restore the nodes even if the proxies are gone, and throw the first error afterwards.
    const restored = [...this.realNodes.values()].map(async (member) => {
      await this.interceptors.of(member.node)?.restore();
      this.#watches.get(member.node)?.cancelRestart();
      // A node that has done a one-time task and exited, such as a migration in a compose file, is not started again.
      if (!this.exits.isFinishedJob(member.node)) await this.#inTurn(member.node, () => member.restore());
    });
    const [healed] = await allOrFirstError([this.mesh().healEverything(), ...restored]);
    this.#reportRecreated(healed);
  }

  readonly disks: Disks = {
    wipe: async (node, isReplaced = false) => {
      await this.#withStoppedNode(node, (member) => member.wipe());
      // If the system does not let a wiped node rejoin, the node may exit when it notices the wipe. That does not hold
      // for a node that is being replaced by a new member (`isReplaced`).
      if (!isReplaced && !this.clusterOptions.system.wipedNodeMayRejoin) this.markDamaged(node, "wiped");
    },
    dataFiles: () => this.clusterOptions.system.dataFiles,
    read: async (node, isWanted) => {
      // Files that Minos writes anew before each start are left out, because damage to them would have no effect.
      const files = this.#configurations.get(node) ?? [];
      const isKept = (path: string): boolean => isWanted(path) && !isRewritten(path, files);
      return this.#withStoppedNode(node, (member) => member.readDisk(isKept));
    },
    // Only the simulation has unreadable sectors, so this always throws the reason.
    breakSector: async () => this.assertCapable("latent-error"),
    overwrite: async (node, damage) => {
      this.assertCapable("damage-file");
      await this.#withStoppedNode(node, (member) => {
        // Mark the node first, because a failed write may leave damage too.
        this.markDamaged(node, "corrupt");
        return member.writeDamage(damage);
      });
    },
  };

  readonly power: Power = {
    cut: (node, cut) => this.#inTurn(node, () => this.#cutPower(node, { hangMs: 0, flush: false, ...cut })),
    cuts: async (node) => this.loopDisks.get(node)?.cuts() ?? [],
    traceWrites: async (node) => this.loopDisks.get(node)?.traceWrites() ?? [],
    notReset: async () => (await Promise.all([...this.machines.values()].map((machine) => machine.notReset()))).flat(),
  };

  get clocks(): Clocks {
    return {
      // How much error of its clocks the system claims to tolerate.
      tolerance: this.clusterOptions.system.clockTolerance,
      set: async (node, trouble) => {
        this.assertCapable(trouble?.how === "rate" ? "clock-rate" : "clock");
        await this.interceptors.clockOf(node).set(trouble);
      },
      observe: async (node) => this.interceptors.clockOf(node).observe(),
    };
  }

  /**
   * The command and the files with which to start a node. A subclass calls this before each start, because upgrades and
   * changes of membership alter the answer. `step` is the version to which the node has been upgraded, if any.
   */
  protected launchOf(node: NodeName, addresses: Addresses, dataDirectory: string, step = this.versions.stepOf(node)) {
    const { system, nodes, replication, runId: clusterId, plan } = this.clusterOptions;
    const joined =
      this.clusterOptions.prepare?.includes("change-members") === true ? this.members.joinedOf(node) : undefined;
    const settings = { node, nodes, dataDirectory, replication, clusterId, joined };
    const context = nodeContext(system, addresses, settings, plan);
    this.#contexts.set(node, context);
    const launch = completeLaunch((step ?? system).launch(context));
    this.#configurations.set(node, launch.files);
    const ofServices = this.hostedServices.flatMap((service) => Object.entries(service.environmentOf(node)));
    return { ...launch, environment: { ...launch.environment, ...Object.fromEntries(ofServices) } };
  }

  /** The directory for the node's log and other files. */
  protected directoryOf(node: NodeName): string {
    return join(resolve(this.clusterOptions.directory), "nodes", node);
  }

  /**
   * The object that follows a node's log, disks and processes (node-watch.ts). The first call creates and starts it.
   */
  protected watchOf(node: NodeName): NodeWatch {
    const directory = this.directoryOf(node);
    const { crashPatterns, assertionPatterns } = this.clusterOptions.system;
    const emit = (event: ClusterEvent): void => this.emit(event);
    const member = () => this.member(node);
    const restart = () => this.#inTurn(node, () => member().start());
    const exitFeed = this.#exitFeed?.value.feed ?? new ExitFeed();
    const { faultTimes } = this.exits;
    const bytesOfNodes = () => [...this.#watches.values()].reduce((sum, other) => sum + other.residentBytes(), 0);
    const options = { node, directory, crashPatterns, assertionPatterns, exitFeed, faultTimes, emit, member };

    const watch = this.#watches.get(node) ?? new NodeWatch({ ...options, restart, bytesOfNodes });
    this.#watches.set(node, watch);
    return watch;
  }

  /** Whether the system declares that this node may exit by design. */
  protected exitsByDesignOf(node: NodeName): Evidence {
    const { mayExit = false } = this.clusterOptions.system;
    return { mayExit: typeof mayExit === "boolean" ? mayExit : mayExit.includes(node) };
  }

  protected async closeLoopDisks(): Promise<void> {
    await Promise.all([...this.loopDisks.values()].map((disk) => disk.close()));
  }

  /** Records that Minos has damaged the node's disk. The node may then refuse to run, which is no crash. */
  protected markDamaged(node: NodeName, state: DiskState): void {
    this.damaged.set(node, state);
    this.exits.expectExit(node, { ...exitOnDamage(state), until: () => !this.damaged.has(node) });
  }

  /** Judges an event, for example whether an exit was expected, and publishes the result. */
  protected emit(event: ClusterEvent): void {
    if (event.type === "exited" || event.type === "panic") this.interceptors.of(event.node)?.inspect(event);
    for (const judged of this.exits.judge(event)) this.publish(judged);
  }

  /** Passes an event that has been judged to the node's watch and to the listeners. */
  protected publish(event: ClusterEvent): void {
    if ("node" in event && this.stage !== "torn-down") this.#watches.get(event.node)?.see(event);
    for (const listener of this.#listeners) listener(event);
  }

  protected assertCapable(...names: readonly CapabilityName[]): void {
    assertCapable(this, this.clusterOptions.system, ...names);
  }

  /** The process or container of a node. Throws ClusterError if there is none. */
  protected member(node: NodeName): Node {
    const found = this.realNodes.get(node);
    if (found !== undefined) return found;
    throw new ClusterError(
      this.nodes.includes(node) ? "the cluster has not been booted" : `the cluster has no node ${node}`,
    );
  }

  /**
   * Lets the starts of a node and the faults of its disk take turns. One fault may restart a node while another cuts its power or
   * wipes it. The new process would then get errors from its disk, and its crash would count against the system.
   */
  #inTurn<Result>(node: NodeName, task: () => Promise<Result>): Promise<Result> {
    const queue = this.#turns.get(node) ?? oneAtATime();
    this.#turns.set(node, queue);
    return queue(task);
  }

  /** Lets `start` start a node for a fault, once no other fault is at work on its disk. */
  protected startInTurn(node: NodeName, start: () => Promise<void>): Promise<void> {
    return this.#inTurn(node, async () => {
      this.#assertRunning();
      this.#watches.get(node)?.cancelRestart();
      await start();
    });
  }

  async #cutPower(node: NodeName, cut: PowerCut): Promise<CutResult> {
    this.assertCapable("power-cut");
    const member = this.member(node);
    const user: DiskUser = {
      end: async () => {
        await this.noteSockets?.(node);
        await this.#kill(node);
      },
      observe: () => member.observe(),
      afterExit: async () => this.removeSockets?.(node),
    };
    const result = await requireBooted(this.loopDisks.get(node), "disks that can lose power").cutPower(user, cut);

    this.machines.get(node)?.reboot();
    this.interceptors.of(node)?.reboot();
    return result;
  }

  /**
   * Kills a node. If its interceptor has made a call fail, the node may exit by itself at any moment, and the kill may
   * find it gone. So for a node with an interceptor, a failed kill is no error if the node has exited.
   */
  async #kill(node: NodeName): Promise<void> {
    try {
      await this.member(node).end("SIGKILL");
    } catch (error) {
      if (this.interceptors.of(node) === undefined) throw error;
      const { state } = await this.member(node).observe();
      if (state !== "exited") throw error;
    }
  }

  /** Lets `use` work on the files of a node. Throws if the node runs, because only the node may touch them then. */
  #withStoppedNode<Result>(node: NodeName, use: (member: Node) => Promise<Result>): Promise<Result> {
    return this.#inTurn(node, async () => {
      const member = this.member(node);
      const { state } = await member.observe();
      if (state === "running" || state === "paused")
        throw new ClusterError(`${node} must be stopped before Minos can use its files`);

      this.loopDisks.get(node)?.touch();
      return use(member);
    });
  }

  async #waitUntilReady(signal: AbortSignal): Promise<void> {
    const stop = new AbortController();
    try {
      await withLimit(signal, this.clusterOptions.system.timing.bootTimeoutMs, (limited) => {
        limited.addEventListener("abort", () => stop.abort(), { once: true });
        return Promise.all([...this.realNodes.values()].map((member) => this.#waitForNode(member, stop.signal)));
      });
    } finally {
      // One node's failure ends the wait for the others.
      stop.abort();
    }
  }

  /** Asks a node for its status until it is ready. Throws if it exits, or if `signal` ends the wait first. */
  async #waitForNode(member: Node, signal: AbortSignal): Promise<void> {
    const { node } = member;
    const hint = `the node's log is ${member.log.path}`;
    const readiness = new Readiness();

    for (;;) {
      const answer = withLimit(signal, this.readyAnswerMs, (limited) => this.status(node, limited));
      if (await readiness.isReady(answer, signal)) return;

      const { state } = await member.observe();
      if (state === "exited") {
        const ending = await member.ending();
        throw new EndedAtBoot(`${node} ended while it booted (${ending})`, hint, await member.log.tail());
      }
      if (signal.aborted)
        throw readiness.error(node, this.clusterOptions.system.timing.bootTimeoutMs, hint, await member.log.tail());
      await new Promise((resolve) => setTimeout(resolve, readyPollMs));
    }
  }

  #reportRecreated({ recreated }: Recreated): void {
    for (const { proxy, reason } of recreated)
      this.emit({ type: "notice", detail: `the proxy ${proxy} had to be recreated: ${reason}` });
  }

  #assertRunning(): void {
    if (this.stage !== "running") throw new ClusterError("the cluster is not running");
  }

  /** The proxies between the nodes. Throws before the boot. */
  protected mesh(): Proxies {
    return requireBooted(this.proxies, "proxies");
  }
}
