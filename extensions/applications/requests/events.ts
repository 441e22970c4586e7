// The requests that the services of an application send each other, such as the statements of a worker to its database.
//
// Minos records what each request is, and never its values. The kind of a request is what remains without them: an SQL
// statement with question marks, a command of Redis, or a route of HTTP. Faults aim at kinds, and a report follows an id
// from request to request. A run has too many requests for its history, so they go into a file of their own.
import {
  defineEvent,
  object,
  isString,
  isInteger,
  isTrue,
  listOf,
  oneOf,
  optional,
  requestBreakages,
  requestMoments,
  unreadableReasons,
  type RequestBreakage,
  type RequestMoment,
  type SeenRequestKind,
  type TimeNs,
} from "../../../history/index.js";

/** The file in a run's folder that has one `TracedRequest` in each line, in the order in which they ended. */
export const requestsFileName = "requests.jsonl";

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
  /** What people read in place of the kind, such as the keys of a script. Only kinds are ever compared. */
  readonly shown?: string | undefined;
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

export const momentOfBreakage: Readonly<Record<RequestBreakage, RequestMoment>> = {
  "request-lost": "request",
  "request-held": "request",
  "request-withheld": "request",
  "error-answer": "request",
  "answer-lost": "answer",
  "answer-withheld": "answer",
  "closed-after-answer": "answer",
  "caller-killed": "answer",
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

/** A link has carried a new kind of request. */
export const requestKindSeen = defineEvent<SeenRequestKind>({
  what: "request-kind",
  detail: object<SeenRequestKind>({
    link: isString,
    kind: isString,
    moment: oneOf(requestMoments),
    refusable: optional(isTrue),
    unreadable: optional(oneOf(unreadableReasons)),
  }),
  mark: () => "none",
});

/** A fault has broken a request between two services. */
export const requestBroken = defineEvent<BrokenRequest>({
  what: "broken-request",
  detail: object<BrokenRequest>({
    link: isString,
    kind: isString,
    caller: isString,
    server: isString,
    how: oneOf(requestBreakages),
    ids: listOf(isInteger),
    retry: optional(isTrue),
  }),
  logEntry({ caller, server, kind, how, ids }) {
    const subject = ids.length === 0 ? kind : `${kind} for [${ids.join(", ")}]`;
    const text = `Minos broke a request from ${caller} to ${server} (${how}): ${subject}`;
    return { node: caller, text, variant: `${how} ${kind}` };
  },
});
