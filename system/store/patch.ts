// Builds the store with a deliberate change. The sources are copied into a temporary folder, a passage of their text is
// replaced there, and the copy is built. A mutant's bug exists only in its own build, so the shipped store needs no
// switches that turn bugs on.
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { UsageError } from "../../common/index.js";
import type { Patch } from "../../plan/index.js";
import { buildSystem, shippedSources, type SystemBuild } from "./build.js";

/** Applies a patch. Throws UsageError unless `find` occurs exactly once and the text changes. */
export function applyPatch(source: string, { file, find, replace }: Patch): string {
  const offset = source.indexOf(find);
  if (offset === -1) throw new UsageError(`${file} does not hold the text that the patch replaces`);
  if (source.includes(find, offset + 1))
    throw new UsageError(`${file} holds the text that the patch replaces more than once`);
  if (find === replace)
    throw new UsageError(`the patch of ${file} changes nothing, because its "find" and "replace" are equal`);

  return source.slice(0, offset) + replace + source.slice(offset + find.length);
}

/** Folders of the store that no build reads. */
const skippedFolders = ["mutants", "regressions"];

/** Calls `use` with a patched copy of the sources inside `parent`, and removes the copy afterwards. */
export async function withPatchedSources<T>(
  patches: Patch | readonly Patch[],
  parent: string,
  use: (tree: string) => Promise<T>,
): Promise<T> {
  mkdirSync(parent, { recursive: true });
  const tree = mkdtempSync(join(parent, ".patched-"));
  try {
    const filter = (path: string): boolean => !skippedFolders.includes(relative(shippedSources(), path));
    cpSync(shippedSources(), tree, { recursive: true, filter });

    for (const patch of [patches].flat()) {
      const file = join(tree, patch.file);
      const isInsideTree = file.startsWith(join(tree, "/"));
      if (!isInsideTree || !existsSync(file))
        throw new UsageError(`the patch names the file ${patch.file}, which is not among the store's sources`);
      writeFileSync(file, applyPatch(readFileSync(file, "utf8"), patch));
    }

    return await use(tree);
  } finally {
    rmSync(tree, { recursive: true, force: true });
  }
}

/** Builds the patched store into `outDirectory`. Rejects with UsageError if a patch does not fit the sources. */
export const buildPatched = (patch: Patch | readonly Patch[], outDirectory: string): Promise<SystemBuild> =>
  withPatchedSources(patch, dirname(outDirectory), (sourceDirectory) => buildSystem({ sourceDirectory, outDirectory }));
