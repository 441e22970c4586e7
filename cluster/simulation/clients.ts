// The simulated clients. Each thread connects to one node. As on a real cluster, only that node's
// death breaks the connection.
import {
  errorText,
  SystemFailed,
  type ClientReply,
  type ClientRequest,
  type DeterministicClient,
  type DeterministicClientEffect,
  type DeterministicClientEvent,
  type DeterministicSystem,
  type RequestRepeat,
  type InvocationEvents,
} from "../index.js";
import type { Random } from "../../common/index.js";
import { brokenContract, outcomes } from "../../history/index.js";
import type { SimulatedNode } from "./node.js";
import { Machine } from "./machine.js";
import type { EventQueue } from "./queue.js";
import type { WorldSettings } from "./settings.js";
import type { Trace } from "./trace.js";

/** One connection between a client and a process. */
interface Connection {
  readonly id: number;
  readonly client: SimulatedClient;
  readonly incarnation: number;
  lastToNodeNs: number;
  lastToClientNs: number;
}

export class ClientConnections {
  readonly #open = new Map<number, { readonly connection: Connection; readonly node: SimulatedNode }>();
  /** All clients share it, and its clock is right. */
  readonly machine: Machine;
  /** When each open operation times out. */
  readonly due = new Map<SimulatedClient, number>();
  #ids = 0;

  constructor(
    readonly queue: EventQueue,
    readonly random: Random,
    readonly settings: WorldSettings,
    readonly trace: Trace | null = null,
  ) {
    this.machine = new Machine(queue, random.fork("machine"));
  }

  open(client: SimulatedClient, node: SimulatedNode): Connection {
    this.#ids += 1;
    const { incarnation } = node;
    const connection = { id: this.#ids, client, incarnation, lastToNodeNs: 0, lastToClientNs: 0 };
    this.#open.set(connection.id, { connection, node });
    return connection;
  }

  close(connection: Connection): void {
    this.#open.delete(connection.id);
  }

  /** Sends a node's answer, if the connection is still open. */
  answer(connectionId: number, response: unknown): void {
    const open = this.#open.get(connectionId);
    if (open === undefined) return;
    const { connection, node } = open;
    const { thread } = connection.client;
    this.trace?.client(this.queue.nowNs, "answer", thread, node, connectionId, response);
    connection.lastToClientNs = Math.max(connection.lastToClientNs, this.queue.nowNs + this.delayNs());
    this.queue.at(connection.lastToClientNs, () => {
      this.trace?.client(this.queue.nowNs, "answered", thread, node, connectionId, response);
      connection.client.onResponse(connection, response);
    });
  }

  request(connection: Connection, node: SimulatedNode, request: unknown): void {
    const { thread } = connection.client;
    this.trace?.client(this.queue.nowNs, "ask", thread, node, connection.id, request);
    connection.lastToNodeNs = Math.max(connection.lastToNodeNs, this.queue.nowNs + this.delayNs());
    this.queue.at(connection.lastToNodeNs, () => {
      if (node.incarnation !== connection.incarnation) return;
      node.whenRunning(() => {
        this.trace?.client(this.queue.nowNs, "asked", thread, node, connection.id, request);
        node.post({ type: "request", connection: connection.id, request });
      });
    });
  }

  /** A process is gone: its clients learn of it a moment later. */
  nodeStopped(node: SimulatedNode): void {
    for (const { connection, node: other } of this.#open.values()) {
      if (other !== node) continue;
      this.#open.delete(connection.id);
      this.queue.after(this.delayNs(), () => connection.client.onDisconnected(connection, "connection ended"));
    }
  }

  /** Throws SystemFailed if a client has let its time-out pass. */
  assertNoOverdueAnswer(): void {
    for (const dueNs of this.due.values())
      if (this.queue.nowNs > dueNs + graceNs) throw broken(`${brokenContract.late} within its time-out`);
  }

  delayNs(): number {
    return this.settings.clientLatencyNs * (0.5 + this.random.unit());
  }
}

/** A request that is sent several times. */
interface Copied {
  readonly hooks: InvocationEvents;
  /** The request itself and its copies. */
  sent: number;
  answers: number;
}

/** The limit of requests whose extra answers are tracked. */
const maxCopied = 64;

const broken = (message: string): SystemFailed =>
  new SystemFailed(message, "this says nothing about the system: correct its client (docs/simulation.md)");

/** Runs a client's code. A simulation cannot go on with a client that is in an unknown state. */
function asClient<T>(machine: Machine, code: () => T): T {
  try {
    return machine.run(code);
  } catch (error) {
    throw Object.assign(broken(`${brokenContract.threw} \`${errorText(error)}\``), { cause: error });
  }
}

/** What a client may answer to an event. It may be plain JavaScript. */
function isEffect(effect: DeterministicClientEffect | undefined): boolean {
  if (effect?.type === "complete")
    return outcomes.includes((effect.reply as ClientReply | undefined)?.outcome as never);
  // Neither NaN nor a missing time compares.
  if (effect?.type === "wake") return effect.atMs >= -Infinity;
  return effect?.type === "send" || effect?.type === "connect" || effect?.type === "disconnect";
}

/** Simulated time beyond its time-out, after which an operation will never end. */
const graceNs = 10e9;

export class SimulatedClient {
  readonly #core: DeterministicClient;
  #connection: Connection | null = null;
  /** Counts connection attempts, so that the result of an earlier one is ignored. */
  #dials = 0;
  #hooks: InvocationEvents | null = null;
  #wakeNs = Number.POSITIVE_INFINITY;
  #timerNs = Number.POSITIVE_INFINITY;
  #closed = false;
  #repeat: RequestRepeat | null = null;
  /** The hooks of the last failed operation. */
  #failed: InvocationEvents | null = null;
  /** The latest repeated requests, by id. */
  readonly #copied = new Map<string, Copied>();

  constructor(
    private readonly system: DeterministicSystem,
    private readonly connections: ClientConnections,
    private readonly node: SimulatedNode,
    readonly thread = 0,
  ) {
    this.#core = asClient(connections.machine, () => system.createClient());
  }

  invoke(
    invocation: ClientRequest,
    timeoutMs: number,
    hooks: InvocationEvents,
    repeat: RequestRepeat | null = null,
  ): void {
    if (this.#hooks !== null) throw new Error("an operation is open: a client does one at a time");
    this.#hooks = hooks;
    this.#repeat = repeat;
    this.connections.due.set(this, this.connections.queue.nowNs + timeoutMs * 1e6);
    this.#handle({ type: "invoke", invocation, timeoutMs });
  }

  close(): void {
    if (this.#closed) return;
    this.#handle({ type: "close" });
    this.#closed = true;
    this.#hangUp();
  }

  onResponse(connection: Connection, response: unknown): void {
    if (this.#connection === connection) this.#countAnswer(response);
    if (this.#connection === connection) this.#handle({ type: "response", response });
  }

  onDisconnected(connection: Connection, error: string): void {
    if (this.#connection !== connection) return;
    this.#connection = null;
    this.#handle({ type: "disconnected", error });
  }

  #handle(event: DeterministicClientEvent): void {
    if (this.#closed) return;
    const { machine } = this.connections;
    const effects = asClient(machine, () => this.#core.handle(event, machine.monotonicMs));
    if (!Array.isArray(effects) || !effects.every(isEffect))
      throw broken(
        `${brokenContract.answered} \`${errorText(effects).slice(0, 200)}\`, which is not a list of effects`,
      );
    for (const effect of effects) this.#carryOut(effect, event.type === "response");
  }

  #carryOut(effect: DeterministicClientEffect, answered: boolean): void {
    switch (effect.type) {
      case "connect":
        return this.#dial();
      case "disconnect":
        return this.#hangUp();
      case "send":
        if (effect.call) this.#hooks?.called();
        if (this.#connection === null) return;
        this.connections.request(this.#connection, this.node, effect.request);
        if (this.#repeat !== null) this.#copy(this.#connection, effect.request, this.#repeat);
        return;
      case "wake":
        // Advance at least 1 ns. Otherwise rounding could reschedule the same timer for ever.
        return this.#wake(Math.max(Math.ceil(effect.atMs * 1e6), this.connections.queue.nowNs + 1));
      case "complete": {
        const hooks = this.#hooks;
        this.#hooks = null;
        this.connections.due.delete(this);
        this.#wakeNs = Number.POSITIVE_INFINITY;
        if (answered) hooks?.returned();
        hooks?.done(hooks === null ? effect.reply : this.#withCopies(effect.reply, hooks));
      }
    }
  }

  /** Sends copies of a request on the same connection, if the system allows that. */
  #copy(connection: Connection, request: unknown, { copies, everyMs, untilAnswered }: RequestRepeat): void {
    const id = this.system.repeatableRequest?.(request) ?? null;
    const hooks = this.#hooks;
    if (id === null || hooks === null) return;
    const copied: Copied = { hooks, sent: 1, answers: 0 };
    this.#copied.set(id, copied);
    const [oldest] = this.#copied.keys();
    if (this.#copied.size > maxCopied && oldest !== undefined) this.#copied.delete(oldest);
    const again = (left: number): void => {
      if (left === 0) return;
      this.connections.queue.after(Math.max(1, Math.round(everyMs * 1e6)), () => {
        const over = untilAnswered && (copied.answers > 0 || this.#hooks !== hooks);
        if (this.#connection !== connection || this.#closed || over || this.#failed === hooks) return;
        copied.sent += 1;
        hooks.repeated?.("sent");
        this.connections.request(connection, this.node, request);
        again(left - 1);
      });
    };
    again(copies);
  }

  /** Stops repeating a failed operation, and turns it into `info` if a copy is unanswered. */
  #withCopies(reply: ClientReply, hooks: InvocationEvents): ClientReply {
    if (reply.outcome !== "fail") return reply;
    this.#failed = hooks;
    const isOpen = [...this.#copied.values()].some((one) => one.hooks === hooks && one.sent > one.answers);
    return isOpen ? { ...reply, outcome: "info", error: `${reply.error} (a copy of it has no answer yet)` } : reply;
  }

  #countAnswer(response: unknown): void {
    const id = this.system.repeatedAnswer?.(response) ?? null;
    const copied = id === null ? undefined : this.#copied.get(id);
    if (copied === undefined) return;
    copied.answers += 1;
    if (copied.answers > 1) copied.hooks.repeated?.("answered");
  }

  #dial(): void {
    this.#dials += 1;
    const dial = this.#dials;
    const connections = this.connections;
    connections.queue.after(connections.delayNs() * 2, () => {
      if (dial !== this.#dials || this.#closed) return;
      if (!this.node.alive) this.#handle({ type: "disconnected", error: "connection refused" });
      else {
        this.#connection = connections.open(this, this.node);
        this.#handle({ type: "connected" });
      }
    });
  }

  #hangUp(): void {
    this.#dials += 1;
    if (this.#connection !== null) this.connections.close(this.#connection);
    this.#connection = null;
  }

  /** Keeps one timer, and reschedules it if it fires too early. */
  #wake(atNs: number): void {
    this.#wakeNs = atNs;
    if (this.#timerNs <= atNs) return;
    this.#timerNs = atNs;
    this.connections.queue.at(atNs, () => {
      if (this.#timerNs !== atNs) return;
      this.#timerNs = Number.POSITIVE_INFINITY;
      if (this.#wakeNs <= this.connections.queue.nowNs) {
        this.#wakeNs = Number.POSITIVE_INFINITY;
        this.#handle({ type: "timer" });
      } else if (this.#wakeNs !== Number.POSITIVE_INFINITY) this.#wake(this.#wakeNs);
    });
  }
}
