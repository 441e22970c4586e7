// Lists a tree of folders. The option `recursive` of Node.js would follow symbolic links, also out of that tree.
import { readdirSync, type Dirent } from "node:fs";
import { join } from "node:path";

/** All files, folders and links below a folder. A link is listed, but not followed. Throws as `readdirSync` does. */
export function entriesBelow(folder: string): readonly Dirent[] {
  return readdirSync(folder, { withFileTypes: true }).flatMap((entry) =>
    entry.isDirectory() ? [entry, ...entriesBelow(join(folder, entry.name))] : [entry],
  );
}
