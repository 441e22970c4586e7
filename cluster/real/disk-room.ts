// Detects a full disk. A node that ends because the machine ran out of space has not crashed by its own mistake, so
// node-watch.ts checks the disks of each node while it runs.
import { statfsSync } from "node:fs";
import { orElse } from "../../common/index.js";

/**
 * A disk counts as full if it has fewer free bytes or inodes than this. The limits are above zero, because a node that
 * dies of a full disk frees a little space as it ends, and the disk must still count as full afterwards.
 */
const fullBelowBytes = 1024 * 1024;
const fullBelowInodes = 4;

/** Whether the file system of this path is out of space or inodes. Returns false if it cannot be asked. */
export const lacksRoom = (path: string): boolean =>
  orElse(false, () => {
    const stats = statfsSync(path);
    const freeBytes = stats.bavail * stats.bsize;
    const totalBytes = stats.blocks * stats.bsize;

    // Each limit is at most half of the total. So a tiny file system is not full while it is half empty, and one
    // without a limit, which reports a total of zero, is never full.
    const lacksBytes = freeBytes < Math.min(fullBelowBytes, totalBytes / 2);
    const lacksInodes = stats.ffree < Math.min(fullBelowInodes, stats.files / 2);
    return lacksBytes || lacksInodes;
  });
