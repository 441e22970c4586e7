// The loop that issues a run's operations needs three things from the outside world: a clock, timers, and a client for
// each thread. A driver provides them. So the same loop runs on real nodes and in a simulation; only the driver
// differs.
import type { Phase, TimeNs } from "../history/index.js";
import type { ClientReply, ClientHooks, ClientInvocation } from "./client.js";
import type { NodeName } from "./names.js";

export interface InvocationEvents extends ClientHooks {
  /** Called when the operation has its outcome. */
  done(reply: ClientReply): void;
}

export interface Invocation extends ClientInvocation {
  readonly thread: number;
  /** The node to ask. Before a thread moves to another node, `retire` must be called for it. */
  readonly node: NodeName;
  /** The phase of the run in which the history records the operation. Default: `load`. */
  readonly phase?: Phase;
}

export interface Driver {
  /** Nanoseconds since the run began, monotonic. */
  now(): TimeNs;
  /** Calls back once, not before `time`. The returned function cancels the call. */
  at(time: TimeNs, callback: () => void): () => void;
  /** Calls back after the current task, before any network event. If a driver lacks this, callers use `at`. */
  soon?(callback: () => void): void;
  /** Starts an operation with the thread's client; `done` is always called, exactly once. */
  invoke(invocation: Invocation, events: InvocationEvents): void;
  /** Closes the thread's connection. An open operation ends with `info`, and the thread's next operation reconnects. */
  retire(thread: number): void;
}
