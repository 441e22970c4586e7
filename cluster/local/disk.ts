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
    // A node may have fewer rights than Minos, so Minos must not follow a link that the node has put here.
    await rm(target, { force: true });
    // A power cut must not leave an empty file that is never written again.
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
 * Gives a file the content `after`, or removes it for null. A file that was missing `before` also gets its owner back.
 */
export async function writeDamage(directory: string, { path, before, after, access }: DamagedFile): Promise<void> {
  const target = join(directory, path);
  if (after === null) await rm(target);
  else await writeFile(target, after, { flag: before === null ? "wx" : "w", flush: true });
  if (before === null && access !== undefined)
    await Promise.all([chown(target, access.uid, access.gid), chmod(target, access.mode & 0o777)]);
}
