// On a full disk a node cannot even log why it ends, so Minos looks at the disk itself.
import { statfs } from "node:fs/promises";
import { ClusterError } from "../../cluster/index.js";

/** Not zero, because the teardown after a failed boot frees a few blocks. */
const fullBelowBytes = 1024 * 1024;

/** Adds the cause to the error of a boot if the disk of the run's directory is full. */
export async function explainBootFailure(directory: string, error: unknown): Promise<unknown> {
  const disk = await statfs(directory).catch(() => null);
  // A file system without a limit reports no blocks.
  const isFull = disk !== null && disk.blocks > 0 && disk.bavail * disk.bsize < fullBelowBytes;
  if (!isFull || !(error instanceof ClusterError)) return error;
  const hint = "make room, or name another place with --store";
  return new ClusterError(`the disk is full: ${error.message}`, hint, error.logTail);
}
