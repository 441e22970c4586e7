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
 * - `caller-killed`: the server has answered, and the caller is killed before any further request of it gets through.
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

/** A request can be broken on its way to the server, or at its answer. A pushed message counts as an answer. */
export const requestMoments = ["request", "answer"] as const;
export type RequestMoment = (typeof requestMoments)[number];

export const momentOfBreakage: Readonly<Record<RequestBreakage, RequestMoment>> = {
  "request-lost": "request",
  "request-held": "request",
  "request-withheld": "request",
  "answer-lost": "answer",
  "answer-withheld": "answer",
  "closed-after-answer": "answer",
  "caller-killed": "answer",
};

/** Why Minos cannot name the requests of a connection: it is encrypted, or its protocol is unknown. */
export const unreadableReasons = ["encrypted", "unknown"] as const;
export type Unreadable = (typeof unreadableReasons)[number];

/** A link has carried a kind of request, or an answer to it, for the first time in the run. */
export type SeenRequestKind = {
  /** The tier that calls and the tier that is called, such as "worker>db". */
  readonly link: string;
  readonly kind: string;
  readonly moment: RequestMoment;
  readonly unreadable?: Unreadable;
};

/** A fault has broken a request. */
export type BrokenRequest = Pick<SeenRequestKind, "link" | "kind"> & {
  readonly caller: string;
  readonly server: string;
  readonly how: RequestBreakage;
  /** The submitted ids that the request, or its transaction so far, has named. */
  readonly ids: readonly number[];
  /** The request was a part of the retry after an earlier break. */
  readonly retry?: true;
};
