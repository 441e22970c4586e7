// The checkers by the model that a history's file or `--model` names.
import { ownChecker, type FileModel } from "../run/index.js";
import {
  all,
  isolation,
  linearizable,
  modelNames,
  monotonicReads,
  objectModels,
  validateMonotonicOperation,
  type Checker,
} from "../checker/index.js";
import { transactionModels } from "../history/index.js";
import { workloads } from "../workloads/index.js";
import * as listed from "./extensions.js";
import type { Extension } from "./sources/source.js";

export const extensions: readonly Extension[] = Object.values(listed);

const withoutCode = {
  code: "not-applicable",
  message: "a checker of your own judged this run, and a history does not hold its code",
  advice: "see the run's verdict.json, or repeat the run",
} as const;

/** The models that promise neither linearizability nor an isolation level. */
const fileModels: readonly FileModel[] = [
  ...[...workloads.values()].flatMap(({ checker, problemOfOperation: validate }) =>
    validate === undefined ? [] : { checker, validate },
  ),
  { checker: monotonicReads, validate: validateMonotonicOperation },
  ...Object.values(objectModels),
  ...extensions.flatMap(({ models }) => models),
];

const checkers: readonly Checker[] = [
  ...modelNames.map((name) => linearizable(name)),
  ...transactionModels.map((model) => isolation("planned", model)),
  ...fileModels.map(({ checker }) => checker),
];

const own: Checker = {
  name: ownChecker,
  model: ownChecker,
  check: () => ({ valid: "unknown", unknown: [withoutCode] }),
};

const withEvents = (checker: Checker): Checker =>
  Object.assign(all(checker, ...extensions.map(({ ofEvents }) => ofEvents)), { model: checker.model });

/** The checker of a recorded history, or null if Minos does not know its model. */
export function checkerOfModel(model: string): Checker | null {
  const checker = [...checkers, own].find((one) => one.model === model);
  return checker === undefined ? null : withEvents(checker);
}

/** What a model declares. Nothing, if Minos does not know it. */
export const traitsOf = (model: string): NonNullable<Checker["traits"]> =>
  checkers.find((one) => one.model === model)?.traits ?? {};

/** Null for a model of linearizability or of transactions. */
export const fileModelNamed = (model: string): FileModel | null =>
  fileModels.find(({ checker }) => checker.model === model) ?? null;

/** The checker of the workload with this name, if its runs write histories of that model. */
export function checkerOfWorkload(name: string, model: string): Checker | null {
  const workload = workloads.get(name);
  const checker = [workload?.checker, workload?.native?.checker].find((one) => one?.model === model);
  return checker === undefined ? null : withEvents(checker);
}

const aliases: ReadonlyMap<string, string> = new Map(
  extensions.flatMap((one) => Object.entries(one.modelsOfWorkloads)),
);

/** The name of each model. The conformance suite applies its rules to all of them. */
export const allModels: readonly string[] = [...new Set(checkers.flatMap(({ model }) => model ?? []))];

/** What `--model` takes: each model, and each workload. */
export const modelChoices: readonly string[] = [...new Set([...allModels, ...aliases.keys(), ...workloads.keys()])];

/** What `--function` takes beside the common spellings: each function of each model. */
export const modelFunctions: readonly string[] = [
  ...new Set([...checkers, ...fileModels.map(({ validate }) => validate)].flatMap(({ functions = [] }) => functions)),
];

/** Translates the name of a workload whose checker is only a model. Any other name stays. */
export function modelOfChoice(name: string): string {
  const checker = workloads.get(name)?.checker;
  const isPlain = checkerOfModel(name) === null && checkers.some((one) => one.name === checker?.name);
  return aliases.get(name) ?? (isPlain ? checker?.model : undefined) ?? name;
}
