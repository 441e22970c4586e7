// Builds the command of a disk holder: the Perl program that creates and mounts a node's disk, and cuts its power.
// cluster/scripts/disk-holder.pl is that program and explains its requests. loop-disk.ts sends them.
import { scriptText } from "../../common/index.js";
import type { PowerCut } from "../parts.js";
import { findProgram } from "./programs.js";

/** The programs that a disk holder needs. */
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
  | "trace"
  | "clock"
  | "unread"
  | "watch-names"
  | `own-memory ${string}`
  | "reset-memory"
  | "opened-memory"
  | `cut ${NonNullable<PowerCut["unsynced"]> | "flush"} ${number}`;

/** The size of a disk. Its image is a sparse file, so it takes only the space that the node uses. */
const diskBytes = 8 * 2 ** 30;

/**
 * The command of a disk holder that mounts its disk on `folder`.
 * In a container, /dev shows no new loop devices, so the holder creates a device file at `deviceName` there.
 */
export const diskHolderCommand = (folder: string, deviceName = ""): string[] => [
  "perl",
  "-e",
  scriptText("cluster/scripts/unsynced-data.pl") +
    scriptText("cluster/scripts/kernel-trace.pl") +
    scriptText("cluster/scripts/flush-trace.pl") +
    scriptText("cluster/scripts/unsynced-names.pl") +
    scriptText("cluster/scripts/failed-sync.pl") +
    scriptText("cluster/scripts/shared-memory.pl") +
    scriptText("cluster/scripts/disk-holder.pl"),
  folder,
  deviceName,
  String(diskBytes),
];

/** Says why this machine cannot run a disk holder and `morePrograms`, or returns null if it can. */
export function whyNoDiskHolder(morePrograms: readonly string[] = []): string | null {
  // The script contains the numbers of ioctl requests, which differ on other processors.
  if (process.platform !== "linux" || !["x64", "arm64"].includes(process.arch))
    return "a power cut needs Linux on x64 or arm64";

  const missing = [...diskHolderPrograms, ...morePrograms].filter((name) => findProgram(name) === null);
  if (missing.length === 0) return null;
  return `this machine lacks ${missing.join(", ")} (Debian: perl-base, e2fsprogs, mount, util-linux)`;
}
