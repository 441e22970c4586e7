// Decides which connection of a peer counts, to keep the link FIFO. A new connection can overtake
// an old one's bytes, for example behind a stalled proxy. So the sender's Hello ranks connections,
// not their order of arrival.
import type { NodeId } from "./interface.js";

/** The first frame of every connection between nodes. */
export interface Hello {
  readonly cluster: string;
  /** Identifies the configuration: the nodes' names in order and the replication degree. */
  readonly configuration: string;
  readonly node: NodeId;
  /** Drawn by the sender's data directory at its first boot. */
  readonly identity: string;
  /** Grows at each start of the sender. */
  readonly incarnation: number;
  /** Grows with each connection that the sender opens to this peer within an incarnation. */
  readonly connection: number;
}

/** A connection's rank among all that one node ever opened to another. */
export interface ConnectionRank {
  readonly identity: string;
  readonly incarnation: number;
  readonly connection: number;
}

export type HelloRefusal = "wrong-cluster" | "wrong-configuration" | "unknown-node" | "superseded-connection";

export type HelloJudgement =
  | { readonly accepted: true }
  /** `final`: this data directory is refused for good, so the sender stops dialling. */
  | { readonly accepted: false; readonly reason: HelloRefusal; readonly final: boolean };

/** What the receiver knows when a Hello comes. */
export interface HelloExpectation {
  readonly cluster: string;
  readonly configuration: string;
  readonly self: NodeId;
  readonly nodes: readonly NodeId[];
}

/** Compares two connections of one disk. Nothing tells the order of two disks. */
export function isNewer(rank: ConnectionRank, than: ConnectionRank): boolean {
  if (rank.incarnation !== than.incarnation) return rank.incarnation > than.incarnation;
  return rank.connection > than.connection;
}

/** Numbers the connections that one start of a node opens to one peer. */
export function connectionNumbers(): () => number {
  let last = 0;
  return () => ++last;
}

/** A gate forgets a disk after so many others of the same peer. */
const disksAtMost = 64;

/** Knows which of one peer's connections counts. Sockets and simulations share it. */
export class ConnectionGate<Connection> {
  current: Connection | null = null;
  /**
   * By disk: the greatest rank that it has admitted, even if that connection has ended. A wiped disk
   * counts its starts from 1 again, and late Hellos of the old disk can come between its own.
   */
  readonly #greatest = new Map<string, ConnectionRank>();

  /** Whether this connection counts from now on, instead of the current one. */
  admit(connection: Connection, rank: ConnectionRank): boolean {
    const greatest = this.#greatest.get(rank.identity);
    if (greatest !== undefined && !isNewer(rank, greatest)) return false;
    this.#greatest.set(rank.identity, rank);
    const [first] = this.#greatest.keys();
    if (first !== undefined && this.#greatest.size > disksAtMost) this.#greatest.delete(first);
    this.current = connection;
    return true;
  }

  /** Whether its data may be delivered. */
  counts(connection: Connection): boolean {
    return connection === this.current;
  }

  /** It has ended. Returns whether the link is down because of that. */
  close(connection: Connection): boolean {
    if (connection !== this.current) return false;
    this.current = null;
    return true;
  }
}

/** Whether the sender belongs to this cluster. */
export function judgeHello(hello: Hello, expected: HelloExpectation): HelloJudgement {
  if (hello.cluster !== expected.cluster) return refused("wrong-cluster");
  if (hello.configuration !== expected.configuration) return refused("wrong-configuration");
  if (hello.node === expected.self || !expected.nodes.includes(hello.node)) return refused("unknown-node");
  return { accepted: true };
}

function refused(reason: HelloRefusal): HelloJudgement {
  return { accepted: false, reason, final: true };
}
