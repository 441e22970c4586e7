// The members of an extension that `checker/` reads.
import type { Operation } from "../history/index.js";
import type { CauseDefinition } from "./common/causes.js";
import type { Checker } from "./common/checker.js";
import type { NamedModel } from "./common/model.js";
import type { WeakerModelsChecker } from "./common/weaker-models.js";
import type { Requirement } from "./strength/requirements.js";

export interface CheckerExtension {
  /**
   * The models that `--model` then takes by their names. A sequential specification is judged for linearizability, also
   * by `check` and `linearizable` of the library. Any other model has a checker of its own.
   */
  readonly models?: readonly (NamedModel | FileModel)[];
  /** The extension's own causes of an unknown verdict. `defineCause` makes each. */
  readonly causes?: readonly CauseDefinition[];
  /**
   * Requirements of test strength, by the names under which plans list them. The extension adds those names to the type
   * `RequirementsOfExtensions` too.
   */
  readonly requirements?: Readonly<Record<string, Requirement>>;
  /** Judges registers against the consistency models below linearizability. */
  readonly weakerModels?: WeakerModelsChecker;
}

/** A checker that `minos check` chooses by its `model`. */
export interface FileModel {
  readonly checker: Checker;
  /**
   * Says what is wrong with the shape of an operation that may have happened, or returns null. Its property `functions`
   * lists the functions that the model knows. Without this function, the checker itself must refuse a malformed history.
   */
  readonly validate?: ((operation: Operation) => string | null) & { readonly functions?: readonly string[] };
  /** Set if the checker judges what the reads at the end of a run show. */
  readonly needsFinalReads?: true;
}

export const isSequential = (model: NamedModel | FileModel): model is NamedModel => "open" in model;
