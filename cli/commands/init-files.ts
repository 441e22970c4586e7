// Lets `minos init` leave all of its files or none. With only some, the user would have a test that does not work, and a
// second `init` would refuse to overwrite them.
import { existsSync, lstatSync, readFileSync, rmdirSync, rmSync } from "node:fs";
import { dirname } from "node:path";
import { orElse, upwards, writeAtomically } from "../../common/index.js";

/** The content of a file, or null if it cannot be read. */
export const contentOf = (path: string): string | null => orElse(null, () => readFileSync(path, "utf8"));

/** Whether anything has this path, even a link that leads nowhere. */
export const isTaken = (path: string): boolean => orElse(false, () => Boolean(lstatSync(path)));

/**
 * Calls `work`, which may write the files with these absolute paths. If it fails, they are put back as they were, and the
 * folders that were made for them are removed.
 */
export async function allOrNone<Result>(paths: readonly string[], work: () => Promise<Result>): Promise<Result> {
  const before = paths.map((path) => ({ path, isNew: !isTaken(path), content: contentOf(path) }));
  const newFolders = paths.flatMap((path) => [...upwards(dirname(path))]).filter((folder) => !existsSync(folder));

  try {
    return await work();
  } catch (error) {
    // The new files go first, because a full disk needs their room for the old content.
    for (const { path, isNew } of before) if (isNew && isTaken(path)) rmSync(path);
    for (const { path, content } of before)
      if (content !== null && content !== contentOf(path)) writeAtomically(path, content);
    // A folder stays if somebody else has put a file there.
    for (const folder of newFolders) orElse(undefined, () => rmdirSync(folder));
    throw error;
  }
}
