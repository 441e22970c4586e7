// Pairs a proxy's accepted sockets with its dialled ones, and derives each link's byte counts from
// successive samples. It uses three rules:
// 1. Conservation. A proxy delivers only what it was offered. Samples are not atomic, so earlier
//    delivered bytes are compared with later offered bytes. A pair that fails is ruled out for
//    good.
// 2. Equality. On an untouched, idle stream, offered and delivered bytes are equal. Two sockets are
//    a pair if they are each other's only match in consecutive samples.
// 3. Birth. If exactly one socket of each kind is new, and all others are balanced before and
//    after, the two are a pair.
//
// A pair lasts until it breaks rule 1 or stays unequal for many samples with traffic. An unpaired
// connection gets a marked estimate: the conservation bound over all unpaired connections to its
// target, assuming that uncut streams deliver everything.
import { linksIn, proxiesOf, type MeshView } from "../counter-source.js";
import type { Certainty, LinkCounters, MeshProxy, Stream } from "../types.js";
import { targetOf, type AcceptedSide, type DialledSide, type Sides, type SideBytes } from "./ss.js";

/** Equal in this many consecutive samples, or in two between which bytes moved. */
const samplesToPair = 3;

/** A pair is dissolved after this many unequal samples with traffic. */
const missesToPart = 30;

class ObservedSide<T extends SideBytes> {
  before = nothing;
  /** Was there in the last sample. */
  present = true;
  isNew = true;

  constructor(public now: T) {}
}

interface Totals {
  offered: number;
  delivered: number;
}

class Connection extends ObservedSide<AcceptedSide> {
  mate: ObservedSide<DialledSide> | null = null;
  readonly impossible = new Set<string>();
  suspect: { readonly id: string; readonly signature: string; samples: number; moved: boolean } | null = null;
  bornWith: string | null = null;
  /** Samples with traffic since the mates were last seen equal. */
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

/** The connections to one target that have no mate, by whether one of their streams is cut. */
type Unpaired = Readonly<Record<"cut" | "uncut", readonly Connection[]>>;

const nothing: SideBytes = { open: false, upstreamBytes: 0, downstreamBytes: 0 };
const sum = (numbers: readonly number[]): number => numbers.reduce((total, one) => total + one, 0);

/** Numbers sockets whose four-tuple was used again. */
let retired = 0;

/** Adds a sample's sockets to the known ones, and marks missing sockets as absent. */
function enter<T extends AcceptedSide | DialledSide, S extends ObservedSide<T>>(
  book: Map<string, S>,
  sample: readonly T[],
  make: (side: T) => S,
): void {
  for (const seen of book.values()) {
    seen.present = false;
    seen.isNew = false;
    seen.before = seen.now;
  }
  for (const side of sample) {
    const known = book.get(side.id);
    const fell =
      known !== undefined &&
      (side.upstreamBytes < known.now.upstreamBytes || side.downstreamBytes < known.now.downstreamBytes);
    // A closing socket may lose unacknowledged bytes. If an open one's count falls, it is new.
    if (known !== undefined && fell && side.open) {
      book.delete(side.id);
      book.set(`${side.id} until ${++retired}`, known);
    }
    if (known === undefined || (fell && side.open)) book.set(side.id, make(side));
    else {
      known.present = true;
      if (!fell) known.now = side;
    }
  }
}

export class TrafficTracker {
  private readonly connections = new Map<string, Connection>();
  private readonly dialled = new Map<string, ObservedSide<DialledSide>>();
  /** The totals of closed connections, by link. */
  private readonly closed = new Map<string, Totals>();
  /** The greatest totals reported, by link. They never fall, even if an estimate was too high. */
  private readonly reported = new Map<string, Totals>();
  private readonly acceptedByProxy = new Map<string, number>();

  /** Takes in one sample. */
  enter(view: MeshView, sides: Sides): void {
    const balancedBefore = new Map(this.targets(view).map((target) => [target, this.isBalanced(target)]));
    const proxies = new Map(view.links.map((proxy) => [proxy.name, proxy]));
    enter(this.connections, sides.accepted, (side) => this.newConnection(side, proxies));
    enter(this.dialled, sides.dialled, (now) => new ObservedSide(now));
    this.ruleOut();
    this.unpairMismatches(view);
    for (const target of this.targets(view)) {
      this.pairByBirth(target, balancedBefore.get(target) === true);
      this.pairByEquality(view, target);
      this.book(view, target);
    }
    this.forget();
  }

  private newConnection(side: AcceptedSide, proxies: ReadonlyMap<string, MeshProxy>): Connection {
    const proxy = proxies.get(side.proxy);
    if (proxy === undefined) throw new Error(`a socket of ${side.proxy}, which is not a link proxy`);
    this.acceptedByProxy.set(proxy.name, (this.acceptedByProxy.get(proxy.name) ?? 0) + 1);
    return new Connection(side, proxy);
  }

  private targets(view: MeshView): readonly string[] {
    return [...new Set(view.links.map(targetOf))];
  }

  private unpaired(target: string): readonly Connection[] {
    return [...this.connections.values()].filter(({ proxy, mate }) => mate === null && targetOf(proxy) === target);
  }

  private loose(target: string): readonly ObservedSide<DialledSide>[] {
    const taken = new Set([...this.connections.values()].map(({ mate }) => mate));
    return [...this.dialled.values()].filter((side) => side.now.target === target && !taken.has(side));
  }

  /** As many accepted as dialled sockets wait for their mate, all of them present. */
  private isBalanced(target: string): boolean {
    const accepted = this.unpaired(target);
    const dialled = this.loose(target);
    return accepted.length === dialled.length && [...accepted, ...dialled].every(({ present }) => present);
  }

  /** Applies rule 1, also to existing pairs. */
  private ruleOut(): void {
    for (const connection of this.connections.values()) {
      for (const other of connection.mate === null ? this.loose(targetOf(connection.proxy)) : [connection.mate]) {
        const keeps =
          other.before.upstreamBytes <= connection.now.upstreamBytes &&
          connection.before.downstreamBytes <= other.now.downstreamBytes;
        if (keeps || !connection.present || !other.present) continue;
        connection.impossible.add(other.now.id);
        if (connection.mate === other) connection.mate = null;
      }
    }
  }

  private pair(connection: Connection, side: ObservedSide<DialledSide>): void {
    connection.mate = side;
    connection.suspect = null;
    connection.bornWith = null;
    connection.misses = 0;
  }

  /** Dissolves pairs whose counts have long differed on untouched streams. */
  private unpairMismatches(view: MeshView): void {
    for (const connection of this.connections.values()) {
      const { mate, proxy, now, before } = connection;
      const up = view.passes(proxy.name, "upstream");
      const down = view.passes(proxy.name, "downstream");
      if (mate === null || !(up || down) || !connection.present || !mate.present) continue;
      const moved =
        (up && now.upstreamBytes > before.upstreamBytes) || (down && now.downstreamBytes > before.downstreamBytes);
      if (couldBePair(view, connection, mate)) connection.misses = 0;
      else if (moved) connection.misses++;
      if (connection.misses >= missesToPart) connection.mate = null;
    }
  }

  /** Rule 3: born together in one sample, and nothing born, lost or out of balance in the next. */
  private pairByBirth(target: string, balancedBefore: boolean): void {
    const waiting = this.unpaired(target);
    const loose = this.loose(target);
    const newborn = waiting.filter(({ isNew }) => isNew);
    const newbornDialled = loose.filter(({ isNew }) => isNew);
    const balanced = this.isBalanced(target);
    for (const connection of waiting) {
      if (connection.bornWith === null) continue;
      const mate = loose.find(({ now }) => now.id === connection.bornWith);
      connection.bornWith = null;
      if (mate === undefined || !balanced || newborn.length + newbornDialled.length > 0) continue;
      if (!connection.impossible.has(mate.now.id)) this.pair(connection, mate);
    }
    const [first] = newborn;
    const [firstDialled] = newbornDialled;
    if (newborn.length !== 1 || newbornDialled.length !== 1 || !balancedBefore || !balanced) return;
    if (first !== undefined && firstDialled !== undefined) first.bornWith = firstDialled.now.id;
  }

  /** Rule 2. */
  private pairByEquality(view: MeshView, target: string): void {
    const waiting = this.unpaired(target);
    const loose = this.loose(target).filter(({ present }) => present);
    const fits = new Map(waiting.map((one) => [one, loose.filter((other) => couldBePair(view, one, other))]));
    const candidates = (side: ObservedSide<DialledSide>): number =>
      waiting.filter((one) => fits.get(one)?.includes(side)).length;
    for (const connection of waiting) {
      const { name } = connection.proxy;
      const [only, ...others] = fits.get(connection) ?? [];
      const passes = view.passes(name, "upstream") || view.passes(name, "downstream");
      if (only === undefined || others.length > 0 || !passes || !connection.present || candidates(only) !== 1) {
        connection.suspect = null;
        continue;
      }
      const signature = `${only.now.upstreamBytes}/${only.now.downstreamBytes}`;
      const { suspect } = connection;
      if (suspect === null || suspect.id !== only.now.id) {
        connection.suspect = { id: only.now.id, signature, samples: 1, moved: false };
        continue;
      }
      const moved = suspect.moved || suspect.signature !== signature;
      connection.suspect = { id: suspect.id, signature, samples: suspect.samples + 1, moved };
      if (connection.suspect.samples >= (moved ? samplesToPair - 1 : samplesToPair)) this.pair(connection, only);
    }
  }

  /** Brings every connection's totals up to date: exact with a mate, bounded without. */
  private book(view: MeshView, target: string): void {
    for (const connection of this.connections.values()) {
      const { mate, now, upstream, downstream } = connection;
      if (mate === null || targetOf(connection.proxy) !== target) continue;
      // A sample is not atomic: the delivering socket may be read later and show more bytes. Those
      // were offered too.
      raise(upstream, Math.max(now.upstreamBytes, mate.now.upstreamBytes), mate.now.upstreamBytes);
      raise(downstream, Math.max(mate.now.downstreamBytes, now.downstreamBytes), now.downstreamBytes);
    }
    const waiting = this.unpaired(target);
    const loose = this.loose(target).filter(({ present }) => present);
    const unpairedOn = (stream: Stream): Unpaired => ({
      cut: waiting.filter((one) => !view.passes(one.proxy.name, stream)),
      uncut: waiting.filter((one) => view.passes(one.proxy.name, stream)),
    });
    this.bookUpstream(unpairedOn("upstream"), loose);
    this.bookDownstream(unpairedOn("downstream"), loose);
  }

  /**
   * Estimates the delivered upstream bytes; the offered ones are known.
   * Bytes that reached the target beyond the offer of all uncut streams came through cut ones. We
   * cannot know which, so they count for each.
   */
  private bookUpstream({ cut, uncut }: Unpaired, loose: readonly ObservedSide<DialledSide>[]): void {
    for (const { upstream, now } of uncut) raise(upstream, now.upstreamBytes, now.upstreamBytes);
    const delivered = sum(loose.map(({ before }) => before.upstreamBytes));
    const excess =
      delivered - sum(uncut.map(({ now }) => now.upstreamBytes)) - sum(cut.map((one) => one.upstream.delivered));
    for (const { upstream, now, present } of cut)
      if (present)
        raise(upstream, now.upstreamBytes, Math.min(now.upstreamBytes, upstream.delivered + Math.max(0, excess)));
  }

  /**
   * Estimates the offered downstream bytes; the delivered ones are known.
   * A cut stream was offered at least the minimum over its possible mates. If it is the only cut
   * one, it was also offered all that the target sent and no uncut stream delivered.
   */
  private bookDownstream({ cut, uncut }: Unpaired, loose: readonly ObservedSide<DialledSide>[]): void {
    for (const { downstream, now } of uncut) raise(downstream, now.downstreamBytes, now.downstreamBytes);
    const sent = sum(loose.map(({ before }) => before.downstreamBytes));
    const undelivered = sent - sum(uncut.map(({ now }) => now.downstreamBytes));
    for (const { downstream, now, impossible, present } of cut) {
      // A closed socket's mate is gone too, so the remaining sockets say nothing about it.
      if (!present) continue;
      const possible = loose.filter((other) => !impossible.has(other.now.id));
      const min = possible.length === 0 ? 0 : Math.min(...possible.map((other) => other.now.downstreamBytes));
      const offered = Math.max(now.downstreamBytes, min, cut.length === 1 ? undelivered : 0);
      raise(downstream, offered, now.downstreamBytes);
    }
  }

  /** Retires connections whose sockets are gone, after they have counted in this sample. */
  private forget(): void {
    for (const [id, { present, mate, proxy, upstream, downstream }] of this.connections) {
      if (present || mate?.present === true) continue;
      this.connections.delete(id);
      add(this.closed, linksOf(proxy).upstream, upstream);
      add(this.closed, linksOf(proxy).downstream, downstream);
    }
    const mates = new Set([...this.connections.values()].map(({ mate }) => mate));
    for (const [id, side] of this.dialled) if (!side.present && !mates.has(side)) this.dialled.delete(id);
  }

  counters<Node extends string>(view: MeshView<Node>): readonly LinkCounters<Node>[] {
    const live = new Map<string, Totals>();
    const waiting = new Map<string, number>();
    const uncertain = new Set<string>();
    for (const connection of this.connections.values()) {
      const { upstream, downstream } = linksOf(connection.proxy);
      add(live, upstream, connection.upstream);
      add(live, downstream, connection.downstream);
      waiting.set(upstream, (waiting.get(upstream) ?? 0) + waitingIn(view, connection, "upstream"));
      waiting.set(downstream, (waiting.get(downstream) ?? 0) + waitingIn(view, connection, "downstream"));
      if (connection.mate !== null) continue;
      // Without offered bytes, the count is exact for any mate.
      if (connection.now.upstreamBytes > 0) uncertain.add(upstream);
      const loose = this.loose(targetOf(connection.proxy));
      if (loose.some(({ now }) => now.downstreamBytes > 0)) uncertain.add(downstream);
    }
    return linksIn(view).map((link) => {
      const names = proxiesOf(view, link);
      const text = `${link.from}>${link.to}`;
      const given = this.reported.get(text) ?? { offered: 0, delivered: 0 };
      const offered = (live.get(text)?.offered ?? 0) + (this.closed.get(text)?.offered ?? 0);
      const delivered = (live.get(text)?.delivered ?? 0) + (this.closed.get(text)?.delivered ?? 0);
      raise(given, offered, delivered);
      this.reported.set(text, given);
      const held = [...this.connections.values()].filter((one) => names.includes(one.proxy.name) && one.present);
      const open = held.filter((one) => one.now.open);
      const certainty: Certainty = uncertain.has(text) ? "conservation-bound" : "exact";
      return {
        link,
        offeredBytes: given.offered,
        deliveredBytes: given.delivered,
        waitingBytes: waiting.get(text) ?? 0,
        openConnections: open.length,
        acceptedConnections: sum(names.map((name) => this.acceptedByProxy.get(name) ?? 0)),
        heldConnections: held.length,
        refusedConnections: null,
        certainty,
      };
    });
  }

  /** For tests: the pairs, accepted to dialled. */
  pairs(): ReadonlyMap<string, string> {
    return new Map([...this.connections].flatMap(([id, { mate }]) => (mate === null ? [] : [[id, mate.now.id]])));
  }
}

/** The bytes of a stream that can still arrive. Totals may keep an estimate that was too high. */
function waitingIn(view: MeshView, connection: Connection, stream: Stream): number {
  const { present, now, mate, proxy, [stream]: totals } = connection;
  if (!present || !now.open || mate?.present === false) return 0;
  if (mate === null) return view.passes(proxy.name, stream) ? 0 : totals.offered - totals.delivered;
  const [source, sink] = stream === "upstream" ? [now, mate.now] : [mate.now, now];
  return Math.max(0, source[`${stream}Bytes`] - sink[`${stream}Bytes`]);
}

function couldBePair(view: MeshView, connection: Connection, side: ObservedSide<DialledSide>): boolean {
  if (connection.impossible.has(side.now.id)) return false;
  const { name } = connection.proxy;
  const { now } = connection;
  if (view.passes(name, "upstream") && now.upstreamBytes !== side.now.upstreamBytes) return false;
  return !view.passes(name, "downstream") || now.downstreamBytes === side.now.downstreamBytes;
}

/** The two directed links whose bytes a link proxy carries. */
function linksOf({ role }: MeshProxy): { readonly upstream: string; readonly downstream: string } {
  if (role.kind !== "link") throw new Error("not a link proxy");
  return { upstream: `${role.from}>${role.to}`, downstream: `${role.to}>${role.from}` };
}

function raise(totals: Totals, offered: number, delivered: number): void {
  totals.offered = Math.max(totals.offered, offered);
  totals.delivered = Math.max(totals.delivered, delivered);
}

function add(book: Map<string, Totals>, key: string, { offered, delivered }: Totals): void {
  const known = book.get(key) ?? { offered: 0, delivered: 0 };
  book.set(key, { offered: known.offered + offered, delivered: known.delivered + delivered });
}
