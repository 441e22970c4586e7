// The network between simulated nodes. It behaves like the TCP connections through proxies that a real run uses.
//
// Each node dials each peer, and sends only on the connection that it dialled. A *frame* is what a node sends at once.
// The first frame of a connection is a Hello. If the receiver admits the connection, it answers with a Welcome, and
// both nodes are told that the link is up:
//
//   sender     dial ── Hello ──▶              ┌──▶ link "out" is up
//   receiver                   link "in" is up ── Welcome
//
// A connection keeps its frames in order, but when it ends, an unknown suffix of them is lost. A partition cuts a link
// in one of three modes: "reset" ends the connection and refuses new ones, "drop" discards frames silently, and
// "stall" holds them back until the link is healed. So a new connection can overtake the frames of an old one. The
// system's own rules (`DeterministicLinks`) must prevent that from reordering messages, and an invariant checks it. The
// part of those rules that decides from which connection a receiver takes messages is called its *gate*.
//
// Nothing is encoded, so each frame and each message counts as a fixed number of bytes.
import type { CutMode, DeterministicLinks, LinkShape } from "../../../cluster/index.js";
import type { Random } from "../../../common/index.js";
import { firstPauseNs, longestPauseNs, defaultRules, Link, type Connection, type Frame } from "./link.js";
import type { EventQueue } from "./queue.js";
import type { WorldSettings } from "./settings.js";

/** The size of a frame's header. */
const frameBytes = 16;
/** The size that each message adds to its frame. */
const messageBytes = 64;
/** The size of a Hello, and also of a Welcome. */
const helloBytes = 96;

/** The network's view of the nodes, which it numbers from 0. */
export interface NetworkHosts {
  /** Which start of the node is running, counted from 1. Null while the node is down. */
  incarnation(node: number): number | null;
  /** The identity of the node's disk, which its Hello names. */
  identity(node: number): string;
  /** Runs the action now or when the node resumes. Drops it if the node dies first. */
  whenRunning(node: number, action: () => void): void;
  /**
   * Tells a node that its connection from ("in") or to ("out") a peer came up or went down. `identity` is the peer's
   * disk, and is given when an incoming connection comes up.
   */
  linkChanged(node: number, peer: number, direction: "in" | "out", up: boolean, identity?: string): void;
  /** Hands messages to node `to`. `isOvertaken` means that it has already got later messages of `from`. */
  deliver(to: number, from: number, messages: readonly unknown[], isOvertaken: boolean): void;
}

export class SimulatedNetwork {
  /** The link from → to is at index from × count + to. The entries from a node to itself are null. */
  readonly #links: readonly (Link | null)[];
  /** The number of frames sent, without Hellos. */
  frames = 0;
  /** The number of messages in those frames. */
  messages = 0;

  constructor(
    /** The number of nodes. */
    private readonly count: number,
    private readonly queue: EventQueue,
    private readonly random: Random,
    private readonly settings: WorldSettings,
    private readonly hosts: NetworkHosts,
    private readonly rules: DeterministicLinks = defaultRules,
  ) {
    this.#links = Array.from({ length: count * count }, (_, index) => {
      const from = Math.floor(index / count);
      const to = index % count;
      return from === to ? null : new Link(from, to, rules);
    });
    if (settings.resetEveryMs > 0 && count > 1) this.#scheduleRandomReset();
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
    this.#sendFrame(link, connection, frameBytes + messageBytes * messages.length, messages);
  }

  /** Lets a process that has just started dial all its peers. The new process knows nothing of earlier connections. */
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

  /** Ends all connections from and to a node whose process is gone. */
  stopped(node: number): void {
    for (const link of this.links) if (link.from === node || link.to === node) this.#close(link);
  }

  /** Ends a link's connection. Of the frames in flight, a random prefix still arrives. */
  reset(from: number, to: number): void {
    this.#close(this.link(from, to));
  }

  /** Cuts a link, until `heal`. The top of this file explains the modes. */
  cut(from: number, to: number, mode: CutMode): void {
    const link = this.link(from, to);
    if (link.cut !== null) throw new Error("Minos tried to cut a link that is already cut");
    link.cut = mode;
    if (mode === "reset") this.#close(link);
  }

  /** Gives a link more latency or less bandwidth, until `heal`. */
  shape(from: number, to: number, shape: LinkShape): void {
    this.link(from, to).shape = shape;
  }

  /** Ends a link's cut and shape. Frames that were held back arrive late, and a connection that lost bytes ends. */
  heal(from: number, to: number): void {
    const link = this.link(from, to);
    link.shape = null;
    if (link.cut === null) return;

    const { cut } = link;
    link.cut = null;
    if (link.connection?.broken === true) this.#close(link);

    const { stalledConnections, heldWelcomes } = link;
    link.stalledConnections = [];
    link.heldWelcomes = [];
    for (const connection of stalledConnections) {
      for (const frame of connection.held ?? []) this.#transmit(link, connection, frame);
      connection.held = null;
    }
    for (const welcome of heldWelcomes) welcome();

    // The connection in the other direction may wait for a Welcome that this cut has discarded. If so, it ends too.
    const reverse = this.link(to, from);
    if (cut !== "stall" && reverse.connection !== null && !reverse.connection.welcomed) this.#close(reverse);

    // Shorten the backoff, so that a healed link comes up soon.
    link.pauseNs = Math.min(link.pauseNs, firstPauseNs * 4);
  }

  /** Puts a frame on a connection, where a cut may discard or hold it. `messages` is null for a Hello. */
  #sendFrame(link: Link, connection: Connection, bytes: number, messages: readonly unknown[] | null): void {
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
    if (link.cut === "stall") this.#holdBack(link, connection, frame);
    else this.#transmit(link, connection, frame);
  }

  #holdBack(link: Link, connection: Connection, frame: Frame): void {
    if (connection.held === null) {
      connection.held = [];
      link.stalledConnections.push(connection);
    }
    connection.held.push(frame);
  }

  /** Schedules a frame's arrival: after the frames before it, its own time on the wire, and the latency. */
  #transmit(link: Link, connection: Connection, frame: Frame): void {
    const { shape } = link;
    const { bytes } = frame;
    let transmissionNs = (bytes / this.settings.linkBytesPerS) * 1e9;
    if (shape?.bandwidthKbPerS !== undefined)
      transmissionNs = Math.max(transmissionNs, (bytes / (shape.bandwidthKbPerS * 1000)) * 1e9);
    link.freeNs = Math.max(link.freeNs, this.queue.nowNs) + transmissionNs;

    const arrivalNs = link.freeNs + this.#drawDelayNs(shape);
    connection.lastArrivalNs = Math.max(connection.lastArrivalNs, arrivalNs);
    this.queue.at(connection.lastArrivalNs, () => {
      // A cut also holds or discards the frames that were already in flight.
      if (link.cut === "drop") {
        connection.broken = true;
        // From now on, no frame of this connection is delivered, because TCP delivers nothing after a missing byte.
        connection.lostFrom = 0;
        link.lostBytes += bytes;
      } else if (link.cut === "stall") this.#holdBack(link, connection, frame);
      else this.#arrive(link, connection, frame);
    });
  }

  /** Hands a frame to its receiver, unless the frame is lost, the receiver has restarted, or its gate ignores it. */
  #arrive(link: Link, connection: Connection, { position, bytes, messages }: Frame): void {
    connection.arrived = position + 1;
    if (position >= connection.lostFrom) {
      link.lostBytes += bytes;
      return;
    }

    link.deliveredBytes += bytes;
    if (this.hosts.incarnation(link.to) !== connection.receiverIncarnation) return;
    this.hosts.whenRunning(link.to, () => {
      if (messages === null) this.#receiveHello(link, connection);
      else if (link.gate.counts(connection)) this.#deliver(link, connection, messages);
    });
  }

  #deliver(link: Link, connection: Connection, messages: readonly unknown[]): void {
    const newest = link.newestHeard ?? connection;
    if (connection.ordinal >= newest.ordinal) link.newestHeard = connection;

    // The messages are overtaken if the receiver has already got some from a newer connection, which breaks an
    // invariant. Connections of two different disks are exempt: a wiped disk counts its starts from 1 again, so the
    // receiver cannot know which is newer.
    const isOvertaken = connection.ordinal < newest.ordinal && connection.senderIdentity === newest.senderIdentity;
    this.hosts.deliver(link.to, link.from, messages, isOvertaken);
  }

  /** Draws a one-way latency: mostly the usual one of this simulation, now and then a longer one, plus a fault's. */
  #drawDelayNs(shape: LinkShape | null): number {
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

  /** Tries to connect after the link's backoff, and again and again until that succeeds or the sender is down. */
  #dial(link: Link): void {
    if (link.dialling || link.connection !== null) return;
    const incarnation = this.hosts.incarnation(link.from);
    if (incarnation === null) return;

    link.dialling = true;
    // The pause varies by up to 10 % either way, and the attempt then needs one latency to reach the receiver.
    const pauseNs = link.pauseNs * (0.9 + 0.2 * this.random.unit());
    this.queue.after(pauseNs + this.#drawDelayNs(null), () => {
      link.dialling = false;

      // The process that dialled is gone. If a new one has started, that one dials now.
      if (this.hosts.incarnation(link.from) !== incarnation) return this.#dial(link);

      const receiverIncarnation = this.hosts.incarnation(link.to);
      if (receiverIncarnation === null || link.cut === "reset") {
        link.refused += 1;
        link.pauseNs = Math.min(longestPauseNs, link.pauseNs * 2);
        return this.#dial(link);
      }

      this.#connect(link, incarnation, receiverIncarnation);
    });
  }

  #connect(link: Link, senderIncarnation: number, receiverIncarnation: number): void {
    link.accepted += 1;
    const connection: Connection = {
      senderIncarnation,
      senderIdentity: this.hosts.identity(link.from),
      number: link.nextNumber(),
      ordinal: link.accepted,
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
    this.#sendFrame(link, connection, helloBytes, null);
  }

  /** Lets the receiver's gate admit or refuse a new connection. An admitted one replaces the connection before it. */
  #receiveHello(link: Link, connection: Connection): void {
    const { senderIdentity: identity, senderIncarnation: incarnation, number } = connection;
    const superseded = link.gate.current;
    if (!link.gate.admit(connection, { identity, incarnation, connection: number })) {
      if (link.connection === connection) this.#close(link);
      return;
    }

    // The admitted connection usually replaces one that has ended. But a late Hello from before a wipe of the sender's
    // disk can replace the sender's current connection. That connection then ends, so that the sender dials again.
    if (superseded !== null && superseded === link.connection) this.#close(link);
    if (superseded !== null) this.hosts.linkChanged(link.to, link.from, "in", false);
    this.hosts.linkChanged(link.to, link.from, "in", true, connection.senderIdentity);
    this.#sendWelcome(link, connection);
  }

  /** Answers a Hello. The Welcome travels in the opposite direction, so it suffers the faults of the reverse link. */
  #sendWelcome(link: Link, connection: Connection): void {
    const reverse = this.link(link.to, link.from);
    reverse.offeredBytes += helloBytes;

    const lose = (): void => {
      reverse.lostBytes += helloBytes;
    };
    const arrive = (): void => {
      if (link.connection !== connection || connection.welcomed) return lose();
      if (this.hosts.incarnation(link.from) !== connection.senderIncarnation) return lose();
      reverse.deliveredBytes += helloBytes;
      this.hosts.whenRunning(link.from, () => {
        if (link.connection !== connection || connection.welcomed) return;
        connection.welcomed = true;
        link.pauseNs = firstPauseNs;
        this.hosts.linkChanged(link.from, link.to, "out", true);
      });
    };

    if (reverse.cut === "drop" || reverse.cut === "reset") return lose();
    if (reverse.cut === "stall") {
      reverse.heldWelcomes.push(arrive);
      return;
    }
    this.queue.after(this.#drawDelayNs(reverse.shape), () => {
      if (reverse.cut === "stall") reverse.heldWelcomes.push(arrive);
      else if (reverse.cut === null) arrive();
      else lose();
    });
  }

  /** Ends the link's connection, and dials again. The sender learns of the end at once, and the receiver later. */
  #close(link: Link): void {
    const { connection } = link;
    if (connection !== null) {
      link.connection = null;
      // A prefix of the frames in flight may still arrive, perhaps much later. The rest is lost.
      const firstLostPosition = this.random.integer(connection.arrived, connection.sent);
      connection.lostFrom = Math.min(connection.lostFrom, firstLostPosition);
      if (connection.welcomed && this.hosts.incarnation(link.from) === connection.senderIncarnation)
        this.hosts.linkChanged(link.from, link.to, "out", false);

      // The receiver learns of the end after a random time of up to four latencies.
      this.queue.after(this.#drawDelayNs(null) * 4 * this.random.unit(), () => {
        if (this.hosts.incarnation(link.to) !== connection.receiverIncarnation) return;
        this.hosts.whenRunning(link.to, () => {
          if (link.gate.close(connection)) this.hosts.linkChanged(link.to, link.from, "in", false);
        });
      });
    }
    this.#dial(link);
  }

  /** Resets a random connection now and then, even without any fault, as a real network may. */
  #scheduleRandomReset(): void {
    const meanNs = this.settings.resetEveryMs * 1e6;
    this.queue.after(this.random.exponential(meanNs), () => {
      this.#close(this.random.pick(this.links));
      this.#scheduleRandomReset();
    });
  }
}
