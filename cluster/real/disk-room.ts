// A disk that no fault has filled is the machine's failure, and not that of its nodes.
import { statfsSync } from "node:fs";
import { orElse } from "../../common/index.js";

/** Not zero, because a node that ends frees a few blocks and files. */
const fullBelowBytes = 1024 * 1024;
const fullBelowInodes = 4;

/** Whether the disk of this path lacks space or inodes now. False if the disk does not say. */
export const lacksRoom = (path: string): boolean =>
  orElse(false, () => {
    const { blocks, bavail, bsize, files, ffree } = statfsSync(path);
    // A file system without a limit reports no blocks or no inodes, and a tiny one is not full while it is half empty.
    const lacksBytes = bavail * bsize < Math.min(fullBelowBytes, (blocks * bsize) / 2);
    return lacksBytes || ffree < Math.min(fullBelowInodes, files / 2);
  });
