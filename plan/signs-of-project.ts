// A command that names no system tests the included store, which lets a new user see Minos at work. In a user's project,
// that would be a green result about the wrong system. So Minos looks for a sign that it is started in one: a project
// file, a near miss of its name, or a file that starts a system, which the extensions recognise.
//
// Except for the project file itself, a sign counts only up to the root of the repository. Without a repository, it does
// not count in a folder above that holds many projects, such as the home folder.
import { existsSync, globSync, realpathSync } from "node:fs";
import { homedir, tmpdir } from "node:os";
import { dirname, join, relative } from "node:path";
import { namesIn } from "../cluster/index.js";
import { installedExtensions, orElse, repositoryRootOf, upwards } from "../common/index.js";
import { quoted, readText } from "../run/index.js";
import type { PlanExtension } from "./extension.js";
import { nearMissesOf } from "./near-misses.js";
import { projectFile } from "./project-file.js";

export interface SignOfProject {
  /** The path of the file, from the working folder. */
  readonly path: string;
  /** What the user can do to test the project. */
  readonly advice: string;
}

/** The subfolders in which projects usually keep the files that start them. */
const foldersOfDeployment =
  /^(?:docker|compose|k8s|kube|kubernetes|manifests|deploy|deployments?|infra|helm|charts?)$/i;

/** The first file of YAML in a folder whose text matches the pattern. Hidden files belong to other tools. */
export const yamlFileIn = (folder: string, pattern: RegExp): string | undefined =>
  namesIn(folder)
    .filter((name) => /^[^.].*\.ya?ml$/i.test(name))
    .map((name) => join(folder, name))
    .find((path) => pattern.test(orElse("", () => readText(path))));

/** Finds the nearest sign that the working folder belongs to a user's project. */
export function signOfProject(): SignOfProject | undefined {
  const withProjectFile = [...upwards(process.cwd())].find((folder) => namesIn(folder).includes(projectFile));
  if (withProjectFile !== undefined) {
    const path = relative("", join(withProjectFile, projectFile));
    return { path, advice: existsSync(path) ? `run the command in ${quoted(withProjectFile)}` : `repair that link` };
  }

  for (const folder of foldersOfProject()) {
    const sign = signIn(folder || ".");
    if (sign !== undefined) return sign;
  }
  return signInRepository();
}

/** A repository of several parts keeps its project file in one of them, and a workflow starts in its root by default. */
function signInRepository(): SignOfProject | undefined {
  const root = repositoryRootOf(process.cwd());
  if (root === undefined || !foldersOfProject().includes(relative("", root))) return undefined;

  const [found] = globSync([`*/${projectFile}`, `{apps,packages,services}/*/${projectFile}`], { cwd: root }).toSorted();
  if (found === undefined) return undefined;

  const path = relative("", join(root, found));
  return { path, advice: `run the command in ${quoted(dirname(path))}` };
}

/** The working folder and those above it that may belong to the same project, as paths from the working folder. */
function foldersOfProject(): readonly string[] {
  const shared = [homedir(), tmpdir(), "/tmp"].map((path) => orElse(path, () => realpathSync(path)));
  const root = repositoryRootOf(process.cwd());
  const folders: string[] = [];

  for (const folder of upwards(process.cwd())) {
    const isShared = shared.includes(folder) || dirname(folder) === folder;
    if (isShared && folders.length > 0) break;

    folders.push(relative("", folder));
    if (folder === root) break;
  }
  return folders;
}

function signIn(folder: string): SignOfProject | undefined {
  const rightPath = join(folder, projectFile);
  const [misnamed] = nearMissesOf(rightPath);
  if (misnamed !== undefined) return { path: misnamed, advice: `rename it to ${rightPath}` };

  const subfolders = namesIn(folder).filter((name) => foldersOfDeployment.test(name));
  for (const place of [folder, ...subfolders.map((name) => join(folder, name))]) {
    const [sign] = installedExtensions<PlanExtension>().flatMap(({ signIn: find }) => find?.(place) ?? []);
    if (sign !== undefined) return sign;
  }

  // A project file under any other name shows by the fields that name a user's own system.
  const path = yamlFileIn(folder, /^(?:compose|kubernetes|client|program): *\S|^system: *["']?[^\s/]*\//m);
  return path === undefined ? undefined : { path, advice: `rename it to ${rightPath}, or give it to --plan` };
}
