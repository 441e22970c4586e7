// What a history records about the *effects* of an application, such as charges, mails or jobs that have run.
//
// A client submits an id, and the application promises to cause an effect for it later. That effect is no answer to any
// operation. So Minos either plays the outside service at which the effects arrive and records each call to it, or asks
// the client to list them (docs/applications.md).
import type { Bound } from "./progress.js";

/** How often an application promises to cause the effect of each id that it has accepted. */
export const deliveries = ["exactly-once", "at-least-once", "at-most-once"] as const;
export type Delivery = (typeof deliveries)[number];

/** What an application promises. A run records it before its load, so that the stored history can be judged again. */
export type EffectsPromise = {
  readonly delivery: Delivery;
  /** Whether the effects of one key must come in the order of their submits. */
  readonly ordered: boolean;
  /** Whether the effects are the calls to the outside service, or the entries that the client's function `effects` lists. */
  readonly source: "service" | "client";
};

/**
 * What the outside service has made of a call.
 * - `carried-out`: the call had its effect.
 * - `repeat`: an earlier call had the same idempotency key, so this one only got the same answer.
 * - `refused`: a fault made the service answer 503, without any effect.
 * - `lookup`: the method was GET or HEAD, which only asks whether an id has had its effect.
 */
export const callResults = ["carried-out", "repeat", "refused", "lookup"] as const;

/** The ways in which a fault disturbs the calls to the outside service. */
export const serviceTroubles = ["lose-answer", "refuse", "hold"] as const;
export type ServiceTrouble = (typeof serviceTroubles)[number];

/** One call to the outside service. It is recorded when its result is decided, and so before its answer leaves. */
export type ServiceCall = {
  /** The node, or the service of a compose file, that has called. */
  readonly caller: string;
  readonly method: string;
  /** The path below the service's address, without the query. */
  readonly path: string;
  /** The ids that the path, the query and the body name, in their order, and each only once. */
  readonly ids: readonly number[];
  /** Set if the service could not read the body, which may therefore have named further ids. */
  readonly unread_body?: boolean | undefined;
  readonly idempotency_key?: string | undefined;
  readonly result: (typeof callResults)[number];
  /** How a fault has disturbed the call, if one has. */
  readonly trouble?: ServiceTrouble | undefined;
};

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

/**
 * The ids are whole numbers from this range, so that Minos recognises them in a call of any format. They fit into a
 * signed column of 32 bits. As seconds since 1970 they lie before 2018, so no time stamp of today is taken for an id.
 */
export const effectIds = { min: 1_100_000_000, max: 1_499_999_999 } as const;
