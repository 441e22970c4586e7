// What the faults of the outside service need of a cluster.
import { nameInMessages, type CapabilityDefinition } from "../../../cluster/index.js";
import { webhookFunction } from "../webhooks/events.js";
import { outsideServiceOf } from "./service.js";

const ofOutsideService: CapabilityDefinition = {
  part: "hostedServices",
  whyNot: (cluster, system) =>
    outsideServiceOf(cluster) === undefined
      ? `${nameInMessages(system)} does not call the outside service (docs/applications.md)`
      : null,
};

const ofWebhooks: CapabilityDefinition = {
  part: "hostedServices",
  whyNot: (cluster, system) =>
    outsideServiceOf(cluster) === undefined || !system.functions.includes(webhookFunction)
      ? `the client of ${nameInMessages(system)} has no function webhook (docs/applications.md#webhooks)`
      : null,
};

export const capabilities = {
  /** Minos plays a service that the nodes call, such as a payment provider. */
  "outside-service": ofOutsideService,
  /** The client can deliver the webhooks of that service. */
  webhooks: ofWebhooks,
};

declare module "../../../cluster/index.js" {
  interface CapabilitiesOfExtensions extends Record<keyof typeof capabilities, true> {}
}
