// The interface through which a nemesis disturbs and observes the clients of a run. The run implements it.
//
// For the faults of `connections.ts`, each client gets a relay: a small TCP proxy between it and its server, which
// breaks the connection at a chosen moment. A client library may go around its relay, if it has learned the servers'
// real addresses. The counters below show whether a fault has reached the clients at all.
import type { NodeName, RequestRepeat } from "../../cluster/index.js";

/** Counters of one node's clients since the run began. */
export interface ClientCounts {
  /** Operations that the clients have called, and whose invocation is in the history. */
  readonly called: number;
  /** How many of the called operations only read. */
  readonly readsCalled: number;
  /**
   * Connections that a relay has broken. A request that the fault `late-requests` holds back counts only once the
   * server has answered it, or has closed the connection.
   */
  readonly broken: number;
  /** Operations that went through their relay, and either succeeded or had their connection broken by the relay. */
  readonly relayed: number;
  /** Operations that should have gone through a relay, but succeeded without it or could not use one. */
  readonly bypassed: number;
  /** Why a client could not use a relay, or null if none had such a problem. */
  readonly relayProblem: string | null;
  /** Operations that are indeterminate because their client died during the request. */
  readonly lost: number;
  /** Clients that have replaced a dead one, and have not had an answer yet. */
  readonly unanswered: number;
  /** How often a candidate was paused, and how often the question that it got then has ended. */
  readonly paused: number;
  readonly resumed: number;
  /** Extra copies of requests that the clients have written to their sockets. */
  readonly copies: number;
  /** Requests that were answered more than once. */
  readonly answeredAgain: number;
}

/** Once this many operations have not used their relay, Minos concludes that the clients go around the relays. */
export const minBypassing = 20;

/**
 * Whether the clients are unable to use their relays: they have reported a problem, and none of their many operations
 * went through a relay. A fault of connections then only keeps such clients from connecting, and so tests nothing.
 */
export const cannotUseRelays = (counts: Pick<ClientCounts, "relayed" | "bypassed" | "relayProblem">): boolean =>
  counts.relayProblem !== null && counts.relayed === 0 && counts.bypassed >= minBypassing;

export const connectionFaults = ["lost-answers", "closed-connections", "late-requests", "silent-connections"] as const;
export type ConnectionFault = (typeof connectionFaults)[number];
export const isConnectionFault = (kind: string): boolean => connectionFaults.some((fault) => fault === kind);

/** In an election, each client is a candidate, and a fault hits only one: the leader, or one of the others. */
export const candidateRoles = ["leader", "follower"] as const;
export type CandidateRole = (typeof candidateRoles)[number];

/** The faults that can hit one candidate. Without `candidate`, they hit the leader. */
export type CandidateTrouble = { readonly candidate?: CandidateRole | undefined } & (
  | { readonly how: "break"; readonly fault: ConnectionFault }
  | { readonly how: "pause" }
);

/** What a fault does to clients. `ClientControl.trouble` describes the cases. */
export type ClientTrouble =
  | { readonly how: "die"; readonly withinMs?: number | undefined }
  | CandidateTrouble
  | { readonly how: "repeat"; readonly repeat: RequestRepeat };

/**
 * What a pause of the load stops.
 * - `writes`: all that changes the system. The reads go on.
 * - `workload`: all operations of the workload. The further readers at each node go on.
 * - `all`: those readers too.
 */
export type Paused = "writes" | "workload" | "all";

/** What has come of a change of the load so far. */
export interface LoadChangeCounts {
  /** The large values, the acknowledged bulk writes, or the operations that slow clients got through their relays. */
  readonly affected: number;
  /** The operations of slow clients that succeeded without their relays, or could not use them. */
  readonly unaffected: number;
  /**
   * The bulk writes or the operations of slow clients that began during the fault, and have not ended. For a pause, these
   * are all writes of the workload that still wait for their answers.
   */
  readonly open: number;
  /** How often a relay has kept bytes of a server waiting. */
  readonly heldBack: number;
}

/** A change of the load, which lasts until `end` is called. */
export interface LoadChange {
  readonly counts: LoadChangeCounts;
  readonly end: () => void;
}

/** The puts of the fault `bulk-load`: how many there are, over how many keys they go in turn, and the size of each. */
export interface BulkWrites {
  readonly writes: number;
  readonly keys: number;
  readonly bytes: number;
}

/** Changes what the clients send, and how they read. `load.ts` has the faults that do this. */
export interface LoadControl {
  /** Starts no more of these operations. Pauses may overlap. */
  pause(of: Paused): LoadChange;
  /** Lets the workload write values of up to this size. */
  enlargeValues(maxBytes: number): LoadChange;
  /** Lets further clients of this node write as fast as they can, outside of the history. */
  writeInBulk(node: NodeName, writes: BulkWrites): LoadChange;
  /** Lets every second client of these nodes read at this speed. */
  slowDown(nodes: readonly NodeName[], bytesPerS: number): LoadChange;
}

export interface ClientControl {
  readonly load: LoadControl;
  /**
   * Disturbs the clients of these nodes; `null` ends this.
   * - `die`: each client dies once, just after it sent a request, and is replaced at once. With `withinMs`, it dies
   *   at a drawn moment of a write.
   * - `break`: each client gets a relay, which breaks its connections. In an election, only one candidate's break.
   * - `pause`: one candidate of an election stands still.
   * - `repeat`: each request is sent more than once.
   */
  trouble(nodes: readonly NodeName[], trouble: ClientTrouble | null): void;
  /** The counters of the clients that are connected to this node. */
  counts(node: NodeName): ClientCounts;
  /** How many writes the clients of these nodes have had acknowledged since the run began. */
  writesThrough(nodes: readonly NodeName[]): number;
}
