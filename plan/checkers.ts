// Finds the checker for a recorded history. A run gets its checker from its workload, but a file has only a name: that
// of its model, such as `cas-register` or `list-append`, which its header or `--model` gives.
import { ownChecker } from "../run/index.js";
import {
  all,
  byWorkload,
  linearizable,
  modelNames,
  isSequential,
  type Checker,
  type FileModel,
  type CheckerExtension,
} from "../checker/index.js";
import type { HeaderWorkload } from "../history/index.js";
import { allWorkloads } from "../workloads/index.js";
import { fromExtensions, installedExtensions } from "../common/index.js";
import type { PlanExtension } from "./extension.js";

const extensions = () => installedExtensions<CheckerExtension & PlanExtension>();

/** The models that do not promise linearizability. Each has a checker of its own. */
const fileModels = fromExtensions((): readonly FileModel[] =>
  extensions().flatMap(({ models = [] }) => models.flatMap((model) => (isSequential(model) ? [] : [model]))),
);

/** The checker of each model that Minos knows. */
const checkers = fromExtensions((): readonly Checker[] => [
  ...modelNames().map((name) => linearizable(name)),
  ...fileModels().map(({ checker }) => checker),
]);

const userCodeIsMissing = {
  code: "not-applicable",
  message: "a checker of your own judged this run, and a history does not hold its code",
  advice: "see the run's verdict.json, or repeat the run",
} as const;

/**
 * If a run was judged by a checker that the user wrote, the header of its history has `ownChecker` as the model. This
 * checker stands in for the user's. The user's code is not in the file, so the result is always unknown.
 */
const userCheckerStandIn: Checker = {
  name: ownChecker,
  model: ownChecker,
  check: () => ({ valid: "unknown", unknown: [userCodeIsMissing] }),
};

/**
 * Combines a checker with the extensions' checkers for the events that only an extension records, such as a Maelstrom
 * program's violations of the protocol.
 */
function withExtensionChecks(checker: Checker): Checker {
  const combined = all(checker, ...extensions().flatMap(({ ofEvents }) => ofEvents ?? []));
  return Object.assign(combined, { model: checker.model });
}

/** The checker of a recorded history, or null if Minos does not know its model. */
export function checkerOfModel(model: string): Checker | null {
  const checker = [...checkers(), userCheckerStandIn].find((candidate) => candidate.model === model);
  return checker === undefined ? null : withExtensionChecks(checker);
}

/** The options and the initial values that a model declares to take. Empty if Minos does not know the model. */
export const traitsOf = (model: string): NonNullable<Checker["traits"]> =>
  checkers().find((checker) => checker.model === model)?.traits ?? {};

/** The model with this name among `fileModels`, if it has a `validate`. Null for any other, such as `register`. */
export const fileModelNamed = (model: string): FileModel | null =>
  fileModels().find(({ checker, validate }) => checker.model === model && validate !== undefined) ?? null;

/** The checker of the workload with this name, if its runs write histories of that model. Otherwise null. */
export function checkerOfWorkload(name: string, model: string): Checker | null {
  const workload = allWorkloads().get(name);
  // A workload such as `set` may have a second version (`native`), which uses a system's built-in data type in place of
  // registers. That version has a checker of its own.
  const checker = [workload?.checker, workload?.native?.checker].find((candidate) => candidate?.model === model);
  return checker === undefined ? null : withExtensionChecks(checker);
}

/**
 * The checker of a history with several workloads, or null if Minos does not know the model of one of them.
 * `standIn` takes the place of each checker that a user wrote.
 */
export function checkerOfWorkloads(
  workloadsOfRun: readonly HeaderWorkload[],
  standIn = userCheckerStandIn,
): Checker | null {
  const parts = workloadsOfRun.flatMap(({ name, model }) => {
    const checker = model === ownChecker ? standIn : checkers().find((candidate) => candidate.model === model);
    return checker === undefined ? [] : [{ name, checker }];
  });
  return parts.length === 0 || parts.length < workloadsOfRun.length ? null : byWorkload(parts);
}

/** The model of each workload of an extension, where the two names differ. */
const modelAliases = fromExtensions(
  (): ReadonlyMap<string, string> =>
    new Map(extensions().flatMap((extension) => Object.entries(extension.modelsOfWorkloads ?? {}))),
);

/** The name of each model. Minos' own tests go through this list, to check the rules that hold for all models. */
export const allModels = fromExtensions((): readonly string[] => [
  ...new Set(checkers().flatMap(({ model }) => model ?? [])),
]);

/** What `--model` takes: the name of each model, and of each workload. */
export const modelChoices = fromExtensions((): readonly string[] => [
  ...new Set([...allModels(), ...modelAliases().keys(), ...allWorkloads().keys()]),
]);

/** The functions of all models. `--function` accepts these, and also their common other names, such as "read". */
export const modelFunctions = fromExtensions((): readonly string[] => [
  ...new Set([
    ...checkers().flatMap(({ functions = [] }) => functions),
    ...fileModels().flatMap(({ validate }) => validate?.functions ?? []),
  ]),
]);

/**
 * Translates a value of `--model`. The name of a workload becomes that of its model, if the workload checks nothing
 * beyond the model. Any other name stays as it is.
 */
export function modelOfChoice(name: string): string {
  const alias = modelAliases().get(name);
  if (alias !== undefined) return alias;
  if (checkerOfModel(name) !== null) return name;

  const workloadChecker = allWorkloads().get(name)?.checker;
  const checksOnlyModel = checkers().some((checker) => checker.name === workloadChecker?.name);
  return checksOnlyModel ? (workloadChecker?.model ?? name) : name;
}
