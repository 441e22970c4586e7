// Reads from a history what has become of each webhook, and says whose fault a missing effect can then be.
//
// An application cannot cause an effect while it waits for Minos. So the effect is lost only in two cases:
//
//   acknowledged   due ── ✕ ── ✓ ──────────────────────────────┤ the wait ends
//   refused        due ── ✕ ─ ✕ ── ✕ ─── ✕ ─── ✕ ─── ✕ ─── ✕ ──┤ a whole bound has passed
import { seconds, unknownReason, type UnknownReason } from "../../../checker/index.js";
import { plural } from "../../../common/index.js";
import type { DeclaredEvent, HistoryEvent, TimeNs } from "../../../history/index.js";
import type { EffectsAwaited } from "../effects/events.js";
import { webhookDelivered, webhookDue, type DueWebhook, type WebhookDelivery } from "./events.js";

export interface Webhook extends DueWebhook {
  readonly dueNs: TimeNs;
  /** In the order of their ends. */
  readonly deliveries: readonly (WebhookDelivery & { readonly endedNs: TimeNs })[];
}

/** The webhooks of each id. */
export type Webhooks = ReadonlyMap<string, readonly Webhook[]>;

/** The pauses before a repeat double from the first of these to the second. */
export const repeatPausesMs = { first: 100, longest: 1_000 };
/** An application may rightly answer a copy with an error for ever, once it has acknowledged the webhook. */
const maxErrorsOfCopy = 3;
/** An application may refuse a webhook once or twice because it has yet to store the answer to its call. */
const minErrorsBeforeFault = 3;
/** An application has had no time for a webhook that it has acknowledged less than this before the end of a wait. */
const minHandlingNs = 1e9;
/** Minos has kept repeating a webhook if it has not paused for longer than this. */
const maxPauseNs = 2.5 * repeatPausesMs.longest * 1e6;

export const isAcknowledgement = ({ error }: Pick<WebhookDelivery, "error">): boolean => error === undefined;

export function webhooksIn(others: readonly HistoryEvent[]): Webhooks {
  const deliveries = webhookDelivered.in(others).map(({ time, detail }) => ({ ...detail, endedNs: time }));
  const byEvent = Map.groupBy(deliveries, ({ event }) => event);
  const webhooks = webhookDue
    .in(others)
    .map(({ time, detail }) => ({ ...detail, dueNs: time, deliveries: byEvent.get(detail.event) ?? [] }));
  return Map.groupBy(webhooks, ({ id }) => String(id));
}

export const allOf = (webhooks: Webhooks): readonly Webhook[] => [...webhooks.values()].flat();

/** Whether Minos will send the webhook again after these deliveries. */
export function isOpen({ trouble }: DueWebhook, deliveries: readonly Pick<WebhookDelivery, "error">[]): boolean {
  const first = deliveries.findIndex(isAcknowledgement);
  if (first === -1) return true;

  const later = deliveries.slice(first + 1);
  const hasCopy = trouble === "twice" || trouble === "at-once";
  return hasCopy && !later.some(isAcknowledgement) && later.length < maxErrorsOfCopy;
}

/** Whether the application has had its chance to act on the webhook when this wait ended. */
function hasHadChance({ deliveries }: Webhook, { time, detail }: DeclaredEvent<EffectsAwaited>): boolean {
  const ended = deliveries.filter(({ endedNs }) => endedNs <= time);
  const acknowledgement = ended.find(isAcknowledgement);
  if (acknowledgement !== undefined) return acknowledgement.endedNs <= time - minHandlingNs;

  const [first] = ended;
  const last = ended.at(-1);
  if (first === undefined || last === undefined) return false;

  // A further delivery may have been under way, for as long as the last one took.
  const wasKeptUp = time - last.endedNs <= maxPauseNs + last.endedNs - last.began_ns;
  return wasKeptUp && time - first.began_ns >= detail.bound_ms * 1e6;
}

/** Whether the missing effect of an id may only have waited for Minos. */
export function waitsForMinos(ofId: readonly Webhook[], awaited: DeclaredEvent<EffectsAwaited> | undefined): boolean {
  if (awaited === undefined) return ofId.some(({ deliveries }) => !deliveries.some(isAcknowledgement));
  return ofId.some((webhook) => webhook.dueNs <= awaited.time && !hasHadChance(webhook, awaited));
}

/** Whether Minos had begun to deliver a webhook of the id by this time. From then on, Minos decides the order of the id's effects. */
export const hadWebhookBy = (ofId: readonly Webhook[], timeNs: TimeNs): boolean =>
  ofId.some(({ deliveries }) => deliveries.some((delivery) => delivery.began_ns < timeNs));

/** Continues "Minos delivered the webhook". */
export const circumstances = {
  twice: "twice",
  early: "before the answer to its call",
  "at-once": "twice at once",
  late: "late",
} as const;

/** A sentence on the last webhook of an id, with a space before it. Empty if none was sent. */
export function describeWebhook(ofId: readonly Webhook[]): string {
  const { deliveries = [], trouble } = ofId.at(-1) ?? {};
  const last = deliveries.at(-1);
  if (last === undefined) return "";

  const opening = ` Minos delivered its webhook${trouble === undefined ? "" : ` ${circumstances[trouble]}`}, and`;
  const acknowledgement = deliveries.find(isAcknowledgement);
  if (acknowledgement === undefined)
    return `${opening} all ${deliveries.length} attempts failed, the last at ${seconds(last.endedNs)} (${last.error}).`;

  const errorCount = deliveries.indexOf(acknowledgement);
  const errors = errorCount === 0 ? "" : `, after ${plural(errorCount, "failed attempt")}`;
  return `${opening} ${acknowledgement.node} acknowledged it at ${seconds(acknowledgement.endedNs)}${errors}.`;
}

const reason = (message: string, advice: string): UnknownReason => ({
  ...unknownReason("no-observation", message),
  advice: `${advice} (docs/applications.md#webhooks)`,
});

const adviceOnClient =
  "check the address, the body and the signature in the client's function webhook, and which route has webhook: true";

/**
 * Names a webhook that kept failing before any fault, and was never acknowledged. An error of the client's own function looks just
 * like a refusal, so no lost effect of such a run proves a bug. Null if there is none.
 */
export function whyWebhookFailsWithoutFault(webhooks: Webhooks, firstFaultNs: TimeNs): UnknownReason | null {
  const failing = allOf(webhooks).find(
    ({ trouble, deliveries }) =>
      trouble === undefined &&
      !deliveries.some(isAcknowledgement) &&
      deliveries.filter(({ endedNs }) => endedNs < firstFaultNs).length >= minErrorsBeforeFault,
  );
  if (failing === undefined) return null;

  const { id, deliveries } = failing;
  return reason(`the webhook of the id ${id} failed even before any fault (${deliveries[0]?.error})`, adviceOnClient);
}

/** Says that the application has acknowledged no webhook at all, which is a mistake in the set-up. Null if it has. */
export function whyNoWebhookArrived(webhooks: Webhooks): UnknownReason | null {
  if (webhooks.size === 0)
    return reason(
      "the client has the function webhook, but no call of an id was carried out on a route with webhooks",
      "give webhook: true to the route on which the provider reports, in the workload's option routes",
    );

  const deliveries = allOf(webhooks).flatMap((webhook) => webhook.deliveries);
  if (deliveries.some(isAcknowledgement)) return null;

  const last = deliveries.at(-1);
  return reason(
    `the application has acknowledged none of ${plural(deliveries.length, "attempt")} to deliver a webhook${last === undefined ? "" : ` (${last.error})`}`,
    adviceOnClient,
  );
}
