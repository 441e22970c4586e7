// The requests that the services of an application send each other, such as the statements of a worker to its database.
//
// Minos records what each request is, and never its values. The *kind of request* is what remains without them: an SQL
// statement with question marks, a command of Redis, or a route of HTTP. Faults aim at kinds, and a report follows an id
// from request to request. A run has too many requests for its history, so they go into a file of their own.
import type { TimeNs } from "./operation.js";

/** The file in a run's folder that has one `TracedRequest` in each line, in the order in which they ended. */
export const requestsFileName = "requests.jsonl";

/**
 * The ways in which Minos breaks a request between two services.
 * - `request-lost`: the connection closes, and the server never gets the request.
 * - `request-held`: the caller's side closes, and the server gets the request a moment later.
 * - `request-withheld`: the connection stays open, but passes nothing for a while, from this request on.
 * - `answer-lost`: the server carries the request out, and the connection closes in place of the answer.
 * - `answer-withheld`: the connection passes nothing for a while, from the answer on.
 * - `closed-after-answer`: the caller gets the answer, and then the connection closes.
 * - `caller-killed`: the caller gets the answer, and is killed before the server gets its next request.
 */
export const requestBreakages = [
  "request-lost",
  "request-held",
  "request-withheld",
  "answer-lost",
  "answer-withheld",
  "closed-after-answer",
  "caller-killed",
] as const;
export type RequestBreakage = (typeof requestBreakages)[number];

/** One request from a service to another, or one message that a server has pushed. */
export type TracedRequest = {
  /** When the request was sent, on the clock of the history. */
  readonly time: TimeNs;
  /** The node that has opened the connection, and the node that has accepted it. */
  readonly caller: string;
  readonly server: string;
  /** A number that only the requests of this connection have. */
  readonly connection: number;
  /** Such as "DELETE FROM outbox WHERE id = ?", "BRPOP jobs" or "POST /orders/?". */
  readonly kind: string;
  /** The submitted ids that the request or its answer has named. */
  readonly ids: readonly number[];
  /** A number that only the requests of this transaction have. Absent outside of transactions. */
  readonly transaction?: number | undefined;
  /** The server has sent this message unasked, as a broker delivers a job. It has no answer. */
  readonly pushed?: true | undefined;
  /** Absent if the server has not answered. `summary` has no values: it is "1 row", "nothing" or "error 40001". */
  readonly answer?: { readonly time: TimeNs; readonly summary: string } | undefined;
  /** How Minos has broken the request. Absent if it has passed. */
  readonly broken?: RequestBreakage | undefined;
};
