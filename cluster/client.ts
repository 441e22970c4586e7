// The contract of a client. As in Jepsen, a client belongs to one process of the history. It talks to one node, over
// at most one connection, and runs one operation at a time.
//
// Unlike in Jepsen, the client itself tells Minos when the request leaves and when the answer arrives (`ClientHooks`).
// That keeps the time for connecting and parsing out of the operation. Shorter operations overlap less, so they allow
// fewer orders, and the checker can detect more violations.
import type { JsonValue, Outcome } from "../history/index.js";
import type { RelayedOperation } from "./relay/operation.js";

/** What an operation asks of the system, such as `{ function: "put", key: "k1", input: 7 }`. */
export interface ClientRequest {
  /** Jepsen's `:f`. docs/workloads.md lists the functions with their inputs and outputs. */
  readonly function: string;
  readonly key: JsonValue;
  readonly input: JsonValue;
}

/**
 * The result of an operation, for which the client may have sent its request several times.
 * The outcome may be `fail` in only two cases: no byte reached the socket, or the system answered with an error that it
 * documents as definite and no earlier attempt is indeterminate.
 */
export interface ClientReply {
  readonly outcome: Outcome;
  /** For `get`, the value or null. See docs/workloads.md for other functions. */
  readonly output: JsonValue;
  /** Why the operation failed or is indeterminate. A run counts these reasons. */
  readonly error: string | null;
  /** How often the request was sent. */
  readonly attempts: number;
  /** The operation's position in the system's own order, if the system reports it. */
  readonly systemIndex: number | null;
  /**
   * Any JSON but null, with which a new connection to any node can continue this session with all its guarantees. An
   * example is the position in the system's log up to which the session has written and read. Only an `ok` counts.
   * Without a token, a session ends with its connection (docs/clients.md#sessions).
   */
  readonly sessionToken?: JsonValue | undefined;
}

/** A reply with optional fields. `attempts` defaults to 1, the others to null. */
export type ClientAnswer = Pick<ClientReply, "outcome"> & Partial<ClientReply>;

/** The client calls these functions synchronously, and Minos takes the times of the history in them. */
export interface ClientHooks {
  /**
   * Call this just before the first byte goes to the socket, at most once per invocation. `connection` is any object
   * that stays the same for as long as the connection does, such as the socket. Without it, Minos assumes a new
   * connection after each `fail`.
   */
  called(connection?: object): void;
  /** Call this in the data handler of the final reply, before parsing it, at most once. */
  returned(): void;
  /**
   * While a fault repeats requests (see `RequestRepeat`), call this for each extra copy that is sent and for each extra
   * answer that arrives, even after the invocation has ended.
   */
  repeated?(event: "sent" | "answered"): void;
}

/**
 * Asks a client to send each request of an operation several times, to test that the system applies it only once.
 * The client may report `fail` only if the system has refused the request and every copy, and must then send no more.
 */
export interface RequestRepeat {
  /** The maximum number of extra copies. */
  readonly copies: number;
  /** The interval between copies. */
  readonly everyMs: number;
  /** If true, the client stops sending copies when the operation ends. Otherwise it goes on to send all of them. */
  readonly untilAnswered: boolean;
}

/** Asks a client that is a process to stand still before it gets its request. */
export interface ClientPause {
  /** Aborts when the process shall go on. */
  readonly until: AbortSignal;
  /** The client calls this when it has stopped the process. */
  readonly onPaused: () => void;
}

export interface ClientInvocation extends ClientRequest {
  /** The operation must end within this time, if necessary with the outcome `info`. */
  readonly timeoutMs: number;
  /** The token of the session's last `ok`, which may come from another client at another node. Absent at its start. */
  readonly sessionToken?: JsonValue | undefined;
  /** Present while a fault repeats requests. Such a fault runs only if the system declares `repeatsRequests`. */
  readonly repeat?: RequestRepeat | null;
  /** Instructions for the TCP relay that breaks this client's connections (cluster/relay/). The client ignores them. */
  readonly relayed?: RelayedOperation | undefined;
  /** Set if the operation and its key belong to no workload, so that the signatures of workloads do not apply to it. */
  readonly isBesideWorkload?: true;
  /** Present during the fault `client-pause`, which only a client command gets. */
  readonly pause?: ClientPause | undefined;
}

export interface Client {
  /**
   * Runs one operation and ends within `timeoutMs`. An unanswered request gives `info`.
   *
   * A failure of the system or the network is an outcome. Only misuse rejects, such as a second
   * invocation while one is open.
   *
   * After `ok` and `fail`, Minos uses the client again, so it must reconnect if necessary. After
   * `info`, Minos replaces the client, because the operation may take effect at any time.
   */
  invoke(invocation: ClientInvocation, hooks: ClientHooks): Promise<ClientAnswer>;
  /** Destroys the connection at once. Safe to call twice. */
  close(): void;
}
