// The interface through which a nemesis disturbs and observes the clients of a run.
import type { NodeName, RequestRepeat } from "../cluster/index.js";

/** Counters of one node's clients since the run began. */
export interface ClientCounts {
  /** Operations with a recorded call. */
  readonly called: number;
  /** Operations with an unknown outcome because their client died during the request. */
  readonly lost: number;
  /** Dead clients whose successors have not had an answer yet. */
  readonly unanswered: number;
  /** Copies of requests that were handed to sockets. */
  readonly copies: number;
  /** Requests that were answered more than once. */
  readonly answeredAgain: number;
}

export type ClientTrouble = { readonly how: "die" } | { readonly how: "repeat"; readonly repeat: RequestRepeat };

export interface ClientControl {
  /**
   * Disturbs the clients of these nodes; `null` ends this.
   * - `die`: each client dies once, just after it sent a request, and is replaced at once.
   * - `repeat`: each request is sent more than once.
   */
  trouble(nodes: readonly NodeName[], trouble: ClientTrouble | null): void;
  counts(node: NodeName): ClientCounts;
}
