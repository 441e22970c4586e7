// What the fault of the outside service needs of a cluster.
import { nameInMessages, type CapabilityDefinition } from "../../../cluster/index.js";
import { outsideServiceOf } from "./service.js";

const ofOutsideService: CapabilityDefinition = {
  part: "hostedServices",
  whyNot: (cluster, system) =>
    outsideServiceOf(cluster) === undefined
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
