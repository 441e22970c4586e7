// Finds the files of the manifests. Minos renders nothing itself, so it says how to render a chart or a kustomization.
import { existsSync, readdirSync, statSync } from "node:fs";
import { basename, dirname, join, normalize, resolve } from "node:path";
import { orUsageError, UsageError } from "../../../common/index.js";
import { projectFile } from "../../../plan/index.js";

export const helmHint = (folder: string): string =>
  `render it first: helm template NAME ${folder} --include-crds > manifests.yaml`;
export const kustomizeHint = (folder: string): string =>
  `render it first: kubectl kustomize ${folder} > manifests.yaml`;

/** Matches the files of a client or of a campaign that often lie beside manifests. */
const otherFiles = /^(?:\.|(?:package(?:-lock)?|tsconfig|minos-plan)\.json$|known-bugs\.yaml$)/;

function assertRendered(file: string): void {
  const folder = dirname(file);
  if (basename(file) === "Chart.yaml") throw new UsageError(`${folder} is a chart of Helm`, helmHint(folder));
  if (/^kustomization(?:\.ya?ml)?$/i.test(basename(file)))
    throw new UsageError(`${folder} is a kustomization`, kustomizeHint(folder));
}

function filesAt(path: string): readonly string[] {
  if (!existsSync(path)) throw new UsageError(`${path}: no such file or folder`);
  if (!statSync(path).isDirectory()) return [normalize(path)];

  const names = orUsageError(path, () => readdirSync(path));
  const manifests = names
    .filter((name) => /\.(?:ya?ml|json)$|^Kustomization$/.test(name) && !otherFiles.test(name))
    .filter((name) => resolve(path, name) !== resolve(projectFile));
  if (manifests.length === 0)
    throw new UsageError(`${path} has no .yaml, .yml or .json file`, "name each folder that holds manifests");
  return manifests.toSorted().map((name) => join(path, name));
}

/** Lists the files that these paths stand for. As with `kubectl apply`, the folders inside a folder are not entered. */
export function manifestFilesIn(paths: readonly string[]): readonly string[] {
  const files = [...new Set(paths.flatMap(filesAt))];
  for (const file of files) assertRendered(file);
  return files;
}
