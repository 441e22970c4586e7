// Keeps a second process out of a data directory. The kernel holds the lock, and no file records it. So a paused
// process keeps its lock, a dead one loses it, and a copy of the directory is not locked.
import { once } from "node:events";
import * as fs from "node:fs";
import * as net from "node:net";

/** `O_EXLOCK` in macOS' <sys/fcntl.h>: `open` also takes a `flock`. Node.js has no name for it. */
const exclusiveLockFlag = 0x20;
/**
 * The size of `sun_path` in unix(7). Only some releases of Node.js pad a shorter name with zeros, and so would bind
 * another name than the rest. A name of exactly this size is the same for all.
 */
const socketNameBytes = 108;

/**
 * Creates the directory if necessary, and locks it until this process ends. Rejects if it is
 * locked. On Linux the lock reaches as far as the network namespace, so containers with separate
 * networks must not share a directory.
 */
export async function lockDirectory(directory: string): Promise<void> {
  fs.mkdirSync(directory, { recursive: true });
  try {
    if (process.platform === "darwin") fs.openSync(directory, exclusiveLockFlag | fs.constants.O_NONBLOCK);
    else await bindNameOf(directory);
  } catch (cause) {
    const { code } = cause as NodeJS.ErrnoException;
    if (code !== "EADDRINUSE" && code !== "EAGAIN") throw cause;
    throw new Error(`another process uses ${directory}: stop it, or name another directory with --data`, { cause });
  }
}

/**
 * Locks a directory on Linux. Node.js has no `flock` there, but only one process can bind an abstract socket's name.
 */
async function bindNameOf(directory: string): Promise<void> {
  // The name is made of the directory's device and inode. The directory is left open, so that no other directory can
  // get the same inode number. The leading zero byte makes the name abstract: it is no file, and ends with the process.
  const { dev, ino } = fs.fstatSync(fs.openSync(directory, "r"), { bigint: true });
  const name = `\0minos-store-${dev}-${ino}`.padEnd(socketNameBytes, "-");
  const server = net.createServer((socket) => socket.destroy());
  await once(server.listen(name).unref(), "listening");
}
