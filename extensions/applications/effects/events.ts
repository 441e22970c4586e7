// What a history records about the *effects* of an application, such as charges, mails or jobs that have run.
//
// A client submits an id, and the application promises to cause an effect for it later. That effect is no answer to any
// operation. So Minos either plays the outside service at which the effects arrive and records each call to it, or asks
// the client to list them (docs/applications.md).
import {
  defineEvent,
  object,
  isString,
  isInteger,
  isNumber,
  isBoolean,
  listOf,
  oneOf,
  optional,
  type Bound,
} from "../../../history/index.js";

/** How often an application promises to cause the effect of each id that it has accepted. */
export const deliveries = ["exactly-once", "at-least-once", "at-most-once"] as const;
export type Delivery = (typeof deliveries)[number];

export type RoutePromise = { readonly route: string; readonly delivery: Delivery };

/** What an application promises. A run records it before its load, so that the stored history can be judged again. */
export type EffectsPromise = {
  /** Covers the client's listings, and each route without a promise of its own. */
  readonly delivery: Delivery;
  /** Whether the effects of one key must come in the order of their submits. */
  readonly ordered: boolean;
  /** Set if only one job of a key may run at a time. */
  readonly exclusive?: boolean | undefined;
  /** Whether the effects are the calls to the outside service, the entries that the client's function `effects` lists, or both. */
  readonly source: "service" | "client" | "both";
  /** The routes on which each id must have an effect, if the user has stated them. */
  readonly routes?: readonly string[] | undefined;
  /** The routes with a promise of their own. Each id must have an effect on these too, unless that is at most once. */
  readonly route_promises?: readonly RoutePromise[] | undefined;
  /** Set if the client delivers webhooks (../webhooks/). */
  readonly has_webhooks?: boolean | undefined;
};

/**
 * What the outside service has made of a call.
 * - `carried-out`: the call had its effect.
 * - `repeat`: an earlier call had the same idempotency key, or was the same idempotent request, so this one had no effect.
 * - `refused`: a fault made the service answer with an error, without any effect.
 * - `lookup`: the call is on a route without effects. For example, a GET only asks whether an id has had its effect.
 * - `rejected`: the user's mock answered with an error, or could not be reached.
 * - `misaddressed`: the call lacked the path of MINOS_SERVICE_URL, so the service answered 403.
 * - `conflict`: a call with the same idempotency key was being held, so the service answered 409.
 */
export const callResults = [
  "carried-out",
  "repeat",
  "refused",
  "lookup",
  "rejected",
  "misaddressed",
  "conflict",
] as const;

/** Whether HTTP defines that the same request with this method may be repeated (RFC 9110, section 9.2.2). */
export const isIdempotentMethod = (method: string): boolean => method === "PUT" || method === "DELETE";

/** The ways in which a fault disturbs the calls to the outside service. extensions/applications/outside-service/desk.ts explains them. */
export const generalTroubles = ["lose-answer", "refuse", "hold", "throttle", "fail-after"] as const;
/** The ways in which a fault refuses only the calls of one id (../outside-service/refused-ids.ts). */
const idTroubles = ["refuse-id", "refuse-id-for-good"] as const;
export type IdTrouble = (typeof idTroubles)[number];

export const serviceTroubles = [...generalTroubles, ...idTroubles] as const;
export type ServiceTrouble = (typeof serviceTroubles)[number];

/** Whether a call with this trouble gets an error, and has no effect. */
export const isRefusal = (trouble: ServiceTrouble | undefined): trouble is "refuse" | "throttle" | IdTrouble =>
  isOutage(trouble) || isOfOneId(trouble);
export const isOutage = (trouble: ServiceTrouble | undefined): boolean =>
  trouble === "refuse" || trouble === "throttle";
export const isOfOneId = (trouble: ServiceTrouble | undefined): trouble is IdTrouble =>
  idTroubles.some((ofId) => ofId === trouble);

/** The ids that stand at one place of a call, such as a field (../outside-service/places.ts). */
export type Place = { readonly name: string; readonly ids: readonly number[] };

/** One call to the outside service. It is recorded when its result is decided, and so before its answer leaves. */
export type ServiceCall = {
  /** The node, or the service of a compose file, that has called. */
  readonly caller: string;
  /** The mock or the host of `x-minos.outside` that was called. A call to MINOS_SERVICE_URL has none. */
  readonly service?: string | undefined;
  /** A method of HTTP, or `MAIL` for a mail, or `TCP` for data that Minos has passed on without understanding it. */
  readonly method: string;
  /** The path below the service's address, without the query. For a mail, these are its recipients. */
  readonly path: string;
  /** What the call does, such as `POST /charges/*`. Each route has its own effects. */
  readonly route?: string | undefined;
  /** The ids that the path, the query and the body name, each only once. */
  readonly ids: readonly number[];
  /** Where those ids stand. Without this field, the ids of the provider were not followed, so `ids` may be incomplete. */
  readonly places?: readonly Place[] | undefined;
  /** Set if the call names its ids only by those of the provider. `places` is then that of the calls that got these. */
  readonly is_followed?: boolean | undefined;
  /** Set if the call only asks for an access token. */
  readonly is_login?: boolean | undefined;
  /** Set if the service could not read the body, which may therefore have named further ids. */
  readonly unread_body?: boolean | undefined;
  /** A short hash of the query and the body. */
  readonly digest?: string | undefined;
  /** For the call of a scheduled job, the time for which it says that it was due, in milliseconds since 1970. */
  readonly due_ms?: number | undefined;
  readonly idempotency_key?: string | undefined;
  /** The header or the field of that key, unless the user has named it. */
  readonly assumed_key_in?: string | undefined;
  /** The ids of a batch that had no effect, because their items had keys of their own, and had come before. */
  readonly repeated_ids?: readonly number[] | undefined;
  /** Set if the call has got the error of an earlier one with its key. */
  readonly is_stored_error?: boolean | undefined;
  /** Set if an earlier call had the same key and another body. It says whether the user has ruled that out. */
  readonly other_body?: "tolerated" | "forbidden" | undefined;
  /** The status of HTTP or the reply code of SMTP that was sent to the caller, unless the answer was dropped. */
  readonly status?: number | undefined;
  readonly result: (typeof callResults)[number];
  /** How a fault has disturbed the call, if one has. */
  readonly trouble?: ServiceTrouble | undefined;
};

/** Whether a call may be for a piece of work. A login and the tick of a scheduled job are not. A call without `places` cannot be judged so. */
export const mayBeWork = ({ places, is_login: isLogin, due_ms: dueMs }: ServiceCall): boolean =>
  places !== undefined && isLogin !== true && dueMs === undefined;

/**
 * How a wait for late effects has ended.
 * - `arrived`: each accepted id had its effect.
 * - `stopped`: some had none, and the application has come to no further id for `bound_ms`.
 * - `no-work-left`: some had none, and the client has said that the application has nothing left to do.
 * - `still-arriving`: effects kept arriving, but so slowly that Minos gave up.
 */
export const waitOutcomes = ["arrived", "stopped", "no-work-left", "still-arriving"] as const;

export type EffectsAwaited = Bound & {
  readonly outcome: (typeof waitOutcomes)[number];
  /** When the wait began. The listings since then must be complete, like final reads. */
  readonly began_ns?: number | undefined;
  /** Set if a call had got no answer, and the bound has passed without a retry of it. */
  readonly is_retry_unseen?: boolean | undefined;
};

/** The first few of the lost ids whose ways have ended at one request or call (../way/sites.ts). */
export type LossSite = {
  /** Absent for the ids that have made all the steps of a healthy one. */
  readonly site?: string | undefined;
  /** The kind of the request, or the route of the call, that the site names. */
  readonly step?: string | undefined;
  /** The kind of the request at which the ids were lost. Absent if the site is a call, or lies before a request. */
  readonly request?: string | undefined;
  readonly ids: readonly string[];
};

const troublePhrases: Readonly<Record<ServiceTrouble, string>> = {
  "lose-answer": ", and Minos dropped the answer",
  refuse: ", and Minos refused the call",
  hold: ", and Minos held the call",
  throttle: ", and Minos refused the call with a rate limit",
  "fail-after": ", and Minos answered 500 after the work was done",
  "refuse-id": ", and Minos refused that id for a while",
  "refuse-id-for-good": ", and Minos refused that id for good",
};

/** What an application promises of its effects. */
export const effectsPromised = defineEvent<EffectsPromise>({
  what: "effects-promise",
  detail: object<EffectsPromise>({
    delivery: oneOf(deliveries),
    ordered: isBoolean,
    exclusive: optional(isBoolean),
    source: oneOf(["service", "client", "both"]),
    routes: optional(listOf(isString)),
    route_promises: optional(listOf(object<RoutePromise>({ route: isString, delivery: oneOf(deliveries) }))),
    has_webhooks: optional(isBoolean),
  }),
});

/** An application has called the outside service. */
export const serviceCalled = defineEvent<ServiceCall>({
  what: "service-call",
  detail: object<ServiceCall>({
    caller: isString,
    method: isString,
    path: isString,
    ids: listOf(isInteger),
    places: optional(listOf(object<Place>({ name: isString, ids: listOf(isInteger) }))),
    is_followed: optional(isBoolean),
    is_login: optional(isBoolean),
    assumed_key_in: optional(isString),
    repeated_ids: optional(listOf(isInteger)),
    is_stored_error: optional(isBoolean),
    service: optional(isString),
    route: optional(isString),
    digest: optional(isString),
    other_body: optional(oneOf(["tolerated", "forbidden"])),
    status: optional(isInteger),
    unread_body: optional(isBoolean),
    due_ms: optional(isNumber),
    idempotency_key: optional(isString),
    result: oneOf(callResults),
    trouble: optional(oneOf(serviceTroubles)),
  }),
  mark: ({ trouble }) => (trouble === undefined ? "none" : "fact"),
  logEntry({ caller, method, path, ids, trouble }) {
    const call = `${caller} called the outside service with ${method} ${path} for [${ids.join(", ")}]`;
    const phrase = trouble === undefined ? "" : troublePhrases[trouble];
    return { node: caller, text: `${call}${phrase}.`, variant: `${trouble}` };
  },
  finishes: ({ result, ids }) => (result === "carried-out" ? ids.map((input) => ({ function: "submit", input })) : []),
});

/** The run has waited for late effects, or for the ticks of a schedule. */
export const effectsAwaited = defineEvent<EffectsAwaited>({
  what: "effects-awaited",
  detail: object<EffectsAwaited>({
    outcome: oneOf(waitOutcomes),
    bound_ms: isNumber,
    is_bound_assumed: optional(isBoolean),
    began_ns: optional(isNumber),
    is_retry_unseen: optional(isBoolean),
  }),
});

/** After a wait in vain, the run has followed the lost ids through the requests. */
export const lossesLocated = defineEvent<{ readonly sites: readonly LossSite[] }>({
  what: "losses-located",
  detail: object<{ readonly sites: readonly LossSite[] }>({
    sites: listOf(
      object<LossSite>({
        site: optional(isString),
        step: optional(isString),
        request: optional(isString),
        ids: listOf(isString),
      }),
    ),
  }),
  mark: () => "none",
});

/** Two inserts of one kind that have named an id, and that may both have added a row. */
export type RepeatedInsert = {
  readonly id: string;
  readonly kind: string;
  /** When the first insert was sent, and when the second had ended. */
  readonly from_ns: number;
  readonly to_ns: number;
  /** Whether the server has confirmed both, outside of a transaction. */
  readonly is_certain: boolean;
};

/** Lists the ids with two effects that the application has also inserted twice, as its requests show. */
export const insertsRepeated = defineEvent<{ readonly inserts: readonly RepeatedInsert[] }>({
  what: "inserts-repeated",
  detail: object<{ readonly inserts: readonly RepeatedInsert[] }>({
    inserts: listOf(
      object<RepeatedInsert>({
        id: isString,
        kind: isString,
        from_ns: isNumber,
        to_ns: isNumber,
        is_certain: isBoolean,
      }),
    ),
  }),
  mark: () => "none",
});

/** A caller has closed its connection while the outside service held its call. */
export const callAbandoned = defineEvent<Pick<ServiceCall, "caller" | "ids">>({
  what: "abandoned-call",
  detail: object<Pick<ServiceCall, "caller" | "ids">>({ caller: isString, ids: listOf(isInteger) }),
});

/** The outside service has carried out calls on these routes before the first submit (../outside-service/earlier-work.ts). */
export const earlierWorkDone = defineEvent<{ readonly routes: readonly string[] }>({
  what: "earlier-work",
  detail: object<{ readonly routes: readonly string[] }>({ routes: listOf(isString) }),
  mark: () => "none",
});
