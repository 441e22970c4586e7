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
export interface Link {
  readonly from: number;
  readonly to: number;
  connection: Connection | null;
  cut: CutMode | null;
  shape: LinkShape | null;
  dialling: boolean;
  nextNumber: () => number;
  pauseNs: number;
  /** Welcomes for the peer's connections to `from`, held back by a stall. */
  heldWelcomes: (() => void)[];
  offeredBytes: number;
  deliveredBytes: number;
  /** Offered bytes that will never arrive. */
  lostBytes: number;
  accepted: number;
  refused: number;
  gate: ConnectionGate<Connection>;
  /** The newest connection whose messages the present process of `to` has got. */
  newestHeard: Connection | null;
  /** When the link's wire is free again. */
  freeNs: number;
  hoards: Connection[];
}

export function newLink(from: number, to: number, rules: DeterministicLinks): Link {
  return {
    from,
    to,
    connection: null,
    cut: null,
    shape: null,
    dialling: false,
    nextNumber: rules.numbering(),
    pauseNs: firstPauseNs,
    heldWelcomes: [],
    offeredBytes: 0,
    deliveredBytes: 0,
    lostBytes: 0,
    accepted: 0,
    refused: 0,
    gate: rules.gate(),
    newestHeard: null,
    freeNs: 0,
    hoards: [],
  };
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
        [greatest, gate.current] = [rank, connection];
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
