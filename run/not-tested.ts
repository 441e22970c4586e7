// What a run has not tested: the faults that it lacked, and the code of the system that never ran.
import type { StatusSample, System } from "../cluster/index.js";
import type { HistoryEvent } from "../history/index.js";
import { blindSpots, type BlindSpot } from "../nemesis/index.js";
import type { SnapshotCounts } from "./thresholds/snapshots.js";

/** The blind spots that the statuses of a run show, or cannot rule out. */
const spots = {
  replicas: {
    topic: "replicas that lag or differ",
    sentence: "A replica that lags or differs where no client reads it: the status has no decidedIndex.",
  },
  routing: {
    topic: "which node answered",
    sentence: "A node with wrong data that no client chose to ask: the clients route, so the history names no node.",
  },
  noElection: {
    topic: "elections",
    sentence: "No leader changed during the load, so the code that replaces a leader was not tested.",
  },
  untoldElections: {
    topic: "elections",
    isUnknown: true,
    sentence: "Elections may not have been tested: no status names a leader.",
  },
  noSnapshot: {
    topic: "snapshots",
    sentence: "No node took a snapshot during the load, so snapshots and the compaction after them were not tested.",
  },
  untoldSnapshots: {
    topic: "snapshots, compaction",
    isUnknown: true,
    sentence: "Snapshots and compaction may not have been tested: no status has a snapshotIndex.",
  },
  noTransfer: {
    topic: "catching up from a snapshot",
    sentence:
      "Nodes took snapshots, but no log shows that one was sent. So catching up from a snapshot was not tested.",
  },
  untoldTransfer: {
    sentence: "Nodes took snapshots, but catching up from another node's snapshot may not have been tested.",
  },
} as const satisfies Record<string, BlindSpot>;

/** Every blind spot that does not depend on the faults of a run. */
export const spotsOfStatuses: readonly BlindSpot[] = Object.values(spots);

export interface Evidence {
  readonly system: Pick<System, "electsLeaders" | "clientsRoute">;
  /** The kinds of the faults that took effect. */
  readonly kinds: readonly string[];
  readonly events: readonly HistoryEvent[];
  /** The statuses since the load began. */
  readonly samples: readonly Pick<StatusSample, "node" | "status">[];
  /** What the logs show, if the run has counted that. */
  readonly snapshots?: SnapshotCounts | undefined;
}

export function notTestedIn({ system, kinds, events, samples, snapshots }: Evidence): readonly BlindSpot[] {
  const first = new Map<string, number>();
  const seen = { index: false, leader: false, snapshot: false };
  for (const { node, status } of samples)
    for (const { group, decidedIndex, leader = null, snapshotIndex } of status?.groups ?? []) {
      seen.index ||= decidedIndex !== undefined;
      seen.leader ||= leader !== null;
      if (snapshotIndex === undefined || seen.snapshot) continue;
      const key = `${node} ${group}`;
      if (!first.has(key)) first.set(key, snapshotIndex);
      seen.snapshot = snapshotIndex > (first.get(key) ?? 0);
    }
  const hasElection = events.some((event) => event.type === "node" && event.what === "leader-change");
  const byStatus = seen.snapshot ? spots.untoldTransfer : first.size > 0 ? spots.noSnapshot : spots.untoldSnapshots;
  return [
    ...blindSpots(kinds),
    ...(samples.length > 0 && !seen.index ? [spots.replicas] : []),
    ...(system.clientsRoute === true ? [spots.routing] : []),
    ...(hasElection || system.electsLeaders === false ? [] : [seen.leader ? spots.noElection : spots.untoldElections]),
    ...(snapshots === undefined ? [byStatus] : notTestedInLogs(snapshots)),
  ];
}

function notTestedInLogs({ taken, sent }: SnapshotCounts): readonly BlindSpot[] {
  if (taken === 0) return [spots.noSnapshot];
  if (sent === null) return [spots.untoldTransfer];
  return sent === 0 ? [spots.noTransfer] : [];
}
