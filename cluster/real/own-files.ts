// Decides which files in a node's data directory belong to that node alone. Minos changes no others.
//
// A path below the directory proves nothing, because a node may put things there that live elsewhere:
//
//   data/seed.dat   a hard link to a file of the user's project, or to a file of another node
//   data/conf       a symbolic link to a folder of the user; so may be `data` itself
//   data/shared     a mount
//
// So Minos reaches a node's files only by walking its directory. The walk follows no symbolic link and enters no mount,
// and it counts the names of a file to learn whether one of them lies outside. Hard links that all lie inside, as in a
// checkpoint of RocksDB, leave the file the node's own.
//
// A shared file is left alone, and is not replaced by a private copy. Programs may share a lock or a log through it,
// and they would silently stop sharing. A correct system could then be accused.
//
// On Linux, each folder and file is pinned by a descriptor before it is judged, and is then used through /proc/self/fd.
// So the judgement holds even if another process swaps a name for a link meanwhile. Other systems use the path.
import { closeSync, constants, existsSync, fstatSync, lstatSync, openSync, readdirSync } from "node:fs";
import { rmSync, statSync, type BigIntStats } from "node:fs";
import { dirname, join, posix } from "node:path";
import { orElse } from "../../common/index.js";
import { ClusterError } from "../cluster.js";
import { namesIn, readText } from "./os/index.js";

/** Identifies a file or a folder on this machine, whatever names it has. */
export type FileId = `${bigint}:${bigint}`;
export const fileIdOf = ({ dev, ino }: BigIntStats): FileId => `${dev}:${ino}`;

/** The id of what a path leads to, or null if it leads nowhere. */
export const fileIdAt = (path: string): FileId | null => orElse(null, () => fileIdOf(statSync(path, { bigint: true })));

/** Why an entry is not the node's own: it is mounted there, has a name outside, or is used by another node. */
export type Sharing = "mount" | "hard-link" | "other-node";

/** A file, folder or link that a walk has found. Its two paths for system calls are valid until the walk goes on. */
export interface DataEntry {
  /** Relative to the walked directory, with "/" as the separator. The directory itself has the path ".". */
  readonly path: string;
  readonly stats: BigIntStats;
  /** Null if the entry is the node's own. The walk does not enter a shared folder. */
  readonly sharing: Sharing | null;
  /** The path for reading, writing and changing the owner. */
  readonly contentPath: string;
  /** The path for removing the entry's name. */
  readonly namePath: string;
}

export interface WalkOptions {
  /** Chooses the entries to return. Folders are entered in any case. Default: all. */
  readonly isWanted?: (path: string, stats: BigIntStats) => boolean;
  /** The result of `filesUsedBy` for the other nodes. */
  readonly usedByOthers?: ReadonlySet<FileId>;
}

/** Walks a directory, beginning with the directory itself. A missing one has no entries. */
export function* walkData(directory: string, options: WalkOptions = {}): Generator<DataEntry> {
  // Most files have one name, so the names are counted only when a file with several is met.
  let nameCounts: ReadonlyMap<FileId, bigint> | null = null;

  for (const entry of walkNames(directory, options)) {
    const { stats } = entry;
    if (!stats.isFile() || stats.nlink === 1n || entry.sharing === "mount") {
      yield entry;
      continue;
    }

    nameCounts ??= countNames(directory, options);
    const hasNameOutside = nameCounts.get(fileIdOf(stats)) !== stats.nlink;
    yield hasNameOutside ? { ...entry, sharing: "hard-link" } : entry;
  }
}

/** Like `walkData`, but returns only the entries that are the node's own. */
export function* ownEntries(directory: string, options: WalkOptions = {}): Generator<DataEntry> {
  for (const entry of walkData(directory, options)) if (entry.sharing === null) yield entry;
}

/** Whether the path is a plain folder, and neither a symbolic link nor a mount. */
export function isOwnFolder(path: string): boolean {
  const [top] = walkData(path);
  return top?.sharing === null && top.stats.isDirectory();
}

/** The files and folders to which a node's symbolic links lead, and the files that its processes have open. */
export function filesUsedBy(directory: string, pids: readonly number[]): readonly FileId[] {
  const links = walkData(directory, { isWanted: (_, stats) => stats.isSymbolicLink() });
  const linked = Array.from(links, ({ namePath }) => fileIdAt(namePath));

  const descriptors = pids.flatMap((pid) => namesIn(`/proc/${pid}/fd`).map((name) => `/proc/${pid}/fd/${name}`));
  const open = descriptors.map((path) => orElse(null, () => statSync(path, { bigint: true })));
  const openFiles = open.map((stats) => (stats?.isFile() === true ? fileIdOf(stats) : null));
  return [...linked, ...openFiles].filter((id) => id !== null);
}

/** Throws ClusterError if something is mounted at or below the path, whose files a removal could delete. */
export function assertNoMountIn(path: string): void {
  for (const entry of walkNames(path, { isWanted: (_, stats) => stats.isDirectory() })) {
    if (entry.sharing === "mount")
      throw new ClusterError(
        `${join(path, entry.path)} is a mount point, and Minos does not remove the files of a mount`,
        "unmount it, and run the command again",
      );
  }
}

/**
 * Removes a folder that may hold the data of nodes. A link loses only its name, so what it leads to stays as it is.
 * Throws ClusterError, and removes nothing, if the folder holds a mount.
 */
export function removeFolderOfRuns(path: string): void {
  assertNoMountIn(path);
  rmSync(path, { recursive: true, force: true, maxRetries: 3 });
}

/** Counts the names that each file with several names has in the directory. */
function countNames(directory: string, options: WalkOptions): ReadonlyMap<FileId, bigint> {
  const isWanted = (_: string, stats: BigIntStats): boolean => stats.isFile() && stats.nlink > 1n;
  const counts = new Map<FileId, bigint>();
  for (const { stats, sharing } of walkNames(directory, { ...options, isWanted })) {
    const id = fileIdOf(stats);
    if (sharing !== "mount") counts.set(id, (counts.get(id) ?? 0n) + 1n);
  }
  return counts;
}

/** Like `walkData`, but does not look for hard links. */
function* walkNames(directory: string, { isWanted = () => true, usedByOthers }: WalkOptions): Generator<DataEntry> {
  // The trailing dot makes the kernel follow a link to the parent, as the user's results folder may be one.
  const parent = unlessUnreachable(() => pin(`${dirname(directory)}/.`));
  if (parent === null) return;
  const ownMount = parent.mount;

  function* visit(path: string, namePath: string): Generator<DataEntry> {
    // Pinning costs several system calls, so entries that are of no use are sorted out before.
    const glance = unlessUnreachable(() => lstatSync(namePath, { bigint: true }));
    if (glance === null || !(glance.isDirectory() || isWanted(path, glance))) return;
    const pinned = unlessUnreachable(() => pin(namePath));
    if (pinned === null) return;

    try {
      const { stats, contentPath, mount } = pinned;
      const isUsedByOthers = usedByOthers?.has(fileIdOf(stats)) === true;
      const use = isUsedByOthers ? "other-node" : null;
      const sharing = mount === ownMount ? use : "mount";
      if (isWanted(path, stats)) yield { path, stats, sharing, contentPath, namePath };

      if (sharing !== null || !stats.isDirectory()) return;
      for (const name of unlessUnreachable(() => readdirSync(contentPath)) ?? [])
        yield* visit(posix.join(path, name), join(contentPath, name));
    } finally {
      pinned.release();
    }
  }

  parent.release();
  yield* visit(".", directory);
}

interface Pinned {
  readonly stats: BigIntStats;
  /** Identifies the mount. A device number does so only roughly, because a bind mount has that of its source. */
  readonly mount: string;
  readonly contentPath: string;
  release(): void;
}

/** With this flag of Linux, a descriptor only refers to an entry, which need not be readable and is not opened. */
const pathOnlyFlag = 0o10_000_000;
const canPin = process.platform === "linux" && existsSync("/proc/self/fdinfo");

/** Takes hold of the entry with this name. A symbolic link is not followed. */
function pin(path: string): Pinned {
  if (!canPin) {
    const stats = lstatSync(path, { bigint: true });
    return { stats, mount: String(stats.dev), contentPath: path, release: () => undefined };
  }

  const descriptor = openSync(path, pathOnlyFlag | constants.O_NOFOLLOW);
  const stats = fstatSync(descriptor, { bigint: true });
  const mountId = /^mnt_id:\s*(\d+)/m.exec(readText(`/proc/self/fdinfo/${descriptor}`) ?? "")?.[1];
  return {
    stats,
    mount: mountId ?? String(stats.dev),
    contentPath: `/proc/self/fd/${descriptor}`,
    release: () => closeSync(descriptor),
  };
}

/** The errors for an entry that has just gone, that this user may not see, or whose disk has lost its power. */
const unreachableCodes = new Set(["ENOENT", "ENOTDIR", "ESRCH", "EACCES", "EIO"]);

function unlessUnreachable<Result>(look: () => Result): Result | null {
  try {
    return look();
  } catch (error) {
    if (unreachableCodes.has((error as NodeJS.ErrnoException).code ?? "")) return null;
    throw error;
  }
}
