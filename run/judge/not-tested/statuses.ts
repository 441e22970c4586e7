// What a run has not tested, as far as the nodes' statuses and logs tell. These entries (entries.ts) do not depend on
// any particular fault: either an election or a snapshot was seen during the load, or it was not.
import type { NotTested } from "../../../checker/index.js";
import type { System } from "../../../cluster/index.js";
import { runnerEvents, type History } from "../../../history/index.js";
import type { SnapshotCounts } from "../../run-record.js";
import { entriesOfStatuses as entries } from "./entries.js";
import type { WitnessInput } from "./run-facts.js";

interface StatusInput extends Pick<WitnessInput, "history" | "samples"> {
  readonly system: Pick<System, "clientsRoute" | "electsLeaders">;
  /** The snapshots that the logs show. Without these counts, the statuses must tell. */
  readonly snapshots?: SnapshotCounts | undefined;
}

/** What all statuses of a run show together. Each field of a status is optional, so a system may report none. */
interface StatusSummary {
  hasDecidedIndex: boolean;
  hasLeader: boolean;
  hasSnapshotIndex: boolean;
  /** The snapshot index of some node grew during the load. */
  hasNewSnapshot: boolean;
  /** The nodes that reported a hash of their log, by which the checker compares replicas. */
  readonly nodesWithLogHash: Set<string>;
}

export function notTestedByStatuses({ system, history, samples, snapshots }: StatusInput): readonly NotTested[] {
  const summary = summarize(samples);
  const notTested: NotTested[] = [];

  if (samples.length > 0) {
    if (!summary.hasDecidedIndex) notTested.push(entries.laggingReplicas);
    notTested.push(...notTestedByComparison(history, summary));
  }
  if (system.clientsRoute === true) notTested.push(entries.routing);

  const hasElection = history.others.some((event) => event.type === "node" && event.what === "leader-change");
  if (!hasElection && system.electsLeaders !== false) {
    notTested.push(summary.hasLeader ? entries.noElection : entries.maybeNoElection);
  }

  const ofSnapshots = snapshots === undefined ? snapshotGapsInStatuses(summary) : snapshotGapsInLogs(snapshots);
  return [...notTested, ...ofSnapshots];
}

function summarize(samples: StatusInput["samples"]): StatusSummary {
  const summary: StatusSummary = {
    hasDecidedIndex: false,
    hasLeader: false,
    hasSnapshotIndex: false,
    hasNewSnapshot: false,
    nodesWithLogHash: new Set(),
  };
  const firstSnapshotIndexes = new Map<string, number>();

  for (const { node, status } of samples) {
    for (const { group, decidedIndex, logHash = "", leader = null, snapshotIndex } of status?.groups ?? []) {
      summary.hasDecidedIndex ||= decidedIndex !== undefined;
      summary.hasLeader ||= leader !== null;
      if (decidedIndex !== undefined && logHash !== "") summary.nodesWithLogHash.add(node);
      if (snapshotIndex === undefined || summary.hasNewSnapshot) continue;

      const replica = `${node} ${group}`;
      const firstIndex = firstSnapshotIndexes.get(replica) ?? snapshotIndex;
      firstSnapshotIndexes.set(replica, firstIndex);
      summary.hasSnapshotIndex = true;
      summary.hasNewSnapshot = snapshotIndex > firstIndex;
    }
  }
  return summary;
}

/** Replicas are compared by their digests after the final reads, or by the hashes in their statuses. */
function notTestedByComparison(history: History, { nodesWithLogHash }: StatusSummary): readonly NotTested[] {
  const comparison = runnerEvents(history.others, "replicas-compared").at(-1)?.detail;
  if (comparison?.incomplete !== undefined) {
    return [{ ...entries.uncompared, message: `Not all replicas were compared: ${comparison.incomplete}.` }];
  }
  return comparison !== undefined || nodesWithLogHash.size > 1 ? [] : [entries.uncompared];
}

/** What the statuses leave untested of snapshots. They never show whether a snapshot was sent to another node. */
function snapshotGapsInStatuses({ hasNewSnapshot, hasSnapshotIndex }: StatusSummary): readonly NotTested[] {
  if (hasNewSnapshot) return [entries.maybeNoTransfer];
  return [hasSnapshotIndex ? entries.noSnapshot : entries.maybeNoSnapshot, entries.maybeNoTransfer];
}

function snapshotGapsInLogs({ taken, sent }: SnapshotCounts): readonly NotTested[] {
  if (taken === 0) return [entries.noSnapshot, entries.maybeNoTransfer];

  // A snapshot that was sent must have been taken, even if the system does not log that.
  const ofTaking = taken === null && (sent ?? 0) === 0 ? [entries.maybeNoSnapshot] : [];
  if (sent === null) return [...ofTaking, entries.maybeNoTransfer];
  return sent === 0 ? [...ofTaking, entries.noTransfer] : [];
}
