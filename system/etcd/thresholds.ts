// The thresholds of etcd: small values for its flags, with which it takes snapshots, commits and compacts often enough
// for a short test to reach that code.
import type { NodeContext, System } from "../../cluster/index.js";

/**
 * Before 3.6, a leader always keeps 5,000 entries behind its snapshot, and some flags have the prefix `experimental`.
 */
const isBefore36 = (version: string): boolean => /^3\.[45]\./.test(version);

export const thresholdsOf = (version: string): NonNullable<System["thresholds"]> => ({
  "snapshot-count": [50, 200, 1_000],
  ...(isBefore36(version) ? {} : { "snapshot-catchup-entries": [10, 50, 200] }),
  // Not smaller, because a database that commits after each write would hide a write that the log has lost.
  "backend-batch-limit": [50, 1_000],
  "backend-batch-interval-ms": [25, 50, 100],
  "compaction-batch-limit": [50, 200],
});

/**
 * With tiny batches, the last batch of a compaction is often exactly full, which is a rare case in etcd's code. They
 * also make compactions slow, which is worthwhile only if clients read old revisions, as watchers do.
 */
export const watchThresholds = { "snapshot-count": [50, 200], "compaction-batch-limit": [3, 4] } as const;

export const thresholdArgs = (version: string, { thresholds }: NodeContext): readonly string[] =>
  Object.entries(thresholds).flatMap(([name, value]) => {
    if (name === "backend-batch-interval-ms") return `--backend-batch-interval=${value}ms`;
    if (name !== "compaction-batch-limit") return `--${name}=${value}`;
    // With the default pause of 10 ms between tiny batches, a compaction is slower than the writes. Old versions have
    // no flag for that pause.
    return isBefore36(version)
      ? `--experimental-${name}=${value}`
      : [`--${name}=${value}`, "--compaction-sleep-interval=1ms"];
  });

/**
 * Makes etcd send an idle watcher a progress notification every 100 ms, instead of every ten minutes. A version without
 * the option ignores the variable.
 */
export const progressVariables = (version: string): Readonly<Record<string, string>> => ({
  [`ETCD_${isBefore36(version) ? "EXPERIMENTAL_" : ""}WATCH_PROGRESS_NOTIFY_INTERVAL`]: "100ms",
});

export const snapshotLines = { taken: /"msg":"saved snapshot(?: to disk)?"/, received: /"msg":"applied snapshot"/ };
