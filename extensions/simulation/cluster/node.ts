// One simulated node: a process that runs the system's `DeterministicNode`, with its disk and its clock.
//
// The process works in *turns*, like an event loop. A turn hands the node all inputs that have arrived (messages,
// requests, timer ticks, finished fsyncs), and gets back messages to send, answers, and at most one batch of changes to
// write to the disk. After a turn the process is busy for a short virtual time. Inputs that arrive meanwhile wait for
// the next turn, so under load a turn handles many at once, as in a real process.
import type {
  DeterministicNode,
  DeterministicSystem,
  NodeInput,
  NodeName,
  NodeOutput,
} from "../../../cluster/index.js";
import type { Random } from "../../../common/index.js";
import { SimulatedDisk, type CrashOutcome } from "./disk.js";
import { Machine } from "./machine.js";
import type { EventQueue } from "./queue.js";
import type { WorldSettings } from "./settings.js";

/** How a node acts on the rest of the simulation. */
export interface NodeHooks {
  /** Sends messages to a peer. Both nodes are given by their index, from 0. */
  send(from: number, to: number, messages: readonly unknown[]): void;
  /** Sends a response on a client's connection. */
  answer(connection: number, response: unknown): void;
  /** Called after each turn, before its output is sent. */
  turned(node: SimulatedNode, output: NodeOutput): void;
  /** Called when the fsync of a write has returned. */
  durable(node: SimulatedNode, write: number): void;
  /** Called when the process has ended by itself, because its code threw or its disk failed. */
  died(node: SimulatedNode, error: Error): void;
}

/** What a node is told about itself and its cluster. */
export interface NodeIdentity {
  /** The node's index in `nodes`. */
  readonly index: number;
  readonly nodes: readonly NodeName[];
  readonly replication: number;
  readonly clusterId: string;
  /** The system's own settings, as `NAME=VALUE,…`. */
  readonly settings?: string | undefined;
}

/** If more actions than this wait for a paused process, the simulation fails instead of filling the memory. */
const maxWaiting = 1_000_000;

export class SimulatedNode {
  /** The node's index in the cluster, from 0. The system's own code numbers nodes from 1. */
  readonly index: number;
  readonly name: NodeName;
  readonly disk: SimulatedDisk;
  readonly machine: Machine;
  state: "never-started" | "running" | "paused" | "exited" = "never-started";
  /** How often the node has been started. */
  incarnation = 0;
  /** The virtual processor time that the turns of the current process have cost. */
  cpuNs = 0;
  /** The number of turns in all starts, for statistics. */
  turns = 0;
  /** How the last process ended. Null while a process runs, and before the first start. */
  exit: { readonly code: number | null; readonly signal: string | null } | null = null;
  /** The system's own code in the running process, or null while the node is down. */
  node: DeterministicNode | null = null;
  /** Whether the last wipe of the disk was part of a membership change. If so, the node is expected to serve again. */
  isReplaced = false;
  readonly #identity: NodeIdentity;
  /** The time between two timer ticks, which includes this node's drift. */
  readonly #tickNs: number;
  /** The inputs that wait for the next turn. */
  #inbox: NodeInput[] = [];
  /** Actions that wait until the paused process resumes. */
  #waiting: (() => void)[] = [];
  /** The time at which the process has finished its last turn, and can begin the next. */
  #busyUntilNs = 0;
  #isTurnScheduled = false;

  constructor(
    identity: NodeIdentity,
    private readonly system: DeterministicSystem,
    private readonly queue: EventQueue,
    private readonly random: Random,
    private readonly settings: WorldSettings,
    private readonly hooks: NodeHooks,
  ) {
    this.#identity = identity;
    this.index = identity.index;
    const name = identity.nodes[identity.index];
    if (name === undefined) throw new Error(`the simulation has no node with the index ${identity.index}`);
    this.name = name;

    this.machine = new Machine(queue, random.fork("machine"));
    // The node's timer runs too fast or too slow by a fixed fraction, of up to `driftPpm` parts per million.
    const drift = (2 * random.unit() - 1) * settings.driftPpm * 1e-6;
    this.#tickNs = Math.round(system.tickMs * 1e6 * (1 + drift));

    this.disk = new SimulatedDisk(
      system,
      queue,
      random,
      settings,
      (write) => {
        hooks.durable(this, write);
        this.post({ type: "persisted", write });
      },
      (error) => this.#die(error),
    );
  }

  get alive(): boolean {
    return this.node !== null;
  }

  /**
   * The id by which the system tells this disk from the node's earlier, wiped ones. A real node would draw a random id
   * when it finds its disk empty. A simulated node is given this text, which changes with each wipe.
   */
  get #diskIdentity(): string {
    const { wipes } = this.disk;
    return wipes === 0 ? `disk of ${this.name}` : `disk of ${this.name}, emptied ${wipes} times`;
  }

  /**
   * The id of the disk that the node names to its peers: the one that its own code reports, or else `#diskIdentity`.
   */
  get identity(): string {
    return this.node?.identity ?? this.#diskIdentity;
  }

  /**
   * Why the node is out of service for good, or null if it is not. Either the system has refused its damaged disk, or
   * the disk was wiped and the cluster has not taken the node back.
   */
  get lost(): string | null {
    const { refusal, wipes } = this.disk;
    if (refusal !== null) return refusal;

    const isLeftOut = wipes > 0 && !this.isReplaced && this.node?.status().ready !== true;
    return isLeftOut ? "it is on an empty disk and not part of the cluster" : null;
  }

  start(): void {
    if (this.node !== null) throw new Error(`${this.name} is already running`);
    const { index, settings = "", ...cluster } = this.#identity;

    this.incarnation += 1;
    this.state = "running";
    this.exit = null;
    this.cpuNs = 0;
    this.#inbox = [];
    this.#waiting = [];
    this.#busyUntilNs = this.queue.nowNs;

    const { incarnation } = this;
    const options = { ...cluster, node: index + 1, identity: this.#diskIdentity, incarnation, settings };
    try {
      this.node = this.machine.run(() => this.system.createNode(options, this.disk.open()));
    } catch (error) {
      return this.#die(error);
    }

    this.#runTurn();
    // The first tick comes after a random part of the period, so that the nodes do not tick in step.
    this.#startTicking(incarnation, this.#tickNs * this.random.unit());
  }

  /** Ends the process at once. Returns what became of the batch whose fsync was pending. */
  crash(exit: { readonly code: number | null; readonly signal: string | null }): CrashOutcome {
    this.node = null;
    this.state = "exited";
    this.exit = exit;
    this.#inbox = [];
    this.#waiting = [];
    return this.disk.crash();
  }

  pause(): void {
    this.state = "paused";
  }

  resume(): void {
    this.state = "running";
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const action of waiting) action();
    this.#turnWhenFree();
  }

  /** Runs the action now or when the node resumes. Drops it if the node dies first. */
  whenRunning(action: () => void): void {
    if (this.node === null) return;
    if (this.state === "running") return action();
    if (this.#waiting.length >= maxWaiting)
      throw new Error(
        `more than ${maxWaiting} events are waiting for the paused node ${this.name}, which is the limit of a simulation`,
      );
    this.#waiting.push(action);
  }

  /** Queues an input for the node's next turn. A node that is down loses it. */
  post(input: NodeInput): void {
    if (this.node === null) return;
    this.#inbox.push(input);
    this.#turnWhenFree();
  }

  /** Runs a turn for the waiting inputs: at once if the process is idle, and otherwise when its last turn is over. */
  #turnWhenFree(): void {
    if (this.#isTurnScheduled || this.state !== "running" || this.#inbox.length === 0) return;
    if (this.queue.nowNs >= this.#busyUntilNs) return this.#runTurn();

    this.#isTurnScheduled = true;
    this.queue.at(this.#busyUntilNs, this.#onScheduledTurn);
  }

  readonly #onScheduledTurn = (): void => {
    this.#isTurnScheduled = false;
    this.#turnWhenFree();
  };

  #runTurn(): void {
    const { node } = this;
    if (node === null) return;

    const inputs = this.#inbox;
    this.#inbox = [];
    const costNs = this.settings.turnNs + this.settings.inputNs * inputs.length;
    this.#busyUntilNs = this.queue.nowNs + costNs;
    this.cpuNs += costNs;
    this.turns += 1;

    try {
      const output = this.machine.run(() => node.turn(inputs, this.machine.wallMs));
      this.hooks.turned(this, output);
      // The system numbers nodes from 1, and the simulator from 0.
      for (const { to, messages } of output.sends) this.hooks.send(this.index, to - 1, messages);
      if (output.write !== null) this.disk.write(output.write);
      for (const { connection, response } of output.answers) this.hooks.answer(connection, response);
    } catch (error) {
      this.#die(error);
    }
  }

  /** Ends the process as an uncaught error would, with exit code 1. */
  #die(error: unknown): void {
    this.crash({ code: 1, signal: null });
    this.hooks.died(this, error instanceof Error ? error : new Error(String(error)));
  }

  /** Starts the node's periodic timer, first after `delayNs`. The timer stops when this start of the node ends. */
  #startTicking(incarnation: number, delayNs: number): void {
    const tick = (): void => {
      if (this.incarnation !== incarnation || this.node === null) return;
      this.queue.after(this.#tickNs, tick);
      // Ticks do not pile up: a process that is paused or busy finds only one when it goes on.
      if (!this.#inbox.some((input) => input.type === "tick")) this.post({ type: "tick" });
    };
    this.queue.after(delayNs, tick);
  }
}
