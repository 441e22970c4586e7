// Some clients send their requests in the background, and not within the operations of the history, as a library does that
// renews a lease. The breaker (connection-breaker.ts) picks operations, and would hit nothing of them. So an observer that
// knows such clients carries out the faults of their connections, and their pauses.
import type { ClientInvocation, ClientReply, NodeName } from "../../cluster/index.js";
import type { Random } from "../../common/index.js";
import type { Mutable, OtherRecord } from "../../history/index.js";
import type { CandidateTrouble, ClientCounts } from "../../nemesis/index.js";

export interface BackgroundRequests {
  /** The time that each operation gets beyond its time-out, so that a paused client survives. */
  readonly extraTimeoutMs: number;
  /** How long a fault may have to wait for a request that it can hit. */
  readonly confirmMs: number;
  /** Begins a fault of the clients of these servers. */
  disturb(servers: readonly NodeName[], trouble: CandidateTrouble): void;
  /** Ends the fault, if one is on. */
  heal(): void;
  /** Decides what happens to a client with its next operation. */
  begin(caller: Caller): WatchedCall;
}

export interface BackgroundContext {
  readonly random: Random;
  readonly nowMs: () => number;
  /** The counters of a node's clients, which confirm a fault. */
  readonly countsOf: (node: NodeName) => Mutable<Omit<ClientCounts, "unanswered">>;
  /** Writes an event into the history. */
  readonly record: (record: OtherRecord) => void;
}

/** The client that is about to make an operation. */
export interface Caller {
  readonly thread: number;
  readonly process: number;
  readonly node: NodeName;
}

/** What the run loop adds to an operation, and whom it tells the answer. */
export interface WatchedCall extends Pick<ClientInvocation, "relayed" | "pause"> {
  readonly completed: (reply: ClientReply) => void;
}
