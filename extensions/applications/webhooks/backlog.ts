// Tells a wait for late effects (../progress/late-effects.ts) what the webhooks still leave open.
import type { TimeNs } from "../../../history/index.js";
import { allOf, isAcknowledgement, isOpen, type Webhook, type Webhooks } from "./evidence.js";

export interface WebhookBacklog {
  /** Whether Minos has yet to try some webhook during this wait. No bound runs meanwhile. */
  readonly waitsForMinos: boolean;
  /** Whether an id that owes an effect has a webhook which the application has only refused so far. */
  readonly hasRefusals: boolean;
  /** When the application last acknowledged a webhook, or -Infinity. Each acknowledgement gives it new work. */
  readonly acknowledgedNs: TimeNs;
}

/** A wait goes on until each open webhook has failed this often during it, because the first repeat may cause a duplicate. */
const minAttemptsOfWait = 2;

export function webhookBacklogOf(webhooks: Webhooks, owingIds: readonly string[], sinceNs: TimeNs): WebhookBacklog {
  const all = allOf(webhooks);
  const isUntried = (webhook: Webhook): boolean =>
    isOpen(webhook, webhook.deliveries) &&
    webhook.deliveries.filter((delivery) => delivery.began_ns >= sinceNs).length < minAttemptsOfWait;
  const acknowledgements = all.flatMap(({ deliveries }) => deliveries.filter(isAcknowledgement));

  return {
    waitsForMinos: all.some(isUntried),
    hasRefusals: owingIds.some((id) => webhooks.get(id)?.some(({ deliveries }) => !deliveries.some(isAcknowledgement))),
    acknowledgedNs: acknowledgements.reduce((latestNs, { endedNs }) => Math.max(latestNs, endedNs), -Infinity),
  };
}
