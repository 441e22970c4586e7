// Writes, reads, damages and removes the files in the data directory of a local node while the node is stopped.
// Each function reaches only files that belong to the node alone, as cluster/real/own-files.ts decides.
import { existsSync, type BigIntStats } from "node:fs";
import { chown, mkdir, open, readFile, rm, unlink, writeFile } from "node:fs/promises";
import { basename, dirname, join, relative, resolve, sep } from "node:path";
import { ClusterError, fileIdAt, fileIdOf, ownEntries, walkData } from "../index.js";
import type { DamagedFile, DiskFile, FileId, Launch } from "../index.js";

/** Writes the node's configuration files, before each start. A file with `once` is written only if it is missing. */
export async function writeConfiguration(directory: string, files: Launch["files"]): Promise<void> {
  for (const { path, content, once = false } of files) {
    const target = resolve(directory, path);
    if (!target.startsWith(`${resolve(directory)}${sep}`))
      throw new ClusterError(`the configuration file ${path} is outside of the data directory`);
    if (once && existsSync(target)) continue;

    const isWritten = await atOwnName(directory, relative(directory, target), async (namePath) => {
      // The node may have put a link at this path. Writing through that link would change another file, so whatever is
      // at the path is removed first.
      await rm(namePath, { force: true });
      // A file with `once` is synced, because a power cut could leave it empty, and it would never be written again.
      await writeFile(namePath, content, { flag: "wx", flush: once });
    });
    if (isWritten) continue;

    // The node has put a link or a mount in place of the file's folder. That is no obstacle if the file is right.
    const present = await readFile(target).catch(() => null);
    if (present?.equals(Buffer.from(content)) !== true)
      throw new ClusterError(
        `Minos refuses to write the configuration file ${path}, because a link or a mount leads out of the data directory`,
        "keep the files of `launch` in a plain folder below `dataDirectory`",
      );
  }
}

/**
 * Calls `create` with the place for the name `path`, and creates the folders above it that are missing. Returns false,
 * without that call, if the name's folder is not the node's own. A symbolic link to one of its own folders is fine.
 */
async function atOwnName(
  directory: string,
  path: string,
  create: (namePath: string) => Promise<void>,
): Promise<boolean> {
  const parent = dirname(path);
  if (parent !== "." && !existsSync(join(directory, parent)))
    await atOwnName(directory, parent, (namePath) => mkdir(namePath));

  const parentId = fileIdAt(join(directory, parent));
  const isWanted = (_: string, stats: BigIntStats): boolean => stats.isDirectory() && fileIdOf(stats) === parentId;
  for (const folder of ownEntries(directory, { isWanted })) {
    await create(join(folder.contentPath, basename(path)));
    return true;
  }
  return false;
}

/** Gives the node's files and folders to the user and the group with this id. */
export async function changeOwner(directory: string, id: number): Promise<void> {
  const isWanted = (_: string, stats: BigIntStats): boolean =>
    !stats.isSymbolicLink() && (Number(stats.uid) !== id || Number(stats.gid) !== id);
  for (const { contentPath } of ownEntries(directory, { isWanted })) await chown(contentPath, id, id);
}

/** Reads the node's files for which `isWanted` is true. Paths are relative to the directory. */
export async function readFiles(
  directory: string,
  usedByOthers: ReadonlySet<FileId>,
  isWanted = (_path: string) => true,
): Promise<readonly DiskFile[]> {
  const isWantedFile = (path: string, stats: BigIntStats): boolean => stats.isFile() && isWanted(path);

  const files: DiskFile[] = [];
  for (const { path, stats, contentPath } of ownEntries(directory, { isWanted: isWantedFile, usedByOthers })) {
    const access = { mode: Number(stats.mode), uid: Number(stats.uid), gid: Number(stats.gid) };
    files.push({ path, bytes: await readFile(contentPath), access });
  }
  return files;
}

/**
 * Gives a file the content `after`, or removes it for null. The file is changed in place, so that all its names show
 * the damage, as they would on a failing disk. Throws ClusterError if the file is no longer the node's own.
 */
export async function writeDamage(
  directory: string,
  usedByOthers: ReadonlySet<FileId>,
  { path, before, after, access }: DamagedFile,
): Promise<void> {
  if (before === null && after !== null) return restoreRemoved(directory, { path, bytes: after, access });

  const isWanted = (candidate: string, stats: BigIntStats): boolean => stats.isFile() && candidate === path;
  for (const { namePath, contentPath } of ownEntries(directory, { isWanted, usedByOthers })) {
    if (after === null) await unlink(namePath);
    else await writeFile(contentPath, after, { flush: true });
    return;
  }
  throw new ClusterError(`Minos refuses to damage ${path}, because the file no longer belongs to this node alone`);
}

/** Creates a removed file again, with its owner and mode, unless the node has put something else in its way. */
async function restoreRemoved(directory: string, { path, bytes, access }: DiskFile): Promise<void> {
  await atOwnName(directory, path, async (namePath) => {
    const file = await open(namePath, "wx").catch((error: NodeJS.ErrnoException) => {
      if (error.code === "EEXIST") return null;
      throw error;
    });
    if (file === null) return;

    try {
      await file.writeFile(bytes);
      if (access !== undefined) {
        await file.chown(access.uid, access.gid);
        await file.chmod(access.mode & 0o777);
      }
      await file.sync();
    } finally {
      await file.close();
    }
  });
}

/**
 * Removes the directory. A link in it loses only its name. Throws ClusterError, and removes nothing, if the node would
 * keep its data or somebody else would lose some.
 */
export async function wipe(directory: string, usedByOthers: ReadonlySet<FileId>): Promise<void> {
  for (const { path, stats, sharing } of walkData(directory, { usedByOthers })) {
    const refusal = (why: string) =>
      new ClusterError(`Minos refuses to wipe the node's disk, because ${join("data", path)} ${why}`);
    if (path === "." && stats.isSymbolicLink()) throw refusal("is a link to another folder");
    if (sharing === "mount") throw refusal("is a mount");
    if (sharing === "other-node") throw refusal("is used by another node");
  }
  await rm(directory, { recursive: true, force: true });
}
