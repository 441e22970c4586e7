// The cluster of the backend `local`. Each node is a process on 127.0.0.1, and all links between nodes pass proxies.
//
// The boot assigns the ports (addresses.ts), starts a proxy server with a proxy for each link, and then starts the
// nodes (node-process.ts). Each process is recorded on disk, so that it can be found even if Minos is killed
// (registry.ts).
import { cp } from "node:fs/promises";
import { join, resolve } from "node:path";
import {
  capabilitiesOfProxiedNodes,
  type CapabilityName,
  ClusterError,
  requireBooted,
  operatingSystem,
  peerPortsOf,
  SystemFailed,
  RealCluster,
  reportingFailure,
  withoutImage,
  kernelCountsOnly,
  unsupportedOnRealNodes,
  type Address,
  type BootReport,
  type Cluster,
  type Inspection,
  type NodeName,
  type OperatingSystem,
  type UnsupportedReasons,
  type RealClusterOptions,
} from "../index.js";
import {
  builtinCounters,
  kernelCounters,
  LinkMesh,
  runSsLocally,
  startProxyServer,
  type RunningProxyServer,
} from "../toxiproxy/index.js";
import { planPorts, type PortPlan } from "./addresses.js";
import { Callers, Router } from "./router.js";
import { LocalMachine } from "./local-machine.js";
import { NodeProcess } from "./node-process.js";
import { PrivateDisk, whyNoPowerCuts } from "./private-disk.js";
import { RunProcesses } from "./run-processes.js";
import { SocketRemover } from "./socket-remover.js";
import type { LocalOptions } from "./backend.js";

interface LocalClusterOptions extends RealClusterOptions, LocalOptions {
  /** How Minos finds processes and sockets. Default: through /proc on Linux, and with ps and lsof elsewhere. */
  readonly os?: OperatingSystem;
}

/** Maps capabilities to the reason why this cluster lacks them. Null means that a capability is supported. */
function unsupportedReasonsOf(options: LocalClusterOptions): UnsupportedReasons {
  const { toxiproxy = null, noPowerCuts = whyNoPowerCuts() } = options;
  const needsControlGroup = (consequence: string) =>
    `a process on loopback has no control group of its own, so ${consequence}`;
  return {
    ...unsupportedOnRealNodes(options, toxiproxy === null),
    "count-lost-bytes": toxiproxy === null ? null : kernelCountsOnly,
    "packet-loss": "processes on loopback share one network with the whole machine",
    "memory-limit": needsControlGroup("its memory cannot be limited"),
    "cpu-quota": needsControlGroup("its CPU time cannot be limited"),
    "disk-full": "processes on loopback share the machine's disk, and only root can mount a limited one for each",
    "power-cut": noPowerCuts,
    "disk-slow": needsControlGroup("its disk cannot be slowed"),
  };
}

/** How long a node may take to end after its stop signal, unless its system's `timing` says otherwise. */
const defaultStopTimeoutMs = 10_000;

export const createLocalCluster = (options: LocalClusterOptions): Cluster => new LocalCluster(options);

class LocalCluster extends RealCluster<NodeProcess, LinkMesh<NodeName>> {
  readonly capabilities: readonly CapabilityName[] = [...capabilitiesOfProxiedNodes, "count-lost-bytes"];
  readonly processes = { ...this.realProcesses, isCheapToObserve: true };
  protected override readonly machines = new Map<NodeName, LocalMachine>();
  readonly #os: OperatingSystem;
  readonly #callers: Callers;
  readonly #router = new Router({
    identify: (accepted) => this.#callers.identify(accepted),
    isUntouched: (node) => this.mesh().isUntouched(node),
    onError: (error) => this.emit({ type: "proxy-died", detail: `callers cannot be identified: ${String(error)}` }),
  });
  #ports: PortPlan | null = null;
  #hasBooted = false;
  /** The record of the run's processes on disk. */
  #registration: RunProcesses | null = null;
  readonly #servers: RunningProxyServer[] = [];
  /** Null unless the run has power cuts. */
  #socketRemover: SocketRemover | null = null;

  constructor(private readonly options: LocalClusterOptions) {
    super(options, unsupportedReasonsOf(options));
    // If Minos cannot observe the processes, it can neither inject a fault nor notice a crash, so the run must end.
    this.#os = reportingFailure(options.os ?? operatingSystem, (detail) =>
      this.emit({ type: "error", detail, endsRun: true }),
    );
    this.#callers = new Callers(this.#os, (lookup) =>
      Promise.all([...this.realNodes].map(async ([node, member]) => [node, await member.pids(lookup)] as const)),
    );
    this.exits.addEvidence(() => ({ competesForPorts: !this.#hasBooted }));
  }

  override async boot(signal: AbortSignal): Promise<BootReport> {
    try {
      const report = await super.boot(signal);
      this.#hasBooted = true;
      return report;
    } catch (error) {
      if (error instanceof SystemFailed) await this.#reportTakenPorts();
      throw error;
    }
  }

  /** The teardown has ended all processes of the nodes, so whatever still listens at their ports is another program. */
  async #reportTakenPorts(): Promise<void> {
    const ports = this.#ports === null ? [] : this.nodes.flatMap((node) => this.#portsOf(node));
    const listeners = await this.#os.listeners(ports).catch(() => []);
    if (listeners.length > 0)
      this.emit({ type: "notice", detail: "another program listens at a port of a node", cause: "test-failed" });
  }

  protected async launch(signal: AbortSignal): Promise<BootReport["details"]> {
    if (process.platform !== "linux" && process.platform !== "darwin")
      throw new ClusterError("--on local needs Linux or macOS", "use --on simulation");
    if (process.platform !== "linux" && typeof this.options.toxiproxy === "string")
      throw new ClusterError(
        "a real Toxiproxy needs Linux, because Minos confirms faults by the kernel's counters of its traffic",
        "use the built-in proxy",
      );

    await this.#createNodes();
    if (this.loopDisks.size > 0) this.#socketRemover = new SocketRemover();
    const server = await this.#startProxies();
    const { shared, routerApi } = requireBooted(this.#ports, "ports");
    // `shared` has addresses only if all nodes must dial the same address for a peer. That takes a router (router.ts).
    if (shared.length > 0) {
      // A real Toxiproxy has no router, so a built-in server runs beside it for that.
      const routerServer =
        typeof this.options.toxiproxy === "string" ? await this.#startServer(null, routerApi) : server;
      await this.#router.open(shared, routerServer.router);
    }

    for (const member of this.realNodes.values()) {
      signal.throwIfAborted();
      if (this.stage === "torn-down") throw new ClusterError("the cluster was torn down while it booted");
      await member.start();
    }

    const rightsWarning = [...this.realNodes.values()]
      .map(({ warning }) => warning)
      .find((warning) => warning !== null);
    const details = { proxy: server.description, proxy_api: server.api, node: process.version };
    return rightsWarning ? { ...details, rights: rightsWarning } : details;
  }

  /** Clients dial a node directly. Only a fault of their connections puts a relay in between (cluster/relay/). */
  clientAddress(node: NodeName): Address {
    return requireBooted(this.#ports, "ports").listen(node, this.options.system.ports.client);
  }

  adminAddress(node: NodeName): Address {
    return requireBooted(this.#ports, "ports").listen(node, this.options.system.ports.admin);
  }

  readonly inspection: Inspection = {
    attachLine: async (node) => {
      const { pid, dataDirectory } = this.member(node);
      const tools =
        process.platform === "linux" ? `gdb -p ${pid}; ls -l /proc/${pid}/fd` : `lldb -p ${pid}; lsof -p ${pid}`;
      return `process ${pid}, data ${dataDirectory}  (${tools}; kill -CONT ${pid} lets it run)`;
    },
    copyData: (node, directory) => cp(this.member(node).dataDirectory, directory, { recursive: true }),
  };

  protected override async noteSockets(node: NodeName): Promise<void> {
    await requireBooted(this.#socketRemover, "power cuts").note(node, await this.member(node).pids("search"));
  }

  protected override async removeSockets(node: NodeName): Promise<void> {
    // The node may have exited before its sockets were noted, so the ports that its watch has seen are added.
    const { ports: seenPorts, networkLeftovers } = this.watchOf(node);
    const ports = [...this.#portsOf(node), ...seenPorts];
    networkLeftovers.afterReset(await requireBooted(this.#socketRemover, "power cuts").destroy(node, ports));
  }

  /** The ports on which only this node listens. */
  #portsOf(node: NodeName): readonly number[] {
    const ports = requireBooted(this.#ports, "ports");
    return Object.values(this.options.system.ports).map((port) => ports.listen(node, port).port);
  }

  protected async remove(): Promise<readonly string[]> {
    this.#socketRemover?.close();
    await Promise.all([...this.realNodes.values()].map((member) => member.destroy()));
    this.#router.close();
    // The nodes are gone, so the proxies can end with their server.
    const servers = this.#servers.splice(0);
    await Promise.all(servers.map((server) => server.stop()));
    await this.proxies?.close();

    const leftBehind = (await this.#registration?.end()) ?? [];
    await this.closeLoopDisks();
    for (const machine of this.machines.values()) machine.close();
    // A process that is left behind may still use its ports, so they stay reserved in that case.
    if (leftBehind.length === 0) {
      this.#registration = null;
      this.#ports?.release();
    }
    return leftBehind;
  }

  async #createNodes(): Promise<void> {
    const { system, runId, nodes } = this.options;
    this.#registration = new RunProcesses(runId, resolve(this.options.directory), this.#os);
    const ports = await planPorts(system, nodes);
    this.#ports = ports;

    for (const [index, node] of nodes.entries()) {
      const directory = this.directoryOf(node);
      for (const service of this.hostedServices) await service.admit(node, "127.0.0.1");
      const launch = () => this.launchOf(node, ports, join(directory, "data"));
      if (withoutImage(launch().program).kind === "image")
        throw new ClusterError(
          `${system.name} is a container image, which the local cluster cannot run`,
          "run it with --on docker",
        );

      const disk = await this.#diskFor(node);
      if (disk !== null) this.machines.set(node, new LocalMachine(node, directory, disk));

      const member = new NodeProcess({
        node,
        os: this.#os,
        position: index + 1,
        ports: this.#portsOf(node),
        launch,
        confined: system.confined,
        isBatch: this.options.loadRests === true,
        directory,
        log: this.watchOf(node).log,
        registration: this.#registration,
        interceptor: this.interceptors.of(node),
        disk,
        machine: this.machines.get(node),
        peers: () => [...this.realNodes.values()].filter((peer) => peer.node !== node),
        stopTimeoutMs: system.timing.stopTimeoutMs ?? defaultStopTimeoutMs,
        emit: (event) => this.emit(event),
      });
      this.realNodes.set(node, member);
    }
  }

  /** Creates the node's disk if the run has power cuts. Otherwise returns null, and the node uses a plain folder. */
  async #diskFor(node: NodeName): Promise<PrivateDisk | null> {
    if (this.options.prepare?.includes("power-cut") !== true) return null;
    this.assertCapable("power-cut");
    const disk = new PrivateDisk(this.directoryOf(node), { node, emit: (event) => this.emit(event) });
    this.loopDisks.set(node, disk);
    await disk.create();
    return disk;
  }

  /** Starts a real Toxiproxy, or the built-in server for null. */
  async #startServer(program: string | null, port: number): Promise<RunningProxyServer> {
    const registration = requireBooted(this.#registration, "a record");
    const server = await startProxyServer(program, {
      port,
      environment: registration.environment(),
      onDeath: (detail) => this.emit({ type: "proxy-died", detail }),
    });
    this.#servers.push(server);
    // The process of the built-in servers also serves other runs, and ends with Minos by itself.
    if (program === null) return server;

    const facts = (await this.#os.processes([server.pid])).factsOf(server.pid);
    if (facts === null) throw new ClusterError("the proxy server ended immediately after its start");
    registration.add("proxy server", facts);
    return server;
  }

  async #startProxies(): Promise<RunningProxyServer> {
    const ports = requireBooted(this.#ports, "ports");
    const { system, toxiproxy = null } = this.options;
    const server = await this.#startServer(toxiproxy === "PATH" ? "toxiproxy-server" : toxiproxy, ports.proxyApi);
    const counters = toxiproxy === null ? builtinCounters(server.api) : kernelCounters(runSsLocally);

    const nodes = this.nodes.map((name) => ({
      name,
      peerPorts: peerPortsOf(system.ports).map((port) => ports.listen(name, port)),
    }));
    this.proxies = await LinkMesh.create({
      api: server.api,
      nodes,
      counters,
      listen: ports.proxy,
      redialMs: system.timing.redialMs,
    });
    return server;
  }
}
