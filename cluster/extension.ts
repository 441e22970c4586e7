// The members of an extension that `cluster/` reads.
import type { CapabilityDefinition } from "./capabilities.js";
import type { HostedService } from "./hosted-service.js";
import type { System } from "./system.js";

export interface ClusterExtension {
  /**
   * What the faults of the extension need of a cluster, by name. The extension adds these names to the interface
   * `CapabilitiesOfExtensions`, and the parts that provide them to `Parts`.
   */
  readonly capabilities?: Readonly<Record<string, CapabilityDefinition>>;
  /** Creates the services that Minos must play for this system in one real cluster. Creating them starts nothing. */
  readonly hostedServices?: (system: System) => readonly HostedService[];
}
