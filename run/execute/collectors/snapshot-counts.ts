// Counts the snapshots in the nodes' logs. A run may lower a threshold of the system, such as the number of entries
// between two snapshots, so that nodes take them often. Only these counts show that the nodes really did so. The
// patterns of the log lines come from `System.snapshotLines`.
import { statSync } from "node:fs";
import { join } from "node:path";
import { logFile, originalLogOf } from "../../../cluster/index.js";
import { readLines } from "../../read-lines.js";
import type { Observer, RunContext } from "../observer.js";

/** Only a run with thresholds and a folder counts its snapshots. */
export function collectSnapshotCounts({ test, cluster, directory }: RunContext): Observer | null {
  const patterns = test.system.snapshotLines;
  if (directory === undefined || test.plan.thresholds === undefined || patterns === undefined) return null;

  // A snapshot that one node gets was sent by another, so any one of these lines counts as a snapshot that was sent.
  const transferPattern = patterns.sent ?? patterns.receiving ?? patterns.received;

  let logs: readonly { readonly path: string; readonly fromByte: number }[] = [];
  return {
    // Some systems take and send snapshots while they boot, and those lines must not count.
    afterBoot() {
      const paths = cluster.nodes.map((node) => originalLogOf(join(directory, "nodes", node, logFile)));
      logs = paths.map((path) => ({ path, fromByte: statSync(path, { throwIfNoEntry: false })?.size ?? 0 }));
    },

    async afterTeardown() {
      let taken = 0;
      let sent = 0;
      for (const { path, fromByte } of logs) {
        for await (const { text } of readLines(path, fromByte)) {
          if (patterns.taken !== undefined && text.search(patterns.taken) !== -1) taken += 1;
          if (transferPattern !== undefined && text.search(transferPattern) !== -1) sent += 1;
        }
      }
      return {
        snapshots: {
          taken: patterns.taken === undefined ? null : taken,
          sent: transferPattern === undefined ? null : sent,
        },
      };
    },
  };
}
