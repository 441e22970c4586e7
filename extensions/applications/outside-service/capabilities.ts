// What the fault of the outside service needs of a cluster.
import { nameInMessages, type CapabilityDefinition } from "../../../cluster/index.js";

const ofOutsideService: CapabilityDefinition = {
  part: "outsideService",
  whyNot: ({ outsideService }, system) =>
    outsideService === undefined
      ? `${nameInMessages(system)} does not call the outside service (docs/applications.md)`
      : null,
};

export const capabilities = {
  /** Minos plays a service that the nodes call, such as a payment provider. */
  "outside-service": ofOutsideService,
};

declare module "../../../cluster/index.js" {
  interface CapabilitiesOfExtensions extends Record<keyof typeof capabilities, true> {}
}
