// How the faults of connections break the requests between two services. The *kind of request* is what remains of a
// request without its values, such as an SQL statement with question marks.

/**
 * The ways in which Minos breaks a request between two services.
 * - `request-lost`: the connection closes, and the server never gets the request.
 * - `request-held`: the caller's side closes, and the server gets the request a moment later.
 * - `request-withheld`: the connection stays open, but passes nothing for a while, from this request on.
 * - `answer-lost`: the server carries the request out, and the connection closes in place of the answer.
 * - `answer-withheld`: the connection passes nothing for a while, from the answer on.
 * - `closed-after-answer`: the caller gets the answer, and then the connection closes.
 * - `caller-killed`: the server has answered, and the caller is killed before any further request of it gets through.
 * - `error-answer`: the request has no effect, and the caller gets one of `serverErrors`. The connection stays open.
 */
export const requestBreakages = [
  "request-lost",
  "request-held",
  "request-withheld",
  "answer-lost",
  "answer-withheld",
  "closed-after-answer",
  "caller-killed",
  "error-answer",
] as const;
export type RequestBreakage = (typeof requestBreakages)[number];

/**
 * The errors with which a server answers although the request is right, so that a later try can succeed.
 * - `deadlock`: PostgreSQL or MySQL has chosen the transaction as the victim of a deadlock.
 * - `read-only`: PostgreSQL, MySQL or Redis takes no writes, as during a failover.
 * - `out-of-memory`: Redis has reached its `maxmemory`.
 * - `unavailable`: a server of HTTP says 503, or one of gRPC says UNAVAILABLE.
 */
export const serverErrors = ["deadlock", "read-only", "out-of-memory", "unavailable"] as const;
export type ServerError = (typeof serverErrors)[number];

/** A request can be broken on its way to the server, or at its answer. A pushed message counts as an answer. */
export const requestMoments = ["request", "answer"] as const;
export type RequestMoment = (typeof requestMoments)[number];

/** Why Minos cannot name the requests of a connection: it is encrypted, its protocol is unknown, or Minos has lost its place in it. */
export const unreadableReasons = ["encrypted", "unknown", "lost-place"] as const;
export type Unreadable = (typeof unreadableReasons)[number];

/** A link has carried a kind of request, or an answer to it, for the first time in the run. */
export type SeenRequestKind = {
  /** The tier that calls and the tier that is called, such as "worker>db". */
  readonly link: string;
  readonly kind: string;
  readonly moment: RequestMoment;
  /** The real server could answer the request with one of `serverErrors`. */
  readonly refusable?: true;
  readonly unreadable?: Unreadable;
};
