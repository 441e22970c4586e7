// A *world* is one simulated cluster: nodes with their disks and clocks, the links between them, and clients, all on
// one event queue in virtual time. This class creates these parts, connects them to each other, to the invariants and
// to the trace, and offers a method for each fault.
//
// Each part draws from its own random stream, which is derived from the seed. So one more draw in the network, say,
// does not shift the draws of a disk. A world is synchronous. Only `drive` lets asynchronous code, such as the
// nemesis, run between its events.
import {
  ExpectedExits,
  nodeNames,
  type ClockTrouble,
  type ClusterEvent,
  type CutMode,
  type DamagedFile,
  type DeterministicSystem,
  type DirectedLink,
  type DiskFault,
  type LinkObservation,
  type LinkShape,
  type NodeName,
  type ProcessObservation,
} from "../../../cluster/index.js";
import { createRandom, type Random } from "../../../common/index.js";
import { ClientConnections, SimulatedClient } from "./clients.js";
import { DiskFailed, DiskRefused } from "./disk.js";
import { Invariants, type InvariantViolation } from "./invariants.js";
import type { Link } from "./link.js";
import { SimulatedNetwork, type NetworkHosts } from "./network.js";
import { SimulatedNode, type NodeHooks } from "./node.js";
import { EventQueue } from "./queue.js";
import { drawSettings, type PinnedSettings, type WorldSettings } from "./settings.js";
import type { Trace } from "./trace.js";

export interface WorldOptions {
  readonly seed: number;
  /** The number of nodes. */
  readonly nodes: number;
  /** The number of nodes in each group. */
  readonly replication: number;
  readonly system: DeterministicSystem;
  /** The system's own settings, for each node. */
  readonly systemSettings?: string | undefined;
  /** Settings of the world that are fixed, and not drawn from the seed. */
  readonly pinned?: PinnedSettings;
  /** Check invariants while it runs; default true. */
  readonly invariants?: boolean;
  readonly onViolation?: (violation: InvariantViolation) => void;
  /** Called after each turn of a node (see `node.ts`) that writes to the disk. */
  readonly onWrite?: (node: SimulatedNode) => void;
  readonly trace?: Trace | undefined;
}

/**
 * Sees each message when it is sent and when it arrives. A watcher is called while a node's output is being sent or a
 * message is being delivered, so it must not inject a fault at once, but schedule it on the queue.
 */
export type MessageWatcher = (
  stage: "sent" | "received",
  from: SimulatedNode,
  to: SimulatedNode,
  messages: readonly unknown[],
) => void;

/** The event for a node's exit quotes this many of the last lines of its log. */
const logTailLength = 40;
/** When a node's log grows beyond this many lines, the older half is dropped. */
const maxLogLines = 10_000;
/** `drive` runs at most this many events in a row before it lets promises continue. */
const eventsPerSlice = 512;

export class World {
  /** Tells the exits of nodes that a fault explains from those that are crashes of the system. */
  readonly exits = new ExpectedExits();
  readonly queue = new EventQueue();
  readonly settings: WorldSettings;
  readonly names: readonly NodeName[];
  readonly nodes: readonly SimulatedNode[];
  readonly network: SimulatedNetwork;
  readonly invariants: Invariants | null;
  readonly #connections: ClientConnections;
  readonly #listeners: ((event: ClusterEvent) => void)[] = [];
  /** For each node, the lines that stand in for the log of a real process: its starts, exits and faults. */
  readonly #logs: string[][];
  readonly #trace: Trace | null;
  /** Set when a `delay` has ended, so that `drive` stops and lets the waiting promise continue at that very time. */
  #mustYield = false;
  #watcher: MessageWatcher | null = null;

  constructor(readonly options: WorldOptions) {
    const { seed, nodes: count, replication, system } = options;
    this.settings = drawSettings(seed, options.pinned);
    this.names = nodeNames(count);
    this.#logs = this.names.map(() => []);
    this.#trace = options.trace ?? null;

    const randomFor = (label: string): Random => createRandom(seed, label);
    const hooks = this.#createNodeHooks();
    const cluster = {
      nodes: this.names,
      replication,
      clusterId: `simulation ${seed}`,
      settings: options.systemSettings,
    };
    this.nodes = this.names.map((name, index) => {
      const identity = { index, ...cluster };
      return new SimulatedNode(identity, system, this.queue, randomFor(`node ${name}`), this.settings, hooks);
    });

    const hosts = this.#createNetworkHosts();
    this.network = new SimulatedNetwork(count, this.queue, randomFor("network"), this.settings, hosts, system.links);
    this.#connections = new ClientConnections(this.queue, randomFor("clients"), this.settings, this.#trace);

    const nowNs = (): number => this.queue.nowNs;
    const onViolation = (violation: InvariantViolation): void => this.#onViolation(violation);
    this.invariants = options.invariants === false ? null : new Invariants(count, system, nowNs, onViolation);
  }

  /** Connects the output of the nodes to the network, the clients, the invariants and the trace. */
  #createNodeHooks(): NodeHooks {
    return {
      send: (from, to, messages) => {
        const node = this.node(from);
        this.invariants?.sending(node, messages);
        this.#trace?.sent(this.queue.nowNs, node.name, this.node(to).name, messages, this.network.link(from, to));
        this.#watcher?.("sent", node, this.node(to), messages);
        this.network.send(from, to, messages);
      },
      answer: (connection, response) => this.#connections.answer(connection, response),
      turned: (node, output) => {
        this.#trace?.turned(this.queue.nowNs, node, output);
        if (output.write === null) return;
        this.invariants?.wrote(node);
        this.options.onWrite?.(node);
      },
      durable: (node, write) => this.#trace?.durable(this.queue.nowNs, node.name, write),
      died: (node, error) => this.#onNodeDied(node, error),
    };
  }

  /** Connects the network to the nodes. The network numbers nodes from 0, and the system's own code from 1. */
  #createNetworkHosts(): NetworkHosts {
    return {
      incarnation: (index) => {
        const node = this.node(index);
        return node.alive ? node.incarnation : null;
      },
      identity: (index) => this.node(index).identity,
      whenRunning: (index, action) => this.node(index).whenRunning(action),
      linkChanged: (index, peer, direction, up, identity) => {
        // Only an incoming connection that has come up names the peer's disk.
        const hello = identity === undefined ? {} : { identity };
        const input = { type: "link", peer: peer + 1, direction, up, ...hello } as const;
        this.node(index).whenRunning(() => this.node(index).post(input));
      },
      deliver: (to, from, messages, isOvertaken) => {
        this.invariants?.delivered(this.node(to), this.node(from).name, isOvertaken);
        this.#trace?.received(this.queue.nowNs, this.node(from).name, this.node(to).name, messages);
        this.#watcher?.("received", this.node(from), this.node(to), messages);
        this.node(to).post({ type: "messages", from: from + 1, messages });
      },
    };
  }

  /** How much work the world has simulated so far. */
  get counts() {
    const sum = (countOf: (node: SimulatedNode) => number): number =>
      this.nodes.reduce((total, node) => total + countOf(node), 0);
    return {
      events: this.queue.done,
      turns: sum((node) => node.turns),
      frames: this.network.frames,
      messages: this.network.messages,
      writes: sum((node) => node.disk.writes),
    };
  }

  node(index: number): SimulatedNode {
    const node = this.nodes[index];
    if (node === undefined) throw new Error(`the simulation has no node with the index ${index}`);
    return node;
  }

  nodeNamed(name: NodeName): SimulatedNode {
    return this.node(this.names.indexOf(name));
  }

  /** Creates a client that talks to this node. `thread` identifies the client in the trace. */
  createClient(node: NodeName, thread = 0): SimulatedClient {
    return new SimulatedClient(this.options.system, this.#connections, this.nodeNamed(node), thread);
  }

  /** Sets the watcher of all messages, in place of any earlier one. Null removes the watcher. */
  watchMessages(watcher: MessageWatcher | null): void {
    this.#watcher = watcher;
  }

  onEvent(listener: (event: ClusterEvent) => void): void {
    this.#listeners.push(listener);
  }

  /** The lines of a node's log, which tell its starts, exits and faults. */
  log(name: NodeName): readonly string[] {
    return this.#logs[this.names.indexOf(name)] ?? [];
  }

  start(name: NodeName): void {
    const node = this.nodeNamed(name);
    this.#appendToLog(node, `start ${node.incarnation + 1}`);
    this.#trace?.started(this.queue.nowNs, name, node.incarnation + 1);
    node.start();
    if (!node.alive) return;

    this.invariants?.started(node);
    this.network.started(node.index);
    this.#emit({ type: "started", node: name, pid: pidOf(node), incarnation: String(node.incarnation) });
  }

  /** Ends a node's process at once. The signal only decides how the exit is reported: SIGTERM gives exit code 0. */
  stop(name: NodeName, signal: "SIGKILL" | "SIGTERM"): void {
    const node = this.nodeNamed(name);
    const outcome = node.crash(signal === "SIGKILL" ? { code: null, signal } : { code: 0, signal: null });
    this.#disconnect(node);

    this.#appendToLog(node, `${signal}; its batch under way: ${outcome}`);
    this.#trace?.crashed(this.queue.nowNs, name, signal, outcome);
    const exit = node.exit ?? { code: null, signal };
    this.#emit({ type: "exited", node: name, ...exit, expected: true, logTail: this.log(name).slice(-logTailLength) });
  }

  pause(name: NodeName): void {
    this.nodeNamed(name).pause();
    this.#appendToLog(this.nodeNamed(name), "paused");
    this.#trace?.fault(this.queue.nowNs, "pause", name, "paused");
  }

  resume(name: NodeName): void {
    this.#appendToLog(this.nodeNamed(name), "resumed");
    this.#trace?.fault(this.queue.nowNs, "resume", name, "resumed");
    this.nodeNamed(name).resume();
  }

  /** Injects a fault into a node's time of day, or sets the clock right if `trouble` is null. */
  setClock(name: NodeName, trouble: ClockTrouble | null): void {
    const text = trouble === null ? "right again" : JSON.stringify(trouble);
    this.#appendToLog(this.nodeNamed(name), `clock: ${text}`);
    this.nodeNamed(name).machine.setClock(trouble);
  }

  /** Injects a fault into a node's disk, until `healDisk` is called. */
  troubleDisk(name: NodeName, fault: DiskFault): void {
    this.#logDiskEvent(this.nodeNamed(name), fault);
    this.nodeNamed(name).disk.troubled = fault;
  }

  /** Changes a file of a node that is down. */
  overwrite(name: NodeName, file: DamagedFile): void {
    this.nodeNamed(name).disk.overwrite(file);
    this.#logDiskEvent(this.nodeNamed(name), `${file.path} overwritten`);
  }

  /** Makes a sector of a node's disk unreadable. The node notices that at its next start. */
  breakSector(name: NodeName): void {
    const node = this.nodeNamed(name);
    node.disk.hasUnreadableSector = true;
    this.#logDiskEvent(node, "a sector cannot be read any more");
  }

  /** Empties the disk of a node that is down. `isReplaced` means that a membership change will bring the node back. */
  wipeDisk(name: NodeName, isReplaced = false): void {
    const node = this.nodeNamed(name);
    if (node.alive) throw new Error(`the disk of ${name} cannot be wiped while the node is running`);
    node.disk.wipe();
    node.isReplaced = isReplaced;
    this.invariants?.wiped(node);
    this.#logDiskEvent(node, "wiped");
  }

  #logDiskEvent(node: SimulatedNode, text: string): void {
    this.#appendToLog(node, `disk: ${text}`);
    this.#trace?.fault(this.queue.nowNs, "disk", node.name, text);
  }

  healDisk(name: NodeName): void {
    const { disk } = this.nodeNamed(name);
    if (disk.troubled === null) return;
    this.#trace?.fault(this.queue.nowNs, "disk", name, "healthy again");
    disk.heal();
  }

  /** Cuts one direction between two nodes, until `heal` is called. `network.ts` explains the modes. */
  cut({ from, to }: DirectedLink, mode: CutMode): void {
    this.#trace?.fault(this.queue.nowNs, "cut", from, mode, to);
    this.network.cut(this.names.indexOf(from), this.names.indexOf(to), mode);
  }

  heal({ from, to }: DirectedLink): void {
    this.#trace?.fault(this.queue.nowNs, "heal", from, "", to);
    this.network.heal(this.names.indexOf(from), this.names.indexOf(to));
  }

  /** Gives one direction between two nodes more latency or less bandwidth, until `heal` is called. */
  shape({ from, to }: DirectedLink, shape: LinkShape): void {
    this.#trace?.fault(this.queue.nowNs, "shape", from, JSON.stringify(shape), to);
    this.network.shape(this.names.indexOf(from), this.names.indexOf(to), shape);
  }

  link({ from, to }: DirectedLink): Link {
    return this.network.link(this.names.indexOf(from), this.names.indexOf(to));
  }

  observeProcess(name: NodeName): ProcessObservation {
    const node = this.nodeNamed(name);
    const { state, exit } = node;
    const hasProcess = state === "running" || state === "paused";
    return {
      node: name,
      state,
      pid: hasProcess ? pidOf(node) : null,
      incarnation: state === "never-started" ? null : String(node.incarnation),
      cpuTimeMs: hasProcess ? node.cpuNs / 1e6 : null,
      exitCode: exit?.code ?? null,
      exitSignal: exit?.signal ?? null,
    };
  }

  observeLinks(): readonly LinkObservation[] {
    const nowMs = this.queue.nowNs / 1e6;
    return this.network.links.map((link) => ({
      link: { from: this.node(link.from).name, to: this.node(link.to).name },
      offeredBytes: link.offeredBytes,
      deliveredBytes: link.deliveredBytes,
      lostBytes: link.lostBytes,
      openConnections: link.connection === null ? 0 : 1,
      acceptedConnections: link.accepted,
      refusedConnections: link.refused,
      read: { startedMs: nowMs, endedMs: nowMs },
    }));
  }

  /**
   * Resolves after `ms` of virtual time, or when `signal` aborts.
   * A positive delay takes at least 1 ns, so that a caller cannot loop on a rounding error.
   */
  delay(ms: number, signal: AbortSignal): Promise<void> {
    return this.queue.delay(ms, signal, () => {
      this.#mustYield = true;
    });
  }

  /** Runs all events up to this time. */
  runUntil(timeNs: number): void {
    const { queue } = this;
    while (queue.nextNs !== null && queue.nextNs <= timeNs) queue.step();
  }

  /**
   * Runs events until the promise settles, and returns its result. Throws if the time passes `limitNs` before that.
   *
   * Events run synchronously, many in a row, and such a series is called a slice. Between two slices, waiting promises
   * continue while virtual time stands still. A slice ends after a fixed number of events or when a `delay` ends, and
   * never after some real time, so the result does not depend on the machine's speed.
   */
  async drive<T>(promise: Promise<T>, limitNs = Number.POSITIVE_INFINITY): Promise<T> {
    let settled = false;
    const settle = (): void => {
      settled = true;
    };
    promise.then(settle, settle);

    for (;;) {
      // Wait for one turn of Node's real event loop, in which every promise that can continue does so.
      await new Promise((resolve) => setImmediate(resolve));
      if (settled) return promise;

      this.#mustYield = false;
      for (let count = 0; count < eventsPerSlice && !this.#mustYield; count += 1) {
        if (!this.queue.step())
          throw new Error("the simulation is stuck: the run has not ended, but no timer or message is pending");
      }

      this.#connections.assertNoOverdueAnswer();
      if (this.queue.nowNs > limitNs) throw new Error(`the run has not ended after ${limitNs / 1e9} simulated seconds`);
    }
  }

  /** Reports a process that has ended by itself, as Minos would see a real one: a FATAL line, and then an exit. */
  #onNodeDied(node: SimulatedNode, error: Error): void {
    const line = `FATAL ${error.message}`;
    this.#appendToLog(node, line);
    this.#trace?.crashed(this.queue.nowNs, node.name, line, "nothing under way");
    this.#disconnect(node);

    const { name, incarnation } = node;
    // A node is right to stop when its disk fails, and to refuse a damaged disk. So such an exit is marked as expected,
    // until the node's next start, and does not count as a crash of the system.
    if (error instanceof DiskFailed || error instanceof DiskRefused)
      this.exits.expectExit(name, { cause: "damaged-disk", until: () => node.incarnation !== incarnation });

    this.#emit({ type: "panic", node: name, line });
    const exit = node.exit ?? { code: 1, signal: null };
    this.#emit({ type: "exited", node: name, ...exit, expected: false, logTail: this.log(name).slice(-logTailLength) });
  }

  /** Ends all connections of a node whose process is gone, to its peers and to its clients. */
  #disconnect(node: SimulatedNode): void {
    this.network.stopped(node.index);
    this.#connections.nodeStopped(node);
  }

  #onViolation(violation: InvariantViolation): void {
    this.#trace?.violation(violation.timeNs, violation.invariant, violation.message, violation.node);
    this.options.onViolation?.(violation);
  }

  #appendToLog(node: SimulatedNode, text: string): void {
    const log = this.#logs[node.index];
    log?.push(`${(this.queue.nowNs / 1e9).toFixed(6)} ${text}`);
    if (log !== undefined && log.length > maxLogLines) log.splice(0, maxLogLines / 2);
  }

  /** Passes an event to the listeners, after `exits` has decided whether a fault explains it. */
  #emit(event: ClusterEvent): void {
    for (const judgedEvent of this.exits.judge(event)) for (const listener of this.#listeners) listener(judgedEvent);
  }
}

/** A made-up pid that is unique within a run. */
function pidOf(node: SimulatedNode): number {
  return node.incarnation * 1000 + node.index + 1;
}
