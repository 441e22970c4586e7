// What the mounts of a compose file lead to on this machine.
import { lstatSync, realpathSync } from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import { orElse, UsageError } from "../../../common/index.js";
import { linkOf, namesIn } from "../../../cluster/index.js";
import type { Model, Mount } from "./model.js";

export const maxCopy = { bytes: 2 ** 30, files: 200_000 };

/** Also true for the folder itself. */
export const isWithin = (path: string, folder: string): boolean => join(path, "/").startsWith(join(folder, "/"));

/** Undefined if nothing is there. Null if this user may not look, although the engine may. */
export const statsOf = (path: string) => orElse(null, () => lstatSync(path, { throwIfNoEntry: false }));

/** Also follows a link that leads nowhere yet, because the engine would make a folder at its end. */
function realPathOf(path: string): string {
  try {
    return realpathSync(path);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ENOENT") return path;
    const entry = join(realPathOf(dirname(path)), basename(path));
    return linkOf(entry) === "" ? entry : realPathOf(resolve(dirname(entry), linkOf(entry)));
  }
}

/** The real path of a bind mount, or of a named volume that is one. Null for other mounts, and for devices without state. */
export function hostPathOf({ type, source = "", volume }: Mount, { volumes = {} }: Model): string | null {
  const { o: options = "", device } = volumes[source]?.driver_opts ?? {};
  const path = type === "bind" ? source : /\br?bind\b/.test(options) ? device : undefined;
  if (path === undefined || /^\/dev\/(?:null|zero|u?random)$/.test(path)) return null;
  return realPathOf(join(path, volume?.subpath ?? "").replaceAll("$$", "$"));
}

/** Whether the mount reaches a program or the kernel, so that neither a copy nor `:ro` protects this machine. */
export function isSocketOrDevice(path: string, { read_only: isReadOnly }: Mount): boolean {
  const stats = statsOf(path);
  if (stats ? !stats.isFile() && !stats.isDirectory() : path.endsWith(".sock")) return true;
  // /run has the sockets of the engine and of other services.
  return /^\/(?:dev|run)$/.test(path) || (isReadOnly !== true && /^\/(?:proc|sys|dev(?!\/shm))(?:\/|$)/.test(path));
}

/** Throws UsageError if the file or folder takes more room than `max`. */
export function assertSmall(root: string, max = maxCopy): void {
  const paths = [root];
  let bytes = 0;
  for (const path of paths) {
    const stats = statsOf(path);
    bytes += 512 * (stats?.blocks ?? 0);
    if (stats?.isDirectory() === true) for (const name of namesIn(path)) paths.push(join(path, name));
    if (bytes > max.bytes || paths.length > max.files)
      throw new UsageError(
        `${root} is too large to copy for each run: it has more than ${max.bytes / 2 ** 30} GiB or ${max.files} files`,
        "in compose.minos.yml, mount it with :ro, or mount a smaller folder or a named volume at the same target",
      );
  }
}
