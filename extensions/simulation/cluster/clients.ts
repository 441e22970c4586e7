// The clients of a simulation. The system brings the client's logic as a `DeterministicClient`, which answers each
// event (invoke, response, timer, …) with a list of effects (connect, send, complete, …). `SimulatedClient` carries
// out these effects in virtual time, and `ClientConnections` carries the requests and answers.
//
// Each thread of the load has one client, which talks to one node. Partitions affect only the links between nodes, so
// a client's connection breaks only when its node dies.
import {
  errorText,
  SystemFailed,
  type ClientReply,
  type DeterministicClient,
  type DeterministicClientEffect,
  type DeterministicClientEvent,
  type DeterministicInvocation,
  type DeterministicSystem,
  type RequestRepeat,
  type InvocationEvents,
} from "../../../cluster/index.js";
import type { Random } from "../../../common/index.js";
import { brokenContract, outcomes } from "../../../history/index.js";
import type { SimulatedNode } from "./node.js";
import { Machine } from "./machine.js";
import type { EventQueue } from "./queue.js";
import type { WorldSettings } from "./settings.js";
import type { Trace } from "./trace.js";

/** One connection between a client and a node's process. Each direction keeps its order, as TCP does. */
interface Connection {
  readonly id: number;
  readonly client: SimulatedClient;
  /**
   * The number of the node's start that accepted the connection. After a restart, the node gets none of its requests.
   */
  readonly incarnation: number;
  /** When the latest request arrives at the node. No later request may arrive before that. */
  lastToNodeNs: number;
  /** When the latest answer arrives at the client. No later answer may arrive before that. */
  lastToClientNs: number;
}

/** The network between all clients and the nodes. */
export class ClientConnections {
  /** The open connections by their id, each with the node at its far end. */
  readonly #open = new Map<number, { readonly connection: Connection; readonly node: SimulatedNode }>();
  /** The machine on which all clients run. No fault changes its clock. */
  readonly machine: Machine;
  /** For each client with an open operation, the time at which that operation times out. */
  readonly deadlinesNs = new Map<SimulatedClient, number>();
  #lastId = 0;

  constructor(
    readonly queue: EventQueue,
    readonly random: Random,
    readonly settings: WorldSettings,
    readonly trace: Trace | null = null,
  ) {
    this.machine = new Machine(queue, random.fork("machine"));
  }

  open(client: SimulatedClient, node: SimulatedNode): Connection {
    this.#lastId += 1;
    const { incarnation } = node;
    const connection = { id: this.#lastId, client, incarnation, lastToNodeNs: 0, lastToClientNs: 0 };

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

  /** Ends the connections of a node whose process is gone. Each client learns of that one network delay later. */
  nodeStopped(node: SimulatedNode): void {
    for (const { connection, node: connectedNode } of this.#open.values()) {
      if (connectedNode !== node) continue;

      this.#open.delete(connection.id);
      this.queue.after(this.delayNs(), () => connection.client.onDisconnected(connection, "connection ended"));
    }
  }

  /** Throws SystemFailed if an operation is still open long after its time-out, which is a bug of the client. */
  assertNoOverdueAnswer(): void {
    for (const deadlineNs of this.deadlinesNs.values()) {
      if (this.queue.nowNs > deadlineNs + graceNs)
        throw brokenClientError(`${brokenContract.late} within its time-out`);
    }
  }

  /** Draws the time that a request or an answer takes on its way: between 0.5 and 1.5 times the median latency. */
  delayNs(): number {
    return this.settings.clientLatencyNs * (0.5 + this.random.unit());
  }
}

/** A request that is sent several times, because a fault tests whether the system applies it only once. */
interface RepeatedRequest {
  /**
   * The callbacks of the operation that the request belongs to. Each operation has its own object, so comparing these
   * tells whether two requests belong to the same operation.
   */
  readonly hooks: InvocationEvents;
  /** How often the request was sent, the original included. */
  sent: number;
  /** How many answers have come, to the original and to the copies. */
  answers: number;
}

/** A client counts the answers of this many repeated requests, and forgets older ones. */
const maxRepeatedRequests = 64;

const brokenClientError = (message: string): SystemFailed =>
  new SystemFailed(
    message,
    "the error is in the system's client, and says nothing about the system itself: correct the client (docs/simulation.md)",
  );

/**
 * Runs a client's code. If that throws, the client is in an unknown state and the simulation cannot go on, so this
 * throws SystemFailed.
 */
function runClientCode<T>(machine: Machine, code: () => T): T {
  try {
    return machine.run(code);
  } catch (error) {
    throw Object.assign(brokenClientError(`${brokenContract.threw} \`${errorText(error)}\``), { cause: error });
  }
}

/** Whether a value is a well-formed effect. A user's client may be plain JavaScript, so its types prove nothing. */
function isEffect(effect: DeterministicClientEffect | undefined): boolean {
  if (effect?.type === "complete") {
    const outcome = (effect.reply as ClientReply | undefined)?.outcome;
    return outcome !== undefined && outcomes.includes(outcome);
  }

  // The comparison is false for NaN and for a missing time, and true for every other number.
  if (effect?.type === "wake") return effect.atMs >= -Infinity;
  return effect?.type === "send" || effect?.type === "connect" || effect?.type === "disconnect";
}

/** An operation that is still open this long after its time-out is taken to hang for ever. */
const graceNs = 10e9;

/** Runs the system's client for one thread of the load, one operation at a time. */
export class SimulatedClient {
  /** The system's own logic of a client. */
  readonly #core: DeterministicClient;
  #connection: Connection | null = null;
  /** Counts connection attempts, so that the result of an earlier one is ignored. */
  #connectAttempt = 0;
  /**
   * The callbacks by which the open operation reports its call, its return and its outcome. Null between operations.
   */
  #hooks: InvocationEvents | null = null;
  /** When the client wants its next `timer` event. Infinity means never. */
  #wakeNs = Number.POSITIVE_INFINITY;
  /** When the timer in the event queue fires. This may be before `#wakeNs`: see `#scheduleWake`. */
  #timerNs = Number.POSITIVE_INFINITY;
  #closed = false;
  /** How the requests of the latest operation are to be repeated, or null if each is sent once. */
  #repeat: RequestRepeat | null = null;
  /** The hooks of the last operation that failed. No further copy of its requests may be sent. */
  #failedHooks: InvocationEvents | null = null;
  /** The latest repeated requests, by the id that the system gives them. */
  readonly #repeatedRequests = new Map<string, RepeatedRequest>();

  constructor(
    private readonly system: DeterministicSystem,
    private readonly connections: ClientConnections,
    private readonly node: SimulatedNode,
    readonly thread = 0,
  ) {
    this.#core = runClientCode(connections.machine, () => system.createClient());
  }

  /** Begins an operation. `repeat` asks for copies of its requests, and is null unless a fault wants duplicates. */
  invoke(
    invocation: DeterministicInvocation,
    timeoutMs: number,
    hooks: InvocationEvents,
    repeat: RequestRepeat | null = null,
  ): void {
    if (this.#hooks !== null) throw new Error("the client got a new operation before its last one had ended");

    this.#hooks = hooks;
    this.#repeat = repeat;
    this.connections.deadlinesNs.set(this, this.connections.queue.nowNs + timeoutMs * 1e6);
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
    // Check again, because counting calls a hook, which may close this client.
    if (this.#connection === connection) this.#handle({ type: "response", response });
  }

  onDisconnected(connection: Connection, error: string): void {
    if (this.#connection !== connection) return;
    this.#connection = null;
    this.#handle({ type: "disconnected", error });
  }

  /** Hands an event to the system's client, and carries out the effects that it returns. */
  #handle(event: DeterministicClientEvent): void {
    if (this.#closed) return;

    const { machine } = this.connections;
    const effects = runClientCode(machine, () => this.#core.handle(event, machine.monotonicMs));
    if (!Array.isArray(effects) || !effects.every(isEffect)) {
      const excerpt = errorText(effects).slice(0, 200);
      throw brokenClientError(`${brokenContract.answered} \`${excerpt}\`, which is not a list of effects`);
    }

    for (const effect of effects) this.#carryOut(effect, event.type === "response");
  }

  /** `isAfterResponse` is true if the effect is the client's reaction to a node's response. */
  #carryOut(effect: DeterministicClientEffect, isAfterResponse: boolean): void {
    switch (effect.type) {
      case "connect":
        return this.#dial();
      case "disconnect":
        return this.#hangUp();
      case "send":
        // `call` marks the request whose sending the history records as the operation's call.
        if (effect.call) this.#hooks?.called(this.#connection ?? undefined);
        if (this.#connection === null) return;
        this.connections.request(this.#connection, this.node, effect.request);
        if (this.#repeat !== null) this.#sendCopies(this.#connection, effect.request, this.#repeat);
        return;
      case "wake":
        // Advance at least 1 ns. Otherwise rounding could reschedule the same timer for ever.
        return this.#scheduleWake(Math.max(Math.ceil(effect.atMs * 1e6), this.connections.queue.nowNs + 1));
      case "complete": {
        const hooks = this.#hooks;
        this.#hooks = null;
        this.connections.deadlinesNs.delete(this);
        this.#wakeNs = Number.POSITIVE_INFINITY;

        // Only an operation that a response has ended has a time of return. One that timed out has none.
        if (isAfterResponse) hooks?.returned();
        hooks?.done(hooks === null ? effect.reply : this.#accountForCopies(effect.reply, hooks));
      }
    }
  }

  /** Sends copies of a request on the same connection, if the system's `repeatableRequest` gives the request an id. */
  #sendCopies(connection: Connection, request: unknown, { copies, everyMs, untilAnswered }: RequestRepeat): void {
    const id = this.system.repeatableRequest?.(request) ?? null;
    const hooks = this.#hooks;
    if (id === null || hooks === null) return;

    const repeated: RepeatedRequest = { hooks, sent: 1, answers: 0 };
    this.#repeatedRequests.set(id, repeated);
    const [oldestId] = this.#repeatedRequests.keys();
    if (this.#repeatedRequests.size > maxRepeatedRequests && oldestId !== undefined) {
      this.#repeatedRequests.delete(oldestId);
    }

    const scheduleCopy = (copiesLeft: number): void => {
      if (copiesLeft === 0) return;
      this.connections.queue.after(Math.max(1, Math.round(everyMs * 1e6)), () => {
        const isDisconnected = this.#connection !== connection || this.#closed;
        const isAnsweredOrOver = repeated.answers > 0 || this.#hooks !== hooks;
        const hasFailed = this.#failedHooks === hooks;
        if (isDisconnected || hasFailed || (untilAnswered && isAnsweredOrOver)) return;

        repeated.sent += 1;
        hooks.repeated?.("sent");
        this.connections.request(connection, this.node, request);
        scheduleCopy(copiesLeft - 1);
      });
    };
    scheduleCopy(copies);
  }

  /**
   * Stops repeating an operation that failed. If one of its copies is unanswered, that copy may still take effect, so
   * the outcome becomes `info`.
   */
  #accountForCopies(reply: ClientReply, hooks: InvocationEvents): ClientReply {
    if (reply.outcome !== "fail") return reply;
    this.#failedHooks = hooks;

    const hasUnansweredCopy = [...this.#repeatedRequests.values()].some(
      (request) => request.hooks === hooks && request.sent > request.answers,
    );
    if (!hasUnansweredCopy) return reply;
    return { ...reply, outcome: "info", error: `${reply.error} (a copy of it has no answer yet)` };
  }

  /** If the response answers a repeated request, counts it, and reports each answer after the first. */
  #countAnswer(response: unknown): void {
    const id = this.system.repeatedAnswer?.(response) ?? null;
    const repeated = id === null ? undefined : this.#repeatedRequests.get(id);

    if (repeated === undefined) return;
    repeated.answers += 1;
    if (repeated.answers > 1) repeated.hooks.repeated?.("answered");
  }

  /** Opens a connection, which takes one round trip. */
  #dial(): void {
    this.#connectAttempt += 1;
    const attempt = this.#connectAttempt;

    const connections = this.connections;
    connections.queue.after(connections.delayNs() * 2, () => {
      if (attempt !== this.#connectAttempt || this.#closed) return;
      if (!this.node.alive) this.#handle({ type: "disconnected", error: "connection refused" });
      else {
        this.#connection = connections.open(this, this.node);
        this.#handle({ type: "connected" });
      }
    });
  }

  /** Closes the connection, and abandons an attempt to connect that is under way. */
  #hangUp(): void {
    this.#connectAttempt += 1;
    if (this.#connection !== null) this.connections.close(this.#connection);
    this.#connection = null;
  }

  /**
   * Arranges a `timer` event at `atNs`, in place of the one arranged before. Clients postpone their timer with nearly
   * every event, and scheduling it anew each time would flood the queue. So a timer that is already in the queue for an
   * earlier time stays there, and schedules itself again when it finds that it has fired too early.
   */
  #scheduleWake(atNs: number): void {
    this.#wakeNs = atNs;
    if (this.#timerNs <= atNs) return;

    this.#timerNs = atNs;
    this.connections.queue.at(atNs, () => {
      // A timer for an earlier time has replaced this one.
      if (this.#timerNs !== atNs) return;
      this.#timerNs = Number.POSITIVE_INFINITY;
      if (this.#wakeNs <= this.connections.queue.nowNs) {
        this.#wakeNs = Number.POSITIVE_INFINITY;
        this.#handle({ type: "timer" });
      } else if (this.#wakeNs !== Number.POSITIVE_INFINITY) this.#scheduleWake(this.#wakeNs);
    });
  }
}
