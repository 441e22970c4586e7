// Lists the regressions in a folder (docs/ci.md#the-files-of-a-regression).
//
// A regression that nobody lists would pass without a run. So whatever may be one is either listed or refused by its name.
import { existsSync, globSync, readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { orUsageError, UsageError } from "../common/index.js";

export const regressionFileIn = (folder: string): string => join(folder, "regression.json");

const layout =
  "each regression is a folder directly in the folder of regressions, and holds a file named regression.json";

/** A module or a README may lie beside the regressions. Without support for links, Git stores a link as a file without an ending. */
const isOrdinaryFile = (name: string): boolean => name.includes(".") && name !== "regression.json";

/** The paths of all entries of `root` that may be regressions, sorted by name. A missing `root` has none. */
export function possibleRegressionsIn(root: string): readonly string[] {
  if (!existsSync(root)) return [];

  const names = orUsageError(`${root} cannot be read`, () => readdirSync(root)).toSorted();
  const isFile = (name: string): boolean => existsSync(join(root, name)) && statSync(join(root, name)).isFile();
  return names.filter((name) => !(isFile(name) && isOrdinaryFile(name))).map((name) => join(root, name));
}

/** Throws UsageError unless the path leads to a folder that holds exactly one regression. */
export function assertRegressionFolder(path: string): void {
  if (!existsSync(path)) throw new UsageError(`${path} is a link that leads nowhere`, "repair the link, or remove it");
  if (!statSync(path).isDirectory()) throw new UsageError(`${path} is a file, and no regression`, layout);

  const names = orUsageError(`${path} cannot be read`, () => readdirSync(path));
  const [nested] = globSync("*/**/regression.json", { cwd: path, exclude: ["**/node_modules"], followSymlinks: true });
  if (nested !== undefined) throw new UsageError(`${join(path, nested)} lies too deep to be run`, layout);
  if (!names.includes("regression.json")) throw new UsageError(`${path} has no regression.json`, layout);
}
