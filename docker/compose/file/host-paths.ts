// Finds the paths on this machine to which the mounts of a compose file lead. isolate.ts gives each run a private copy
// of such a path, and safety.ts refuses the sockets and devices, which cannot be copied.
import { lstatSync, readdirSync, realpathSync } from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import { orElse, UsageError } from "../../../common/index.js";
import { linkOf, namesIn, readText } from "../../../cluster/index.js";
import type { Model, Mount } from "./model.js";

/** The limits for one file or folder that is copied for each run. */
export const maxCopy = { bytes: 2 ** 30, files: 200_000 };

/** `stat` counts the blocks of a file in this unit. */
const statBlockBytes = 512;
const statelessDevice = /^\/dev\/(?:null|zero|u?random)$/;
/**
 * Matches the folders that are full of sockets or devices, and cannot be copied. /run holds the sockets of the Docker
 * engine and of other services, and /proc leads to the files of every process.
 */
const folderOfSocketsOrDevices = /^\/(?:|dev|run|proc(?:\/\d+(?:\/.*)?)?)$/;
/** Matches everything in /proc, /sys and /dev, except /dev/shm. */
const kernelInterface = /^\/(?:proc|sys|dev(?!\/shm))(?:\/|$)/;

/**
 * Returns the result of `lstat`, or undefined if the path does not exist. Returns null if this user may not look at the
 * path. It may then still exist, and the Docker engine, which runs as root, can mount it.
 */
export const statsOf = (path: string) => orElse(null, () => lstatSync(path, { throwIfNoEntry: false }));

/**
 * Resolves all links in a path. Unlike `realpathSync`, it also follows a link whose target does not exist yet, because
 * the engine would create a folder at that target.
 */
export function realPathOf(path: string): string {
  try {
    return realpathSync(path);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ENOENT") return path;
    const entry = join(realPathOf(dirname(path)), basename(path));
    return linkOf(entry) === "" ? entry : realPathOf(resolve(dirname(entry), linkOf(entry)));
  }
}

/**
 * Returns the real path on this machine of a bind mount, or of a named volume whose driver options make it one.
 * Returns null for other mounts, and for devices without state, such as /dev/null.
 */
export function hostPathOf({ type, source = "", volume }: Mount, { volumes = {} }: Model): string | null {
  // The driver options `o: bind` and `device: PATH` make a named volume a bind mount of PATH.
  const { o: mountOptions = "", device } = volumes[source]?.driver_opts ?? {};
  const boundDevice = /\br?bind\b/.test(mountOptions) ? device : undefined;
  const path = type === "bind" ? source : boundDevice;
  if (path === undefined || statelessDevice.test(path)) return null;

  // Compose prints each `$` doubled, which is undone here.
  return realPathOf(join(path, volume?.subpath ?? "").replaceAll("$$", "$"));
}

/**
 * Whether the mount gives access to a running program, through a socket, or to a device or the kernel. Such a mount
 * cannot be replaced by a copy, and a socket or a device can be used even with `:ro`.
 */
export function isSocketOrDevice(path: string, { read_only: isReadOnly }: Pick<Mount, "read_only">): boolean {
  const stats = statsOf(path);
  const isSpecialFile = stats ? !stats.isFile() && !stats.isDirectory() : path.endsWith(".sock");
  const writesToKernel = isReadOnly !== true && kernelInterface.test(path);
  return isSpecialFile || folderOfSocketsOrDevices.test(path) || writesToKernel;
}

/** A folder through which even a read-only mount may lead to a program of this machine. */
export interface WayOut {
  readonly folder: string;
  /** A socket, a FIFO or a device in the folder. Null if this user may not look into it, while a container may. */
  readonly socket: string | null;
}

/**
 * Searches a folder at every depth, and returns the ways out, of which none lies within another. Links need not be
 * followed, because a container resolves them among its own files. The search reads only the lists of names, which
 * takes about a second for the 200,000 files of a /usr.
 */
export function waysOutOf(root: string): readonly WayOut[] {
  // The kernel's own files are no sockets, and a writable mount of them needs a consent.
  if (statsOf(root)?.isDirectory() !== true || /^\/(?:proc|sys)\//.test(`${root}/`)) return [];

  const found: WayOut[] = [];
  // The loop below also visits the folders that it appends.
  const folders = [root];
  for (const folder of folders) {
    const entries = orElse(null, () => readdirSync(folder, { withFileTypes: true }));
    const special = entries?.find((entry) => !entry.isFile() && !entry.isDirectory() && !entry.isSymbolicLink());

    if (special !== undefined) found.push({ folder, socket: join(folder, special.name) });
    else if (entries === null && statsOf(folder) !== undefined) found.push({ folder, socket: null });
    else for (const entry of entries ?? []) if (entry.isDirectory()) folders.push(join(folder, entry.name));
  }
  return found;
}

/** Returns the places at which this machine has mounted a file system that can be written to. */
export function writableMountPoints(table = readText("/proc/self/mounts") ?? ""): readonly string[] {
  const rows = table.split("\n").map((row) => row.split(" "));
  // The kernel writes a space in a path, for example, as `\040`.
  const unescape = (path: string): string =>
    path.replaceAll(/\\([0-7]{3})/g, (_, octal: string) => String.fromCodePoint(Number.parseInt(octal, 8)));

  // A look at the place of an automatic mount would trigger it.
  const writable = rows.filter(([, , type, options = ""]) => type !== "autofs" && /^rw\b/.test(options));
  return [...new Set(writable.map(([, path = ""]) => unescape(path)))];
}

const smallerMountAdvice =
  "in compose.minos.yml, mount it with :ro, or mount a smaller folder or a named volume at the same target";

/** Throws UsageError, with the hint `advice`, if the file or folder takes more room than `max`. */
export function assertSmall(root: string, max = maxCopy, advice = smallerMountAdvice): void {
  // The loop below also visits the paths that it appends.
  const paths = [root];
  let bytes = 0;

  for (const path of paths) {
    const stats = statsOf(path);
    bytes += statBlockBytes * (stats?.blocks ?? 0);
    if (stats?.isDirectory() === true) for (const name of namesIn(path)) paths.push(join(path, name));

    if (bytes > max.bytes || paths.length > max.files)
      throw new UsageError(
        `${root} is too large to copy for each run: it has more than ${max.bytes / 2 ** 30} GiB or ${max.files} files`,
        advice,
      );
  }
}
