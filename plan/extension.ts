// The members of an extension that `plan/` reads.
import type { Checker } from "../checker/index.js";
import type { FileModel, SystemChoice, SystemSource } from "../run/index.js";

export interface PlanExtension {
  /** The source of the chosen system, or null unless that system belongs to this extension. */
  readonly sourceOf?: (choice: SystemChoice) => SystemSource | null;
  /** The models that judge the extension's stored histories, and the files of other tools. */
  readonly models?: readonly FileModel[];
  /** The model of each of its workloads, where the two names differ. */
  readonly modelsOfWorkloads?: Readonly<Record<string, string>>;
  /** A checker that is added for every stored history. It judges only the events that this extension records. */
  readonly ofEvents?: Checker;
}
