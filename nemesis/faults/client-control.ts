// The interface through which a nemesis disturbs and observes the clients of a run.
import type { NodeName, RequestRepeat } from "../../cluster/index.js";

/** Counters of one node's clients since the run began. */
export interface ClientCounts {
  /** Operations with a recorded call. */
  readonly called: number;
  /** Those of them that only read. */
  readonly readsCalled: number;
  /** Answers that were dropped, with their connection, while their operation waited. */
  readonly answersLost: number;
  /** Operations that are indeterminate because their client died during the request. */
  readonly lost: number;
  /** Dead clients whose successors have not had an answer yet. */
  readonly unanswered: number;
  /** Copies of requests that were handed to sockets. */
  readonly copies: number;
  /** Requests that were answered more than once. */
  readonly answeredAgain: number;
}

export type ClientTrouble =
  | { readonly how: "die" }
  | { readonly how: "lose-answers" }
  | { readonly how: "repeat"; readonly repeat: RequestRepeat };

export interface ClientControl {
  /** While this is set, the load is asked to write nothing. */
  writesRest: boolean;
  /**
   * Disturbs the clients of these nodes; `null` ends this.
   * - `die`: each client dies once, just after it sent a request, and is replaced at once.
   * - `lose-answers`: each client loses a few answers, each with its connection.
   * - `repeat`: each request is sent more than once.
   */
  trouble(nodes: readonly NodeName[], trouble: ClientTrouble | null): void;
  counts(node: NodeName): ClientCounts;
  /** The writes that the clients of these nodes have got acknowledged since the run began. */
  writesThrough(nodes: readonly NodeName[]): number;
}
