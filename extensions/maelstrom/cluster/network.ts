// The simulated network between the nodes of a program. A message takes these steps:
//
//   send ── the run's latency ──► enters its link ── a fault's extra latency ──► leaves its link ──► arrives
//
// Cuts and packet loss take effect when a message leaves its link. So a cut also drops the messages that were under way
// when it began. Only two different nodes have a link. Messages to and from a service, and those of a node to itself,
// have the run's latency and meet no faults.
import {
  linkName,
  type CutMode,
  type DirectedLink,
  type LinkObservation,
  type LinkShape,
  type NodeName,
  type PacketCounts,
  type SendFate,
} from "../../../cluster/index.js";
import type { Random } from "../../../common/index.js";
import type { Clock } from "./clock.js";
import type { ProgramSettings } from "./settings.js";

/** A message on its way. Exactly one of the two functions is called, unless the run ends first. */
export interface Packet {
  readonly bytes: number;
  arrive(): void;
  drop(fate: SendFate): void;
}

/** One direction between two nodes, and the faults that are in force on it. */
interface Link {
  readonly link: DirectedLink;
  /** Random numbers for the jitter and the loss of faults. */
  readonly noise: () => number;
  cut: CutMode | null;
  /** The latency and the jitter that a fault adds. Empty without such a fault. */
  shape: LinkShape;
  /** Set while a fault drops messages. */
  loss: { readonly share: number; offeredPackets: number; droppedPackets: number } | null;
  /** The messages that a cut in the mode "stall" holds back until it is healed. */
  readonly held: Packet[];
  readonly counts: { offeredBytes: number; deliveredBytes: number; lostBytes: number };
}

/**
 * The way from one sender to one receiver, either of which may be a service. Each path has its own random numbers, so
 * that a further message on one path does not change the delays on the others.
 */
interface Path {
  /** Undefined unless the path connects two different nodes. */
  readonly link: Link | undefined;
  readonly noise: () => number;
}

/**
 * Minos confirms a fault by the counters of its links. But a correct program may never use a link, for instance if it
 * only talks to a service. So each observation sends this dummy message through the links. It moves their counters, and
 * reaches no node.
 */
const probe: Packet = { bytes: 1, arrive: () => undefined, drop: () => undefined };

export class Network {
  readonly #links = new Map<string, Link>();
  /** The paths by sender and receiver. Each is created for its first message. */
  readonly #paths = new Map<string, Map<string, Path>>();
  /** The size of all messages that are delayed or held back. */
  bytesUnderWay = 0;

  constructor(
    nodes: readonly NodeName[],
    private readonly settings: Pick<ProgramSettings, "latency-ms" | "latency-dist" | "loss">,
    private readonly random: Random,
    private readonly clock: Clock,
  ) {
    for (const from of nodes) {
      for (const to of nodes) {
        if (to === from) continue;

        const link = { from, to };
        const counts = { offeredBytes: 0, deliveredBytes: 0, lostBytes: 0 };
        const noise = clock.noise(random.fork(`faults of ${linkName(link)}`));
        this.#links.set(linkName(link), { link, noise, cut: null, shape: {}, loss: null, held: [], counts });
      }
    }
  }

  /** Carries a message from a node or a service to another. */
  send(from: string, to: string, packet: Packet): void {
    const { link, noise } = this.#paths.get(from)?.get(to) ?? this.#newPath(from, to);
    if (link !== undefined && this.settings.loss > 0 && noise() < this.settings.loss) return packet.drop("lost");

    const delayMs = this.#drawLatencyMs(noise);
    if (link !== undefined && delayMs === 0) return this.#enter(link, packet);
    const afterLatency = link === undefined ? () => packet.arrive() : () => this.#enter(link, packet);
    this.#delay(delayMs, packet, afterLatency);
  }

  cut(links: readonly DirectedLink[], mode: CutMode): void {
    for (const link of this.#statesOf(links)) link.cut = mode;
  }

  shape(links: readonly DirectedLink[], shape: LinkShape): void {
    for (const link of this.#statesOf(links)) link.shape = shape;
  }

  dropPackets(links: readonly DirectedLink[], percent: number | null): void {
    for (const link of this.#statesOf(links))
      link.loss = percent === null ? null : { share: percent / 100, offeredPackets: 0, droppedPackets: 0 };
  }

  /** Ends cuts and delays. Without `links`, it ends every fault of every link. */
  heal(links?: readonly DirectedLink[]): void {
    for (const link of links === undefined ? this.#links.values() : this.#statesOf(links)) {
      link.cut = null;
      link.shape = {};
      if (links === undefined) link.loss = null;

      // The messages that the cut has held back go on now.
      const released = link.held.splice(0);
      for (const packet of released) {
        this.bytesUnderWay -= packet.bytes;
        this.#leave(link, packet);
      }
    }
  }

  /** The kinds of the faults that are in force on a link. */
  faultsOn(link: DirectedLink): readonly string[] {
    const kinds: string[] = [];
    for (const { cut, shape, loss } of this.#statesOf([link])) {
      if (cut !== null) kinds.push("partition");
      if (shape.latencyMs !== undefined) kinds.push("latency");
      if (loss !== null) kinds.push("packet-loss");
    }
    return kinds;
  }

  observeLinks(): readonly LinkObservation[] {
    return [...this.#links.values()].map((state) => {
      this.#enter(state, probe);
      return { link: state.link, ...state.counts, openConnections: 1, acceptedConnections: 1, refusedConnections: 0 };
    });
  }

  observePackets(): readonly PacketCounts[] {
    const counts: PacketCounts[] = [];
    for (const state of this.#links.values()) {
      if (state.loss === null) continue;

      this.#enter(state, probe);
      const { offeredPackets, droppedPackets } = state.loss;
      counts.push({ link: state.link, offeredPackets, droppedPackets });
    }
    return counts;
  }

  #newPath(from: string, to: string): Path {
    const name = `${from}>${to}`;
    const path = { link: this.#links.get(name), noise: this.clock.noise(this.random.fork(name)) };
    this.#paths.set(from, (this.#paths.get(from) ?? new Map<string, Path>()).set(to, path));
    return path;
  }

  #drawLatencyMs(noise: () => number): number {
    const { "latency-ms": meanMs, "latency-dist": distribution } = this.settings;
    if (meanMs === 0 || distribution === "constant") return meanMs;
    if (distribution === "uniform") return meanMs * (2 * noise());
    // The distribution is exponential.
    return meanMs * -Math.log(1 - noise());
  }

  #enter(link: Link, packet: Packet): void {
    link.counts.offeredBytes += packet.bytes;
    const { latencyMs = 0, jitterMs = 0 } = link.shape;
    if (latencyMs === 0) return this.#leave(link, packet);

    const delayMs = latencyMs + jitterMs * (2 * link.noise() - 1);
    this.#delay(delayMs, packet, () => this.#leave(link, packet));
  }

  #leave(link: Link, packet: Packet): void {
    const { cut, loss, counts } = link;
    if (cut === "stall") {
      this.bytesUnderWay += packet.bytes;
      link.held.push(packet);
      return;
    }

    const isLost = loss !== null && link.noise() < loss.share;
    if (loss !== null) {
      loss.offeredPackets += 1;
      loss.droppedPackets += Number(isLost);
    }

    if (cut !== null || isLost) {
      counts.lostBytes += packet.bytes;
      return packet.drop(cut === null ? "lost" : "discarded by a cut");
    }

    counts.deliveredBytes += packet.bytes;
    packet.arrive();
  }

  #delay(delayMs: number, { bytes }: Packet, then: () => void): void {
    if (delayMs <= 0) return then();

    this.bytesUnderWay += bytes;
    this.clock.after(delayMs, () => {
      this.bytesUnderWay -= bytes;
      then();
    });
  }

  #statesOf(links: readonly DirectedLink[]): readonly Link[] {
    return links.map((link) => {
      const found = this.#links.get(linkName(link));
      if (found === undefined) throw new Error(`the cluster has no link ${linkName(link)}`);
      return found;
    });
  }
}
