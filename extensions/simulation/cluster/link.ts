// The state of a *link*: one direction between two simulated nodes. The sender has at most one connection to the
// receiver at a time, and dials a new one whenever that ends. Frames of older connections may still be on their way.
// The sender's first frame is a Hello, which the receiver answers with a Welcome. A partition cuts a link, and a
// *stalled link* holds frames back until the cut is healed.
//
// This file holds only the data; `network.ts` moves the frames, and explains the model.
import type { ConnectionGate, ConnectionRank, CutMode, DeterministicLinks, LinkShape } from "../../../cluster/index.js";

/** The pause before the first attempt to connect. It doubles after each refused attempt. */
export const firstPauseNs = 20_000_000;
/** The pause between attempts to connect never grows beyond this. */
export const longestPauseNs = 500_000_000;

/** The unit of data on a connection: one list of messages that a node has sent. */
export interface Frame {
  /** The frame's index among the frames of its connection, from 0. */
  readonly position: number;
  readonly bytes: number;
  /** Null marks the Hello, the first frame of every connection. */
  readonly messages: readonly unknown[] | null;
}

export interface Connection {
  /** Which start of the sender has opened the connection, counted from 1. */
  readonly senderIncarnation: number;
  /** The identity of the sender's disk. A wiped disk has a new one. */
  readonly senderIdentity: string;
  /** The number that the sender's own code gave the connection. A buggy system may number wrongly. */
  readonly number: number;
  /** The true order of the link's connections, from 1, which only the simulator knows. */
  readonly ordinal: number;
  /** Which start of the receiver has accepted the connection. After a restart, it gets none of the frames. */
  readonly receiverIncarnation: number;
  /** When the latest frame arrives. No later frame may arrive before that. */
  lastArrivalNs: number;
  /** The number of frames sent. */
  sent: number;
  /** The number of frames that have reached the far end. */
  arrived: number;
  /** Frames from this position on are lost. */
  lostFrom: number;
  /** The frames that a stall holds back, or null if there are none. */
  held: Frame[] | null;
  /** Whether a cut has discarded bytes of this connection. If so, the connection ends when the cut is healed. */
  broken: boolean;
  /** Whether the sender has got the Welcome that answers its Hello. */
  welcomed: boolean;
}

/** One direction between two nodes: what `from` sends to `to` over its own connections. */
export class Link {
  /** The sender's current connection, or null while it has none. */
  connection: Connection | null = null;
  /** How a partition cuts the link, or null if none does. */
  cut: CutMode | null = null;
  /** The latency or the limit of bandwidth that a fault adds, or null. */
  shape: LinkShape | null = null;
  /** Whether an attempt to connect is scheduled. */
  dialling = false;
  /** The system's own code that numbers the sender's connections. Each call returns the next number. */
  nextNumber: () => number;
  /** The pause before the next attempt to connect. */
  pauseNs = firstPauseNs;
  /** Welcomes for the connections of the opposite link. They travel in this direction, and a stall holds them back. */
  heldWelcomes: (() => void)[] = [];
  /** The bytes that the sender has put on the link. */
  offeredBytes = 0;
  deliveredBytes = 0;
  /** Offered bytes that will never arrive. */
  lostBytes = 0;
  /** The number of attempts to connect that succeeded. */
  accepted = 0;
  /** The number of attempts to connect that were refused. */
  refused = 0;
  /** The system's own code that decides from which connection the receiver takes messages. */
  gate: ConnectionGate<Connection>;
  /** The newest connection from which the running process of `to` has got messages. */
  newestHeard: Connection | null = null;
  /** The time at which the link has finished transmitting all earlier frames, so that the next one can start. */
  freeNs = 0;
  /** The connections of which a stall holds frames back. */
  stalledConnections: Connection[] = [];

  constructor(
    /** The index of the sender, from 0. `to` is that of the receiver. */
    readonly from: number,
    readonly to: number,
    rules: DeterministicLinks,
  ) {
    this.nextNumber = rules.numbering();
    this.gate = rules.gate();
  }
}

/**
 * The rules of connections for a system that defines none. The sender numbers its connections 1, 2, 3, … in each of its
 * starts. The receiver's gate (`network.ts`) admits a connection only if the pair (number of the sender's start, number
 * of the connection) is the greatest so far, and takes messages only from the connection that it admitted last.
 */
export const defaultRules: DeterministicLinks = {
  numbering: () => {
    let last = 0;
    return () => ++last;
  },
  gate: <Candidate>() => {
    let greatest = { incarnation: 0, connection: 0 };
    const gate = {
      current: null as Candidate | null,
      admit: (connection: Candidate, rank: ConnectionRank) => {
        const order = rank.incarnation - greatest.incarnation || rank.connection - greatest.connection;
        if (order <= 0) return false;

        greatest = rank;
        gate.current = connection;
        return true;
      },
      counts: (connection: Candidate) => connection === gate.current,
      close: (connection: Candidate) => {
        if (connection !== gate.current) return false;
        gate.current = null;
        return true;
      },
    };
    return gate;
  },
};
