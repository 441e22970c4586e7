// Records what happens inside a simulation: every message, write, client request, change of state and fault. The report
// shows this *trace* to explain a violation, and `cluster/trace.ts` defines its events. Only the latest events are
// kept. A simulation without a trace calls nothing in this file, and so pays nothing for it.
import type {
  DeterministicSystem,
  NodeOutput,
  SendFate,
  TracedCommand,
  TracedMessage,
  TraceEvent,
  TraceHeader,
} from "../../../cluster/index.js";
import type { CrashOutcome } from "./disk.js";
import type { SimulatedNode } from "./node.js";
import type { Link } from "./link.js";

/** When a trace grows beyond this many events, it drops the older half. */
const maxEvents = 100_000;

/** The part of a link's state that decides what becomes of a message: whether it is sent, held back or discarded. */
type SendingLink = Pick<Link, "connection" | "cut">;

/** A message in flight. */
interface SentMessage {
  /** Connects the message's "send" event with its "receive" event. */
  readonly id: number;
  readonly message: TracedMessage;
}

export class Trace {
  #events: TraceEvent[] = [];
  /** The virtual time at which the history's clock reads 0. */
  #originNs = 0;
  /** The number of old events that were dropped. */
  #dropped = 0;
  #lastMessageId = 0;
  /** Messages in flight, by the array in which they were sent, and then by the name of their receiver. */
  readonly #inFlight = new WeakMap<readonly unknown[], Map<string, readonly SentMessage[]>>();
  /** Each node's last traced state, as JSON. */
  readonly #states = new Map<string, string>();
  /** For each node, the number of its write whose fsync has not returned. */
  readonly #pendingWrites = new Map<string, number>();

  constructor(private readonly system: DeterministicSystem) {}

  /** Sets the virtual time that counts as 0, so that the trace and the history have the same clock. */
  begin(originNs: number): void {
    this.#originNs = originNs;
  }

  get header(): TraceHeader {
    return { format: "minos-trace", version: 1, dropped: this.#dropped };
  }

  /** The recorded events in order of time, with times counted from the origin that `begin` has set. */
  events(): readonly TraceEvent[] {
    return this.#events.map((event) => ({ ...event, time_ns: Math.round(event.time_ns - this.#originNs) }));
  }

  /** The trace as JSON Lines, with the header first. */
  text(): string {
    return [this.header, ...this.events()].map((line) => `${JSON.stringify(line)}\n`).join("");
  }

  /** Records that `node` sends messages to `to`. `received` recognises them by the identity of the array `messages`. */
  sent(timeNs: number, node: string, to: string, messages: readonly unknown[], link: SendingLink): void {
    const fate = fateOf(link);
    const sent = messages.map((message): SentMessage => {
      this.#lastMessageId += 1;
      return { id: this.#lastMessageId, message: this.#describe(message) };
    });

    const receivers = this.#inFlight.get(messages) ?? new Map<string, readonly SentMessage[]>();
    receivers.set(to, sent);
    this.#inFlight.set(messages, receivers);

    for (const { id, message } of sent) this.#add({ time_ns: timeNs, node, what: "send", id, to, fate, message });
  }

  /** Records that messages of `from` have reached `node`. */
  received(timeNs: number, from: string, node: string, messages: readonly unknown[]): void {
    for (const { id, message } of this.#inFlight.get(messages)?.get(node) ?? []) {
      const { kind, topic, text } = message;
      this.#add({ time_ns: timeNs, node, what: "receive", id, from, message: { kind, topic, text } });
    }
  }

  /**
   * Called after each turn of a node (`node.ts`). Records the node's state if it has changed, and the batch of changes
   * that the turn writes to the disk.
   */
  turned(timeNs: number, { name, node }: SimulatedNode, { write }: NodeOutput): void {
    const state = node?.traceState?.() ?? null;
    const text = JSON.stringify(state);
    if (state !== null && this.#states.get(name) !== text) {
      this.#states.set(name, text);
      this.#add({ time_ns: timeNs, node: name, what: "state", state });
    }

    if (write === null) return;
    this.#pendingWrites.set(name, write.number);
    const { number, batch } = write;
    const changes = this.system.describe?.changes(batch) ?? [{ type: "other" as const, text: asJson(batch) }];
    this.#add({ time_ns: timeNs, node: name, what: "write", write: number, changes });
  }

  /** Records that the fsync of a node's write with this number has returned. */
  durable(timeNs: number, node: string, write: number): void {
    this.#pendingWrites.delete(node);
    this.#add({ time_ns: timeNs, node, what: "durable", write });
  }

  /**
   * Records a step of a client's request: it leaves the client ("ask") and reaches the node ("asked"), and then the
   * answer leaves the node ("answer") and reaches the client ("answered").
   */
  client(
    timeNs: number,
    step: "ask" | "asked" | "answer" | "answered",
    thread: number,
    { name, incarnation }: SimulatedNode,
    connection: number,
    content: unknown,
  ): void {
    const { describe } = this.system;
    const tracedConnection = { node: name, incarnation, connection };
    let command: TracedCommand | null;
    if (describe === undefined) command = { id: null, request: null, key: null, text: asJson(content) };
    else if (step === "ask" || step === "asked") command = describe.request(content, tracedConnection);
    else command = describe.answer(content, tracedConnection);

    if (command !== null) this.#add({ time_ns: timeNs, node: name, what: step, thread, command });
  }

  started(timeNs: number, node: string, incarnation: number): void {
    this.#states.delete(node);
    this.#pendingWrites.delete(node);
    this.#add({ time_ns: timeNs, node, what: "start", text: `start ${incarnation}` });
  }

  /** Records the end of a process. `outcome` says what became of the write whose fsync was pending. */
  crashed(timeNs: number, node: string, text: string, outcome: CrashOutcome): void {
    const write = this.#pendingWrites.get(node);
    this.#pendingWrites.delete(node);
    const batch = write === undefined || outcome === "nothing under way" ? {} : { write, batch: outcome };
    this.#add({ time_ns: timeNs, node, what: "crash", text, ...batch });
  }

  /** Records a fault. For a fault of a link, `node` is the sender and `to` the receiver. */
  fault(
    timeNs: number,
    kind: "pause" | "resume" | "cut" | "heal" | "shape" | "disk",
    node: string,
    text: string,
    to?: string,
  ): void {
    this.#add({ time_ns: timeNs, node, what: kind, text, ...(to === undefined ? {} : { to }) });
  }

  violation(timeNs: number, invariant: string, text: string, node: string | null): void {
    this.#add({ time_ns: timeNs, node, what: "violation", invariant, text });
  }

  #describe(message: unknown): TracedMessage {
    return this.system.describe?.message(message) ?? { kind: "message", topic: "messages", text: asJson(message) };
  }

  #add(event: TraceEvent): void {
    this.#events.push(event);
    if (this.#events.length <= maxEvents) return;

    this.#dropped += maxEvents / 2;
    this.#events = this.#events.slice(maxEvents / 2);
  }
}

function fateOf({ connection, cut }: SendingLink): SendFate {
  if (connection === null) return "no connection";
  if (cut === "stall") return "held by a cut";
  return cut === null ? "sent" : "discarded by a cut";
}

/** If the system does not describe a value for the trace, the trace shows this many characters of its JSON. */
const maxJsonLength = 400;

const asJson = (value: unknown): string => (JSON.stringify(value) ?? "nothing").slice(0, maxJsonLength);
