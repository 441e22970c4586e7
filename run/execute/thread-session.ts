// Decides to which session each operation of a thread belongs.
//
// Models such as `causal` make promises within a session, and most systems keep them only on one connection: a new
// connection may reach a replica that has not seen the client's past. So a session ends with its connection, unless the
// client has handed out a *session token* (`ClientReply.sessionToken`). The run passes the latest token to the thread's
// next operation, and the session then goes on over any connection and at any node.
//
//   operation           put (ok)   get (ok)   connection breaks   get (ok)   put (info)   get (ok)
//   process             0          0                              0          0            9
//   session             0          0                              9          9            18
//   … with a token      0          0                              0          0            0
//
// Ending a session too early can only hide a violation, whereas continuing one wrongly accuses a correct system. So a
// connection counts as broken whenever it may be: a client's library can reconnect without anybody noticing.
import type { ClientReply, NodeName } from "../../cluster/index.js";
import type { HistoryEvent, JsonValue, ResumedSession } from "../../history/index.js";

export interface ThreadSessionOptions {
  /** The number of the thread's first session, which is that of its first process. */
  readonly first: number;
  /** The distance between the numbers of the thread's sessions, which keeps them apart from those of other threads. */
  readonly step: number;
  /** The events of the run that are not operations. The list grows while the run goes on. */
  readonly events: readonly HistoryEvent[];
}

/** A call that is about to be recorded. */
export interface SessionCall {
  readonly process: number;
  /** Null if the client chooses its nodes by itself. */
  readonly node: NodeName | null;
  /** What the client has passed to `ClientHooks.called`. */
  readonly connection: object | undefined;
}

export class ThreadSession {
  /** The number of the current session. */
  id: number;
  /** The token of the session's last successful operation. Undefined if the client handed out none. */
  token: JsonValue | undefined;
  /** The last call whose request was sent. */
  #lastCall: SessionCall | null = null;
  /** Whether the connection of that call may have ended since. */
  #isDisconnected = false;
  /** How many of the run's events have been searched for restarts. */
  #seenEvents = 0;

  constructor(private readonly options: ThreadSessionOptions) {
    this.id = options.first;
  }

  /** Notes that the thread's next request may go over another connection. */
  disconnect(): void {
    this.#isDisconnected = true;
  }

  /** Ends the session even if it has a token. */
  end(): void {
    this.token = undefined;
    this.disconnect();
  }

  /**
   * Sets `id` for a call whose request is leaving. If a token carries the session over to a new connection, this
   * returns the evidence of that, and otherwise null.
   */
  called(call: SessionCall): Omit<ResumedSession, "operation"> | null {
    const last = this.#lastCall;
    const hasRestarted = this.#hasRestarted(last?.node ?? null);
    const isSameConnection = !this.#isDisconnected && !hasRestarted && call.connection === last?.connection;
    this.#lastCall = call;
    this.#isDisconnected = false;
    if (last === null || isSameConnection) return null;

    const hasMoved = last.node !== null && last.node !== call.node;
    if (this.token !== undefined) return hasMoved ? { moved_from: last.node } : {};

    // The new session gets the number of its process if that is still free, so that the history need not name it.
    this.id = Math.max(this.id + this.options.step, call.process);
    return null;
  }

  completed({ outcome, sessionToken }: ClientReply): void {
    // An older token does not cover this operation, so a success without a token leaves the session without one.
    if (outcome === "ok") this.token = sessionToken ?? undefined;

    // After a failure, a client may reconnect by itself. Only one that names its connections can show that it has not.
    const mayReconnect = outcome === "info" || (outcome === "fail" && this.#lastCall?.connection === undefined);
    if (mayReconnect) this.disconnect();
  }

  /** Whether a server of this node has ended or started since the last call. With null, that of any node counts. */
  #hasRestarted(node: NodeName | null): boolean {
    const { events } = this.options;
    if (this.#seenEvents === events.length) return false;

    const unseen = events.slice(this.#seenEvents);
    this.#seenEvents = events.length;
    return unseen.map(restartedNodeIn).some((restarted) => restarted !== null && restarted === (node ?? restarted));
  }
}

/** The node whose connections cannot have survived this event, or null. */
function restartedNodeIn(event: HistoryEvent): string | null {
  if (event.type === "node" && (event.what === "exited" || event.what === "started")) return event.node;
  return event.type === "runner" && event.what === "server-replaced" ? event.detail.node : null;
}
