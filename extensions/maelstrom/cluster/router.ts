// Reads each line that a node writes, checks that it is a well-formed message, and carries it to its destination:
//
// - A message to a client goes to its `Caller` at once (callers.ts).
// - A message to a node or a service travels through the network, where it may be delayed or dropped (network.ts).
// - A service's reply travels back in the same way (services.ts).
//
// The router also protects Minos from a program that floods it with messages.
import type { NodeName, SendFate } from "../../../cluster/index.js";
import type { Random } from "../../../common/index.js";
import { Traffic } from "../rough/traffic.js";
import { Caller } from "./callers.js";
import type { Clock } from "./clock.js";
import { Journal } from "./journal.js";
import { Network } from "./network.js";
import type { Inbox } from "./node.js";
import {
  exactBody,
  exactText,
  isDeeperThan,
  maxLevels,
  parseMessage,
  shortened,
  describeRefusedField,
  type Message,
  type ProtocolMistake,
} from "./protocol.js";
import { createServices, type Service } from "./services.js";
import type { ProgramSettings } from "./settings.js";
import { skimMessage } from "./skim.js";

export interface RouterOptions {
  readonly nodes: readonly NodeName[];
  /** The input of each node. The cluster fills this map when it creates the nodes. */
  readonly inboxes: ReadonlyMap<NodeName, Inbox>;
  readonly settings: ProgramSettings;
  readonly random: Random;
  readonly clock: Clock;
  /** Whether the journal is to keep the messages. */
  readonly isTraced: boolean;
  reportMistake(mistake: ProtocolMistake): void;
  /** Is called if the nodes send more than they, the network or the services can take. */
  onFlood(message: string): void;
  /** Shows a line to the user at once. */
  show(line: string): void;
}

/**
 * The first client of a thread is named after the thread, such as `c3`. The numbers of all later clients lie above this
 * value, so that they do not collide with those names.
 */
const maxThreads = 1_000;
/** More waiting bytes than this, in the network or in the input of one node, count as a flood. */
const maxWaitingBytes = 64 * 2 ** 20;
/** Messages to a node that has written nothing yet are held back (`awaitFirstLine`), but for no longer than this. */
const firstLineMs = 5_000;
const envelopeFields = ["src", "dest", "body"];
const byteOrderMark = "\ufeff";

const exampleMessage = (node: string): string => `{"src":"${node}","dest":"c1","body":{"type":"…"}}`;

/** An object as JavaScript or Python prints it, such as `{ src: 'n0' }` or `{'src': 'n0'}`. */
const printedObject = /^\{\s*'?\w+'?:/;
/** One JSON object that another follows on the same line. */
const twoObjects = /^\{".*\}\s*\{"/;

/** Guesses why a line is not JSON. */
function adviceFor(line: string): string {
  if (line === "") return "Write no empty line: does a message get two line breaks?";
  if (line.startsWith(byteOrderMark)) return "Write UTF-8 without a byte order mark.";
  if (line === "{") return "Write JSON without indentation.";
  if (printedObject.test(line)) return "Turn the value into JSON before you print it.";
  if (twoObjects.test(line.slice(0, 10_000)))
    return "End each message with a line break, and let one thread write at a time.";
  return "Write everything else to standard error.";
}

export class Router {
  readonly network: Network;
  readonly journal: Journal;
  readonly traffic: Traffic;
  /** How many messages the nodes and services sent each other, and how many of them did not arrive. */
  readonly counts = { sent: 0, dropped: 0 };
  /**
   * Nodes that were started again and have not yet answered `init` and `topology`. Programs count on getting those two
   * first, so messages from other nodes to a restarting node are dropped. A node leaves the set early if it sends a
   * message to a node itself, because it may need the answer to finish its setup.
   */
  readonly restarting = new Set<string>();
  /** For each node that has written nothing yet: functions that each deliver one message which waits for the node. */
  readonly #waitingArrivals = new Map<string, (() => void)[]>();
  readonly #services: ReadonlyMap<string, Service>;
  readonly #serviceMemory = { bytes: 0 };
  readonly #callers = new Map<string, Caller>();
  readonly #lastLineNs = new Map<NodeName, number>();
  /** The `id` of the last message. Maelstrom numbers all messages of a run. */
  #lastId = 0;

  constructor(private readonly options: RouterOptions) {
    const { nodes, settings, random, clock, isTraced } = options;
    this.journal = new Journal(clock.nowNs, isTraced);
    this.traffic = new Traffic(nodes.length);
    this.network = new Network(nodes, settings, random.fork("network"), clock);
    this.#services = createServices(random.fork("services"), this.#serviceMemory);
  }

  /** Creates a client. The first one of thread 3 is `c3`, so that a node's log and the report agree. */
  newCaller(thread = 0): Caller {
    const { inboxes, clock, reportMistake } = this.options;
    const name = this.#callers.has(`c${thread}`) ? `c${maxThreads + this.#callers.size}` : `c${thread}`;
    const caller = new Caller(name, {
      clock,
      journal: this.journal,
      deliver: ({ src, dest, body }) => {
        this.#lastId += 1;
        const line = JSON.stringify({ id: this.#lastId, src, dest, body });
        this.#show("send", line);
        this.#write(dest, line);
        return line;
      },
      unfinishedLineOf: (node) => inboxes.get(node)?.unfinishedLine ?? "",
      silentMsOf: (node) => (clock.nowNs() - (this.#lastLineNs.get(node) ?? -Infinity)) / 1e6,
      reportMistake,
    });
    this.#callers.set(caller.name, caller);
    return caller;
  }

  /**
   * Holds back the messages to `node` until it has written a line, which is normally its reply to `init`. Nodes that
   * start faster may already send to it. A program with a thread for each message, such as Maelstrom's own in Ruby,
   * could otherwise handle their messages before its `init`.
   */
  awaitFirstLine(node: NodeName): void {
    this.#waitingArrivals.set(node, []);
    // The wait has a limit, because a program may need an answer from another node before it answers `init`.
    this.options.clock.after(firstLineMs, () => this.#release(node));
  }

  #release(node: NodeName): void {
    const waiting = this.#waitingArrivals.get(node) ?? [];
    this.#waitingArrivals.delete(node);
    for (const arrive of waiting) arrive();
  }

  /** Ends the open requests of all clients. */
  hangUp(): void {
    for (const caller of this.#callers.values()) caller.hangUp();
  }

  /** Takes a line of a node's standard output. */
  route(from: NodeName, text: string): void {
    // Maelstrom stops reading a node at a byte order mark, so that must be reported as a mistake. `trim` would remove
    // the mark, so such a line is not trimmed.
    const line = text.startsWith(byteOrderMark) ? text : text.trim();
    if (this.#waitingArrivals.size > 0) this.#release(from);
    this.#lastLineNs.set(from, this.options.clock.nowNs());

    // Only the journal needs the body of a message for another node, so without a journal most lines need no parsing.
    const skimmed = this.journal.isKept ? null : skimMessage(line);
    if (skimmed?.src === from && skimmed.dest !== from && this.options.inboxes.has(skimmed.dest as NodeName)) {
      this.#show("send", line);
      if (this.restarting.size > 0) this.restarting.delete(from);
      this.#passOn(from, line, skimmed);
      return;
    }

    const message = this.#parseAndCheck(from, line);
    if (message !== null) this.#dispatch(from, line, message);
  }

  /** Returns the message of a line. If the line breaks the protocol, reports that and returns null. */
  #parseAndCheck(from: NodeName, line: string): Message | null {
    const reject = (mistake: ProtocolMistake["mistake"], description: string): null => {
      const text = `${from} ${description}`;
      this.options.reportMistake({ node: from, mistake, message: text, thread: null, request: null });
      return null;
    };

    const message = parseMessage(line);
    if (message === "not-json") {
      const shown = shortened(line) || "(empty)";
      return reject(
        message,
        `wrote a line to standard output that is not JSON: ${shown} Expected: one message on each line, such as ${exampleMessage(from)}. ${adviceFor(line)}`,
      );
    }
    if (message === "not-a-message") {
      return reject(
        message,
        `wrote ${shortened(line)}, which lacks "src", "dest" or "body". Expected: ${exampleMessage(from)}`,
      );
    }

    const surplus = describeRefusedField(message, envelopeFields, "id");
    if (surplus !== undefined)
      return reject("not-a-message", `wrote ${shortened(line)}. ${surplus} Expected: ${exampleMessage(from)}`);

    // A node may pass a client's request on as it is, so `src` need not be its own name.
    const field = this.#unknownNameIn(message);
    if (field !== undefined) {
      const known = [...this.options.inboxes.keys(), ...this.#services.keys()].join(", ");
      const expected =
        field === "src" ? `the "node_id" of its init message, "${from}"` : `a client, or one of ${known}`;
      return reject(
        "unknown-name",
        `wrote ${shortened(line)}, whose "${field}" does not exist. Expected: ${expected}.`,
      );
    }

    const isForNode = this.options.inboxes.has(message.dest as NodeName);
    const levels = this.#services.has(message.dest) ? maxLevels.service : maxLevels.client;
    // Each level takes two brackets. So a line with no more than two characters for each allowed level cannot be too
    // deep, and is not searched.
    if (!isForNode && line.length > 2 * levels && isDeeperThan(levels, message)) {
      return reject(
        "not-a-message",
        `wrote ${shortened(line)}, which is nested more than ${levels} levels deep. Does it wrap its state in itself again and again?`,
      );
    }
    return message;
  }

  /** Hands a well-formed message to a client, or to the network. */
  #dispatch(from: NodeName, line: string, message: Message): void {
    this.#show("send", line);
    if (message.dest === from) this.#callers.get(message.src)?.receiveSelfAddressed(from, line, message);
    if (this.options.inboxes.has(message.dest as NodeName)) this.restarting.delete(from);

    const caller = this.#callers.get(message.dest);
    if (caller === undefined) return this.#passOn(from, line, message);

    this.#show("recv", line);
    caller.receive(from, line, message);
  }

  /**
   * Sends a node's message through the network, and tells `traffic`, so that a fault can be triggered by the message.
   */
  #passOn(from: NodeName, line: string, message: Message): void {
    this.#carry(from, line, message);
    this.traffic.record(from, message.dest, message.body["type"], this.options.clock.nowNs());
  }

  /** The field that names neither a node, a client nor a service, if there is one. */
  #unknownNameIn({ src, dest }: Message): "src" | "dest" | undefined {
    if (!this.#isKnown(src)) return "src";
    return this.#isKnown(dest) ? undefined : "dest";
  }

  #isKnown(name: string): boolean {
    return this.options.inboxes.has(name as NodeName) || this.#callers.has(name) || this.#services.has(name);
  }

  /** Sends a message through the network. Faults follow the real sender `from`, whatever `src` says. */
  #carry(from: string, line: string, message: Message): void {
    const { dest } = message;
    this.#lastId += 1;
    const id = this.#lastId;
    const sent = this.journal.noteSend(id, from, dest, line, message.body);

    const drop = (fate: SendFate): void => {
      this.counts.dropped += 1;
      sent.dropped(fate);
    };

    const arrive = (): void => {
      const waiting = this.#waitingArrivals.get(dest);
      if (waiting !== undefined) return void waiting.push(arrive);

      const service = this.#services.get(dest);
      if (service === undefined && this.options.inboxes.get(dest as NodeName)?.isRunning !== true)
        return drop("no connection");
      if (this.restarting.has(dest) && !this.#services.has(from)) return drop("no connection");

      sent.arrived();
      // The line is not serialized again, so that no number loses a digit. As in Maelstrom, it gets an `id` if it has
      // none.
      if (service === undefined) this.#write(dest, "id" in message ? line : `{"id":${id},${line.slice(1)}`);
      else this.#serve(service, line, message);
    };

    this.counts.sent += 1;
    this.network.send(from, dest, { bytes: line.length + 1, arrive, drop });
    if (this.network.bytesUnderWay > maxWaitingBytes) this.#reportFlood("the network");
  }

  /** Lets a service answer a request, and sends the reply back. */
  #serve(service: Service, line: string, message: Message): void {
    const { src, dest } = message;
    const request = exactBody(line, message);
    const reply = { src: dest, dest: src, body: { ...service(src, request), in_reply_to: request["msg_id"] ?? null } };

    const { "service-memory-mb": limitMb } = this.options.settings;
    if (this.#serviceMemory.bytes > limitMb * 2 ** 20)
      return this.options.onFlood(
        `the services hold more than ${limitMb} MiB after a write of ${src} to ${dest}; does a node write new keys without end? If not, raise --service-memory, or --set service-memory-mb`,
      );

    const text = exactText(reply);
    this.#show("recv", line);
    this.#show("send", text);

    // If a node has forwarded a client's request unchanged, its `src` is that client, which then gets the reply.
    const caller = this.#callers.get(src);
    if (caller !== undefined) caller.receive(dest as NodeName, text, JSON.parse(text) as Message);
    else if (!this.#services.has(src)) this.#carry(dest, text, reply);
  }

  #write(node: string, line: string): void {
    const inbox = this.options.inboxes.get(node as NodeName);
    if (inbox === undefined) return;
    if (inbox.unreadBytes > maxWaitingBytes) return this.#reportFlood(node);

    this.#show("recv", line);
    inbox.write(line);
  }

  #reportFlood(location: string): void {
    this.options.onFlood(
      `${maxWaitingBytes / 2 ** 20} MiB of messages wait in ${location}, after ${this.counts.sent} messages between nodes; do the nodes pass on what they already know?`,
    );
  }

  /** Shows a message to the user, if the settings ask for that. */
  #show(direction: "send" | "recv", line: string): void {
    const { settings } = this.options;
    if (direction === "send" ? settings["log-net-send"] : settings["log-net-recv"])
      this.options.show(`${direction} ${line}`);
  }
}
