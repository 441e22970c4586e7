// A world: nodes, disks, links and clients in virtual time, all drawn from one seed. It is
// synchronous, except that `drive` lets promises continue between events.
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
  type NodeOutput,
  type ProcessObservation,
} from "../index.js";
import { createRandom, type Random } from "../../common/index.js";
import { ClientConnections, SimulatedClient } from "./clients.js";
import { DiskFailed, DiskRefused } from "./disk.js";
import { Invariants, type InvariantViolation } from "./invariants.js";
import type { Link } from "./link.js";
import { SimulatedNetwork, type NetworkHosts } from "./network.js";
import { SimulatedNode } from "./node.js";
import { EventQueue } from "./queue.js";
import { drawSettings, type PinnedSettings, type WorldSettings } from "./settings.js";
import type { Trace } from "./trace.js";

export interface WorldOptions {
  readonly seed: number;
  readonly nodes: number;
  readonly replication: number;
  readonly system: DeterministicSystem;
  /** The system's own settings, for each node. */
  readonly systemSettings?: string | undefined;
  readonly pinned?: PinnedSettings;
  /** Check invariants while it runs; default true. */
  readonly invariants?: boolean;
  readonly onViolation?: (violation: InvariantViolation) => void;
  /** Called after each turn that writes. */
  readonly onWrite?: (node: SimulatedNode) => void;
  readonly trace?: Trace | undefined;
}

/** Sees each message when it is sent and when it arrives. It must schedule any reaction. */
export type MessageWatcher = (
  what: "sent" | "received",
  from: SimulatedNode,
  to: SimulatedNode,
  messages: readonly unknown[],
) => void;

const logTailLength = 40;
/** The number of events after which promises may continue. */
const sliceLength = 512;

export class World {
  readonly exits = new ExpectedExits();
  readonly queue = new EventQueue();
  readonly settings: WorldSettings;
  readonly names: readonly NodeName[];
  readonly nodes: readonly SimulatedNode[];
  readonly network: SimulatedNetwork;
  readonly invariants: Invariants | null;
  readonly #connections: ClientConnections;
  readonly #listeners: ((event: ClusterEvent) => void)[] = [];
  readonly #logs: string[][];
  readonly #trace: Trace | null;
  #pauseAsked = false;
  #watcher: MessageWatcher | null = null;

  constructor(readonly options: WorldOptions) {
    const { seed, nodes: count, replication, system } = options;
    this.settings = drawSettings(seed, options.pinned);
    this.names = nodeNames(count);
    this.#logs = this.names.map(() => []);
    this.#trace = options.trace ?? null;
    const stream = (label: string): Random => createRandom(seed, label);
    const hooks = {
      send: (from: number, to: number, messages: readonly unknown[]) => {
        const node = this.node(from);
        this.invariants?.sending(node, messages);
        this.#trace?.sent(this.queue.nowNs, node.name, this.node(to).name, messages, this.network.link(from, to));
        this.#watcher?.("sent", node, this.node(to), messages);
        this.network.send(from, to, messages);
      },
      answer: (connection: number, response: unknown) => this.#connections.answer(connection, response),
      turned: (node: SimulatedNode, output: NodeOutput) => {
        this.#trace?.turned(this.queue.nowNs, node, output);
        if (output.write === null) return;
        this.invariants?.wrote(node);
        options.onWrite?.(node);
      },
      durable: (node: SimulatedNode, write: number) => this.#trace?.durable(this.queue.nowNs, node.name, write),
      died: (node: SimulatedNode, error: Error) => this.#died(node, error),
    };
    const cluster = {
      nodes: this.names,
      replication,
      clusterId: `simulation ${seed}`,
      settings: options.systemSettings,
    };
    this.nodes = this.names.map(
      (name, at) =>
        new SimulatedNode({ at, ...cluster }, system, this.queue, stream(`node ${name}`), this.settings, hooks),
    );
    const hosts: NetworkHosts = {
      incarnation: (at) => {
        const node = this.node(at);
        return node.alive ? node.incarnation : null;
      },
      identity: (at) => this.node(at).identity,
      whenRunning: (at, action) => this.node(at).whenRunning(action),
      linkChanged: (at, peer, direction, up, identity) => {
        const hello = identity === undefined ? {} : { identity };
        const input = { type: "link", peer: peer + 1, direction, up, ...hello } as const;
        this.node(at).whenRunning(() => this.node(at).post(input));
      },
      deliver: (to, from, messages, isOvertaken) => {
        this.invariants?.delivered(this.node(to), this.node(from).name, isOvertaken);
        this.#trace?.received(this.queue.nowNs, this.node(from).name, this.node(to).name, messages);
        this.#watcher?.("received", this.node(from), this.node(to), messages);
        this.node(to).post({ type: "messages", from: from + 1, messages });
      },
    };
    this.network = new SimulatedNetwork(count, this.queue, stream("network"), this.settings, hosts, system.links);
    this.#connections = new ClientConnections(this.queue, stream("clients"), this.settings, this.#trace);
    const now = (): number => this.queue.nowNs;
    this.invariants =
      options.invariants === false ? null : new Invariants(count, system, now, (seen) => this.#violated(seen));
  }

  get counts() {
    const sum = (of: (node: SimulatedNode) => number): number =>
      this.nodes.reduce((total, node) => total + of(node), 0);
    return {
      events: this.queue.done,
      turns: sum((node) => node.turns),
      frames: this.network.frames,
      messages: this.network.messages,
      writes: sum((node) => node.disk.writes),
    };
  }

  node(at: number): SimulatedNode {
    const node = this.nodes[at];
    if (node === undefined) throw new Error(`there is no node ${at}`);
    return node;
  }

  nodeNamed(name: NodeName): SimulatedNode {
    return this.node(this.names.indexOf(name));
  }

  /** `thread` identifies the client in the trace. */
  createClient(node: NodeName, thread = 0): SimulatedClient {
    return new SimulatedClient(this.options.system, this.#connections, this.nodeNamed(node), thread);
  }

  /** Sets the only watcher. Null removes it. */
  watchMessages(watcher: MessageWatcher | null): void {
    this.#watcher = watcher;
  }

  onEvent(listener: (event: ClusterEvent) => void): void {
    this.#listeners.push(listener);
  }

  log(name: NodeName): readonly string[] {
    return this.#logs[this.names.indexOf(name)] ?? [];
  }

  start(name: NodeName): void {
    const node = this.nodeNamed(name);
    this.#note(node, `start ${node.incarnation + 1}`);
    this.#trace?.started(this.queue.nowNs, name, node.incarnation + 1);
    node.start();
    if (!node.alive) return;
    this.invariants?.started(node);
    this.network.started(node.at);
    this.#emit({ type: "started", node: name, pid: pidOf(node), incarnation: String(node.incarnation) });
  }

  stop(name: NodeName, signal: "SIGKILL" | "SIGTERM"): void {
    const node = this.nodeNamed(name);
    const outcome = node.crash(signal === "SIGKILL" ? { code: null, signal } : { code: 0, signal: null });
    this.#gone(node);
    this.#note(node, `${signal}; its batch under way: ${outcome}`);
    this.#trace?.crashed(this.queue.nowNs, name, signal, outcome);
    const exit = node.exit ?? { code: null, signal };
    this.#emit({ type: "exited", node: name, ...exit, expected: true, logTail: this.log(name).slice(-logTailLength) });
  }

  pause(name: NodeName): void {
    this.nodeNamed(name).pause();
    this.#note(this.nodeNamed(name), "paused");
    this.#trace?.fault(this.queue.nowNs, "pause", name, "paused");
  }

  resume(name: NodeName): void {
    this.#note(this.nodeNamed(name), "resumed");
    this.#trace?.fault(this.queue.nowNs, "resume", name, "resumed");
    this.nodeNamed(name).resume();
  }

  /** Null sets the node's time of day right. */
  setClock(name: NodeName, trouble: ClockTrouble | null): void {
    const text = trouble === null ? "right again" : JSON.stringify(trouble);
    this.#note(this.nodeNamed(name), `clock: ${text}`);
    this.nodeNamed(name).machine.setClock(trouble);
  }

  troubleDisk(name: NodeName, how: DiskFault): void {
    this.#noteDisk(this.nodeNamed(name), how);
    this.nodeNamed(name).disk.troubled = how;
  }

  /** Changes a file of a node that is down. */
  overwrite(name: NodeName, file: DamagedFile): void {
    this.nodeNamed(name).disk.overwrite(file);
    this.#noteDisk(this.nodeNamed(name), `${file.path} overwritten`);
  }

  /** A sector of a node's log cannot be read any more; its next start sees it. */
  breakSector(name: NodeName): void {
    const node = this.nodeNamed(name);
    node.disk.hasUnreadableSector = true;
    this.#noteDisk(node, "a sector cannot be read any more");
  }

  /** Empties the disk of a node that is down. A replaced node must serve again. */
  wipeDisk(name: NodeName, isReplaced = false): void {
    const node = this.nodeNamed(name);
    if (node.alive) throw new Error(`${name} runs on its disk`);
    node.disk.wipe();
    node.isReplaced = isReplaced;
    this.invariants?.wiped(node);
    this.#noteDisk(node, "wiped");
  }

  #noteDisk(node: SimulatedNode, what: string): void {
    this.#note(node, `disk: ${what}`);
    this.#trace?.fault(this.queue.nowNs, "disk", node.name, what);
  }

  healDisk(name: NodeName): void {
    const { disk } = this.nodeNamed(name);
    if (disk.troubled === null) return;
    this.#trace?.fault(this.queue.nowNs, "disk", name, "healthy again");
    disk.heal();
  }

  cut({ from, to }: DirectedLink, mode: CutMode): void {
    this.#trace?.fault(this.queue.nowNs, "cut", from, mode, to);
    this.network.cut(this.names.indexOf(from), this.names.indexOf(to), mode);
  }

  heal({ from, to }: DirectedLink): void {
    this.#trace?.fault(this.queue.nowNs, "heal", from, "", to);
    this.network.heal(this.names.indexOf(from), this.names.indexOf(to));
  }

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
    const there = state === "running" || state === "paused";
    return {
      node: name,
      state,
      pid: there ? pidOf(node) : null,
      incarnation: state === "never-started" ? null : String(node.incarnation),
      cpuTimeMs: there ? node.cpuNs / 1e6 : null,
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
    return this.queue.delay(ms, signal, () => void (this.#pauseAsked = true));
  }

  /** Runs all events up to this time. */
  runUntil(timeNs: number): void {
    for (let next = this.queue.nextNs; next !== null && next <= timeNs; next = this.queue.nextNs) this.queue.step();
  }

  /**
   * Runs virtual time until the promise settles.
   * Promises continue after each slice of events and after each `delay`. Slices have a fixed
   * length, so the result does not depend on the machine.
   */
  async drive<T>(promise: Promise<T>, limitNs = Number.POSITIVE_INFINITY): Promise<T> {
    let settled = false;
    const settle = (): void => void (settled = true);
    promise.then(settle, settle);
    for (;;) {
      // A turn of the event loop runs every promise that is due.
      await new Promise((resolve) => setImmediate(resolve));
      if (settled) return promise;
      this.#pauseAsked = false;
      for (let count = 0; count < sliceLength && !this.#pauseAsked; count += 1)
        if (!this.queue.step()) throw new Error("nothing is planned, and it is not over");
      this.#connections.assertNoOverdueAnswer();
      if (this.queue.nowNs > limitNs) throw new Error(`not over after ${limitNs / 1e9} simulated seconds`);
    }
  }

  #died(node: SimulatedNode, error: Error): void {
    const line = `FATAL ${error.message}`;
    this.#note(node, line);
    this.#trace?.crashed(this.queue.nowNs, node.name, line, "nothing under way");
    this.#gone(node);
    const { name, incarnation } = node;
    // A node must stop when its disk fails, and must refuse a damaged disk.
    if (error instanceof DiskFailed || error instanceof DiskRefused)
      this.exits.expectExit(name, { cause: "damaged-disk", until: () => node.incarnation !== incarnation });
    this.#emit({ type: "panic", node: name, line });
    const exit = node.exit ?? { code: 1, signal: null };
    this.#emit({ type: "exited", node: name, ...exit, expected: false, logTail: this.log(name).slice(-logTailLength) });
  }

  #gone(node: SimulatedNode): void {
    this.network.stopped(node.at);
    this.#connections.nodeStopped(node);
  }

  #violated(violation: InvariantViolation): void {
    this.#trace?.violation(violation.timeNs, violation.invariant, violation.message, violation.node);
    this.options.onViolation?.(violation);
  }

  #note(node: SimulatedNode, text: string): void {
    const log = this.#logs[node.at];
    log?.push(`${(this.queue.nowNs / 1e9).toFixed(6)} ${text}`);
    if (log !== undefined && log.length > 10_000) log.splice(0, 5_000);
  }

  #emit(event: ClusterEvent): void {
    for (const judged of this.exits.judge(event)) for (const listener of this.#listeners) listener(judged);
  }
}

/** A made-up pid that is unique within a run. */
function pidOf(node: SimulatedNode): number {
  return node.incarnation * 1000 + node.at + 1;
}
