// One node's process and disk, with its turns, ticks, pauses and crashes. Inputs that arrive during
// a turn are handled in the next one.
import type { DeterministicNode, DeterministicSystem, NodeInput, NodeName, NodeOutput } from "../index.js";
import type { Random } from "../../common/index.js";
import { SimulatedDisk, type CrashOutcome } from "./disk.js";
import { Machine } from "./machine.js";
import type { EventQueue } from "./queue.js";
import type { WorldSettings } from "./settings.js";

export interface NodeHooks {
  send(from: number, to: number, messages: readonly unknown[]): void;
  answer(connection: number, response: unknown): void;
  /** Called after each turn, before its output is sent. */
  turned(node: SimulatedNode, output: NodeOutput): void;
  /** An fsync returned. */
  durable(node: SimulatedNode, write: number): void;
  /** It died by itself. */
  died(node: SimulatedNode, error: Error): void;
}

export interface NodeIdentity {
  /** Place among the nodes, from 0. */
  readonly at: number;
  readonly nodes: readonly NodeName[];
  readonly replication: number;
  readonly clusterId: string;
  readonly settings?: string | undefined;
}

/** The limit of actions that wait for a paused process. */
const maxWaiting = 1_000_000;

export class SimulatedNode {
  readonly at: number;
  readonly name: NodeName;
  readonly disk: SimulatedDisk;
  readonly machine: Machine;
  state: "never-started" | "running" | "paused" | "exited" = "never-started";
  incarnation = 0;
  /** Processor time of the present process, as its turns add up. */
  cpuNs = 0;
  turns = 0;
  exit: { readonly code: number | null; readonly signal: string | null } | null = null;
  node: DeterministicNode | null = null;
  /** Its last wipe was part of a membership change, so it must serve again. */
  isReplaced = false;
  readonly #identity: NodeIdentity;
  readonly #tickNs: number;
  #inbox: NodeInput[] = [];
  #waiting: (() => void)[] = [];
  #busyUntilNs = 0;
  #turnPlanned = false;

  constructor(
    identity: NodeIdentity,
    private readonly system: DeterministicSystem,
    private readonly queue: EventQueue,
    private readonly random: Random,
    private readonly settings: WorldSettings,
    private readonly hooks: NodeHooks,
  ) {
    this.#identity = identity;
    this.at = identity.at;
    const name = identity.nodes[identity.at];
    if (name === undefined) throw new Error(`there is no node ${identity.at}`);
    this.name = name;
    this.machine = new Machine(queue, random.fork("machine"));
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

  /** Drawn by the system when it finds a disk empty. */
  get #diskIdentity(): string {
    const { wipes } = this.disk;
    return wipes === 0 ? `disk of ${this.name}` : `disk of ${this.name}, emptied ${wipes} times`;
  }

  /** The identity that it presents to its peers. */
  get identity(): string {
    return this.node?.identity ?? this.#diskIdentity;
  }

  /** Why the node is permanently out of service; null if it is not. */
  get lost(): string | null {
    const { refusal, wipes } = this.disk;
    if (refusal !== null) return refusal;
    return wipes > 0 && !this.isReplaced && this.node?.status().ready !== true
      ? "it is on an empty disk and not part of the cluster"
      : null;
  }

  start(): void {
    if (this.node !== null) throw new Error(`${this.name} runs already`);
    const { at, settings = "", ...cluster } = this.#identity;
    this.incarnation += 1;
    this.state = "running";
    this.exit = null;
    this.cpuNs = 0;
    this.#inbox = [];
    this.#waiting = [];
    this.#busyUntilNs = this.queue.nowNs;
    const { incarnation } = this;
    const options = { ...cluster, node: at + 1, identity: this.#diskIdentity, incarnation, settings };
    try {
      this.node = this.machine.run(() => this.system.createNode(options, this.disk.open()));
    } catch (error) {
      return this.#die(error);
    }
    this.#turn();
    this.#planTick(incarnation, this.#tickNs * this.random.unit());
  }

  /** The process ends at once; says what became of the batch under way. */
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
    this.#wake();
  }

  /** Runs the action now or when the node resumes. Drops it if the node dies first. */
  whenRunning(action: () => void): void {
    if (this.node === null) return;
    if (this.state === "running") return action();
    if (this.#waiting.length >= maxWaiting) throw new Error(`too much waits for ${this.name}`);
    this.#waiting.push(action);
  }

  post(input: NodeInput): void {
    if (this.node === null) return;
    this.#inbox.push(input);
    this.#wake();
  }

  #wake(): void {
    if (this.#turnPlanned || this.state !== "running" || this.#inbox.length === 0) return;
    if (this.queue.nowNs >= this.#busyUntilNs) return this.#turn();
    this.#turnPlanned = true;
    this.queue.at(this.#busyUntilNs, this.#plannedTurn);
  }

  readonly #plannedTurn = (): void => {
    this.#turnPlanned = false;
    this.#wake();
  };

  #turn(): void {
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
      for (const { to, messages } of output.sends) this.hooks.send(this.at, to - 1, messages);
      if (output.write !== null) this.disk.write(output.write);
      for (const { connection, response } of output.answers) this.hooks.answer(connection, response);
    } catch (error) {
      this.#die(error);
    }
  }

  #die(error: unknown): void {
    this.crash({ code: 1, signal: null });
    this.hooks.died(this, error instanceof Error ? error : new Error(String(error)));
  }

  #planTick(incarnation: number, delayNs: number): void {
    const tick = (): void => {
      if (this.incarnation !== incarnation || this.node === null) return;
      this.queue.after(this.#tickNs, tick);
      // A timer that fires while the process is stopped, or again within one turn, fires once.
      if (!this.#inbox.some((input) => input.type === "tick")) this.post({ type: "tick" });
    };
    this.queue.after(delayNs, tick);
  }
}
