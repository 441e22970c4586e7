// A *cell of the matrix* is an experiment on one id: a step of its way, and how Minos breaks that step. README.md has the design.
//
//                                       error-answer   request-lost   answer-lost   killed-before  …
//   api > db: INSERT INTO orders …           ok             ok            ok             ok
//   api > queue: LPUSH jobs                  lost           lost          ok             lost
//   worker > outside: POST /mails            ok             ·             ok             ok
import type { WebhookTrouble } from "../webhooks/events.js";
import { isKindOfWebhook } from "../webhooks/kind.js";

/** The server of the steps that are calls to the outside service. No service of a compose file can have this name. */
export const outsideServer = "the outside service";

/** A request, a call or a webhook that belongs to an id. Nothing in it differs between ids, replicas or runs. */
export type WayStep = {
  /** The tier that calls, and the tier that is called or `outsideServer`. As with a pushed message, the caller of a webhook is its receiver. */
  readonly caller: string;
  readonly server: string;
  /** The kind of the request, or the route of the call. */
  readonly kind: string;
  /** What people read in place of the kind, such as the keys of a script. It does not tell steps apart. */
  readonly shown?: string;
  /** Which of the id's steps with these names it is, from 1. In a second hit, the count begins again after the first. */
  readonly nth: number;
};

/**
 * The ways to break a step, with the cheapest first.
 * - `webhook-twice`, `webhook-early`, `webhook-at-once`, `webhook-late`: the troubles of a webhook (../webhooks/events.ts).
 * - `error-answer`: the server does nothing, and answers with an error that a retry may cure, such as a deadlock or 503.
 * - `other-error`: the same with an error of another sort, such as that the server is read-only, or 429.
 * - `request-lost`: the connection closes, and the server never gets the request.
 * - `answer-lost`: the server carries the request out, and the connection closes in place of the answer.
 * - `failed-after`: the outside service carries the call out, and answers 500.
 * - `killed-before`: the caller is killed as it sends the request, which the server never gets.
 * - `killed-after`: the server has answered, and the caller is killed before it can act on that.
 * - `held`: the answer is delayed for longer than a lease.
 * - `refused-long`: the outside service refuses the calls of this id for 12 s.
 * - `refused-for-good`: it refuses them for ever. The id itself is then excused, but those behind it must go on.
 */
export const breakages = [
  "webhook-twice",
  "webhook-early",
  "webhook-at-once",
  "webhook-late",
  "error-answer",
  "other-error",
  "request-lost",
  "answer-lost",
  "failed-after",
  "killed-before",
  "killed-after",
  "held",
  "refused-long",
  "refused-for-good",
] as const;
export type Breakage = (typeof breakages)[number];

export type Hit = { readonly step: WayStep; readonly how: Breakage };

/** The submits that take a way: those with one of these keys, or whose id leaves one of these remainders. */
export type Variant = {
  /** Absent if the `values` are keys. */
  readonly modulus?: number;
  readonly values: readonly string[];
};

export type Cell = {
  /** The first hit breaks the healthy way. A second one breaks the recovery from the first. */
  readonly hits: readonly Hit[];
  /** Absent if any id that comes to the step will do. */
  readonly variant?: Variant;
  /** Set if the steady load runs beside the cell. */
  readonly under_load?: true;
};

export const isWebhook = ({ server, kind }: WayStep): boolean => server === outsideServer && isKindOfWebhook(kind);
export const isCall = (step: WayStep): boolean => step.server === outsideServer && !isWebhook(step);
export const isOfWebhook = (how: Breakage): how is `webhook-${WebhookTrouble}` => how.startsWith("webhook-");

export const isKill = (how: Breakage): boolean => how === "killed-before" || how === "killed-after";

/** Whether the server has carried the request out when the hit lands. */
export const actsAtAnswer = (how: Breakage): boolean =>
  how === "answer-lost" || how === "failed-after" || how === "killed-after" || how === "held";

/** Steps have equal names if they differ at most in `nth`. */
export const nameOfStep = ({ caller, server, kind }: Omit<WayStep, "nth">): string => `${caller}>${server}: ${kind}`;
export const keyOfStep = (step: WayStep): string => `${nameOfStep(step)} #${step.nth}`;
export const isSameStep = (first: WayStep, second: WayStep): boolean => keyOfStep(first) === keyOfStep(second);

/** A text that only equal cells share. */
export const keyOfCell = ({ hits, variant, under_load: isUnderLoad }: Cell): string =>
  JSON.stringify([hits.map(({ step, how }) => [keyOfStep(step), how]), variant?.modulus, variant?.values, isUnderLoad]);

export const isOfVariant = (variant: Variant | undefined, id: number, key: string): boolean =>
  variant === undefined || variant.values.includes(variant.modulus === undefined ? key : String(id % variant.modulus));

/** Orders cells by what a repeat costs. */
export const costOf = ({ hits, under_load: isUnderLoad }: Cell): number =>
  hits.reduce((sum, { how }) => sum + breakages.length + breakages.indexOf(how), isUnderLoad === true ? 100 : 0);
