// Starts `cluster/scripts/disk-holder.pl`, the program that holds one node's disk.
import { scriptText } from "../../common/index.js";
import type { PowerCut } from "../parts.js";
import { findProgram } from "./programs.js";

/** What the disk holder runs. */
export const diskHolderPrograms = [
  "perl",
  "mkfs.ext4",
  "mknod",
  "mount",
  "umount",
  "sync",
  "find",
  "touch",
  "cp",
] as const;

/** The disk holder reads one request per line, and answers `ok RESULT` or `error REASON`. */
export type DiskHolderRequest =
  | "create"
  | "check"
  | "flush"
  | "empty"
  | "hang"
  | "thaw"
  | `lose ${string}`
  | "cuts"
  | "watch-names"
  | `cut ${NonNullable<PowerCut["unsynced"]> | "flush"} ${number}`;

/** The image is sparse: it takes only the room that the node uses. */
const diskBytes = 8 * 2 ** 30;

/**
 * The command of a disk holder that mounts its disk on `folder`.
 * `deviceName`: the device file that it makes, because a container's /dev shows no new devices.
 */
export const diskHolderCommand = (folder: string, deviceName = ""): string[] => [
  "perl",
  "-e",
  scriptText("cluster/scripts/unsynced-data.pl") +
    scriptText("cluster/scripts/unsynced-names.pl") +
    scriptText("cluster/scripts/failed-sync.pl") +
    scriptText("cluster/scripts/disk-holder.pl"),
  folder,
  deviceName,
  String(diskBytes),
];

/** Why this machine's programs cannot keep a disk; null if they can. */
export function whyNoDiskHolder(morePrograms: readonly string[] = []): string | null {
  // Other processors number their ioctls differently.
  if (process.platform !== "linux" || !["x64", "arm64"].includes(process.arch))
    return "a power cut needs Linux on x64 or arm64";
  const missing = [...diskHolderPrograms, ...morePrograms].filter((name) => findProgram(name) === null);
  if (missing.length === 0) return null;
  return `this machine lacks ${missing.join(", ")} (Debian: perl-base, e2fsprogs, mount, util-linux)`;
}
