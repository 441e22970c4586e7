// Follows what happens in the namespace of a run. Each change of a pod or a Service passes through here, on its way to the
// nodes, the firewalls, the packet filters, the cuts and the logs.
import { setTimeout as elapse } from "node:timers/promises";
import type { CoreV1Event, KubernetesObject, V1EndpointSlice, V1Node } from "@kubernetes/client-node";
import type { V1Pod, V1Secret, V1Service } from "@kubernetes/client-node";
import { parseTcpSocket } from "../../cluster/index.js";
import type { ClusterEvent, LogFollower, NodeName, Traffic } from "../../cluster/index.js";
import { allOrFirstError } from "../../common/index.js";
import { describeRefusal, refusedConnection, type RefusedConnection } from "../../docker/compose/index.js";
import { Agents } from "./agent/agents.js";
import { gateName } from "./agent/program/protocol.js";
import type { Watched } from "./api.js";
import { slicesPath } from "./firewall/allowed-outside.js";
import { Firewall } from "./firewall/firewall.js";
import { keepNamesReadable, maskSecret } from "./manifests/secrets.js";
import type { Installation, PodOwner } from "./manifests/types.js";
import type { RunNamespace } from "./namespace.js";
import { Cuts } from "./network/cuts.js";
import { PodLinks } from "./network/pod-links.js";
import { watchedPods } from "./network/pod-traffic.js";
import type { Route } from "./network/tunnels.js";
import { BackOffs } from "./pods/back-off.js";
import { Identities, isAgent } from "./pods/identities.js";
import { PodLogs } from "./pods/logs.js";
import { Operator } from "./pods/operator.js";
import { OtherContainers } from "./pods/other-containers.js";
import { containerWith, hasLabels, machineOf, mainStatusOf, runningIdOf, statusesOf, uidOf } from "./pods/pod-facts.js";
import { PodNode } from "./pods/pod-node.js";
import { ProbeEvents, readProbeFailures } from "./pods/probes.js";
import { beginRollout, deleteInTurn } from "./pods/replacements.js";

/** A kubelet reports the end of a container within this time. */
const statusLagMs = 2_000;

export interface RunningPodsOptions {
  readonly installation: Installation;
  readonly directory: string;
  readonly probes: boolean;
  readonly followerOf: (node: NodeName) => LogFollower;
  readonly msSinceFault: (node: NodeName) => number;
  readonly emit: (event: ClusterEvent) => void;
  /** Called when Minos can no longer control the pods. */
  readonly onFailure: (error: Error) => void;
}

export class RunningPods {
  readonly identities: Identities;
  readonly nodes = new Map<NodeName, PodNode>();
  readonly links: PodLinks;
  readonly traffic: Traffic;
  readonly cuts: Cuts;
  /** Null if the user has allowed the pods an open network. */
  readonly firewall: Firewall | null;
  operator: Operator | null = null;
  readonly #agents: Agents;
  readonly #logs: PodLogs;
  readonly #backOffs: BackOffs;
  readonly #others: OtherContainers;
  readonly #probeEvents = new ProbeEvents();
  readonly #watches: Watched<unknown>[] = [];
  readonly #pods = new Map<string, V1Pod>();
  readonly #services = new Map<string, V1Service>();
  readonly #slices = new Map<string, V1EndpointSlice>();
  readonly #machines = new Map<string, V1Node>();
  readonly #secrets = new Map<string, V1Secret>();
  readonly #events = new Map<string, CoreV1Event>();
  /** The nodes whose pods have the leader's labels, in the order in which they got them. */
  readonly #labelledAsLeader = new Set<NodeName>();
  #networkUpdate = Promise.resolve();
  #rollingRestart = new AbortController();
  #isClosed = false;

  constructor(
    readonly namespace: RunNamespace,
    private readonly options: RunningPodsOptions,
  ) {
    const { installation, directory, probes, followerOf, emit, onFailure } = options;
    const { api } = namespace;
    const { nodes } = installation;
    const agents = new Agents({ namespace, image: installation.agentImage, onFailure });

    this.#agents = agents;
    this.#logs = new PodLogs({
      api,
      directory,
      latestOf: this.#latestOf,
      isAlive: (pod, id) => this.#isAlive(pod, id),
      onProblem: (detail) => emit({ type: "notice", detail }),
      onGap: (detail) => emit({ type: "error", detail }),
    });
    this.#backOffs = new BackOffs({ api, agents, latestOf: this.#latestOf, emit });
    this.#others = new OtherContainers(this.#logs, emit);
    this.identities = new Identities(installation.owners);
    this.firewall = installation.allowed.includes("open-network") ? null : this.#newFirewall();
    this.cuts = new Cuts(agents, this.podOf, async (agent, isCut) => this.firewall?.setCutOff(agent, isCut));
    const network = { nodes, agents, probes, podOf: this.podOf, pods: this.pods, services: this.services };
    this.links = new PodLinks(network);
    this.traffic = { containers: () => watchedPods(network) };

    const evidence = { probeEvents: this.#probeEvents, probeFailuresOf: (pod: V1Pod) => readProbeFailures(api, pod) };
    const shared = { ...evidence, agents, logs: this.#logs, backOffs: this.#backOffs, emit };
    const beforeJudging = async () => this.firewall?.collectRefusals();
    for (const node of nodes) {
      const msSinceFault = () => options.msSinceFault(node);
      this.nodes.set(node, new PodNode({ ...shared, node, follower: followerOf(node), msSinceFault, beforeJudging }));
    }
  }

  #newFirewall(): Firewall {
    const { installation, onFailure } = this.options;
    return new Firewall({
      namespace: this.namespace,
      installation,
      agents: this.#agents,
      services: this.services,
      slices: () => [...this.#slices.values()],
      memberOf: (pod) => this.identities.memberOf(pod),
      onRefusal: (refused) => this.#seeRefusal(refused),
      onFailure,
    });
  }

  #seeRefusal(refused: RefusedConnection): void {
    const { emit } = this.options;
    this.#logs.addRefusal(refused);
    emit({ type: "declared", record: refusedConnection.of(refused) });

    // A boot that needs the connection may wait for minutes, so the user hears of each new destination at once.
    const isNew = this.firewall?.refusals.find(({ consent }) => consent === refused.consent) === refused;
    if (isNew && this.#others.isBooting) emit({ type: "output", line: describeRefusal(refused) });
  }

  /** All pods of the namespace but the agents. */
  readonly pods = (): readonly V1Pod[] => [...this.#pods.values()].filter((pod) => !isAgent(pod));
  readonly podOf = (member: NodeName): V1Pod | null => this.identities.podOf(member);
  readonly services = (): readonly V1Service[] => [...this.#services.values()];
  readonly warnings = (): readonly CoreV1Event[] => [...this.#events.values()].filter(({ type }) => type === "Warning");
  readonly serviceNamed = (name: string): V1Service | undefined => this.#services.get(name);
  readonly secretNamed = (name: string): V1Secret | undefined => this.#secrets.get(name);
  /** Machines are known only in a run that may cut them off. */
  readonly machineNamed = (name: string): V1Node | undefined => this.#machines.get(name);

  /** Call this before the first object is made, so that no log and no event is missed. */
  async watch(): Promise<void> {
    const { path } = this.namespace;
    await this.#watch(`${path}/secrets`, this.#secrets, maskSecret);
    await this.#watch(`${path}/events`, this.#events, (event, isGone) => isGone || this.#seeEvent(event));
    await this.#watch(`${path}/services`, this.#services, (service) => {
      keepNamesReadable(service);
      this.firewall?.update();
      void this.updateNetwork();
    });
    if (this.firewall !== null)
      await this.#watch(slicesPath(this.namespace.name), this.#slices, () => this.firewall?.update());
    await this.#watch(`${path}/pods`, this.#pods, (pod, isGone) => this.#seePod(pod, isGone));
    if (this.options.installation.allowed.includes("machines"))
      await this.#watch("/api/v1/nodes", this.#machines, () => undefined);
  }

  async followOperator(namespace: string | null, name: string): Promise<void> {
    const { api, name: ownNamespace } = this.namespace;
    this.operator = await Operator.find({
      api,
      agents: this.#agents,
      others: this.#others,
      namespace: namespace ?? ownNamespace,
      ownNamespace,
      name,
      onFailure: this.options.onFailure,
    });
    if (this.#isClosed) this.operator.close();
  }

  /** Call this after the boot. From then on, the ends of containers count. */
  async takeOver(): Promise<void> {
    this.#others.isBooting = false;
    await allOrFirstError([...this.nodes.values()].map((node) => node.takeOver()));
  }

  reportGapsInLogs(): void {
    this.#logs.reportGaps();
  }

  /** Resolves when the filters and the cuts fit the pods as they are now. A failure goes to `onFailure`. */
  updateNetwork(): Promise<void> {
    this.#networkUpdate = this.#networkUpdate
      .then(() => this.links.update())
      .then(() => this.cuts.update())
      .catch(this.options.onFailure);
    return this.#networkUpdate;
  }

  /** The node whose pod has the leader's labels. If several have them, as during a failover, it is the newest leader. */
  get leader(): NodeName | null {
    return [...this.#labelledAsLeader].at(-1) ?? null;
  }

  async routeToPod(member: NodeName): Promise<Route> {
    await this.#agents.on(machineOf(this.podOf(member) ?? {}));
    return () => {
      const pod = this.podOf(member) ?? {};
      const agent = this.#agents.connected.find(({ machine }) => machine === machineOf(pod));
      const host = pod.status?.podIP;
      const isDown = this.nodes.get(member)?.takesConnections === false;
      return agent === undefined || host === undefined || isDown ? null : { agent, host };
    };
  }

  /** The TCP ports at which the member's pod listens for other pods. */
  async openPortsOf(member: NodeName): Promise<readonly number[]> {
    const pod = this.podOf(member) ?? {};
    const agent = await this.#agents.on(machineOf(pod));
    const tables = await agent.ask("readNetworkTables", uidOf(pod), ["tcp", "tcp6"]);

    const sockets = tables.split("\n").map(parseTcpSocket);
    // The kernel prints an address with its first byte last, so those of 127.x.x.x end with 7F.
    const open = sockets.filter(({ state, localHex }) => state === "listening" && !localHex.endsWith("7F"));
    return open.map(({ localPort }) => localPort);
  }

  routeToService(name: string): Route {
    let turn = 0;
    return () => {
      const { connected } = this.#agents;
      const { clusterIP = "None" } = this.serviceNamed(name)?.spec ?? {};
      turn += 1;
      const agent = connected[turn % connected.length];
      // A headless Service has only its name, which the agent resolves as any pod of the namespace would.
      return agent === undefined ? null : { agent, host: clusterIP === "None" ? name : clusterIP };
    };
  }

  async beginRollingRestart(owner: PodOwner, replicas: readonly NodeName[]): Promise<void> {
    // The owner's controller would also restart the members that are to be left alone.
    if (replicas.length === owner.members.length && (await beginRollout(this.namespace, owner))) return;

    const { signal } = this.#rollingRestart;
    deleteInTurn(this.namespace.api, replicas.toReversed(), this.podOf, signal).catch(this.options.onFailure);
  }

  async healEverything(): Promise<void> {
    this.#rollingRestart.abort();
    this.#rollingRestart = new AbortController();
    await this.cuts.healEverything();
  }

  /** Stops following, and ends the agents with all their faults. */
  close(): void {
    this.#isClosed = true;
    this.#rollingRestart.abort();
    for (const watched of this.#watches) watched.stop();
    for (const node of this.nodes.values()) node.close();
    this.operator?.close();
    this.firewall?.close();
    this.#logs.close();
    this.#agents.close();
  }

  async #watch<T extends KubernetesObject>(
    path: string,
    byName: Map<string, T>,
    onChange: (object: T, isGone: boolean) => unknown,
  ): Promise<void> {
    const watched = await this.namespace.api.watch<T>(path, this.options.onFailure, (object, isGone) => {
      const { name = "" } = object.metadata ?? {};
      byName.delete(name);
      if (!isGone) byName.set(name, object);

      // The client would swallow an error of its listener.
      try {
        if (!this.#isClosed) onChange(object, isGone);
      } catch (error) {
        this.options.onFailure(error as Error);
      }
    });
    this.#watches.push(watched);
  }

  #seePod(changed: V1Pod, isGone: boolean): void {
    if (isAgent(changed)) return;

    this.identities.update(this.pods());
    this.firewall?.seePod(changed, isGone);
    for (const [name, node] of this.nodes) node.update(this.podOf(name), changed);
    this.#followLeader();
    void this.updateNetwork();
    if (isGone) return;

    const { nodes, servers } = this.options.installation;
    const member = this.identities.memberOf(changed);
    const possibleMembers = member === undefined ? (this.identities.ownerOf(changed)?.members ?? []) : [member];
    const needsAgent = possibleMembers.some((name) => nodes.includes(name) || servers.includes(name));
    if (needsAgent && machineOf(changed) !== "") void this.#agents.on(machineOf(changed));

    // A node follows its main container itself. The other pods of an operator may never become nodes.
    const node = nodes.find((name) => name === member) ?? null;
    for (const status of statusesOf(changed)) {
      if (status.name === gateName || (node !== null && status === mainStatusOf(changed))) continue;
      this.#others
        .see(changed, status, node)
        .then(() => (this.#others.isBooting ? undefined : this.#backOffs.skip(changed, status)))
        .catch(this.options.onFailure);
    }
  }

  readonly #latestOf = (pod: V1Pod): V1Pod | undefined => {
    const known = this.#isClosed ? [] : [...this.pods(), ...(this.operator?.pods ?? [])];
    return known.find((other) => uidOf(other) === uidOf(pod));
  };

  /** An agent knows at once whether a container runs, also on a machine that is cut off. Not every machine has one. */
  async #isAlive(pod: V1Pod, id: string): Promise<boolean> {
    const agent = this.#agents.connected.find(({ machine }) => machine === machineOf(pod));
    if (agent !== undefined) return (await agent.ask("observe", id).catch(() => null)) !== null;

    await elapse(statusLagMs, undefined, { ref: false });
    return runningIdOf(containerWith(this.#latestOf(pod) ?? {}, id)) === id;
  }

  #followLeader(): void {
    const { leader, nodes } = this.options.installation;
    for (const node of nodes) {
      if (leader !== null && hasLabels(this.podOf(node) ?? {}, leader)) this.#labelledAsLeader.add(node);
      else this.#labelledAsLeader.delete(node);
    }
  }

  #seeEvent(event: CoreV1Event): void {
    const { kind, name = "" } = event.involvedObject;
    const pod = kind === "Pod" ? this.#pods.get(name) : undefined;
    if (pod !== undefined && isAgent(pod)) return;
    this.#logs.addEvent(event);
    this.#probeEvents.add(event);
  }
}
