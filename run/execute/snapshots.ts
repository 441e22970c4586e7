// Counts snapshots in the nodes' logs. A small threshold alone does not show that its code ran.
import { statSync } from "node:fs";
import { join } from "node:path";
import { logFile, type NodeName, type System } from "../../cluster/index.js";
import { readLines } from "../read-lines.js";

export interface SnapshotCounts {
  readonly taken: number;
  /** Null: the description knows no line for it. */
  readonly sent: number | null;
}

/** Returns a function that counts the lines from now on. Some systems take and send snapshots while they boot. */
export function watchSnapshots(
  { taken, received }: NonNullable<System["snapshotLines"]>,
  directory: string,
  nodes: readonly NodeName[],
): () => Promise<SnapshotCounts> {
  const logs = nodes
    .map((node) => join(directory, "nodes", node, logFile))
    .map((path) => ({ path, fromByte: statSync(path, { throwIfNoEntry: false })?.size ?? 0 }));
  return async () => {
    const counts = { taken: 0, sent: 0 };
    for (const { path, fromByte } of logs)
      for await (const { text } of readLines(path, fromByte)) {
        if (text.search(taken) !== -1) counts.taken += 1;
        if (received !== undefined && text.search(received) !== -1) counts.sent += 1;
      }
    return received === undefined ? { ...counts, sent: null } : counts;
  };
}
