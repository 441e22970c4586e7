// The nodes share a disk with the run's folder, so a full one is the machine's failure and not theirs.
import { statfsSync } from "node:fs";

/** Not zero, because a node that ends frees a few blocks. */
const fullBelowBytes = 1024 * 1024;

/** Whether the disk of this directory is full now. False if the disk does not say. */
export function lacksRoom(directory: string): boolean {
  try {
    const { blocks, bavail, bsize } = statfsSync(directory);
    // A file system without a limit reports no blocks.
    return blocks > 0 && bavail * bsize < fullBelowBytes;
  } catch {
    return false;
  }
}
