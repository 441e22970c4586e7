// Derives the byte counts of each link from successive samples of a real Toxiproxy's sockets.
//
// Each connection has two sockets in Toxiproxy: the one that it has accepted from the calling node, and the one that it
// has dialled to the target node (see ss.ts). The accepted one shows which proxy it belongs to. The dialled one shows
// only its target, because the proxies of all links to a node dial the same address. To know what a link has delivered,
// the tracker must find each accepted socket's "mate" among the dialled ones. It uses three rules:
//
// 1. Conservation. A proxy delivers only what it was offered. Samples are not atomic, so the bytes delivered by the
//    previous sample are compared with the bytes offered by this one. A pair that fails is ruled out for good.
// 2. Equality. On an idle stream without a fault, offered and delivered bytes are equal. Two sockets are a pair if
//    they are each other's only match in consecutive samples.
// 3. Birth. If exactly one socket of each kind is new, and there are equally many unpaired sockets of both kinds
//    before and after, the two are a pair.
//
// A pair lasts until it breaks rule 1, or its counts differ for many samples with traffic. The counts of a connection
// without a mate are estimates, marked `conservation-bound`. They come from the sums over all unpaired sockets of the
// target, on the assumption that streams without a fault deliver everything.
//
// A "stream" is one direction of a connection: "upstream" towards the target, or "downstream" back from it. A stream is
// "offered" the bytes that reach Toxiproxy, and "delivers" those that Toxiproxy passes on.
import { linksIn, proxiesOf, type MeshView } from "../counter-source.js";
import type { Certainty, LinkCounters, MeshProxy, Stream } from "../types.js";
import { targetOf, type AcceptedSide, type DialledSide, type Sides, type SideBytes } from "./ss.js";

/** Rule 2 needs equal counts in this many consecutive samples, or in one fewer if bytes moved between them. */
const samplesToPair = 3;

/** A pair is dissolved after this many unequal samples with traffic. */
const missesToUnpair = 30;

/** One socket, with its counts in the latest sample (`now`) and in the one `before`. */
class ObservedSide<T extends SideBytes> {
  before = noBytes;
  /** Whether the latest sample had this socket. */
  present = true;
  /** Whether the latest sample is the first that had this socket. */
  isNew = true;

  constructor(public now: T) {}
}

interface Totals {
  offered: number;
  delivered: number;
}

/** A dialled socket that has been the only match of a connection in the latest samples. */
interface LikelyMate {
  readonly id: string;
  /** The socket's two byte counts in the latest sample, as one text. */
  readonly counts: string;
  /** The number of consecutive samples in which the socket has matched. */
  readonly samples: number;
  /** Whether its counts have changed during those samples. */
  readonly moved: boolean;
}

/** A connection, as known by its accepted socket. */
class Connection extends ObservedSide<AcceptedSide> {
  /** The dialled socket of the same connection, or null while that is unknown. */
  mate: ObservedSide<DialledSide> | null = null;
  /** The ids of the dialled sockets that rule 1 has ruled out. */
  readonly impossible = new Set<string>();
  /** The candidate for a mate by rule 2, until it has matched in enough samples. */
  likelyMate: LikelyMate | null = null;
  /** The id of the likely mate by rule 3, until the next sample decides. */
  bornWith: string | null = null;
  /** The number of samples with traffic since this socket and its mate last had equal counts. */
  misses = 0;
  readonly upstream: Totals = { offered: 0, delivered: 0 };
  readonly downstream: Totals = { offered: 0, delivered: 0 };

  constructor(
    now: AcceptedSide,
    readonly proxy: MeshProxy,
  ) {
    super(now);
  }
}

/** The connections to one target that have no mate, with regard to one of their two streams. */
interface Unpaired {
  /** The connections on which a fault acts on that stream. */
  readonly faulty: readonly Connection[];
  /** The connections on which that stream passes freely. */
  readonly faultless: readonly Connection[];
}

const noBytes: SideBytes = { open: false, upstreamBytes: 0, downstreamBytes: 0 };
const sum = (numbers: readonly number[]): number => numbers.reduce((total, number) => total + number, 0);

/** A later socket with the same addresses may get the id of a closed one. This number gives the old one a new key. */
let reusedIdCount = 0;

/** Adds a sample's sockets to the known ones, and marks missing sockets as absent. */
function mergeSample<T extends AcceptedSide | DialledSide, S extends ObservedSide<T>>(
  sides: Map<string, S>,
  sample: readonly T[],
  create: (side: T) => S,
): void {
  for (const side of sides.values()) {
    side.present = false;
    side.isNew = false;
    side.before = side.now;
  }

  for (const side of sample) {
    const known = sides.get(side.id);
    const hasFallen =
      known !== undefined &&
      (side.upstreamBytes < known.now.upstreamBytes || side.downstreamBytes < known.now.downstreamBytes);
    // The count of a closing socket may fall, because it discards unacknowledged bytes. But if the count of an open
    // socket falls, a new socket has got the id of a closed one. The closed one is then kept under another key.
    if (known !== undefined && hasFallen && side.open) {
      sides.delete(side.id);
      reusedIdCount += 1;
      sides.set(`${side.id} until ${reusedIdCount}`, known);
    }
    if (known === undefined || (hasFallen && side.open)) sides.set(side.id, create(side));
    else {
      known.present = true;
      if (!hasFallen) known.now = side;
    }
  }
}

export class TrafficTracker {
  /** The connections, by the id of their accepted socket. */
  private readonly connections = new Map<string, Connection>();
  /** The dialled sockets, by their id. */
  private readonly dialled = new Map<string, ObservedSide<DialledSide>>();
  /** The totals of closed connections, by link. */
  private readonly closed = new Map<string, Totals>();
  /**
   * The highest totals that were reported, by link. A report never falls below them, even if an estimate was too high.
   */
  private readonly reported = new Map<string, Totals>();
  /** The number of connections that each proxy has accepted, by the proxy's name. */
  private readonly acceptedByProxy = new Map<string, number>();

  /** Updates the pairs and the totals with one sample. */
  enter(view: MeshView, sides: Sides): void {
    const balancedBefore = new Map(this.targets(view).map((target) => [target, this.isBalanced(target)]));
    const proxies = new Map(view.links.map((proxy) => [proxy.name, proxy]));
    mergeSample(this.connections, sides.accepted, (side) => this.newConnection(side, proxies));
    mergeSample(this.dialled, sides.dialled, (now) => new ObservedSide(now));

    this.ruleOut();
    this.unpairMismatches(view);
    for (const target of this.targets(view)) {
      this.pairByBirth(target, balancedBefore.get(target) === true);
      this.pairByEquality(view, target);
      this.updateTotals(view, target);
    }
    this.retireClosed();
  }

  private newConnection(side: AcceptedSide, proxies: ReadonlyMap<string, MeshProxy>): Connection {
    const proxy = proxies.get(side.proxy);
    if (proxy === undefined)
      throw new Error(`expected a socket of a proxy between two nodes, but found one of ${side.proxy}`);
    this.acceptedByProxy.set(proxy.name, (this.acceptedByProxy.get(proxy.name) ?? 0) + 1);
    return new Connection(side, proxy);
  }

  private targets(view: MeshView): readonly string[] {
    return [...new Set(view.links.map(targetOf))];
  }

  /** Returns the connections to a target that have no mate. */
  private unpaired(target: string): readonly Connection[] {
    return [...this.connections.values()].filter(({ proxy, mate }) => mate === null && targetOf(proxy) === target);
  }

  /** Returns the dialled sockets to a target that are nobody's mate. */
  private unpairedDialled(target: string): readonly ObservedSide<DialledSide>[] {
    const taken = new Set([...this.connections.values()].map(({ mate }) => mate));
    return [...this.dialled.values()].filter((side) => side.now.target === target && !taken.has(side));
  }

  /** Whether equally many accepted and dialled sockets lack a mate, and all of them are in the latest sample. */
  private isBalanced(target: string): boolean {
    const accepted = this.unpaired(target);
    const dialled = this.unpairedDialled(target);
    return accepted.length === dialled.length && [...accepted, ...dialled].every(({ present }) => present);
  }

  /** Applies rule 1, also to existing pairs. */
  private ruleOut(): void {
    for (const connection of this.connections.values()) {
      const { mate, proxy } = connection;
      const candidates = mate === null ? this.unpairedDialled(targetOf(proxy)) : [mate];
      for (const side of candidates) {
        const isConserved =
          side.before.upstreamBytes <= connection.now.upstreamBytes &&
          connection.before.downstreamBytes <= side.now.downstreamBytes;
        if (isConserved || !connection.present || !side.present) continue;
        connection.impossible.add(side.now.id);
        if (connection.mate === side) connection.mate = null;
      }
    }
  }

  private pair(connection: Connection, side: ObservedSide<DialledSide>): void {
    connection.mate = side;
    connection.likelyMate = null;
    connection.bornWith = null;
    connection.misses = 0;
  }

  /** Dissolves the pairs whose counts have long differed on a stream without a fault, where they should be equal. */
  private unpairMismatches(view: MeshView): void {
    for (const connection of this.connections.values()) {
      const { mate, proxy, now, before } = connection;
      const passesUpstream = view.passes(proxy.name, "upstream");
      const passesDownstream = view.passes(proxy.name, "downstream");
      if (mate === null || !(passesUpstream || passesDownstream) || !connection.present || !mate.present) continue;

      const moved =
        (passesUpstream && now.upstreamBytes > before.upstreamBytes) ||
        (passesDownstream && now.downstreamBytes > before.downstreamBytes);
      if (couldBePair(view, connection, mate)) connection.misses = 0;
      else if (moved) connection.misses++;
      if (connection.misses >= missesToUnpair) connection.mate = null;
    }
  }

  /** Applies rule 3. The pair is made one sample after the birth, if no socket has appeared or vanished meanwhile. */
  private pairByBirth(target: string, balancedBefore: boolean): void {
    const unpaired = this.unpaired(target);
    const unpairedDialled = this.unpairedDialled(target);
    const newborn = unpaired.filter(({ isNew }) => isNew);
    const newbornDialled = unpairedDialled.filter(({ isNew }) => isNew);
    const balanced = this.isBalanced(target);

    for (const connection of unpaired) {
      if (connection.bornWith === null) continue;
      const mate = unpairedDialled.find(({ now }) => now.id === connection.bornWith);
      connection.bornWith = null;
      if (mate === undefined || !balanced || newborn.length + newbornDialled.length > 0) continue;
      if (!connection.impossible.has(mate.now.id)) this.pair(connection, mate);
    }

    const [first] = newborn;
    const [firstDialled] = newbornDialled;
    if (newborn.length !== 1 || newbornDialled.length !== 1 || !balancedBefore || !balanced) return;
    if (first !== undefined && firstDialled !== undefined) first.bornWith = firstDialled.now.id;
  }

  /** Applies rule 2. */
  private pairByEquality(view: MeshView, target: string): void {
    const unpaired = this.unpaired(target);
    const unpairedDialled = this.unpairedDialled(target).filter(({ present }) => present);
    const possibleMates = new Map(
      unpaired.map((connection) => [connection, unpairedDialled.filter((side) => couldBePair(view, connection, side))]),
    );
    const countMatchingConnections = (side: ObservedSide<DialledSide>): number =>
      unpaired.filter((connection) => possibleMates.get(connection)?.includes(side)).length;

    for (const connection of unpaired) {
      const { name } = connection.proxy;
      const [candidate, ...others] = possibleMates.get(connection) ?? [];
      const passes = view.passes(name, "upstream") || view.passes(name, "downstream");
      const isUniqueMatch = candidate !== undefined && others.length === 0 && countMatchingConnections(candidate) === 1;
      if (!isUniqueMatch || !passes || !connection.present) {
        connection.likelyMate = null;
        continue;
      }

      const counts = `${candidate.now.upstreamBytes}/${candidate.now.downstreamBytes}`;
      const { likelyMate } = connection;
      if (likelyMate === null || likelyMate.id !== candidate.now.id) {
        connection.likelyMate = { id: candidate.now.id, counts, samples: 1, moved: false };
        continue;
      }

      const moved = likelyMate.moved || likelyMate.counts !== counts;
      connection.likelyMate = { id: likelyMate.id, counts, samples: likelyMate.samples + 1, moved };
      if (connection.likelyMate.samples >= (moved ? samplesToPair - 1 : samplesToPair))
        this.pair(connection, candidate);
    }
  }

  /** Updates the totals of the connections to a target. They are exact with a mate, and estimates without one. */
  private updateTotals(view: MeshView, target: string): void {
    for (const connection of this.connections.values()) {
      const { mate, now, upstream, downstream } = connection;
      if (mate === null || targetOf(connection.proxy) !== target) continue;
      // A sample is not atomic, so the delivering socket may be read later and show more bytes than the other one.
      // Whatever was delivered has also been offered, so the offered bytes are the higher of the two counts.
      raiseTotals(upstream, Math.max(now.upstreamBytes, mate.now.upstreamBytes), mate.now.upstreamBytes);
      raiseTotals(downstream, Math.max(mate.now.downstreamBytes, now.downstreamBytes), now.downstreamBytes);
    }

    const unpaired = this.unpaired(target);
    const unpairedDialled = this.unpairedDialled(target).filter(({ present }) => present);
    const unpairedOn = (stream: Stream): Unpaired => ({
      faulty: unpaired.filter((connection) => !view.passes(connection.proxy.name, stream)),
      faultless: unpaired.filter((connection) => view.passes(connection.proxy.name, stream)),
    });
    this.estimateUpstream(unpairedOn("upstream"), unpairedDialled);
    this.estimateDownstream(unpairedOn("downstream"), unpairedDialled);
  }

  /**
   * Estimates the delivered upstream bytes of unpaired connections. Their offered bytes are known from their sockets.
   * A stream without a fault is assumed to deliver all. If the target has received more than that, the excess must have
   * come through streams with a fault. It is unknown through which, so the excess counts for each of them.
   */
  private estimateUpstream(
    { faulty, faultless }: Unpaired,
    unpairedDialled: readonly ObservedSide<DialledSide>[],
  ): void {
    for (const { upstream, now } of faultless) raiseTotals(upstream, now.upstreamBytes, now.upstreamBytes);

    const delivered = sum(unpairedDialled.map(({ before }) => before.upstreamBytes));
    const offeredToFaultless = sum(faultless.map(({ now }) => now.upstreamBytes));
    const alreadyCounted = sum(faulty.map((connection) => connection.upstream.delivered));
    const excess = delivered - offeredToFaultless - alreadyCounted;

    for (const { upstream, now, present } of faulty)
      if (present)
        raiseTotals(upstream, now.upstreamBytes, Math.min(now.upstreamBytes, upstream.delivered + Math.max(0, excess)));
  }

  /**
   * Estimates the offered downstream bytes of unpaired connections. Their delivered bytes are known from their sockets.
   * A stream with a fault was offered at least the lowest count among its possible mates. If no other stream has a
   * fault, it was also offered all that the target has sent and that the other streams have not delivered.
   */
  private estimateDownstream(
    { faulty, faultless }: Unpaired,
    unpairedDialled: readonly ObservedSide<DialledSide>[],
  ): void {
    for (const { downstream, now } of faultless) raiseTotals(downstream, now.downstreamBytes, now.downstreamBytes);
    const sent = sum(unpairedDialled.map(({ before }) => before.downstreamBytes));
    const undelivered = sent - sum(faultless.map(({ now }) => now.downstreamBytes));
    for (const { downstream, now, impossible, present } of faulty) {
      // A closed socket's mate is gone too, so the remaining sockets say nothing about it.
      if (!present) continue;
      const possible = unpairedDialled.filter((side) => !impossible.has(side.now.id));
      const leastOfPossibleMates =
        possible.length === 0 ? 0 : Math.min(...possible.map((side) => side.now.downstreamBytes));
      const offered = Math.max(now.downstreamBytes, leastOfPossibleMates, faulty.length === 1 ? undelivered : 0);
      raiseTotals(downstream, offered, now.downstreamBytes);
    }
  }

  /** Forgets the connections whose sockets are gone, and adds their totals to those of closed connections. */
  private retireClosed(): void {
    for (const [id, { present, mate, proxy, upstream, downstream }] of this.connections) {
      if (present || mate?.present === true) continue;
      this.connections.delete(id);
      addTotals(this.closed, linksOf(proxy).upstream, upstream);
      addTotals(this.closed, linksOf(proxy).downstream, downstream);
    }

    const mates = new Set([...this.connections.values()].map(({ mate }) => mate));
    for (const [id, side] of this.dialled) if (!side.present && !mates.has(side)) this.dialled.delete(id);
  }

  /** Returns the counts of all directed links. */
  counters<Node extends string>(view: MeshView<Node>): readonly LinkCounters<Node>[] {
    // All three are by the name of a directed link. `live` has the totals of the connections that are still tracked.
    const live = new Map<string, Totals>();
    const waitingBytes = new Map<string, number>();
    const uncertain = new Set<string>();
    for (const connection of this.connections.values()) {
      const { upstream, downstream } = linksOf(connection.proxy);
      addTotals(live, upstream, connection.upstream);
      addTotals(live, downstream, connection.downstream);
      waitingBytes.set(upstream, (waitingBytes.get(upstream) ?? 0) + waitingIn(view, connection, "upstream"));
      waitingBytes.set(downstream, (waitingBytes.get(downstream) ?? 0) + waitingIn(view, connection, "downstream"));
      if (connection.mate !== null) continue;
      // A connection without a mate makes a link's count uncertain, unless that direction has carried no bytes at all.
      if (connection.now.upstreamBytes > 0) uncertain.add(upstream);
      const unpairedDialled = this.unpairedDialled(targetOf(connection.proxy));
      if (unpairedDialled.some(({ now }) => now.downstreamBytes > 0)) uncertain.add(downstream);
    }

    return linksIn(view).map((link) => {
      const names = proxiesOf(view, link);
      const linkName = `${link.from}>${link.to}`;
      const totals = this.reported.get(linkName) ?? { offered: 0, delivered: 0 };
      const offered = (live.get(linkName)?.offered ?? 0) + (this.closed.get(linkName)?.offered ?? 0);
      const delivered = (live.get(linkName)?.delivered ?? 0) + (this.closed.get(linkName)?.delivered ?? 0);
      raiseTotals(totals, offered, delivered);
      this.reported.set(linkName, totals);

      const held = [...this.connections.values()].filter(
        (connection) => names.includes(connection.proxy.name) && connection.present,
      );
      const open = held.filter((connection) => connection.now.open);
      const certainty: Certainty = uncertain.has(linkName) ? "conservation-bound" : "exact";
      return {
        link,
        offeredBytes: totals.offered,
        deliveredBytes: totals.delivered,
        waitingBytes: waitingBytes.get(linkName) ?? 0,
        openConnections: open.length,
        acceptedConnections: sum(names.map((name) => this.acceptedByProxy.get(name) ?? 0)),
        heldConnections: held.length,
        refusedConnections: null,
        certainty,
      };
    });
  }

  /** Maps the id of each accepted socket to that of its mate. Only tests use this. */
  pairs(): ReadonlyMap<string, string> {
    const pairs = new Map<string, string>();
    for (const [id, { mate }] of this.connections) if (mate !== null) pairs.set(id, mate.now.id);
    return pairs;
  }
}

/**
 * Returns the bytes that wait in the proxy on one stream of a connection, and can still arrive. With a mate, this is
 * the difference of the two sockets' counts. The connection's totals may include an earlier estimate that was too high,
 * so they are used only if there is no mate.
 */
function waitingIn(view: MeshView, connection: Connection, stream: Stream): number {
  const { present, now, mate, proxy } = connection;
  const totals = connection[stream];
  if (!present || !now.open || mate?.present === false) return 0;
  if (mate === null) return view.passes(proxy.name, stream) ? 0 : totals.offered - totals.delivered;
  const source = stream === "upstream" ? now : mate.now;
  const sink = stream === "upstream" ? mate.now : now;
  return Math.max(0, source[`${stream}Bytes`] - sink[`${stream}Bytes`]);
}

/** Whether the two sockets are not ruled out, and have equal counts on each stream that passes freely. */
function couldBePair(view: MeshView, connection: Connection, side: ObservedSide<DialledSide>): boolean {
  if (connection.impossible.has(side.now.id)) return false;
  const { name } = connection.proxy;
  const { now } = connection;
  if (view.passes(name, "upstream") && now.upstreamBytes !== side.now.upstreamBytes) return false;
  return !view.passes(name, "downstream") || now.downstreamBytes === side.now.downstreamBytes;
}

/** The two directed links whose bytes a link proxy carries. */
function linksOf({ role }: MeshProxy): { readonly upstream: string; readonly downstream: string } {
  if (role.kind !== "link") throw new Error("expected a proxy between two nodes, but found another kind of proxy");
  return { upstream: `${role.from}>${role.to}`, downstream: `${role.to}>${role.from}` };
}

/** Raises each total to the given value, if that is higher. */
function raiseTotals(totals: Totals, offered: number, delivered: number): void {
  totals.offered = Math.max(totals.offered, offered);
  totals.delivered = Math.max(totals.delivered, delivered);
}

function addTotals(totalsByLink: Map<string, Totals>, key: string, { offered, delivered }: Totals): void {
  const known = totalsByLink.get(key) ?? { offered: 0, delivered: 0 };
  totalsByLink.set(key, { offered: known.offered + offered, delivered: known.delivered + delivered });
}
