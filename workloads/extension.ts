// The members of an extension that `workloads/` reads.
import type { Workload } from "./workload.js";

export interface WorkloadsExtension {
  /**
   * The extension's workloads, which `--workload` then takes by their names. Each key is that name in camel case, as in
   * `workloads.listAppend` of the library.
   */
  readonly workloads?: Readonly<Record<string, Workload>>;
}
