// Keeps the results of Minos out of the images that it builds from a project.
//
// A results folder usually lies in the project, and holds logs and the unmasked files of nodes. `COPY . .` would put it
// into the image, and each run would then also build a new image. Minos must not change the user's `.dockerignore`, and
// Docker's classic builder reads no other list. So such a build gets a temporary copy of its context without the results.
import { constants, readdirSync } from "node:fs";
import { cp, lstat } from "node:fs/promises";
import { basename, dirname, isAbsolute, join, resolve } from "node:path";
import { ClusterError } from "../../../cluster/index.js";
import { isWithin, messageOf, orElse } from "../../../common/index.js";
import { ignoresItself } from "../../../run/index.js";
import { buildInputsOf, ignoreRulesOf } from "./build-inputs.js";
import { realPathOf } from "./host-paths.js";
import { escapeDollars, unescapeDollars, type Build } from "./model.js";

/** The search for results skips folders with these names, because they are large and hold none. */
const unsearchedNames = [".git", "node_modules"];

type FolderTest = (folder: string) => boolean;

/** Whether a results folder lies at or below one of the paths. */
function holdResults(paths: readonly string[], isLeftOut: FolderTest): boolean {
  // The loop below also visits the folders that it appends.
  const folders = [...paths];
  for (const folder of folders) {
    if (isLeftOut(folder) || unsearchedNames.includes(basename(folder))) continue;
    if (ignoresItself(folder)) return true;

    const entries = orElse([], () => readdirSync(folder, { withFileTypes: true }));
    for (const entry of entries) if (entry.isDirectory()) folders.push(join(folder, entry.name));
  }
  return false;
}

/** Copies a context without its results. The builder applies the copied `.dockerignore` to what is left. */
async function copyContext(context: string, copy: string, isLeftOut: FolderTest): Promise<void> {
  const source = realPathOf(context);
  const filter = async (path: string): Promise<boolean> => {
    const stats = await lstat(path);
    if (!stats.isDirectory()) return stats.isFile() || stats.isSymbolicLink();
    if (path === source) return true;
    return !isLeftOut(join(context, path.slice(source.length))) && !ignoresItself(path) && !isWithin(copy, path);
  };

  const options = { recursive: true, verbatimSymlinks: true, preserveTimestamps: true, filter };
  await cp(source, copy, { ...options, mode: constants.COPYFILE_FICLONE }).catch((error: unknown) => {
    throw new ClusterError(
      `Minos cannot copy ${context} for a build without its results: ${messageOf(error)}`,
      "list that path in .dockerignore, or name a results folder outside the project with --results",
    );
  });
}

/**
 * Returns a build that reads the same files as `build`, except results. If it needs copies for that, they are made below
 * `folder`, which the caller removes. Rejects with ClusterError.
 */
export async function withoutResults(build: Build, folder: string): Promise<Build> {
  const additional: Record<string, string> = { ...build.additional_contexts };
  for (const [index, [name, stated]] of Object.entries(additional).entries()) {
    const path = unescapeDollars(stated);
    const { isLeftOut } = ignoreRulesOf(path);
    if (!isAbsolute(path) || !holdResults([path], isLeftOut)) continue;

    const copy = join(folder, `context-${index + 1}`);
    await copyContext(path, copy, isLeftOut);
    additional[name] = escapeDollars(copy);
  }
  const withAdditional =
    build.additional_contexts === undefined ? build : { ...build, additional_contexts: additional };

  const context = unescapeDollars(build.context ?? "");
  const dockerfile = resolve(context, unescapeDollars(build.dockerfile ?? "Dockerfile"));
  const { isLeftOut } = ignoreRulesOf(context, dockerfile);
  const read = buildInputsOf({ ...build, additional_contexts: {} }).map(({ path }) => path);
  if (!holdResults(read, isLeftOut)) return withAdditional;

  const copy = join(folder, "context");
  await copyContext(context, copy, isLeftOut);
  // A Dockerfile outside the context, or in an ignored folder, is not in the copy.
  const isCopied = isWithin(dockerfile, context) && !isLeftOut(dirname(dockerfile));
  const keepsDockerfile = isCopied || build.dockerfile_inline !== undefined;
  return {
    ...withAdditional,
    context: escapeDollars(copy),
    ...(keepsDockerfile ? {} : { dockerfile: escapeDollars(dockerfile) }),
  };
}
