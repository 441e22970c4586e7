// The package `minos-checker`, which judges histories that your own code recorded. It loads no cluster.
//
// The suite exports this same file as `minos-suite/checker`, so a project needs only one of the two packages. With both,
// it would hold two copies of classes such as `MalformedHistory`, and `instanceof` would tell them apart.

export { check } from "../checker/index.js";
export * from "../extensions/checker.js";
export type {
  Checker,
  CheckOptions,
  CheckProgress,
  LinearizabilityResult,
  RecordedOperation,
} from "../checker/index.js";
export { defineModel, replay, type AnyModel, type ModelDefinition, type OperationOf } from "../checker/index.js";
export { InputTooLarge, MalformedHistory } from "../history/index.js";
