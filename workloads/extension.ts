// The members of an extension that `workloads/` reads.
import type { Workload } from "./workload.js";
import type { System } from "../cluster/index.js";
import type { SecondSteps, SecondStepsOptions } from "./second-steps.js";

export interface WorkloadsExtension {
  /**
   * The extension's workloads, which `--workload` then takes by their names. Each key is that name in camel case, as in
   * `workloads.listAppend` of the library.
   */
  readonly workloads?: Readonly<Record<string, Workload>>;
  /**
   * Makes a workload from what a system says about itself, or returns null. Only that system can run it, and it is the
   * system's default.
   */
  readonly workloadOfSystem?: (system: System) => Workload | null;
  /** Makes the second operations of a load of registers whose consistency model allows stale reads. */
  readonly secondSteps?: (options: SecondStepsOptions) => SecondSteps;
}
