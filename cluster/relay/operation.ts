// The object through which a run and a client's relay (relay.ts) talk about one operation: where the relay must break
// the connection, and what the relay has seen.
//
// A relay knows no protocol. For it, a "request" is the bytes that a client sends on one connection until the server
// sends some back. One operation may consist of several requests, such as BEGIN, UPDATE and COMMIT.

/** The ways in which a relay breaks a connection. */
export type Breakage =
  /** The connection is closed in place of the answer. */
  | "answer-lost"
  /** The connection is closed in place of the request. */
  | "request-lost"
  /** The connection is closed right after the answer, and so before the next request of the operation. */
  | "closed-after-answer"
  /** The connection is closed when the operation has ended. The break is recorded in the client's next operation. */
  | "closed-while-idle"
  /** The connection is closed towards the client, and the request is kept, to be delivered late. */
  | "request-held"
  /** Nothing passes from this request on, until an operation has failed because of that. */
  | "request-withheld"
  /** The same, from the answer to this request on. */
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

/**
 * The run creates one of these for each operation during a fault of connections, and the client's relay fills it in.
 */
export class RelayedOperation {
  /** The first bytes of each request. */
  readonly requests: Buffer[] = [];
  /** Where the relay has broken the connection, or null if it has not. */
  broken: BreakPoint | null = null;
  /** The number of connections that the client has opened during the operation. */
  connections = 0;
  /** How many of those connections were opened after the break. */
  newConnections = 0;
  held: HeldRequest | null = null;
  /**
   * Whether the client may have had to connect first, so that some requests may be a greeting, such as a login.
   * The relay does not break such an operation.
   */
  mayGreet = false;
  /** Why the client has no relay or has never dialled it, or null if the relay works. */
  problem: string | null = null;
  /**
   * A "rival" is another client that writes the same key. The run calls this when one has done so.
   * The relay sets this function while it waits for a rival before it closes the connection.
   */
  onRival: () => void = () => undefined;
  /** The run sets this. The relay calls it when a later operation uses the connection that went silent in this one. */
  onReuse: () => void = () => undefined;
  /** The relay sets this, and the run calls it when the operation has its outcome. */
  end: (isOk: boolean) => void = () => undefined;

  constructor(
    /** Where the relay must break the connection, or null if the operation must pass. */
    public planned: BreakPoint | null,
    /** Aborts when the fault ends. */
    readonly faultOver: AbortSignal,
    /** For at most this long, the relay keeps the answer back and waits for `onRival`. */
    readonly rivalMs = 0,
  ) {}
}
