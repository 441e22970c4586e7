// Everything that a run can list as not tested. Each entry is one kind of bug that a valid verdict says nothing about.
//
// There are three tables: the entries that a fault can test, those that no fault can test, and those that depend on
// what the nodes report. A witness of an entry is a fault of the run that would have exposed such a bug. A row of the
// first table names the rules that a fault must pass to be its witness, beyond those that all faults must pass
// (witness.ts). advice.ts says how to test an entry. The ids are stored in verdicts, so do not rename them.
import type { NotTested } from "../../../checker/index.js";
import type { WrittenOnceCoverage } from "../../run-record.js";
import {
  lossByError,
  pointsWithoutFailedRead,
  pointsWithoutFailedSync,
  pointsWithoutFailedWrite,
  whyFailedReadNotTested,
  whyFailedSyncNotTested,
  whyFailedWriteNotTested,
} from "./call-errors.js";
import {
  whyBypassed,
  whyCrashPointNotReached,
  whyDamageNotRead,
  whyFullDiskNotMet,
  whyMostReplicasNotHit,
  whyNoLateMessage,
  whyNotLeader,
} from "./fault-rules.js";
import {
  lossOfUnsyncedData,
  whyFsyncNotTested,
  whyTornWriteNotTested,
  whyUnsyncedNamesNotTested,
} from "./power-cuts.js";
import type { LossRule, WitnessRule } from "./rule.js";
import type { RunFacts, WitnessInput } from "./run-facts.js";
import { fromExtensions } from "../../../common/index.js";
import { builtInKinds, type TestedByFault } from "../../../nemesis/index.js";
import type { JudgeExtension } from "../extension.js";

export interface Entry {
  /** The entry in a few words. Default: the words of its id. */
  readonly topic?: string;
  /** Says what was not tested, and what it would take. */
  readonly message: string;
}

/** An entry that leaves the list when a fault is its witness. */
export interface FaultEntry extends Entry {
  /** Whether the entry means anything for this run. If not, neither list has it. Default: it does. */
  readonly applies?: (input: WitnessInput) => boolean;
  /** The entry's faults have no targets, because they hit something that all nodes share. */
  readonly concernsAllNodes?: true;
  /** Says why a node has not met a fault in the way that this entry needs. Default: any confirmed fault will do. */
  readonly whyNoEffect?: WitnessRule;
  /**
   * Set if the entry's bugs show as a lost write. A witness then needs a workload that notices such a loss, and a
   * write that was read before anything overwrote it.
   */
  readonly loss?: LossRule;
  /** The crash points for which the entry stays on the list although it has a witness. */
  readonly untriedPoints?: (facts: RunFacts) => readonly string[];
}

/** The rule for a fault that can lose any write, however old. */
const lossOfAnyWrite: LossRule = {};

/** Each kind of fault names in its `tests` the entries of which it can be a witness. */
const standardEntries: Readonly<Record<TestedByFault, FaultEntry>> = {
  "recovery-from-disk": {
    topic: "recovery from disk",
    message: "Recovery from disk was not tested. That takes a kill of most replicas after they have stored a write.",
    whyNoEffect: whyMostReplicasNotHit,
    loss: { ignoresKeysKeptElsewhere: true },
  },
  "missing-fsyncs": {
    topic: "missing fsyncs",
    message:
      "A missing fsync was not tested. A killed process leaves the page cache behind, so that takes a power cut.",
    whyNoEffect: whyFsyncNotTested,
    loss: lossOfUnsyncedData,
  },
  "torn-writes": {
    topic: "torn writes",
    message: "Torn writes were not tested. That takes a power cut that tears or zeroes a write which is not synced.",
    whyNoEffect: whyTornWriteNotTested,
  },
  "unsynced-names": {
    topic: "unsynced names",
    message: "A folder that is never synced was not tested. ext4 hides that, so it takes the fault `unsynced-names`.",
    whyNoEffect: whyUnsyncedNamesNotTested,
    loss: lossOfUnsyncedData,
  },
  "paused-leaders": {
    topic: "paused leaders",
    message: "Leaders that wake up late were not tested. That takes a pause of a leader.",
    whyNoEffect: whyNotLeader,
  },
  partitions: {
    topic: "partitions",
    message: "Partitions and resets were not tested. That takes a cut of a link that the system uses.",
    whyNoEffect: whyBypassed,
  },
  "late-messages": {
    message:
      "Messages between nodes that arrive out of order were not tested. That takes bytes on an old connection that a newer one has overtaken.",
    whyNoEffect: whyNoLateMessage,
  },
  "clock-skew": {
    topic: "clock skew",
    message: "Leases and timeouts that trust clocks were not tested. That takes a clock that is moved.",
  },
  "full-disks": {
    message: "Full disks were not tested. That takes a write that finds no room.",
    whyNoEffect: whyFullDiskNotMet,
    loss: lossOfAnyWrite,
  },
  "damaged-disks": {
    topic: "damaged disks",
    message: "Corruption and misdirected writes were not tested. That takes damage to data that a node reads.",
    whyNoEffect: whyDamageNotRead,
    loss: lossOfAnyWrite,
  },
  "membership-changes": {
    topic: "membership changes",
    message: "Reconfiguration was not tested. That takes a member that is added or removed.",
  },
  "crash-points": {
    message: "Crashes between two changes of a file were not tested. That takes a node that reaches a crash point.",
    whyNoEffect: whyCrashPointNotReached,
    loss: lossOfAnyWrite,
    untriedPoints: (facts) => facts.input.untriedPoints ?? [],
  },
  "failed-writes": {
    topic: "disk errors",
    message:
      "A short write, or a write, rename or other change that fails, was not tested. That takes such an error at a crash point, and a node that then ends or acknowledges several writes.",
    whyNoEffect: whyFailedWriteNotTested,
    loss: lossByError,
    untriedPoints: pointsWithoutFailedWrite,
  },
  "failed-syncs": {
    topic: "failed syncs",
    message:
      "A failed fsync that drops its pages, as on Linux, was not tested. That takes an error at a sync, with `live_ms` and `power_cut`.",
    whyNoEffect: whyFailedSyncNotTested,
    loss: lossByError,
    untriedPoints: pointsWithoutFailedSync,
  },
  "failed-reads": {
    topic: "failed reads",
    message:
      "A read, an open or a listing that fails was not tested. That takes such an error on most replicas, and a restart after it.",
    whyNoEffect: whyFailedReadNotTested,
    loss: lossOfAnyWrite,
    untriedPoints: pointsWithoutFailedRead,
  },
  "broken-connections": {
    message:
      "Requests that come twice or late, and clients that reconnect, were not tested. That takes a fault of a client's connection.",
  },
};

/** No fault of Minos can be a witness of these entries, so every run lists them. */
export const entriesWithoutFault: Readonly<Record<string, Entry>> = {
  "late-fsyncs": {
    topic: "late fsyncs",
    message:
      "An fsync that comes just after the answer, or after a read has shown the value, may not have been tested. Only a power cut within that moment shows it.",
  },
  "reordered-writes": {
    message:
      "A disk's own cache, and a later part of a file that is saved before an earlier one, were not tested. A power cut takes only what is in the page cache, from the end.",
  },
  "unsynced-renames": {
    topic: "unsynced renames",
    message:
      "A rename of a file that is not synced may not have been tested. Only a power cut soon after that rename shows it.",
  },
  "old-data": {
    topic: "old data",
    message:
      "Data that is written once, and then lives only in a snapshot, may not have been tested. Nothing shows that a node has read such a key from a snapshot.",
  },
  "unnoticed-damage": {
    topic: "unnoticed damage",
    message:
      "Damage that a node does not notice may not have been tested. Nothing shows that a read depended on the damaged bytes: a later write or another replica may hide them.",
  },
  "mmap-crashes": {
    topic: "crashes at mmap or io_uring writes",
    message: "Crash points are system calls, so no fault was aimed at a write through mmap or io_uring.",
  },
  "timing-bugs": {
    topic: "timing bugs",
    message:
      "The seed chose the times of the faults. A bug that needs exact timing may take many seeds, or a simulation.",
  },
};

/**
 * The statuses, the logs or the reads of a run decide which of these entries it lists. An entry whose name begins with
 * `maybe` is listed if the system does not report enough to tell.
 */
export const entriesOfStatuses = {
  laggingReplicas: {
    id: "lagging-replicas",
    topic: "replicas that lag",
    message: "A replica that lags where no client reads it: the status has no decidedIndex.",
  },
  uncompared: {
    id: "differing-replicas",
    topic: "replicas that differ",
    message:
      "Not all replicas were compared. That takes a `digest` in the description or the client, and a run that recovers from its faults.",
  },
  routing: {
    id: "answering-node",
    topic: "which node answered",
    message: "A node with wrong data that no client chose to ask: the clients route, so the history names no node.",
  },
  otherCopy: {
    id: "clients-reach-nodes",
    topic: "whether the clients really talk to the nodes that get the faults",
    isUnknown: true,
    message:
      "The clients may talk to another copy of the system, or all to one node: no kill or pause has shown whom they reach.",
  },
  noElection: {
    id: "elections",
    topic: "elections",
    message: "No leader changed during the load, so the code that replaces a leader was not tested.",
  },
  maybeNoElection: {
    id: "elections",
    topic: "elections",
    isUnknown: true,
    message: "Elections may not have been tested: no status names a leader.",
  },
  noSnapshot: {
    id: "snapshots",
    topic: "snapshots",
    message: "No node took a snapshot during the load, so snapshots and the compaction after them were not tested.",
  },
  maybeNoSnapshot: {
    id: "snapshots",
    topic: "snapshots, compaction",
    isUnknown: true,
    message: "Snapshots and compaction may not have been tested: no status has a snapshotIndex.",
  },
  noTransfer: {
    id: "snapshot-transfer",
    topic: "catching up from a snapshot",
    message: "Nodes took snapshots, but no log shows that one was sent. So catching up from a snapshot was not tested.",
  },
  maybeNoTransfer: {
    id: "snapshot-transfer",
    message: "Catching up from another node's snapshot may not have been tested.",
  },
  noWrittenOnce: {
    id: "skipped-writes",
    topic: "writes that a replica skips",
    message: "No key could be written only once, so a later write may have hidden one that a replica skipped.",
  },
  unread: { id: "skipped-writes", message: "Some node did not answer all reads of the keys that were written once." },
  noMovedSession: {
    id: "moving-sessions",
    topic: "sessions that move",
    message: "No session moved to another node. That takes a client that hands out session tokens.",
  },
  noLargeValues: {
    id: "large-values",
    message: "Large values were not tested: nothing says that the client can store them.",
  },
} as const satisfies Record<string, NotTested>;

/** The id of the entry for a run in which a supervisor could have hidden a crash. */
export const unseenExitsId = "worker-crashes";

/** What remains untested although the run had keys that are written only once. */
export function gapsOfWrittenOnce(coverage: WrittenOnceCoverage): readonly NotTested[] {
  if (!coverage.hasKeys) return [entriesOfStatuses.noWrittenOnce];

  const gaps: NotTested[] = [];
  if (!coverage.isReadEverywhere) gaps.push(entriesOfStatuses.unread);
  if (!coverage.hasLargeValues) gaps.push(entriesOfStatuses.noLargeValues);
  return gaps;
}

/** The entries that the extensions bring, each with its id. */
export const entriesOfExtensions = fromExtensions((extensions: readonly JudgeExtension[]) =>
  extensions.flatMap(({ notTested = {} }) => Object.entries(notTested)),
);

/** The entries of the base and of the extensions that some kind of fault can test, by their ids. */
export const entriesOfFaults = fromExtensions((): ReadonlyMap<string, FaultEntry> => {
  const testedIds = new Set([...builtInKinds().values()].flatMap(({ tests = [] }) => tests));
  return new Map([...Object.entries(standardEntries), ...entriesOfExtensions().filter(([id]) => testedIds.has(id))]);
});
