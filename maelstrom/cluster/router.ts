// Reads each line that a node writes, and carries it to a node, a service or a client.
import type { NodeName, SendFate } from "../../cluster/index.js";
import type { Random } from "../../common/index.js";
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
  surplusIn,
  type Message,
  type ProtocolMistake,
} from "./protocol.js";
import { createServices, type Service } from "./services.js";
import type { ProgramSettings } from "./settings.js";
import { skimMessage } from "./skim.js";

export interface RouterOptions {
  readonly nodes: readonly NodeName[];
  /** It is filled when the nodes start. */
  readonly inboxes: ReadonlyMap<NodeName, Inbox>;
  readonly settings: ProgramSettings;
  readonly random: Random;
  readonly clock: Clock;
  /** The journal keeps the messages. */
  readonly isTraced: boolean;
  complain(mistake: ProtocolMistake): void;
  /** The nodes send more than they, the network or the services can take. */
  onFlood(message: string): void;
  /** Shows a line to the user at once. */
  show(line: string): void;
}

const maxThreads = 1_000;
const maxWaitingBytes = 64 * 2 ** 20;
const firstLineMs = 5_000;
const envelope = ["src", "dest", "body"];
const example = (node: string): string => `{"src":"${node}","dest":"c1","body":{"type":"…"}}`;

function adviceFor(line: string): string {
  if (line === "") return "Write no empty line: does a message get two line breaks?";
  if (line.startsWith("\ufeff")) return "Write UTF-8 without a byte order mark.";
  if (line === "{") return "Write JSON without indentation.";
  if (/^\{\s*'?\w+'?:/.test(line)) return "Turn the value into JSON before you print it.";
  return /^\{".*\}\s*\{"/.test(line.slice(0, 10_000))
    ? "End each message with a line break, and let one thread write at a time."
    : "Write everything else to standard error.";
}

export class Router {
  readonly network: Network;
  readonly journal: Journal;
  readonly traffic: Traffic;
  /** Messages that nodes and services sent each other, and how many of them did not arrive. */
  readonly counts = { sent: 0, dropped: 0 };
  /**
   * Nodes that were started again and are not yet set up. Programs count on getting `init` and
   * `topology` first, so other nodes do not reach them, unless they speak first.
   */
  readonly restarting = new Set<string>();
  /** For each node that has written nothing yet: the arrivals that wait for it. */
  readonly #early = new Map<string, (() => void)[]>();
  readonly #services: ReadonlyMap<string, Service>;
  readonly #memory = { bytes: 0 };
  readonly #callers = new Map<string, Caller>();
  readonly #lastLineNs = new Map<NodeName, number>();
  #lastId = 0;

  constructor(private readonly options: RouterOptions) {
    const { nodes, settings, random, clock, isTraced } = options;
    this.journal = new Journal(clock.nowNs, isTraced);
    this.traffic = new Traffic(nodes.length);
    this.network = new Network(nodes, settings, random.fork("network"), clock);
    this.#services = createServices(random.fork("services"), this.#memory);
  }

  /** The first client of thread 3 is `c3`, so that a node's log and the report agree. */
  newCaller(thread = 0): Caller {
    const { inboxes, clock, complain } = this.options;
    const name = this.#callers.has(`c${thread}`) ? `c${maxThreads + this.#callers.size}` : `c${thread}`;
    const caller = new Caller(name, {
      clock,
      journal: this.journal,
      deliver: ({ src, dest, body }) => {
        const line = JSON.stringify({ id: (this.#lastId += 1), src, dest, body });
        this.#show("send", line);
        this.#write(dest, line);
        return line;
      },
      unfinishedLineOf: (node) => inboxes.get(node)?.unfinishedLine ?? "",
      silentMsOf: (node) => (clock.nowNs() - (this.#lastLineNs.get(node) ?? -Infinity)) / 1e6,
      complain,
    });
    this.#callers.set(caller.name, caller);
    return caller;
  }

  /**
   * Messages of faster nodes wait until `node` has written a line. A program with a thread for each
   * message, such as Maelstrom's own in Ruby, would else handle them before its `init`.
   */
  awaitFirstLine(node: NodeName): void {
    this.#early.set(node, []);
    // A program may wait for another node before it answers `init`.
    this.options.clock.after(firstLineMs, () => this.#release(node));
  }

  #release(node: NodeName): void {
    const early = this.#early.get(node) ?? [];
    this.#early.delete(node);
    for (const arrive of early) arrive();
  }

  /** Ends the open requests of all clients. */
  hangUp(): void {
    for (const caller of this.#callers.values()) caller.hangUp();
  }

  /** Takes a line of a node's standard output. */
  route(from: NodeName, text: string): void {
    // Maelstrom stops reading a node at an empty line or a byte order mark, which `trim` would hide.
    const line = text.startsWith("\ufeff") ? text : text.trim();
    if (this.#early.size > 0) this.#release(from);
    this.#lastLineNs.set(from, this.options.clock.nowNs());
    // Only the journal reads the body of a message for another node.
    const skimmed = this.journal.isKept ? null : skimMessage(line);
    if (skimmed?.src === from && skimmed.dest !== from && this.options.inboxes.has(skimmed.dest as NodeName)) {
      this.#show("send", line);
      if (this.restarting.size > 0) this.restarting.delete(from);
      this.#passOn(from, line, skimmed);
    } else this.#checkAndRoute(from, line);
  }

  #checkAndRoute(from: NodeName, line: string): void {
    const message = parseMessage(line);
    const complain = (mistake: ProtocolMistake["mistake"], what: string): void =>
      this.options.complain({ node: from, mistake, message: `${from} ${what}`, thread: null, request: null });
    if (message === "not-json")
      return complain(
        message,
        `wrote a line to standard output that is not JSON: ${shortened(line) || "(empty)"} Expected: one message on each line, such as ${example(from)}. ${adviceFor(line)}`,
      );
    if (message === "not-a-message")
      return complain(
        message,
        `wrote ${shortened(line)}, which lacks "src", "dest" or "body". Expected: ${example(from)}`,
      );
    const surplus = surplusIn(message, envelope, "id");
    if (surplus !== undefined)
      return complain("not-a-message", `wrote ${shortened(line)}. ${surplus} Expected: ${example(from)}`);
    // A node may pass a client's request on as it is, so `src` need not be its own name.
    const stranger = this.#strangerIn(message);
    if (stranger !== undefined) {
      const known = [...this.options.inboxes.keys(), ...this.#services.keys()].join(", ");
      const expected =
        stranger === "src" ? `the "node_id" of its init message, "${from}"` : `a client, or one of ${known}`;
      const what = `wrote ${shortened(line)}, whose "${stranger}" does not exist. Expected: ${expected}.`;
      return complain("unknown-name", what);
    }
    const isForNode = this.options.inboxes.has(message.dest as NodeName);
    const levels = maxLevels[this.#services.has(message.dest) ? "service" : "client"];
    if (!isForNode && line.length > 2 * levels && isDeeperThan(levels, message))
      return complain(
        "not-a-message",
        `wrote ${shortened(line)}, which is nested more than ${levels} levels deep. Does it wrap its state in itself again and again?`,
      );
    this.#show("send", line);
    if (message.dest === from) this.#callers.get(message.src)?.overhear(from, line, message);
    if (isForNode) this.restarting.delete(from);
    const caller = this.#callers.get(message.dest);
    if (caller === undefined) return this.#passOn(from, line, message);
    this.#show("recv", line);
    caller.receive(from, line, message);
  }

  #passOn(from: NodeName, line: string, message: Message): void {
    this.#carry(from, line, message);
    this.traffic.see(from, message.dest, message.body["type"], this.options.clock.nowNs());
  }

  #strangerIn({ src, dest }: Message): "src" | "dest" | undefined {
    if (!this.#isKnown(src)) return "src";
    return this.#isKnown(dest) ? undefined : "dest";
  }

  #isKnown(name: string): boolean {
    return this.options.inboxes.has(name as NodeName) || this.#callers.has(name) || this.#services.has(name);
  }

  /** Faults follow the real sender `from`, whatever `src` says. */
  #carry(from: string, line: string, message: Message): void {
    const { dest } = message;
    const id = (this.#lastId += 1);
    const sent = this.journal.sent(id, from, dest, line, message.body);
    const drop = (fate: SendFate): void => {
      this.counts.dropped += 1;
      sent.dropped(fate);
    };
    const arrive = (): void => {
      const early = this.#early.get(dest);
      if (early !== undefined) return void early.push(arrive);
      const service = this.#services.get(dest);
      if (service === undefined && this.options.inboxes.get(dest as NodeName)?.isRunning !== true)
        return drop("no connection");
      if (this.restarting.has(dest) && !this.#services.has(from)) return drop("no connection");
      sent.arrived();
      // The line goes on as it is, so that no number loses a digit. Maelstrom adds an id, too.
      if (service === undefined) this.#write(dest, "id" in message ? line : `{"id":${id},${line.slice(1)}`);
      else this.#serve(service, line, message);
    };
    this.counts.sent += 1;
    this.network.send(from, dest, { bytes: line.length + 1, arrive, drop });
    if (this.network.bytesUnderWay > maxWaitingBytes) this.#flooded("the network");
  }

  #serve(service: Service, line: string, message: Message): void {
    const { src, dest } = message;
    const request = exactBody(line, message);
    const reply = { src: dest, dest: src, body: { ...service(src, request), in_reply_to: request["msg_id"] ?? null } };
    const { "service-memory-mb": limitMb } = this.options.settings;
    if (this.#memory.bytes > limitMb * 2 ** 20)
      return this.options.onFlood(
        `the services hold more than ${limitMb} MiB after a write of ${src} to ${dest}; does a node write new keys without end? If not, raise --service-memory, or --set service-memory-mb`,
      );
    const text = exactText(reply);
    this.#show("recv", line);
    this.#show("send", text);
    // A request that was passed on as it is has a client as its source.
    const caller = this.#callers.get(src);
    if (caller !== undefined) caller.receive(dest as NodeName, text, JSON.parse(text) as Message);
    else if (!this.#services.has(src)) this.#carry(dest, text, reply);
  }

  #write(node: string, line: string): void {
    const inbox = this.options.inboxes.get(node as NodeName);
    if (inbox === undefined) return;
    if (inbox.unreadBytes > maxWaitingBytes) return this.#flooded(node);
    this.#show("recv", line);
    inbox.write(line);
  }

  #flooded(where: string): void {
    this.options.onFlood(
      `${maxWaitingBytes / 2 ** 20} MiB of messages wait in ${where}, after ${this.counts.sent} messages between nodes; do the nodes pass on what they already know?`,
    );
  }

  #show(direction: "send" | "recv", line: string): void {
    const { settings } = this.options;
    if (direction === "send" ? settings["log-net-send"] : settings["log-net-recv"])
      this.options.show(`${direction} ${line}`);
  }
}
