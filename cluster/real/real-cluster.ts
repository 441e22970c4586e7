// The base class of clusters whose nodes are real programs: local processes (cluster/local/) or containers (docker/).
//
// A subclass starts and removes the nodes and the proxies between them, and presents them as `RealNode` and
// `LinkProxies`. This class builds the rest of `Cluster` from those two: the boot and the teardown, and the parts
// through which faults act on processes, links, disks, power and clocks. Every event passes `ExpectedExits` before the
// listeners get it, so that an exit that a fault has caused is not taken for a crash.
import { mkdirSync } from "node:fs";
import { join, resolve } from "node:path";
import { messageOf, allOrFirstError, withLimit, UsageError } from "../../common/index.js";
import { askStatus, Readiness } from "../clients/ask-status.js";
import { assertCapable, neededForShape, type CapabilityName, type UnsupportedReasons } from "../capabilities.js";
import type { Clients, ClientSite } from "../clients.js";
import { BootInterrupted, ClusterError, requireBooted, SystemFailed } from "../cluster.js";
import type { BootReport, Cluster, ClusterEvent, ClusterOptions, TeardownReport } from "../cluster.js";
import type { Evidence } from "../crashes.js";
import { exitOnDamage, isRewritten, withoutLog, type DiskState } from "../damage.js";
import { ExpectedExits } from "../expected-exits.js";
import { blameInterceptor } from "./interceptor/program.js";
import { RealInterceptors } from "./interceptor/real-interceptors.js";
import type { LinkProxies, Recreated, RealNode } from "./real-node.js";
import { programsOf } from "./node-programs.js";
import { NodeWatch } from "./node-watch.js";
import type { LoopDisk } from "./loop-disk.js";
import type { Address, NodeName } from "../names.js";
import { adminActionsOf, type AdminActions } from "../admin-actions.js";
import type { Clocks, Disks, Links, Power, Processes } from "../parts.js";
import { assertValidOptions } from "./unsupported.js";
import { SystemMembers } from "../clients/system-members.js";
import { completeLaunch } from "../complete-system.js";
import type { Launch, NodeContext } from "../launch.js";
import type { NodeStatus } from "../status.js";
import { nodeContext, type Addresses } from "./topology.js";
import { RealVersions } from "./real-versions.js";

/** The time limit of every method except `boot`. */
const callLimitMs = 10_000;
const readyPollMs = 20;

export interface RealClusterOptions extends ClusterOptions {
  /** Why the power cannot be cut, or null if it can. Default: detected on this machine. */
  readonly noPowerCuts?: string | null;
}

export abstract class RealCluster<Node extends RealNode, Proxies extends LinkProxies> implements Cluster {
  readonly nodes: readonly NodeName[];
  readonly clients: Clients | undefined;
  readonly adminActions: AdminActions;
  readonly members: SystemMembers;
  readonly versions: RealVersions;
  readonly exits = new ExpectedExits();
  /** The disks that can lose power. Empty unless the run has power cuts. */
  protected readonly loopDisks = new Map<NodeName, LoopDisk>();
  readonly interceptors = new RealInterceptors(this.exits, (event) => this.emit(event), this.loopDisks);
  readonly nodePrograms = programsOf((node) => this.member(node).pids("search"), this.interceptors);
  protected readonly realNodes = new Map<NodeName, Node>();
  protected proxies: Proxies | null = null;
  /** Nodes with damaged disks. `markDamaged` adds them. */
  protected readonly damaged = new Map<NodeName, DiskState>();
  /** The time-out of each status request during boot. */
  protected readonly readyAnswerMs: number = callLimitMs;
  protected stage: "new" | "booting" | "running" | "torn-down" = "new";
  readonly #listeners: ((event: ClusterEvent) => void)[] = [];
  /** The files that Minos writes for each node before it starts, and the context of its last launch. */
  readonly #configurations = new Map<NodeName, Launch["files"]>();
  readonly #contexts = new Map<NodeName, NodeContext>();
  readonly #watches = new Map<NodeName, NodeWatch>();

  constructor(
    private readonly shared: RealClusterOptions,
    private readonly unsupported: UnsupportedReasons,
    site: Partial<ClientSite> = {},
  ) {
    const { system, nodes } = shared;
    const addresses = () => new Map(nodes.map((node) => [node, this.clientAddress(node)]));
    const emit = (event: ClusterEvent): void => this.emit(event);

    this.nodes = nodes;
    this.exits.addEvidence((node) => (this.realNodes.has(node) ? this.watchOf(node).evidence() : {}));
    this.exits.addEvidence((node) => (this.realNodes.has(node) && !this.damaged.has(node) ? this.designOf(node) : {}));
    this.adminActions = adminActionsOf(this, shared);
    this.members = new SystemMembers(system, this, this.#contexts);
    this.versions = new RealVersions(this, shared, emit);
    this.clients = system.clientsAt?.({
      ...shared,
      addresses,
      emit,
      logOf: (node) => this.member(node).log.path,
      ...site,
    });
  }

  /** Starts proxies and nodes, and sets `proxies` and `realNodes`. Returns the details of the boot. */
  protected abstract launch(signal: AbortSignal): Promise<BootReport["details"]>;
  /** Removes the nodes, the proxies and all else that `launch` made. Returns what could not be removed. */
  protected abstract remove(wasRunning: boolean): Promise<readonly string[]>;
  abstract clientAddress(node: NodeName): Address;
  abstract adminAddress(node: NodeName): Address;

  onEvent(listener: (event: ClusterEvent) => void): void {
    this.#listeners.push(listener);
  }

  async boot(signal: AbortSignal): Promise<BootReport> {
    if (this.stage !== "new") throw new ClusterError("a cluster is booted once");
    const beganMs = performance.now();
    this.stage = "booting";

    try {
      assertValidOptions(this.shared);
      await this.versions.open();
      for (const node of this.nodes) mkdirSync(this.directoryOf(node), { recursive: true });
      const prepared = this.shared.prepare?.filter((name) => this.whyUnsupported(name) === null) ?? [];
      await this.interceptors.open(this.nodes, (node) => this.directoryOf(node), prepared);
      this.clients?.warmUp(this.shared.plan?.concurrency ?? 1);

      const details = await this.launch(signal);
      await this.#waitUntilReady(signal);
      await this.#setUpSystem(signal);

      await this.versions.booted();
      this.interceptors.endBoot();
      // Make the state after the boot durable, so that a power cut hits an established cluster. A node that has lost
      // all its state would only wait for the others.
      await allOrFirstError([...this.loopDisks.values()].map((disk) => disk.flush()));
      this.stage = "running";
      return { bootMs: performance.now() - beganMs, details };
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

  async #setUpSystem(signal: AbortSignal): Promise<void> {
    const addresses = new Map(this.nodes.map((node) => [node, this.clientAddress(node)]));
    const [firstContext] = this.#contexts.values();

    try {
      if (firstContext !== undefined)
        await this.shared.system.setUp?.(addresses, signal, firstContext, this.shared.functions);
      await this.clients?.setUp(signal);
    } catch (error) {
      if (error instanceof ClusterError) throw error;
      throw new SystemFailed(`the set-up of the system failed: ${messageOf(error)}`);
    }
  }

  async readLogs(): Promise<void> {
    await Promise.all([...this.#watches.values()].map(({ log }) => log.catchUp().then(() => log.reportPanic())));
    for (const { assertions } of this.#watches.values()) assertions.read(true);
  }

  async teardown(): Promise<TeardownReport> {
    const beganMs = performance.now();
    const wasRunning = this.stage === "running";
    this.stage = "torn-down";

    await Promise.all([...this.#watches.values()].map((watch) => watch.close()));
    if (wasRunning) await this.versions.close();
    await this.clients?.close();
    const leftBehind = await this.interceptors.closeAfter(() => this.remove(wasRunning));
    for (const { log, assertions } of this.#watches.values()) await log.stop().finally(assertions.close);
    return { teardownMs: performance.now() - beganMs, leftBehind };
  }

  async status(node: NodeName, signal: AbortSignal): Promise<NodeStatus> {
    const { system, nodes } = this.shared;
    const admin = this.adminAddress(node);
    const status = await withLimit(signal, callLimitMs, (limited) =>
      askStatus({ system, node, nodes, admin, signal: limited }),
    );
    return this.toJudge(status);
  }

  /** Removes what the status says about the replicated log if Minos has corrupted the node's files. */
  protected toJudge(status: NodeStatus): NodeStatus {
    return this.damaged.get(status.node) === "corrupt" ? withoutLog(status) : status;
  }

  whyUnsupported(name: CapabilityName): string | null {
    return this.unsupported[name] ?? null;
  }

  abstract readonly processes: Processes;
  /** The operations on processes that all real clusters share. A subclass builds its `processes` from them. */
  protected readonly realProcesses: Processes = {
    start: async (node) => {
      this.#assertRunning();
      await this.#watches.get(node)?.cancelRestart();
      await this.member(node).start();
    },
    kill: (node) => this.#kill(node),
    terminate: async (node) => this.member(node).end(this.shared.system.stopSignal),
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
    observe: async () => this.mesh().observeLinks(),
    attempt: async (link) => this.mesh().attempt(link),
  };

  async healEverything(): Promise<void> {
    this.#assertRunning();
    // Restore the nodes even if the proxies are gone, and throw the first error afterwards.
    const restored = [...this.realNodes.values()].map(async (member) => {
      await this.interceptors.of(member.node)?.restore();
      await this.#watches.get(member.node)?.cancelRestart();
      if (!this.exits.isFinishedJob(member.node)) await member.restore();
    });
    const [healed] = await allOrFirstError([this.mesh().healEverything(), ...restored]);
    this.#reportRecreated(healed);
  }

  readonly disks: Disks = {
    wipe: async (node, isReplaced = false) => {
      await (await this.#stoppedNode(node)).wipe();
      // A node that may not rejoin is allowed to exit when it notices the wipe.
      if (!isReplaced && !this.shared.system.wipedNodeMayRejoin) this.markDamaged(node, "wiped");
    },
    dataFiles: () => this.shared.system.dataFiles,
    read: async (node, isWanted) => {
      const files = this.#configurations.get(node) ?? [];
      return (await this.#stoppedNode(node)).readDisk((path) => isWanted(path) && !isRewritten(path, files));
    },
    breakSector: async () => this.assertCapable("latent-error"),
    overwrite: async (node, damage) => {
      this.assertCapable("damage-file");
      const member = await this.#stoppedNode(node);
      // Mark the node first, because a failed write may leave damage too.
      this.markDamaged(node, "corrupt");
      await member.writeDamage(damage);
    },
  };

  readonly power: Power = {
    cut: async (node, cut) => {
      this.assertCapable("power-cut");
      const user = { end: () => this.#kill(node), observe: () => this.member(node).observe() };
      return requireBooted(this.loopDisks.get(node), "disks that can lose power").cutPower(user, cut);
    },
    cuts: async (node) => this.loopDisks.get(node)?.cuts() ?? [],
  };

  get clocks(): Clocks {
    return {
      tolerance: this.shared.system.clockTolerance,
      set: async (node, trouble) => {
        this.assertCapable(trouble?.how === "rate" ? "clock-rate" : "clock");
        await this.interceptors.clockOf(node).set(trouble);
      },
      observe: async (node) => this.interceptors.clockOf(node).observe(),
    };
  }

  /** How to start a node. A node asks before each start, because upgrades and changes of members alter the answer. */
  protected launchOf(node: NodeName, addresses: Addresses, dataDirectory: string, step = this.versions.stepOf(node)) {
    const { system, nodes, replication, runId: clusterId, plan } = this.shared;
    const joined = this.shared.prepare?.includes("change-members") === true ? this.members.joinedOf(node) : undefined;
    const settings = { node, nodes, dataDirectory, replication, clusterId, joined };
    const context = nodeContext(system, addresses, settings, plan);
    this.#contexts.set(node, context);
    const launch = completeLaunch((step ?? system).launch(context));
    this.#configurations.set(node, launch.files);
    return launch;
  }

  /** The directory for the node's log and other files. */
  protected directoryOf(node: NodeName): string {
    return join(resolve(this.shared.directory), "nodes", node);
  }

  /** The watch of a node (see node-watch.ts). The first call creates and starts it. */
  protected watchOf(node: NodeName): NodeWatch {
    const directory = this.directoryOf(node);
    const { crashPatterns } = this.shared.system;
    const emit = (event: ClusterEvent): void => this.emit(event);
    const member = () => this.member(node);
    const watch = this.#watches.get(node) ?? new NodeWatch({ node, directory, crashPatterns, emit, member });
    this.#watches.set(node, watch);
    return watch;
  }

  /** Whether the system declares that this node may exit by design. */
  protected designOf(node: NodeName): Evidence {
    const { mayExit = false } = this.shared.system;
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

  protected publish(event: ClusterEvent): void {
    if ("node" in event && this.stage !== "torn-down") this.#watches.get(event.node)?.see(event);
    for (const listener of this.#listeners) listener(event);
  }

  protected assertCapable(...names: readonly CapabilityName[]): void {
    assertCapable(this, this.shared.system, ...names);
  }

  /** The process or container of a node. Throws ClusterError if there is none. */
  protected member(node: NodeName): Node {
    const found = this.realNodes.get(node);
    if (found !== undefined) return found;
    throw new ClusterError(
      this.nodes.includes(node) ? "the cluster has not been booted" : `the cluster has no node ${node}`,
    );
  }

  /** An interceptor can fail a call, and its node may then end at any moment. So a kill may come too late. */
  async #kill(node: NodeName): Promise<void> {
    try {
      await this.member(node).end("SIGKILL");
    } catch (error) {
      if (this.interceptors.of(node) === undefined) throw error;
      const { state } = await this.member(node).observe();
      if (state !== "exited") throw error;
    }
  }

  /** Returns a node whose files Minos is about to use. Throws if it runs, because only the node may touch them then. */
  async #stoppedNode(node: NodeName): Promise<Node> {
    const member = this.member(node);
    const { state } = await member.observe();
    if (state === "running" || state === "paused") throw new ClusterError(`${node} must be stopped for that`);
    this.loopDisks.get(node)?.touch();
    return member;
  }

  async #waitUntilReady(signal: AbortSignal): Promise<void> {
    const stop = new AbortController();
    try {
      await withLimit(signal, this.shared.system.timing.bootTimeoutMs, (limited) => {
        limited.addEventListener("abort", () => stop.abort(), { once: true });
        return Promise.all([...this.realNodes.values()].map((member) => this.#waitForNode(member, stop.signal)));
      });
    } finally {
      // One node's failure ends the wait for the others.
      stop.abort();
    }
  }

  async #waitForNode(member: Node, signal: AbortSignal): Promise<void> {
    const { node } = member;
    const hint = `its log is ${member.log.path}`;
    const readiness = new Readiness();

    for (;;) {
      const answer = withLimit(signal, this.readyAnswerMs, (limited) => this.status(node, limited));
      if (await readiness.isReady(answer, signal)) return;

      const { state } = await member.observe();
      if (state === "exited") {
        const ending = await member.ending();
        throw new SystemFailed(`${node} ended while it booted (${ending})`, hint, await member.log.tail());
      }
      if (signal.aborted)
        throw readiness.error(node, this.shared.system.timing.bootTimeoutMs, hint, await member.log.tail());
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
