// Simulates TCP through proxies. A connection keeps its order, but a reset loses an unknown suffix.
// A cut discards or holds bytes, and a new connection can overtake an old one. The system's own
// rules number the connections, and decide which one counts.
//
// Nothing is encoded, so each frame and message counts as a fixed number of bytes.
import type { CutMode, DeterministicLinks, LinkShape } from "../index.js";
import type { Random } from "../../common/index.js";
import { firstPauseNs, longestPauseNs, defaultRules, Link, type Connection, type Frame } from "./link.js";
import type { EventQueue } from "./queue.js";
import type { WorldSettings } from "./settings.js";

const frameBytes = 16;
const messageBytes = 64;
const helloBytes = 96;

/** The network's view of the nodes, which it numbers from 0. */
export interface NetworkHosts {
  /** The incarnation of the node's process; null while it is down. */
  incarnation(node: number): number | null;
  identity(node: number): string;
  /** Runs the action now or when the node resumes. Drops it if the node dies first. */
  whenRunning(node: number, action: () => void): void;
  linkChanged(node: number, peer: number, direction: "in" | "out", up: boolean, identity?: string): void;
  /** `isOvertaken`: `to` has already got later messages of `from`. */
  deliver(to: number, from: number, messages: readonly unknown[], isOvertaken: boolean): void;
}

export class SimulatedNetwork {
  /** By from × count + to. */
  readonly #links: readonly (Link | null)[];
  frames = 0;
  messages = 0;

  constructor(
    private readonly count: number,
    private readonly queue: EventQueue,
    private readonly random: Random,
    private readonly settings: WorldSettings,
    private readonly hosts: NetworkHosts,
    private readonly rules: DeterministicLinks = defaultRules,
  ) {
    this.#links = Array.from({ length: count * count }, (_, at) => {
      const from = Math.floor(at / count);
      const to = at % count;
      return from === to ? null : new Link(from, to, rules);
    });
    if (settings.resetEveryMs > 0 && count > 1) this.#planReset();
  }

  link(from: number, to: number): Link {
    const link = this.#links[from * this.count + to];
    if (link === undefined || link === null) throw new Error(`there is no link from ${from} to ${to}`);
    return link;
  }

  get links(): readonly Link[] {
    return this.#links.filter((link) => link !== null);
  }

  /** Sends messages. Without a connection they are lost, and the protocol must retry. */
  send(from: number, to: number, messages: readonly unknown[]): void {
    const link = this.link(from, to);
    const { connection } = link;
    if (connection === null) return;
    this.frames += 1;
    this.messages += messages.length;
    this.#put(link, connection, frameBytes + messageBytes * messages.length, messages);
  }

  /** A process has started: it dials all peers, and has seen no connection yet. */
  started(node: number): void {
    for (const link of this.links) {
      if (link.from === node) {
        link.nextNumber = this.rules.numbering();
        link.pauseNs = firstPauseNs;
        this.#dial(link);
      } else if (link.to === node) {
        link.gate = this.rules.gate();
        link.newestHeard = null;
      }
    }
  }

  /** A process is gone, and every connection with it. */
  stopped(node: number): void {
    for (const link of this.links) if (link.from === node || link.to === node) this.#close(link);
  }

  /** Ends a link's connection; what was under way arrives up to an unknown place. */
  reset(from: number, to: number): void {
    this.#close(this.link(from, to));
  }

  cut(from: number, to: number, mode: CutMode): void {
    const link = this.link(from, to);
    if (link.cut !== null) throw new Error("the link is cut already");
    link.cut = mode;
    if (mode === "reset") this.#close(link);
  }

  shape(from: number, to: number, shape: LinkShape): void {
    this.link(from, to).shape = shape;
  }

  /** Undoes cut and shape: what was held arrives late, a connection that lost bytes dies. */
  heal(from: number, to: number): void {
    const link = this.link(from, to);
    link.shape = null;
    if (link.cut === null) return;
    const { cut } = link;
    link.cut = null;
    if (link.connection?.broken === true) this.#close(link);
    const { hoards, heldWelcomes } = link;
    link.hoards = [];
    link.heldWelcomes = [];
    for (const connection of hoards) {
      for (const frame of connection.held ?? []) this.#travel(link, connection, frame);
      connection.held = null;
    }
    for (const welcome of heldWelcomes) welcome();
    // The peer's connection waits for a greeting that was discarded: it dies too.
    const back = this.link(to, from);
    if (cut !== "stall" && back.connection !== null && !back.connection.welcomed) this.#close(back);
    link.pauseNs = Math.min(link.pauseNs, firstPauseNs * 4);
  }

  #put(link: Link, connection: Connection, bytes: number, messages: readonly unknown[] | null): void {
    const position = connection.sent;
    connection.sent += 1;
    link.offeredBytes += bytes;
    if (link.cut === "drop") {
      connection.broken = true;
      connection.lostFrom = Math.min(connection.lostFrom, position);
      link.lostBytes += bytes;
      return;
    }
    const frame = { position, bytes, messages };
    if (link.cut === "stall") this.#hoard(link, connection, frame);
    else this.#travel(link, connection, frame);
  }

  #hoard(link: Link, connection: Connection, frame: Frame): void {
    if (connection.held === null) {
      connection.held = [];
      link.hoards.push(connection);
    }
    connection.held.push(frame);
  }

  #travel(link: Link, connection: Connection, frame: Frame): void {
    const { shape } = link;
    const { bytes } = frame;
    let wireNs = (bytes / this.settings.linkBytesPerS) * 1e9;
    if (shape?.bandwidthKbPerS !== undefined) wireNs = Math.max(wireNs, (bytes / (shape.bandwidthKbPerS * 1000)) * 1e9);
    link.freeNs = Math.max(link.freeNs, this.queue.nowNs) + wireNs;
    const arrivalNs = link.freeNs + this.#delayNs(shape);
    connection.lastArrivalNs = Math.max(connection.lastArrivalNs, arrivalNs);
    this.queue.at(connection.lastArrivalNs, () => {
      // A cut also holds or discards the frames that were already in flight.
      if (link.cut === "drop") {
        connection.broken = true;
        connection.lostFrom = 0;
        link.lostBytes += bytes;
      } else if (link.cut === "stall") this.#hoard(link, connection, frame);
      else this.#arrive(link, connection, frame);
    });
  }

  #arrive(link: Link, connection: Connection, { position, bytes, messages }: Frame): void {
    connection.arrived = position + 1;
    if (position >= connection.lostFrom) {
      link.lostBytes += bytes;
      return;
    }
    link.deliveredBytes += bytes;
    if (this.hosts.incarnation(link.to) !== connection.receiverIncarnation) return;
    this.hosts.whenRunning(link.to, () => {
      if (messages === null) this.#hello(link, connection);
      else if (link.gate.counts(connection)) this.#deliver(link, connection, messages);
    });
  }

  #deliver(link: Link, connection: Connection, messages: readonly unknown[]): void {
    const newest = link.newestHeard ?? connection;
    if (connection.place >= newest.place) link.newestHeard = connection;
    // No receiver can order the connections of two disks.
    const isOvertaken = connection.place < newest.place && connection.senderIdentity === newest.senderIdentity;
    this.hosts.deliver(link.to, link.from, messages, isOvertaken);
  }

  #delayNs(shape: LinkShape | null): number {
    const { latencyNs, tailChance, tailFactor } = this.settings;
    const random = this.random;
    let delayNs = latencyNs * (0.5 + random.unit());
    if (tailChance > 0 && random.chance(tailChance)) delayNs *= 1 + random.unit() * (tailFactor - 1);
    if (shape?.latencyMs !== undefined) {
      const jitterMs = (shape.jitterMs ?? 0) * (2 * random.unit() - 1);
      delayNs += Math.max(0, shape.latencyMs + jitterMs) * 1e6;
    }
    return delayNs;
  }

  #dial(link: Link): void {
    if (link.dialling || link.connection !== null) return;
    const incarnation = this.hosts.incarnation(link.from);
    if (incarnation === null) return;
    link.dialling = true;
    this.queue.after(link.pauseNs * (0.9 + 0.2 * this.random.unit()) + this.#delayNs(null), () => {
      link.dialling = false;
      const receiverIncarnation = this.hosts.incarnation(link.to);
      if (this.hosts.incarnation(link.from) !== incarnation) this.#dial(link);
      else if (receiverIncarnation === null || link.cut === "reset") {
        link.refused += 1;
        link.pauseNs = Math.min(longestPauseNs, link.pauseNs * 2);
        this.#dial(link);
      } else this.#connect(link, incarnation, receiverIncarnation);
    });
  }

  #connect(link: Link, senderIncarnation: number, receiverIncarnation: number): void {
    link.accepted += 1;
    const connection: Connection = {
      senderIncarnation,
      senderIdentity: this.hosts.identity(link.from),
      number: link.nextNumber(),
      place: link.accepted,
      receiverIncarnation,
      lastArrivalNs: 0,
      sent: 0,
      arrived: 0,
      lostFrom: Number.POSITIVE_INFINITY,
      held: null,
      broken: false,
      welcomed: false,
    };
    link.connection = connection;
    this.#put(link, connection, helloBytes, null);
  }

  #hello(link: Link, connection: Connection): void {
    const { senderIdentity: identity, senderIncarnation: incarnation, number } = connection;
    const superseded = link.gate.current;
    if (!link.gate.admit(connection, { identity, incarnation, connection: number })) {
      if (link.connection === connection) this.#close(link);
      return;
    }
    // A late Hello of the sender's earlier disk ends its present connection.
    if (superseded !== null && superseded === link.connection) this.#close(link);
    if (superseded !== null) this.hosts.linkChanged(link.to, link.from, "in", false);
    this.hosts.linkChanged(link.to, link.from, "in", true, connection.senderIdentity);
    this.#welcome(link, connection);
  }

  /** The answer to a Hello goes the other way, and shares that direction's fate. */
  #welcome(link: Link, connection: Connection): void {
    const back = this.link(link.to, link.from);
    back.offeredBytes += helloBytes;
    const lose = (): void => void (back.lostBytes += helloBytes);
    const arrive = (): void => {
      if (link.connection !== connection || connection.welcomed) return lose();
      if (this.hosts.incarnation(link.from) !== connection.senderIncarnation) return lose();
      back.deliveredBytes += helloBytes;
      this.hosts.whenRunning(link.from, () => {
        if (link.connection !== connection || connection.welcomed) return;
        connection.welcomed = true;
        link.pauseNs = firstPauseNs;
        this.hosts.linkChanged(link.from, link.to, "out", true);
      });
    };
    if (back.cut === "drop" || back.cut === "reset") return lose();
    if (back.cut === "stall") back.heldWelcomes.push(arrive);
    else
      this.queue.after(this.#delayNs(back.shape), () => {
        if (back.cut === "stall") back.heldWelcomes.push(arrive);
        else if (back.cut === null) arrive();
        else lose();
      });
  }

  #close(link: Link): void {
    const { connection } = link;
    if (connection !== null) {
      link.connection = null;
      // A prefix of the frames in flight may still arrive, perhaps much later. The rest is lost.
      const kept = this.random.integer(connection.arrived, connection.sent);
      connection.lostFrom = Math.min(connection.lostFrom, kept);
      if (connection.welcomed && this.hosts.incarnation(link.from) === connection.senderIncarnation)
        this.hosts.linkChanged(link.from, link.to, "out", false);
      this.queue.after(this.#delayNs(null) * 4 * this.random.unit(), () => {
        if (this.hosts.incarnation(link.to) !== connection.receiverIncarnation) return;
        this.hosts.whenRunning(link.to, () => {
          if (link.gate.close(connection)) this.hosts.linkChanged(link.to, link.from, "in", false);
        });
      });
    }
    this.#dial(link);
  }

  #planReset(): void {
    const meanNs = this.settings.resetEveryMs * 1e6;
    this.queue.after(this.random.exponential(meanNs), () => {
      this.#close(this.random.pick(this.links));
      this.#planReset();
    });
  }
}
