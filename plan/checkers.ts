// The checkers by the model that a history's file names.
import { ownChecker, type Extension } from "../run/index.js";
import { all, atLeastOnceQueue, isolation, linearizable, modelNames, type Checker } from "../checker/index.js";
import { transactionModels } from "../history/index.js";
import * as listed from "./extensions.js";

export const extensions: readonly Extension[] = Object.values(listed);

const withoutCode = {
  code: "not-applicable",
  sentence: "a checker of your own judged this run, and a history does not hold its code",
  advice: "see the run's verdict.json, or repeat the run",
} as const;

const checkers: readonly Checker[] = [
  ...modelNames.map((name) => linearizable(name)),
  ...transactionModels.map((model) => isolation("planned", model)),
  atLeastOnceQueue,
  { name: ownChecker, model: ownChecker, check: () => ({ valid: "unknown", unknown: [withoutCode] }) },
  ...extensions.flatMap((extension) => extension.checkers),
];

/** The checker of a recorded history, or null if Minos does not know its model. */
export function checkerOfModel(model: string): Checker | null {
  const checker = checkers.find((one) => one.model === model);
  return checker === undefined ? null : all(checker, ...extensions.map(({ ofEvents }) => ofEvents));
}
