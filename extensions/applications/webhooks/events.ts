// What a history records about *webhooks*, by which a provider tells an application later what has become of a call.
// Minos plays the provider, and the client's function `webhook` builds, signs and sends each of them (sender.ts).
import { defineEvent, isInteger, isNumber, isString, object, oneOf, optional } from "../../../history/index.js";

export const webhookFunction = "webhook";

/**
 * What providers do to their webhooks.
 * - `twice`: the webhook comes again after the application has acknowledged it.
 * - `early`: it comes before the answer to its call.
 * - `at-once`: two copies come at the same time, through two nodes if there are several.
 * - `late`: it comes long after its call, and after the webhooks of later ids.
 */
export const webhookTroubles = ["twice", "early", "at-once", "late"] as const;
export type WebhookTrouble = (typeof webhookTroubles)[number];

export type DueWebhook = {
  readonly id: number;
  /** Names the webhook, and is the same in each of its deliveries. */
  readonly event: string;
  /** The route of the call that it reports on. */
  readonly route: string;
  readonly trouble?: WebhookTrouble | undefined;
};

export type WebhookDelivery = Pick<DueWebhook, "event"> & {
  readonly node: string;
  readonly began_ns: number;
  /** Absent if the application has acknowledged the webhook. */
  readonly error?: string | undefined;
};

/** The outside service has carried a call out, and owes the application a webhook. */
export const webhookDue = defineEvent<DueWebhook>({
  what: "webhook-due",
  detail: object<DueWebhook>({
    id: isInteger,
    event: isString,
    route: isString,
    trouble: optional(oneOf(webhookTroubles)),
  }),
  mark: () => "none",
});

/** The client has sent a webhook, and that attempt has ended. */
export const webhookDelivered = defineEvent<WebhookDelivery>({
  what: "webhook-delivery",
  detail: object<WebhookDelivery>({ event: isString, node: isString, began_ns: isNumber, error: optional(isString) }),
  mark: () => "none",
});
