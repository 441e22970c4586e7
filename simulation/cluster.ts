// Implements `Cluster` on a world. Methods act at once in virtual time, and observations read the
// world's actual state.
import {
  able,
  ClusterError,
  unable,
  type Address,
  type BootReport,
  type Capabilities,
  type CapabilityName,
  type ClientReply,
  type ClockTrouble,
  type Cluster,
  type ClusterEvent,
  type CutMode,
  type DirectedLink,
  type LinkObservation,
  type LinkShape,
  type MemberChange,
  type NodeName,
  type NodeStatus,
  type ProcessObservation,
  type System,
  type TeardownReport,
} from "../cluster/index.js";
import { linkName, capabilityNames, clientCapabilities, neededForShape, rollBackCapability } from "../cluster/index.js";
import { membershipCapabilities, requestFor } from "../cluster/index.js";
import type { World } from "./world.js";

const refusals: Partial<Record<CapabilityName, string>> = {
  "shape-slicing": "a simulated connection carries whole messages, never pieces of them",
  "shape-limit-data": "a simulated connection counts no bytes; use a partition by reset to end it",
  "shape-reset": "a simulated connection ends in one way only; use a partition by reset",
  "shape-slow-close": "a simulated connection ends on both sides at once, so its close cannot be delayed",
  "packet-loss": "a simulated connection has no packets; use latency or stalls",
  "memory-limit": "a simulated node has no memory of its own to run out of; use kills",
  "cpu-quota": "a simulated node takes no CPU time; use pauses",
  "disk-full": "a simulated disk has no size; hunts let writes fail by themselves",
  "disk-slow": "a schedule cannot ask for it; hunts draw slow disks by themselves",
  "power-cut": "a simulated `kill` already loses what was not synced",
  truncate: "a simulated disk has no files to truncate; it simulates torn tails by itself",
};

export function simulationCapabilities(system: System): Capabilities {
  const capability = (name: CapabilityName) => {
    const reason = refusals[name] ?? null;
    return reason === null ? able : unable(reason);
  };
  const backward = rollBackCapability(system);
  const noEarlierDisks =
    "a simulated disk keeps no earlier state of itself; hunts wipe disks and lose what was not durable";
  const all = Object.fromEntries(capabilityNames.map((name) => [name, capability(name)])) as Capabilities;
  const rollBack = backward.able ? unable(noEarlierDisks) : backward;
  return { ...all, "roll-back": rollBack, ...clientCapabilities(system), ...membershipCapabilities(system) };
}

export interface SimulatedClusterOptions {
  readonly system: System;
  readonly nodes: readonly NodeName[];
  /** Null if the world is created at boot. */
  readonly world: World | null;
  /** The made-up host name in all addresses. */
  readonly host?: string;
}

const bootLimitNs = 60e9;
/** Marks the requests for changes of members in a trace. No thread of the load has this number. */
const nemesisThread = -1;

export class SimulatedCluster implements Cluster {
  readonly kind = "simulation";
  readonly nodes: readonly NodeName[];
  readonly capabilities: Capabilities;
  readonly host: string;
  protected readonly system: System;
  protected made: World | null;

  constructor({ system, nodes, world, host = "simulation" }: SimulatedClusterOptions) {
    this.nodes = nodes;
    this.capabilities = simulationCapabilities(system);
    this.host = host;
    this.system = system;
    this.made = world;
  }

  get #world(): World {
    if (this.made === null) throw new ClusterError("the cluster has not been booted");
    return this.made;
  }

  async boot(signal: AbortSignal): Promise<BootReport> {
    signal.throwIfAborted();
    const world = this.#world;
    const { nodes, replication, systemSettings } = world.options;
    const refusal = this.system.refuses(nodes, replication, systemSettings);
    if (refusal !== null) throw new ClusterError(refusal);
    const beganNs = world.queue.nowNs;
    for (const name of this.nodes) world.start(name);
    while (!world.nodes.every((node) => node.node?.status().ready === true)) {
      const dead = world.nodes.find((node) => !node.alive);
      if (dead !== undefined) throw new ClusterError(`${dead.name} ended while it booted`, null, world.log(dead.name));
      if (world.queue.nowNs - beganNs > bootLimitNs)
        throw new ClusterError(`not every node was ready after ${bootLimitNs / 1e9} simulated seconds`);
      world.runUntil(world.queue.nowNs + 1e6);
      if (!world.queue.step()) throw new ClusterError("the nodes wait for nothing and are not ready");
    }
    return { bootMs: (world.queue.nowNs - beganNs) / 1e6, details: { simulation: `seed ${world.options.seed}` } };
  }

  onEvent(listener: (event: ClusterEvent) => void): void {
    this.#world.onEvent(listener);
  }

  clientAddress(node: NodeName): Address {
    return { host: this.host, port: this.nodes.indexOf(node) + 1 };
  }

  adminAddress(node: NodeName): Address {
    return { host: this.host, port: this.nodes.indexOf(node) + 1001 };
  }

  async status(name: NodeName): Promise<NodeStatus> {
    const node = this.#world.nodeNamed(name);
    if (node.node === null || node.state !== "running") throw new Error(`${name} does not answer: ${node.state}`);
    const { wallMs, monotonicMs } = node.machine;
    return { ...node.node.status(), clock: { wallMs, monotonicMs } };
  }

  async setClock(node: NodeName, trouble: ClockTrouble | null): Promise<void> {
    this.#world.setClock(node, trouble);
  }

  async start(node: NodeName): Promise<void> {
    const { state } = this.#world.nodeNamed(node);
    if (state === "running" || state === "paused") throw new ClusterError(`${node} runs already`);
    this.#world.start(node);
  }

  async kill(node: NodeName): Promise<void> {
    this.#demand(node, ["running", "paused"], "killed");
    this.#world.stop(node, "SIGKILL");
  }

  async terminate(node: NodeName): Promise<void> {
    this.#demand(node, ["running"], "terminated");
    this.#world.stop(node, "SIGTERM");
  }

  async changeMember(change: MemberChange, through: NodeName, timeoutMs: number): Promise<ClientReply> {
    const world = this.#world;
    const client = world.createClient(through, nemesisThread);
    const request = requestFor(this.system, change, this.nodes);
    const reply = await new Promise<ClientReply>((resolve) => {
      // After a delay, the world lets promises continue at once.
      const done = (one: ClientReply) => void world.delay(0, new AbortController().signal).then(() => resolve(one));
      client.invoke(request, timeoutMs, { called() {}, returned() {}, done });
    });
    client.close();
    return reply;
  }

  async wipe(node: NodeName, isReplaced = false): Promise<void> {
    this.#demand(node, ["exited"], "wiped");
    this.#world.wipeDisk(node, isReplaced);
  }

  async damageDisk(node: NodeName, how: "bit-flip" | "truncate" | "latent-error", bits: number): Promise<void> {
    this.#demand(node, ["exited"], "damaged");
    if (how === "truncate") this.#able(how);
    if (how === "latent-error") this.#world.breakSector(node);
    else if (this.#world.flipBits(node, bits) === null)
      throw new ClusterError(`${node}: nothing is on the disk that could change and be found`);
  }

  async pause(node: NodeName): Promise<void> {
    this.#demand(node, ["running"], "paused");
    this.#world.pause(node);
  }

  async resume(node: NodeName): Promise<void> {
    this.#demand(node, ["paused"], "resumed");
    this.#world.resume(node);
  }

  async observeProcess(node: NodeName): Promise<ProcessObservation> {
    return this.#world.observeProcess(node);
  }

  async cut(links: readonly DirectedLink[], mode: CutMode): Promise<void> {
    this.#able(`cut-${mode}`);
    const cutAlready = links.filter((link) => this.#world.link(link).cut !== null).map(linkName);
    if (cutAlready.length > 0) throw new ClusterError(`${cutAlready.join(", ")}: cut already`);
    for (const link of links) this.#world.cut(link, mode);
  }

  async heal(links: readonly DirectedLink[]): Promise<void> {
    for (const link of links) this.#world.heal(link);
  }

  async shape(links: readonly DirectedLink[], shape: LinkShape): Promise<void> {
    for (const name of neededForShape(shape)) this.#able(name);
    for (const link of links) this.#world.shape(link, shape);
  }

  async observeLinks(): Promise<readonly LinkObservation[]> {
    return this.#world.observeLinks();
  }

  async attempt(link: DirectedLink): Promise<"accepted" | "refused"> {
    return this.#world.link(link).cut === "reset" ? "refused" : "accepted";
  }

  async disableAllLinks(): Promise<void> {
    for (const { from, to } of this.#world.network.links) {
      const link = { from: this.#world.node(from).name, to: this.#world.node(to).name };
      if (this.#world.link(link).cut !== null) this.#world.heal(link);
      this.#world.cut(link, "reset");
    }
  }

  async healEverything(): Promise<void> {
    for (const { from, to } of this.#world.network.links)
      this.#world.heal({ from: this.#world.node(from).name, to: this.#world.node(to).name });
    for (const name of this.nodes) {
      const { state, machine } = this.#world.nodeNamed(name);
      machine.setClock(null);
      if (state === "paused") this.#world.resume(name);
      else if (state === "exited") this.#world.start(name);
    }
  }

  async teardown(): Promise<TeardownReport> {
    for (const node of this.made?.nodes ?? []) if (node.alive) this.#world.stop(node.name, "SIGKILL");
    return { teardownMs: 0, leftBehind: [] };
  }

  #demand(node: NodeName, states: readonly ProcessObservation["state"][], what: string): void {
    const { state } = this.#world.nodeNamed(node);
    if (!states.includes(state)) throw new ClusterError(`${node} is ${state} and cannot be ${what}`);
  }

  #able(name: CapabilityName): void {
    const capability = this.capabilities[name];
    if (!capability.able) throw new ClusterError(capability.reason);
  }
}
