// The object through which a run and a client's relay talk about one operation: where the relay must break the
// connection, and what the relay has seen. A relay (relay.ts) forwards the TCP connections of a single client.
//
// A relay knows no protocol. For it, a "request" is the bytes that a client sends on one connection until the server
// sends some back. One operation may consist of several requests, such as BEGIN, UPDATE and COMMIT.

/** The ways in which a relay breaks a connection. */
export type Breakage =
  /** The server gets the request, but the relay discards the answer and closes the connection. */
  | "answer-lost"
  /** The relay discards the request and closes the connection. */
  | "request-lost"
  /** The relay passes the answer on and closes the connection, before the next request of the operation. */
  | "closed-after-answer"
  /** The relay closes the connection when the operation has ended. The client's next operation records the break. */
  | "closed-while-idle"
  /** The relay closes the connection towards the client, and keeps the request, to deliver it late. */
  | "request-held"
  /**
   * The connections go silent: they stay open, but from this request on, nothing passes until an operation fails or the
   * fault ends.
   */
  | "request-withheld"
  /** The server gets the request, and the connections go silent from its answer on. */
  | "answer-withheld";

/** Where and how the connection of an operation is broken. The requests of an operation count from 1. */
export interface BreakPoint {
  readonly how: Breakage;
  readonly request: number;
}

/** A request that a relay keeps, together with its connection to the server. */
export interface HeldRequest {
  /** Sends the request to the server. `onDone` learns whether the server answered before the connection closed. */
  deliver(onDone: (isAnswered: boolean) => void): void;
  discard(): void;
}

/** A held request of an earlier operation, which is to reach its server between two requests of a later one. */
export interface LateArrival {
  /** The relay keeps this request of the later operation waiting, until the server has dealt with the held one. */
  readonly beforeRequest: number;
  /** The longest time for which the relay keeps that request waiting. */
  readonly maxWaitMs: number;
  /** Sends the held request, and calls `onDone` when the server has answered it or closed its connection. */
  deliver(onDone: () => void): void;
}

/** How slowly a client reads from each of its connections (throttle.ts). */
export interface ReadLimit {
  readonly bytesPerS: number;
  /** The relay calls this each time that the limit has kept bytes of the server waiting. */
  readonly onHeldBack: () => void;
}

/** While a client is behind a relay, the run creates one of these for each operation, and the relay fills it in. */
export class RelayedOperation {
  /** The first bytes of each request. */
  readonly requests: Buffer[] = [];
  /** Where the relay has broken the connection, or null if it has not. */
  broken: BreakPoint | null = null;
  /** The run sets this if the relay must also break the retry that follows the first break. */
  plannedAgain: BreakPoint | null = null;
  /** Where the relay has broken that retry, or null if it has not. */
  brokenAgain: BreakPoint | null = null;
  /** The number of connections that the client has opened during the operation. */
  connections = 0;
  /** How many of those connections were opened after the break. */
  newConnections = 0;
  /**
   * Whether the client simply waited on a silent connection until the fault ended, without another request or another
   * connection. For such a client, the silence was only a delay.
   */
  hasWaitedOutSilence = false;
  /** The request that the relay has kept for the breakage `request-held`, or null. */
  held: HeldRequest | null = null;
  /** The run sets this if a held request is to arrive in the middle of this operation. */
  lateArrival: LateArrival | null = null;
  /** The run sets this if the client is to read slowly, until its next operation or until the fault ends. */
  readLimit: ReadLimit | null = null;
  /**
   * Whether the client may have had to connect first, so that some requests may be a greeting, such as a login.
   * The relay does not break such an operation.
   */
  mayGreet = false;
  /** Why the client has no relay or has never dialled it, or null if the relay works. */
  problem: string | null = null;
  /**
   * A "rival" is another client that writes the same key. Some breaks do harm only if a rival writes in between, so the
   * relay may wait for one before it closes the connection. While it waits, it sets this function, which the run calls
   * when a rival has written.
   */
  onRival: () => void = () => undefined;
  /** The relay calls this at the moment of the break. */
  onBroken: (point: BreakPoint) => void = () => undefined;
  /** The run sets this. The relay calls it when a later operation uses the connection that went silent in this one. */
  onReuse: () => void = () => undefined;
  /** The relay sets this when it goes silent. A call delivers what it has withheld so far, and the silence goes on. */
  letThrough: () => void = () => undefined;
  /** The relay sets this, and the run calls it when the operation has its outcome. */
  end: (isOk: boolean) => void = () => undefined;

  constructor(
    /** Where the relay must break the connection, or null if the operation must pass. */
    public planned: BreakPoint | null,
    /** Aborts when the fault ends. */
    readonly faultOver: AbortSignal,
    /** The longest time for which the relay waits for `onRival` before it closes the connection. */
    readonly rivalMs = 0,
  ) {}
}
