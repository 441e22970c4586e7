// The kinds of regressions: those of each mode, those of each kind of experiments, and `performance`, which every mode has.
import { basename } from "node:path";
import * as v from "valibot";
import { UsageError } from "../../../common/index.js";
import { assertRegressionFolder, possibleRegressionsIn } from "../../../plan/index.js";
import { experimentKinds } from "../../extension.js";
import { modes } from "../../modes.js";
import { regressionKindOf } from "./experiment-regression.js";
import { performanceKind } from "./performance-regression.js";
import { readRegressionFile, type Regression, type RegressionKind, type RegressionLocation } from "./regressions.js";

const maxRegressions = 1_000;

const allKinds = (): readonly RegressionKind[] => [
  ...modes().flatMap(({ regressionKinds }) => regressionKinds),
  ...experimentKinds().map(regressionKindOf),
  performanceKind,
];

export function kindOf({ kind }: Pick<Regression, "kind">): RegressionKind {
  const found = allKinds().find(({ name }) => name === kind);
  if (found === undefined) throw new Error(`no kind of regression is named ${kind}`);
  return found;
}

/** Reads all regressions, sorted by name. Throws UsageError naming the folder. */
export function readRegressions(root: string): readonly Regression[] {
  const folders = possibleRegressionsIn(root);
  if (folders.length > maxRegressions)
    throw new UsageError(
      `${root} holds more than ${maxRegressions} regressions, which is the limit`,
      "remove those that you no longer need",
    );
  if (folders.length === 0)
    throw new UsageError(
      `the folder "${root}" has no regressions`,
      "a regression is a failed run that you keep (docs/ci.md); find one with a hunt, and keep it with: minos ci add RUN",
    );

  for (const folder of folders) assertRegressionFolder(folder);
  return folders.map((folder) => readRegression({ name: basename(folder), folder }));
}

/** Reads the regression in a folder. Throws UsageError, also if its kind belongs to an extension that is missing. */
export function readRegression(location: RegressionLocation): Regression {
  const kindSchema = v.object({ kind: v.picklist(allKinds().map(({ name }) => name)) });
  return kindOf(readRegressionFile(kindSchema, location)).read(location);
}
