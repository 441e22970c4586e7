// The limits that make etcd take snapshots, commit and compact often.
import type { NodeContext, System } from "../../cluster/index.js";

/** Before 3.6, a leader keeps 5,000 entries behind its snapshot, and the flag of compactions is experimental. */
const isOld = (version: string): boolean => /^3\.[45]\./.test(version);

export const thresholdsOf = (version: string): NonNullable<System["thresholds"]> => ({
  "snapshot-count": [50, 200, 1_000],
  ...(isOld(version) ? {} : { "snapshot-catchup-entries": [10, 50, 200] }),
  // A database that commits after each write would hide a write that the log has lost.
  "backend-batch-limit": [50, 1_000],
  "backend-batch-interval-ms": [25, 50, 100],
  "compaction-batch-limit": [50, 200],
});

/** Tiny batches often end with a full one. They make compactions slow, which pays only if clients read old revisions. */
export const watchThresholds = { "snapshot-count": [50, 200], "compaction-batch-limit": [3, 4] } as const;

export const thresholdArgs = (version: string, { thresholds }: NodeContext): readonly string[] =>
  Object.entries(thresholds).flatMap(([name, value]) => {
    if (name === "backend-batch-interval-ms") return `--backend-batch-interval=${value}ms`;
    if (name !== "compaction-batch-limit") return `--${name}=${value}`;
    // With the default 10 ms between tiny batches, a compaction is slower than the writes. Old versions lack the
    // option.
    return isOld(version)
      ? `--experimental-${name}=${value}`
      : [`--${name}=${value}`, "--compaction-sleep-interval=1ms"];
  });

/** By default, an idle watcher gets a progress notification every ten minutes. A version without the option ignores it. */
export const progressVariables = (version: string): Readonly<Record<string, string>> => ({
  [`ETCD_${isOld(version) ? "EXPERIMENTAL_" : ""}WATCH_PROGRESS_NOTIFY_INTERVAL`]: "100ms",
});

export const snapshotLines = { taken: /"msg":"saved snapshot(?: to disk)?"/, received: /"msg":"applied snapshot"/ };
