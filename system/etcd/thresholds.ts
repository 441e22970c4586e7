// The "thresholds" of etcd: small values for its flags, with which it takes snapshots, commits and compacts often
// enough for a short test to reach that code. Each flag lists the values that a run may draw.
import type { NodeContext, System } from "../../cluster/index.js";
import { goThresholds } from "../common/go-runtime.js";
import { objectsThreshold } from "../common/objects.js";
import { settingsOf, thresholdsOfSwitches, type Switches } from "../common/switches.js";

/**
 * Whether this is etcd 3.4 or 3.5. Some of their flags have the prefix `experimental`.
 */
export const isBefore36 = (version: string): boolean => /^3\.[45]\./.test(version);

/** With 1, each new watcher of the client `lean` asks for its progress. */
export const progressRequestsThreshold = "progress-requests";

const ofAllVersions: NonNullable<System["thresholds"]> = {
  "snapshot-count": [50, 200, 1_000],
  "snapshot-catchup-entries": [5, 10, 50],
  // etcd commits writes to its database in batches, whose size and age these two flags limit. Smaller values are left
  // out on purpose. A database that commits after each write would still have a write that the Raft log has lost, and
  // so would hide that loss.
  "backend-batch-limit": [50, 1_000],
  "backend-batch-interval-ms": [25, 50, 100],
  "compaction-batch-limit": [50, 200],
  "progress-notify-ms": [300, 1_000, 3_000],
  assertions: [0, 0, 0, 1],
  ...goThresholds,
};

const switches: Switches = {
  "no-pre-vote": ["--pre-vote=false"],
  "array-freelist": ["--backend-bbolt-freelist-type=array"],
  "defragment-at-start": ["--bootstrap-defrag-threshold-megabytes=1"],
  "copied-read-buffer": ["--feature-gates=TxnModeWriteWithSharedBuffer=false"],
};

const ignoredSwitches: Switches = Object.fromEntries(Object.keys(switches).map((name) => [name, []]));

/**
 * Many releases before 3.6 have published bugs that requests for progress and the models show at once, and that would hide all
 * others. So they get both only on request. The switches are written for the flags and the defaults of 3.6. Older releases
 * ignore them, so that a find can be repeated there.
 */
export const thresholdsOf = (version: string): NonNullable<System["thresholds"]> =>
  isBefore36(version)
    ? {
        ...ofAllVersions,
        [progressRequestsThreshold]: [0],
        ...thresholdsOfSwitches(switches, [0]),
        [objectsThreshold]: [0],
      }
    : {
        ...ofAllVersions,
        [progressRequestsThreshold]: [0, 1, 1, 1],
        ...thresholdsOfSwitches(switches),
        [objectsThreshold]: [2],
      };

/**
 * The thresholds for workloads with watchers. A compaction removes old revisions in batches. With tiny batches, the
 * last one is often exactly full, which is otherwise a rare case in etcd's code. Tiny batches make compactions slow, so
 * they are used only where clients read old revisions and could notice a mistake, as watchers do.
 */
export const watchThresholds = { "snapshot-count": [20, 50], "compaction-batch-limit": [3, 4] } as const;

const thresholdsWithoutFlag = [
  "progress-notify-ms",
  "assertions",
  progressRequestsThreshold,
  objectsThreshold,
  ...Object.keys(goThresholds),
];

/** The command-line flags for the run's thresholds. */
export const thresholdArgs = (version: string, context: NodeContext): readonly string[] =>
  settingsOf(context.thresholds, isBefore36(version) ? ignoredSwitches : switches, (name, value) => {
    if (thresholdsWithoutFlag.includes(name)) return [];
    if (name === "snapshot-catchup-entries" && isBefore36(version)) return [];
    if (name === "backend-batch-interval-ms") return `--backend-batch-interval=${value}ms`;
    if (name !== "compaction-batch-limit") return `--${name}=${value}`;

    // With the default pause of 10 ms between tiny batches, a compaction could not keep up with the writes. So the
    // pause is shortened, except in old versions, which have no flag for it.
    return isBefore36(version)
      ? `--experimental-${name}=${value}`
      : [`--${name}=${value}`, "--compaction-sleep-interval=1ms"];
  });

/**
 * Sets how many entries a leader keeps behind its snapshot, in a version before 3.6. Only late releases of 3.5 have that
 * option. The others would refuse a flag, but they ignore this variable, and keep 5,000 entries.
 */
export function catchUpVariables(version: string, context: NodeContext): Readonly<Record<string, string>> {
  const entries = context.thresholds["snapshot-catchup-entries"];
  if (entries === undefined || !isBefore36(version)) return {};
  return { ETCD_EXPERIMENTAL_SNAPSHOT_CATCHUP_ENTRIES: String(entries) };
}

/**
 * Makes etcd send an idle watcher a progress notification every 100 ms, or as the thresholds say, instead of every ten
 * minutes. A version without the option ignores the variable.
 */
export const progressVariables = (version: string, context: NodeContext): Readonly<Record<string, string>> => ({
  [`ETCD_${isBefore36(version) ? "EXPERIMENTAL_" : ""}WATCH_PROGRESS_NOTIFY_INTERVAL`]: `${context.thresholds["progress-notify-ms"] ?? 100}ms`,
});

/** The log lines by which Minos sees that a member has taken a snapshot, or has received one from its leader. */
export const snapshotLines = {
  taken: /"msg":"saved snapshot(?: to disk)?"/,
  receiving: /"msg":"receiving database snapshot"/,
  received: /"msg":"applied snapshot"/,
};
