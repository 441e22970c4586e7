// Builds the store from a patched temporary copy of its sources. So the shipped store needs no hooks.
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import * as v from "valibot";
import { UsageError } from "../../common/index.js";
import { buildSystem, shippedSources, type SystemBuild } from "./build.js";

/** A one-place patch: `find` occurs exactly once in `file`, and is replaced by `replace`. */
export interface Patch {
  /** Relative to the store's folder, with `/`. */
  readonly file: string;
  readonly find: string;
  readonly replace: string;
}

/** The content of a patch file. */
export const patchSchema = v.object({ file: v.string(), find: v.string(), replace: v.string() });

/** Applies a patch. Throws UsageError unless `find` occurs exactly once and the text changes. */
export function applyPatch(source: string, { file, find, replace }: Patch): string {
  const first = source.indexOf(find);
  if (first === -1) throw new UsageError(`${file} does not hold the text that the patch replaces`);
  if (source.includes(find, first + 1))
    throw new UsageError(`${file} holds the text that the patch replaces more than once`);
  if (find === replace) throw new UsageError(`the patch of ${file} changes nothing`);
  return source.slice(0, first) + replace + source.slice(first + find.length);
}

/** Folders of the store that no build reads. */
const notSources = ["mutants", "regressions"];

/** Calls `use` with a patched copy of the sources inside `parent`, and removes the copy afterwards. */
export async function withPatchedSources<T>(
  patches: Patch | readonly Patch[],
  parent: string,
  use: (tree: string) => Promise<T>,
) {
  mkdirSync(parent, { recursive: true });
  const tree = mkdtempSync(join(parent, ".patched-"));
  try {
    const filter = (path: string): boolean => !notSources.includes(relative(shippedSources(), path));
    cpSync(shippedSources(), tree, { recursive: true, filter });
    for (const patch of [patches].flat()) {
      const file = join(tree, patch.file);
      if (!file.startsWith(join(tree, "/")) || !existsSync(file))
        throw new UsageError(`${patch.file} is not among the sources`);
      writeFileSync(file, applyPatch(readFileSync(file, "utf8"), patch));
    }
    return await use(tree);
  } finally {
    rmSync(tree, { recursive: true, force: true });
  }
}

/** Throws UsageError if the patch does not fit. */
export const buildPatched = (patch: Patch | readonly Patch[], outDirectory: string): Promise<SystemBuild> =>
  withPatchedSources(patch, dirname(outDirectory), (sourceDirectory) => buildSystem({ sourceDirectory, outDirectory }));
