// Injects faults into the links between the services of a compose file or between pods, through their packet filters.
//
// The link a>b is cut, delayed and counted in the filter of b, the receiver. Dropping a datagram at the sender would
// make its `send` fail, which no real network does.
//
// A fault counts only if the byte counts confirm it, and a link may be idle, such as one between two followers. So the
// sender's filter sends a one-byte "probe" over each idle link. Probes start only after the services themselves have
// sent something. Otherwise the probes would confirm faults between services that never talk to each other directly.
//
// A "reading" asks all filters for their counts (`#read`).
import { allOrFirstError } from "../../../common/index.js";
import {
  ClusterError,
  linkName,
  requireBooted,
  type CutMode,
  type DirectedLink,
  type LinkObservation,
  type LinkProxies,
  type LinkShape,
  type NodeName,
  type PacketCounts,
  type Packets,
  type Recreated,
} from "../../../cluster/index.js";
import type { Filter } from "./filter.js";

export interface LateCounts {
  readonly late: NonNullable<LinkObservation["late"]>;
  readonly heldConnections: number;
}

/** A queue behind a receiver's filter that holds single connections. Like the filter, it knows each sender by an index. */
export interface LateQueue {
  collect(sender: number, collectMs: number): Promise<void>;
  release(sender: number): Promise<void>;
  count(): Promise<readonly LateCounts[]>;
}

/** A service with its filter, at which links begin and end. */
export interface Endpoint {
  readonly name: NodeName;
  readonly filter: Filter;
  /** The service's IPv4 address in each of its networks, by the name of the network. */
  readonly addresses: ReadonlyMap<string, string>;
}

/** What the receiver's filter has counted on one link since it started. */
interface Counts {
  /** The bytes of payload that reached the filter. */
  readonly offered: number;
  /** The bytes that the filter passed on. */
  readonly delivered: number;
  /** The bytes that the filter discarded. */
  readonly lost: number;
  /** The sender's TCP connections that are open now. */
  readonly open: number;
  /** All TCP connections that the sender has established. */
  readonly accepted: number;
  /** The packets that reached the filter. */
  readonly packets: number;
  /** The packets that the fault `packet-loss` dropped. */
  readonly dropped: number;
}

interface LinkState {
  readonly link: DirectedLink;
  readonly from: Endpoint;
  readonly to: Endpoint;
  /** How the link is cut, or null if it is not. */
  cut: CutMode | null;
  /** The link's delay and jitter, or null for none. */
  shape: LinkShape | null;
  /** The share of packets to drop, and the counts when that began. */
  loss: { readonly percent: number; readonly since: Counts } | null;
  /** The bytes that had been offered at the last reading. */
  offered: number;
}

/** Whether a link joins two nodes, or has the clients' service at one end. */
type LinkKind = "of-nodes" | "of-clients";

/**
 * The result of every change of links. It lists the proxies that had to be recreated because they hung, which can
 * happen on other backends. Here there are no proxies, so the list is always empty.
 */
const nothingRecreated: Recreated = { recreated: [] };

export interface FilteredLinksOptions {
  /** The services that have a filter. The filters know each service by its index in this list. */
  readonly ends: readonly Endpoint[];
  /** The ends that are nodes, as opposed to the clients' service. */
  readonly nodes: readonly NodeName[];
  /** Whether idle links get a datagram at each reading, so that a fault on them can be confirmed. */
  readonly probes: boolean;
  /** Starts the second queue of a receiver. Only a run with late messages has this function. */
  readonly startLate?: (receiver: NodeName, senders: readonly (readonly string[])[]) => Promise<LateQueue>;
}

export class FilteredLinks implements LinkProxies {
  readonly #links = new Map<string, LinkState>();
  /**
   * The kinds of links on which a service has sent a byte. A fault on a link of a kind that is not in this set disturbs
   * nothing, and must not be confirmed.
   */
  readonly #kindsInUse = new Set<LinkKind>();
  /** Whether a reading has found a fault on a link between two nodes. */
  #hasHadFault = false;
  readonly #lateSegments = new Map<Endpoint, LateQueue>();

  private constructor(private readonly options: FilteredLinksOptions) {
    for (const from of options.ends)
      for (const to of options.ends.filter((end) => end !== from)) {
        const link = { from: from.name, to: to.name };
        this.#links.set(linkName(link), { link, from, to, cut: null, shape: null, loss: null, offered: 0 });
      }
  }

  static async connect(options: FilteredLinksOptions): Promise<FilteredLinks> {
    const links = new FilteredLinks(options);
    await links.announceAddresses();
    await allOrFirstError(options.ends.map((to) => links.#startLate(to)));
    return links;
  }

  /** Tells each filter the addresses of its peers. Call this again when one has changed; faults and counts remain. */
  async announceAddresses(): Promise<void> {
    const { ends } = this.options;
    // A filter's own service appears in its list as "-", and so does a peer that has no address now.
    const listFor = (to: Endpoint) =>
      ends.map((from) => (from === to || from.addresses.size === 0 ? "-" : [...from.addresses.values()].join(",")));
    await allOrFirstError(ends.map((to) => to.filter.request("peers", ...listFor(to))));
  }

  async #startLate(to: Endpoint): Promise<void> {
    const { ends, nodes, startLate } = this.options;
    if (startLate === undefined || !nodes.includes(to.name)) return;

    const senders = ends.map((from) => (from !== to && nodes.includes(from.name) ? [...from.addresses.values()] : []));
    this.#lateSegments.set(to, await startLate(to.name, senders));
  }

  /** Whether faults have hit links between nodes that sent each other nothing. */
  get hasHitOnlyUnusedLinks(): boolean {
    return this.#hasHadFault && !this.#kindsInUse.has("of-nodes");
  }

  async cut(links: readonly DirectedLink[], mode: CutMode): Promise<Recreated> {
    const alreadyCut = links.find((link) => this.#stateOf(link).cut !== null);
    if (alreadyCut !== undefined) throw new ClusterError(`the link ${linkName(alreadyCut)} is cut already`);
    return this.#change(links, { cut: mode });
  }

  shape(links: readonly DirectedLink[], shape: LinkShape): Promise<Recreated> {
    return this.#change(links, { shape });
  }

  heal(links: readonly DirectedLink[]): Promise<Recreated> {
    return this.#change(links, { cut: null, shape: null });
  }

  async holdNext(links: readonly DirectedLink[], collectMs: number | null): Promise<Recreated> {
    const changes = links.map(async (link) => {
      const { from, to } = this.#stateOf(link);
      const sender = this.options.ends.indexOf(from);
      const segments = this.#lateSegments.get(to);

      if (collectMs === null) await segments?.release(sender);
      else await requireBooted(segments, "a queue for late messages").collect(sender, collectMs);
    });
    await allOrFirstError(changes);
    return nothingRecreated;
  }

  async healEverything(): Promise<Recreated> {
    const all = [...this.#links.values()].map(({ link }) => link);
    await this.holdNext(all, null);
    return this.#change(all, { cut: null, shape: null, loss: null });
  }

  async observeLinks(): Promise<readonly LinkObservation[]> {
    return (await this.#read()).map(({ state: { link, cut }, counts, read, late, heldConnections = 0 }) => ({
      link,
      offeredBytes: counts.offered,
      deliveredBytes: counts.delivered,
      lostBytes: counts.lost,
      ...(late !== undefined && { late }),
      // A cut cannot close a held connection, which is open only for its receiver.
      openConnections: cut === null ? counts.open : Math.max(0, counts.open - heldConnections),
      acceptedConnections: counts.accepted,
      refusedConnections: null,
      read,
    }));
  }

  /**
   * Tries a connection over the link, from filter to filter. Rejects if nothing answers, because packets are held or
   * dropped. Also rejects if a refusal would prove nothing, because the services do not use the links that are cut.
   */
  async attempt(link: DirectedLink): Promise<"accepted" | "refused"> {
    const state = this.#stateOf(link);
    const address = addressFor(state);
    if (state.cut === "reset" && !(await this.#isAnyPathCut(this.#kindOf(link))))
      throw new ClusterError("the services sent nothing over the links that Minos cut, so the cut cannot be confirmed");

    // If the two share no network, no connection can be tried. The link then counts as being in the state that was set.
    if (address === null) return state.cut === "reset" ? "refused" : "accepted";

    const [answer] = await state.from.filter.request("dial", address);
    if (answer === "accepted" || answer === "refused") return answer;
    throw new ClusterError(`a test connection from ${link.from} to ${link.to} got no answer`);
  }

  readonly packets: Packets = {
    drop: async (links, percent) => {
      const targeted = new Set(links.map((link) => this.#stateOf(link)));
      for (const { state, counts } of await this.#read())
        if (targeted.has(state)) state.loss = percent === null ? null : { percent, since: counts };
      await this.#change(links, {});
    },
    observe: async () => {
      const observed: PacketCounts[] = [];
      for (const { state, counts } of await this.#read()) {
        const { link, loss } = state;
        if (loss === null) continue;
        observed.push({
          link,
          offeredPackets: counts.packets - loss.since.packets,
          droppedPackets: counts.dropped - loss.since.dropped,
        });
      }
      return observed;
    },
  };

  /** Whether services use this kind of link, and some cut link joins two ends that share a network. */
  async #isAnyPathCut(kind: LinkKind): Promise<boolean> {
    if (!this.#kindsInUse.has(kind)) await this.#read();
    return (
      this.#kindsInUse.has(kind) &&
      [...this.#links.values()].some((state) => state.cut !== null && addressFor(state) !== null)
    );
  }

  async #change(links: readonly DirectedLink[], change: Partial<Pick<LinkState, "cut" | "shape" | "loss">>) {
    const states = links.map((link) => this.#stateOf(link));
    for (const state of states) Object.assign(state, change);
    // Acknowledgements pass a cut only while the reverse link is not cut. So a change also affects the reverse link.
    const touched = new Set([...states, ...states.map((state) => this.#reverseOf(state))]);
    await allOrFirstError([...touched].map((state) => this.#apply(state)));
    return nothingRecreated;
  }

  /** Sends the state of a link to the receiver's filter. */
  #apply(state: LinkState): Promise<unknown> {
    const { from, to, cut, shape, loss } = state;
    const peer = this.options.ends.indexOf(from);
    const mode = cut ?? "pass";
    // TCP can use the reverse link only if its acknowledgements come back over this link. So acknowledgements pass a
    // cut of this link, unless the reverse link is cut too.
    const passesAcks = this.#reverseOf(state).cut === null ? 1 : 0;
    const { latencyMs = 0, jitterMs = 0 } = shape ?? {};
    return to.filter.request("set", peer, mode, passesAcks, latencyMs, jitterMs, loss?.percent ?? 0);
  }

  /** Reads the counts of all links, and then probes the idle ones. */
  async #read() {
    const { ends, probes } = this.options;
    const readings = await allOrFirstError(
      ends.map(async (to) => {
        const startedMs = performance.now();
        const [answer, lateCounts] = await Promise.all([
          to.filter.request("count"),
          this.#lateSegments.get(to)?.count(),
        ]);
        // When the filter was asked, and when it answered. The counts are from some moment in between.
        const read = { startedMs, endedMs: performance.now() };
        const senders = [...ends.entries()].filter(([, from]) => from !== to);
        return senders.map(([index, from]) => ({
          state: this.#stateOf({ from: from.name, to: to.name }),
          counts: countsOf(answer[index]),
          ...lateCounts?.[index],
          read,
        }));
      }),
    ).then((all) => all.flat());

    this.#hasHadFault ||= readings.some(
      ({ state: { link, cut, shape, loss } }) => this.#kindOf(link) === "of-nodes" && (cut ?? shape ?? loss) !== null,
    );
    // Probes are sent only on kinds of links that the services use. Otherwise they would confirm faults between
    // services that never talk to each other directly.
    for (const { state, counts } of readings) if (counts.offered > 0) this.#kindsInUse.add(this.#kindOf(state.link));

    // A link is idle if it has been offered nothing since the last reading, except for the one byte of a probe.
    const idle = readings.filter(({ state, counts }) => counts.offered - state.offered <= 1).map(({ state }) => state);
    for (const { state, counts } of readings) state.offered = counts.offered;
    const probed = idle.filter(({ link }) => probes && this.#kindsInUse.has(this.#kindOf(link)));
    await allOrFirstError(ends.map((from) => probe(from, probed)));
    return readings;
  }

  #stateOf(link: DirectedLink): LinkState {
    const state = this.#links.get(linkName(link));
    if (state === undefined) throw new ClusterError(`the cluster has no link ${linkName(link)}`);
    return state;
  }

  #kindOf({ from, to }: DirectedLink): LinkKind {
    return [from, to].every((end) => this.options.nodes.includes(end)) ? "of-nodes" : "of-clients";
  }

  #reverseOf({ link }: LinkState): LinkState {
    return this.#stateOf({ from: link.to, to: link.from });
  }
}

/** Makes the sender's filter send a probe over each of the idle links that begin at the sender. */
async function probe(sender: Endpoint, idle: readonly LinkState[]): Promise<void> {
  const outgoing = idle.filter(({ from }) => from === sender);
  const addresses = outgoing.map(addressFor).filter((address) => address !== null);
  if (addresses.length > 0) await sender.filter.request("probe", ...addresses);
}

/** Returns the receiver's address in a network that both ends share, or null if they share none. */
function addressFor({ from, to }: LinkState): string | null {
  return [...to.addresses].find(([network]) => from.addresses.has(network))?.[1] ?? null;
}

/** Parses one field of the filter's answer to `count`. */
function countsOf(text = ""): Counts {
  const [offered = 0, delivered = 0, lost = 0, open = 0, accepted = 0, packets = 0, dropped = 0] = text
    .split(",")
    .map(Number);
  return { offered, delivered, lost, open, accepted, packets, dropped };
}
