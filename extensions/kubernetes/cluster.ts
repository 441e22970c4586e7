// The cluster that consists of the pods of a user's manifests. README.md follows one run through this folder.
import { resolve } from "node:path";
import type { V1Pod, VersionInfo } from "@kubernetes/client-node";
import {
  capabilitiesOfRealNodes,
  ClusterError,
  RealCluster,
  requireBooted,
  type CapabilityName,
  type Address,
  type BootReport,
  type ClusterEvent,
  type ClusterOptions,
  type Evidence,
  type NodeName,
  type NodeStatus,
  type Packets,
  type Traffic,
  type Processes,
  type Programs,
  type Relay,
  type Platform,
} from "../../cluster/index.js";
import { all } from "../../checker/index.js";
import type { FilteredLinks } from "../../docker/compose/index.js";
import type { Pods } from "./pods/part.js";
import { allOrFirstError, deferred, messageOf, unlessAborted, UsageError, within } from "../../common/index.js";
import type { Deferred } from "../../common/index.js";
import { endByRefusal, refusalChecker, withRefusals, type RefusedConnection } from "../../docker/compose/index.js";
import { Api } from "./api.js";
import { Boot, ObstacleWatch } from "./boot.js";
import { platformOf } from "./faults/common.js";
import type { Installation } from "./manifests/types.js";
import { removeRun, RunNamespace } from "./namespace.js";
import { operatorCall, operatorCallChecker } from "./operator-calls.js";
import { admitMinos } from "./network/policies.js";
import { randomLoopbackHost, Tunnels } from "./network/tunnels.js";
import { hasLabels, machineOf, mainContainerOf, mainStatusOf, nameOf } from "./pods/pod-facts.js";
import { podFaultsOf } from "./pods/pod-faults.js";
import type { PodNode } from "./pods/pod-node.js";
import { RunningPods } from "./running-pods.js";
import { unsupportedReasonsOf } from "./unsupported.js";

export interface KubernetesClusterOptions extends ClusterOptions {
  readonly installation: Installation;
  /** The context of the kubeconfig that the user has named. */
  readonly context: string;
  /** Whether idle links get a datagram now and then, so that byte counts can confirm their faults. Default: true. */
  readonly probes?: boolean;
}

type Environment = Readonly<Record<string, string>>;

const checkObstaclesEveryMs = 1_000;
const lastRefusalsWithinMs = 3_000;

export class KubernetesCluster extends RealCluster<PodNode, FilteredLinks> {
  readonly capabilities: readonly CapabilityName[] = [...capabilitiesOfRealNodes, "count-lost-bytes", "packet-loss"];
  readonly pods: Pods;
  readonly platform: Platform;
  readonly checker = all(refusalChecker, operatorCallChecker);
  readonly processes: Processes = this.realProcesses;
  readonly #tunnels: Tunnels;
  /** The variables of `x-minos.client_secrets`. A client command starts only when they are known. */
  readonly #clientSecrets: Deferred<Environment>;
  /** Aborts with the first error after which Minos cannot control the pods. */
  readonly #failure = new AbortController();
  #running: RunningPods | null = null;
  #obstacleTimer: NodeJS.Timeout | undefined;
  #removal: Promise<readonly string[]> | undefined;

  constructor(private readonly options: KubernetesClusterOptions) {
    const { installation, system } = options;
    const { nodes, servers } = installation;
    const clientSecrets = deferred<Environment>();

    super(options, unsupportedReasonsOf(installation, system), {
      addresses: () => new Map([...nodes, ...servers].map((name) => [name, this.clientAddress(name)])),
      logOf: (name) => this.realNodes.get(name)?.log.path ?? resolve(options.directory),
      environment: () => clientSecrets.promise,
      relayTo: (relay, name, target) => this.#relayTo(relay, name, target),
    });

    this.#clientSecrets = clientSecrets;
    const onMoved = (line: string): void => this.emit({ type: "output", line });
    this.#tunnels = new Tunnels({ mayDialPodPorts: system.clientsAt !== undefined, onMoved });
    const faults = podFaultsOf(installation, this.#booted, (name) => this.assertCapable(name));
    this.pods = faults;
    this.platform = platformOf(faults, this.#failure.signal);
  }

  readonly #booted = (): RunningPods => requireBooted(this.#running, "pods");

  get #refusals(): readonly RefusedConnection[] {
    return this.#running?.firewall?.refusals ?? [];
  }

  override async boot(signal: AbortSignal): Promise<BootReport> {
    const report = await super.boot(signal).catch((error: unknown) => {
      throw withRefusals(error, this.#refusals);
    });
    await this.#booted().takeOver();

    const obstacles = new ObstacleWatch();
    this.#obstacleTimer = setInterval(() => this.#checkObstacles(obstacles), checkObstaclesEveryMs).unref();
    return report;
  }

  protected async launch(interrupted: AbortSignal): Promise<BootReport["details"]> {
    const { installation, context, runId, system, directory, probes = true } = this.options;
    const [hosted] = this.hostedServices;
    if (hosted !== undefined)
      throw new UsageError(
        `the client needs ${hosted.name}, but pods cannot call the machine on which Minos runs`,
        "let the client list the effects itself (docs/applications.md), or use a compose file",
      );

    for (const call of installation.operatorCalls) this.emit({ type: "declared", record: operatorCall.of(call) });

    const api = await Api.connect(context);
    const { gitVersion } = await unlessAborted(interrupted, api.call<VersionInfo>("GET", "/version"));
    const running = new RunningPods(await RunNamespace.create(api, runId), {
      installation,
      probes,
      directory: resolve(directory),
      msSinceFault: (node) => this.exits.evidenceOf(node).msSinceFault ?? Infinity,
      followerOf: (node) => this.watchOf(node).log,
      emit: (event) => this.emit(event),
      onFailure: (error) => this.#fail(error),
    });
    this.#running = running;
    for (const [name, node] of running.nodes) this.realNodes.set(name, node);
    await running.watch();

    const signal = AbortSignal.any([interrupted, this.#failure.signal]);
    const onProgress = (line: string): void => this.emit({ type: "output", line });
    const boot = new Boot({ running, installation, limitMs: system.timing.bootTimeoutMs, signal, onProgress });
    await boot.install();
    const { operator } = installation;
    if (operator !== null && this.whyUnsupported("kill-operator") === null)
      await running.followOperator(operator.namespace, operator.name);
    await boot.waitUntilReady();
    await admitMinos(running.namespace);

    await unlessAborted(signal, running.updateNetwork());
    this.proxies = await running.links.links;
    for (const name of new Set([...installation.nodes, ...installation.servers])) await this.#openTunnel(name);
    this.#clientSecrets.resolve(this.#readClientSecrets());
    signal.throwIfAborted();

    const statuses = this.nodes.flatMap((node) => running.podOf(node)?.status?.containerStatuses ?? []);
    const pulled = statuses.filter(({ imageID }) => imageID !== "");
    this.images = Object.fromEntries(pulled.map(({ image, imageID }) => [image, imageID]));

    const ofEachNode = (describe: (pod: V1Pod) => string | undefined): string =>
      this.nodes.map((node) => `${node}: ${describe(running.podOf(node) ?? {})}`).join(", ");
    return {
      engine: `Kubernetes ${gitVersion}`,
      namespace: running.namespace.name,
      pods: ofEachNode((pod) => `${nameOf(pod)} on ${machineOf(pod)}`),
      node_image: ofEachNode((pod) => mainContainerOf(pod)?.image),
      image_ids: ofEachNode((pod) => mainStatusOf(pod)?.imageID),
      firewall: running.firewall === null ? "none" : "in the network namespace of each pod",
      links: "a packet filter in the network namespace of each pod",
    };
  }

  async #openTunnel(name: NodeName): Promise<void> {
    const running = this.#booted();
    const pod = running.podOf(name);
    if (pod === null) {
      const ports = (running.serviceNamed(name)?.spec?.ports ?? []).map(({ port }) => port);
      return this.#tunnels.open(name, ports, running.routeToService(name));
    }

    const { client, admin } = this.options.system.ports;
    const containers = [mainContainerOf(pod), ...(pod.spec?.containers ?? [])];
    const declared = containers.flatMap((container) => container?.ports ?? []).map((port) => port.containerPort);
    const services = running.services().filter(({ spec }) => spec?.selector && hasLabels(pod, spec.selector));
    const targeted = services.flatMap(({ spec }) => spec?.ports ?? []).map(({ targetPort }) => Number(targetPort));
    const ports = [client, admin, ...declared, ...targeted].filter((port) => port > 0);
    if (ports.length === 0 && this.options.installation.servers.includes(name))
      throw new UsageError(`${name} gets clients, but declares no port`, "add `ports` to its container");

    // A container need not declare its ports. A client that dialled one without a tunnel would reach this machine.
    const route = await running.routeToPod(name);
    await this.#tunnels.open(name, [...ports, ...(await running.openPortsOf(name))], route);
  }

  /** Like a tunnel, a relay takes the server's own ports at an address of its own, if it can. */
  async #relayTo(relay: Relay, name: NodeName, target: Address): Promise<Address> {
    if (target.host === "127.0.0.1") return relay.listen(target);

    const host = randomLoopbackHost();
    for (const tunnel of this.#tunnels.addressesOf(name)) await relay.listen(tunnel, { host, port: tunnel.port });
    return { host, port: target.port };
  }

  #readClientSecrets(): Environment {
    const variables = Object.entries(this.options.installation.clientSecrets).map(([variable, { secret, key }]) => {
      const encoded = this.#booted().secretNamed(secret)?.data?.[key] ?? "";
      return [variable, Buffer.from(encoded, "base64").toString()] as const;
    });
    return Object.fromEntries(variables);
  }

  /** A new pod that cannot start for lack of an image or a place says nothing about the system's recovery. */
  #checkObstacles(obstacles: ObstacleWatch): void {
    const running = this.#booted();
    // While a machine is cut off, the pods that need its volumes have no place.
    const pods = running.cuts.hasCutMachine ? [] : running.pods();
    const { obstacle } = obstacles.findStuck(pods, performance.now(), ["image", "placement"]) ?? {};
    if (obstacle !== undefined) this.#fail(new ClusterError(obstacle.message, obstacle.hint));
  }

  #fail(error: Error): void {
    if (this.stage === "torn-down" || this.#failure.signal.aborted) return;
    this.#failure.abort(error);
    this.emit({ type: "error", detail: error.message, endsRun: true });
  }

  /** An operator restarts its pods when it sees fit, for example to turn a primary into a replica. */
  protected override exitsByDesignOf(node: NodeName): Evidence {
    const { owners, mayExit } = this.options.installation;
    const refusals = this.#refusals.filter(({ from }) => from === node);
    const hasOperator = owners.some(({ isCustom, members }) => isCustom && members.includes(node));
    return {
      mayExit: hasOperator || mayExit.includes(node) || super.exitsByDesignOf(node).mayExit === true,
      restartPolicy: "always",
      obstacleNamedIn: (message) => endByRefusal(message, refusals),
    };
  }

  protected override publish(event: ClusterEvent): void {
    super.publish(event);
    // The kubelet restarts a node that has ended by design, so Minos need not.
    if (event.type === "exited") this.watchOf(event.node).cancelRestart();
  }

  clientAddress(name: NodeName): Address {
    return this.#tunnels.addressOf(name, this.options.system.ports.client);
  }

  adminAddress(name: NodeName): Address {
    return this.#tunnels.addressOf(name, this.options.system.ports.admin);
  }

  override async status(node: NodeName, signal: AbortSignal): Promise<NodeStatus> {
    const { leader } = this.options.installation;
    const askClient = this.clients?.status;
    const asksSystem = askClient === undefined && leader === null;

    // A system's own status says when a node is ready, and does so sooner than a probe of Kubernetes.
    const reason = this.member(node).whyNotReady(!asksSystem);
    if (reason !== null) throw new ClusterError(`${node} is not ready: ${reason}`);

    if (leader !== null) {
      const group = { group: 0, members: this.nodes, leader: this.#booted().leader };
      return { node, ready: true, groups: [group] };
    }
    if (askClient === undefined) return super.status(node, signal);
    // A client may be unable to tell a status before its set-up, which runs only when all nodes are ready.
    return this.stage === "booting"
      ? { node, ready: true, groups: [] }
      : unlessAborted(signal, askClient(node, signal));
  }

  override readonly nodePrograms: Programs = {
    observe: async (node) => this.member(node).observeContainers(),
    setPaused: async (node, name, isPaused) => this.member(node).setContainerPaused(name, isPaused),
  };

  readonly traffic: Traffic = { containers: () => this.#running?.traffic.containers() ?? [] };

  readonly packets: Packets = {
    drop: async (links, percent) => this.mesh().packets.drop(links, percent),
    observe: async () => this.mesh().packets.observe(),
  };

  override async readLogs(): Promise<void> {
    this.#running?.reportGapsInLogs();
    await this.#running?.firewall?.collectRefusals();
    await super.readLogs();
  }

  override async healEverything(): Promise<void> {
    await allOrFirstError([this.#booted().healEverything(), super.healEverything()]);
  }

  override teardown(): ReturnType<RealCluster<PodNode, FilteredLinks>["teardown"]> {
    clearInterval(this.#obstacleTimer);
    this.#clientSecrets.reject(new ClusterError("the pods are not running"));
    return super.teardown();
  }

  protected async remove(): Promise<readonly string[]> {
    this.#tunnels.close();
    if (this.#running === null) return [];

    const { api, name } = this.#running.namespace;
    // The error of a failed boot names the refusals, of which the last may be only a moment old.
    if (this.#obstacleTimer === undefined)
      await within(lastRefusalsWithinMs, this.#running.firewall?.collectRefusals() ?? Promise.resolve());
    this.#running.close();
    this.#removal ??= removeRun(api, name).catch((error: unknown) => [`the namespace ${name}: ${messageOf(error)}`]);
    return this.#removal;
  }
}
