// The state of one direction between two nodes, and which of its connections counts.
import type { ConnectionGate, ConnectionRank, CutMode, DeterministicLinks, LinkShape } from "../index.js";

/** The backoff between connection attempts. */
export const firstPauseNs = 20_000_000;
export const longestPauseNs = 500_000_000;

/** What travels on a connection; without messages it is a Hello. */
export interface Frame {
  /** Its place among the connection's frames. */
  readonly position: number;
  readonly bytes: number;
  readonly messages: readonly unknown[] | null;
}

export interface Connection {
  readonly senderIncarnation: number;
  readonly senderIdentity: string;
  /** The sender's number for it. */
  readonly number: number;
  /** Its true place among the link's connections. */
  readonly place: number;
  readonly receiverIncarnation: number;
  lastArrivalNs: number;
  sent: number;
  arrived: number;
  /** Frames from this position on are lost. */
  lostFrom: number;
  held: Frame[] | null;
  /** Bytes were discarded in it, so it dies when the cut is healed. */
  broken: boolean;
  welcomed: boolean;
}

/** One direction between two nodes: what `from` sends to `to` over its own connections. */
export class Link {
  connection: Connection | null = null;
  cut: CutMode | null = null;
  shape: LinkShape | null = null;
  dialling = false;
  nextNumber: () => number;
  pauseNs = firstPauseNs;
  /** Welcomes for the peer's connections to `from`, held back by a stall. */
  heldWelcomes: (() => void)[] = [];
  offeredBytes = 0;
  deliveredBytes = 0;
  /** Offered bytes that will never arrive. */
  lostBytes = 0;
  accepted = 0;
  refused = 0;
  gate: ConnectionGate<Connection>;
  /** The newest connection whose messages the present process of `to` has got. */
  newestHeard: Connection | null = null;
  /** When the link's wire is free again. */
  freeNs = 0;
  hoards: Connection[] = [];

  constructor(
    readonly from: number,
    readonly to: number,
    rules: DeterministicLinks,
  ) {
    this.nextNumber = rules.numbering();
    this.gate = rules.gate();
  }
}

/** For a system without rules of its own: the greatest (incarnation, number) counts. */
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
        if ((rank.incarnation - greatest.incarnation || rank.connection - greatest.connection) <= 0) return false;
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
