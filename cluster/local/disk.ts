// Writes, reads and damages the files in the data directory of a local node while the node is stopped.
import { existsSync } from "node:fs";
import { chmod, chown, mkdir, readdir, readFile, rm, stat, writeFile } from "node:fs/promises";
import { dirname, join, relative, resolve, sep } from "node:path";
import { ClusterError, type DamagedFile, type DiskFile, type Launch } from "../index.js";

/** Writes the node's configuration files, before each start. A file with `once` is written only if it is missing. */
export async function writeConfiguration(directory: string, files: Launch["files"]): Promise<void> {
  for (const { path, content, once = false } of files) {
    const target = resolve(directory, path);
    if (!target.startsWith(`${resolve(directory)}${sep}`))
      throw new ClusterError(`the configuration file ${path} is outside of the data directory`);
    if (once && existsSync(target)) continue;

    await mkdir(dirname(target), { recursive: true });
    // The node may have put a symbolic link at this path, to a file that only Minos may write. Writing through that
    // link would overwrite the file, so whatever is at the path is removed first.
    await rm(target, { force: true });
    // A file with `once` is synced, because a power cut could leave it empty, and it would never be written again.
    await writeFile(target, content, { flag: "wx", flush: once });
  }
}

/** Reads the files below a directory for which `isWanted` is true, by default all. Paths are relative to it. */
export async function readFiles(directory: string, isWanted = (_path: string) => true): Promise<readonly DiskFile[]> {
  const entries = await readdir(directory, { recursive: true, withFileTypes: true });
  const paths = entries
    .filter((entry) => entry.isFile())
    .map((entry) => relative(directory, join(entry.parentPath, entry.name)).split(sep).join("/"));

  const read = async (file: string) => ({ bytes: await readFile(file), access: await stat(file) });
  return Promise.all(paths.filter(isWanted).map(async (path) => ({ path, ...(await read(join(directory, path))) })));
}

/**
 * Gives a file the content `after`, or removes it for null. If `before` is null, the file is being restored after its
 * removal, and also gets its owner and mode back.
 */
export async function writeDamage(directory: string, { path, before, after, access }: DamagedFile): Promise<void> {
  const target = join(directory, path);
  if (after === null) await rm(target);
  else await writeFile(target, after, { flag: before === null ? "wx" : "w", flush: true });
  if (before === null && access !== undefined)
    await Promise.all([chown(target, access.uid, access.gid), chmod(target, access.mode & 0o777)]);
}
