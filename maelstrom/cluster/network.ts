// The network between the nodes. A message first travels for its latency. Then it passes its link,
// where faults take effect. So a cut drops what was under way when it began.
import {
  linkName,
  type CutMode,
  type DirectedLink,
  type LinkObservation,
  type LinkShape,
  type NodeName,
  type PacketCounts,
  type SendFate,
} from "../../cluster/index.js";
import type { Random } from "../../common/index.js";
import type { Clock } from "./clock.js";
import type { ProgramSettings } from "./settings.js";

/** A message on its way. Exactly one of the two functions is called, unless the run ends first. */
export interface Parcel {
  readonly bytes: number;
  arrive(): void;
  drop(fate: SendFate): void;
}

interface Link {
  readonly link: DirectedLink;
  readonly noise: () => number;
  cut: CutMode | null;
  shape: LinkShape;
  /** Set while a fault drops messages. */
  loss: { readonly share: number; offeredPackets: number; droppedPackets: number } | null;
  readonly held: Parcel[];
  readonly counts: { offeredBytes: number; deliveredBytes: number; lostBytes: number };
}

/** Each has its own random numbers, so that a change on one path leaves the others alone. */
interface Path {
  readonly link: Link | undefined;
  readonly noise: () => number;
}

/**
 * A correct program may never use a link, as one that only asks a service. So each probe of the links
 * sends a probe through them, which no node sees. It shows that a fault is in force.
 */
const probe: Parcel = { bytes: 1, arrive: () => undefined, drop: () => undefined };

export class Network {
  readonly #links = new Map<string, Link>();
  /** By sender and receiver. A path to or from a service, or from a node to itself, is no link. */
  readonly #paths = new Map<string, Map<string, Path>>();
  bytesUnderWay = 0;

  constructor(
    nodes: readonly NodeName[],
    private readonly settings: Pick<ProgramSettings, "latency-ms" | "latency-dist" | "loss">,
    private readonly random: Random,
    private readonly clock: Clock,
  ) {
    for (const link of nodes.flatMap((from) => nodes.flatMap((to) => (to === from ? [] : [{ from, to }])))) {
      const counts = { offeredBytes: 0, deliveredBytes: 0, lostBytes: 0 };
      const noise = clock.noise(random.fork(`faults of ${linkName(link)}`));
      this.#links.set(linkName(link), { link, noise, cut: null, shape: {}, loss: null, held: [], counts });
    }
  }

  /** Carries a message. One to or from a service, or to its own sender, only has its latency. */
  send(from: string, to: string, parcel: Parcel): void {
    const { link, noise } = this.#paths.get(from)?.get(to) ?? this.#newPath(from, to);
    if (link !== undefined && this.settings.loss > 0 && noise() < this.settings.loss) return parcel.drop("lost");
    const delayMs = this.#latencyMs(noise);
    if (link !== undefined && delayMs === 0) return this.#enter(link, parcel);
    this.#after(delayMs, parcel, link === undefined ? () => parcel.arrive() : () => this.#enter(link, parcel));
  }

  cut(links: readonly DirectedLink[], mode: CutMode): void {
    for (const link of this.#named(links)) link.cut = mode;
  }

  shape(links: readonly DirectedLink[], shape: LinkShape): void {
    for (const link of this.#named(links)) link.shape = shape;
  }

  dropPackets(links: readonly DirectedLink[], percent: number | null): void {
    for (const link of this.#named(links))
      link.loss = percent === null ? null : { share: percent / 100, offeredPackets: 0, droppedPackets: 0 };
  }

  /** Ends cuts and delays. Without `links`, it ends every fault of every link. */
  heal(links?: readonly DirectedLink[]): void {
    for (const link of links === undefined ? this.#links.values() : this.#named(links)) {
      link.cut = null;
      link.shape = {};
      if (links === undefined) link.loss = null;
      for (const parcel of link.held.splice(0)) {
        this.bytesUnderWay -= parcel.bytes;
        this.#leave(link, parcel);
      }
    }
  }

  /** The kinds of the faults that are in force on a link. */
  faultsOn(link: DirectedLink): readonly string[] {
    return this.#named([link]).flatMap(({ cut, shape, loss }) => [
      ...(cut === null ? [] : ["partition"]),
      ...(shape.latencyMs === undefined ? [] : ["latency"]),
      ...(loss === null ? [] : ["packet-loss"]),
    ]);
  }

  observeLinks(): readonly LinkObservation[] {
    return [...this.#links.values()].map((one) => {
      this.#enter(one, probe);
      return { link: one.link, ...one.counts, openConnections: 1, acceptedConnections: 1, refusedConnections: 0 };
    });
  }

  observePackets(): readonly PacketCounts[] {
    return [...this.#links.values()].flatMap((one) => {
      if (one.loss === null) return [];
      this.#enter(one, probe);
      return [{ link: one.link, offeredPackets: one.loss.offeredPackets, droppedPackets: one.loss.droppedPackets }];
    });
  }

  #newPath(from: string, to: string): Path {
    const name = `${from}>${to}`;
    const path = { link: this.#links.get(name), noise: this.clock.noise(this.random.fork(name)) };
    this.#paths.set(from, (this.#paths.get(from) ?? new Map<string, Path>()).set(to, path));
    return path;
  }

  #latencyMs(noise: () => number): number {
    const { "latency-ms": meanMs, "latency-dist": distribution } = this.settings;
    if (meanMs === 0 || distribution === "constant") return meanMs;
    return meanMs * (distribution === "uniform" ? 2 * noise() : -Math.log(1 - noise()));
  }

  #enter(link: Link, parcel: Parcel): void {
    link.counts.offeredBytes += parcel.bytes;
    const { latencyMs = 0, jitterMs = 0 } = link.shape;
    if (latencyMs === 0) return this.#leave(link, parcel);
    const delayMs = latencyMs + jitterMs * (2 * link.noise() - 1);
    this.#after(delayMs, parcel, () => this.#leave(link, parcel));
  }

  #leave(link: Link, parcel: Parcel): void {
    const { cut, loss, counts } = link;
    if (cut === "stall") {
      this.bytesUnderWay += parcel.bytes;
      return void link.held.push(parcel);
    }
    const isLost = loss !== null && link.noise() < loss.share;
    if (loss !== null) {
      loss.offeredPackets += 1;
      loss.droppedPackets += Number(isLost);
    }
    if (cut !== null || isLost) {
      counts.lostBytes += parcel.bytes;
      return parcel.drop(cut === null ? "lost" : "discarded by a cut");
    }
    counts.deliveredBytes += parcel.bytes;
    parcel.arrive();
  }

  #after(delayMs: number, { bytes }: Parcel, then: () => void): void {
    if (delayMs <= 0) return then();
    this.bytesUnderWay += bytes;
    this.clock.after(delayMs, () => {
      this.bytesUnderWay -= bytes;
      then();
    });
  }

  #named(links: readonly DirectedLink[]): readonly Link[] {
    return links.map((link) => {
      const found = this.#links.get(linkName(link));
      if (found === undefined) throw new Error(`the cluster has no link ${linkName(link)}`);
      return found;
    });
  }
}
