// The members of an extension that `cluster/` reads.
import type { CapabilityDefinition } from "./capabilities.js";

export interface ClusterExtension {
  /**
   * What the faults of the extension need of a cluster, by name. The extension adds these names to the interface
   * `CapabilitiesOfExtensions`, and the parts that provide them to `Parts`.
   */
  readonly capabilities?: Readonly<Record<string, CapabilityDefinition>>;
}
