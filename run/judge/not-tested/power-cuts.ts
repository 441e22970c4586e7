// When a power cut counts as a test of fsync.
//
// A system that acknowledges a write without an fsync has the data only in the page cache. A kill leaves that cache
// alone, and a power cut drops it. But a run can cut the power, stay valid, and still have shown nothing: the node may
// keep its data on another disk, Linux may have saved the page by itself, another replica may supply the value, or a
// client may overwrite the key before anyone reads it. So a cut counts only if a missing fsync WOULD have shown:
//
//   clients   ─────── put k=1 ── ok ──────────┬── k is not served ──┬────────────────── get k ── ok ──►
//   node      ─ ready ──── changes file F ─── ✕        down         ├─ starts, reads F ───────────────►
//                     │◄──── at most 5 s ───►cut                  heal
//                                                                   │◄─ nothing replaces k=1 ─►│
//
// A confirmed cut counts as a test of "missing-fsyncs" (it is a witness, see witness.ts) for the service of a node if
// all of the following hold.
//
// 1. The workload would notice a lost write. It does not if it lists "lost-writes" or "missing-fsyncs" as not tested,
//    or if it has puts and its consistency model allows stale reads. (`blindSpotsOf` in list.ts)
// 2. The cut drops unsynced data for certain. One that tears writes may keep them, and a disk that hangs before the cut
//    is synced first. (`whyFsyncNotTested`)
// 3. The node keeps its data on the disk that lost its power: it changed a file there under load, and it read that
//    file again after the cut. "Under load" means after the call of the first write that was acknowledged between the
//    node's being ready and the cut. So a lock file, which changes only at a start, does not count, and neither does a
//    text log, which is never read. A simulated node has no other disk, and needs no such proof. (`diskActivityOf`)
// 4. The same fault hit more than half of the node's replicas. That includes replicas that it only killed: with
//    `behind_ms`, some replicas are killed early so that they miss the write, and the peers that got the write come
//    back last. A replica that has no volume, or fails condition 3, has lost nothing, and does not count.
//    (`whyFsyncNotTested`, and `whyReplicasHideLoss` in fault-rules.ts)
// 5. The last acknowledged write of some key before the heal was recent enough to be unsynced: it was called after the
//    node was ready, and at most 5 s before the fault was requested (or confirmed, if it waits for a crash point). If
//    the fault first lets other replicas fall behind (`behind_ms`) or watches names (`unsynced-names`), the write was
//    also called after the fault began. (`unsyncedSinceNs`)
// 6. That key depends on the nodes that were down. It belongs to the node's group, and if any read was answered during
//    the outage, then this key was tried too, and none of its reads was. (`findLoss` in witness.ts)
// 7. The first successful read of that key that was called after the fault's request, and that ended after the heal
//    began, would have shown the loss. Either no other write can have replaced the value by then, or the read returned
//    the value and no such write has the same one. A message that was dequeued before the heal does not count.
//    A successful cas counts as a read. In a very long run, the search for such a read is limited, and may miss one.
//    (`Operations.findReadThatShowsLoss` in operations.ts)
// 8. The node flushes its disk before writes are acknowledged. The cut keeps data that has reached the disk without a
//    flush, as with O_DIRECT, although a real disk may lose it. (flushes.ts)
//
// As for every fault, a write must have been acknowledged before the cut, a read must have been answered after it, and
// the node must have taken part in the work (witness.ts). A fault is looked at only if it counts as a power cut
// (`effectiveFaults` in ../documented.ts). A crash point with `power_cut` does, and a cut that follows a flush does not.
//
// The rules for torn writes and for unsynced names use the same evidence, so they are here too.
import { runnerEvents, type TimeNs } from "../../../history/index.js";
import { whyReplicasHideLoss } from "./fault-rules.js";
import { whyNotFlushing } from "./flushes.js";
import type { Candidate, LossRule, Rejection } from "./rule.js";
import { isDuring, type RunFacts } from "./run-facts.js";

/** An older write does not count as unsynced. Linux may have saved it, since ext4 commits its journal this often. */
const maxUnsyncedNs = 5e9;

/** Conditions 2 to 4, and 8. */
export function whyFsyncNotTested(candidate: Candidate): Rejection | null {
  const { fault, node, facts } = candidate;

  if (cutSpecOf(candidate)?.unsynced === "tear") return { why: "a cut that tears may keep unsynced writes" };
  const hangMs = facts.specOf(fault, "power-cut")?.hang_ms ?? 0;
  if (hangMs > 0) return { why: "a disk that hangs is synced first" };

  const keepsDataOnDisk = facts.input.isVirtual || diskActivityOf(candidate)?.isReadBack === true;
  if (!keepsDataOnDisk) {
    const advice = "if this node stores data, keep the data in a volume, or in the `dataDirectory` of a module";
    return { why: `nothing shows that ${node} keeps its data on a disk that lost its power`, advice };
  }

  // A real node without any record of the cut has no volume, and keeps its files. Only `behind_ms` spares others too.
  const isLoserByDefault = facts.input.isVirtual || (cutSpecOf(candidate)?.behind_ms ?? 0) > 0;
  const losers = fault.targets.filter(
    (target) => diskActivityOf({ ...candidate, node: target })?.isReadBack ?? isLoserByDefault,
  );
  return whyReplicasHideLoss(candidate, losers) ?? whyNotFlushing(candidate);
}

/** Conditions 5 to 7: witness.ts searches for the write and the read that this describes. */
export const lossOfUnsyncedData: LossRule = { sinceNs: unsyncedSinceNs, ignoresKeysKeptElsewhere: true };

/** The time from which an acknowledged write may have existed only in the page cache when the power was cut. */
function unsyncedSinceNs(candidate: Candidate): TimeNs {
  const { fault, node, facts } = candidate;
  // What an earlier process of the node wrote may have been synced at the restart.
  const readyNs = facts.readySinceNs(fault, node);
  const oldestUnsyncedNs = facts.timesOf(fault).hitNs - maxUnsyncedNs;

  // Replicas that the fault kills first, so that they miss some writes, still hold all writes from before the fault.
  const leavesPeersBehind = (cutSpecOf(candidate)?.behind_ms ?? 0) > 0;
  // The fault `unsynced-names` syncs the disk when it begins to watch for new names.
  const beginsWithSync = facts.specOf(fault, "unsynced-names") !== undefined;
  const faultBeganNs = leavesPeersBehind || beginsWithSync ? (fault.requested ?? 0) : 0;

  return Math.max(readyNs, oldestUnsyncedNs, faultBeganNs);
}

/**
 * A cut tests for a missing fsync of a folder under two conditions: the node has created or renamed a file, and the cut
 * counts as a test for a missing fsync of a file.
 */
export function whyUnsyncedNamesNotTested(candidate: Candidate): Rejection | null {
  const hadNewNames = diskActivityOf(candidate)?.hadNewNames === true;
  if (!hadNewNames) return { why: `${candidate.node} made no new name in the time before the cut` };
  return whyFsyncNotTested(candidate);
}

/** A torn write tests the node's recovery only if the node reads the torn file. */
export function whyTornWriteNotTested(candidate: Candidate): Rejection | null {
  const hasReadTornFile = diskActivityOf(candidate)?.isTornFileReadBack === true;
  return hasReadTornFile ? null : { why: `${candidate.node} read no file that the cut had torn` };
}

/** What a node did with the disk that lost its power. Only changes under load count, as condition 3 defines that. */
export interface DiskActivity {
  /** The node changed a file before the cut. */
  readonly isWritten: boolean;
  /** After the cut, the node read a file that it had changed. */
  readonly isReadBack: boolean;
  /** After the cut, the node read a file that it had changed, and that the cut left torn or with zeros. */
  readonly isTornFileReadBack: boolean;
  /** The node created or renamed a file while the fault watched for that. */
  readonly hadNewNames: boolean;
}

/**
 * Reads the node's "power-cuts" event, which a collector records after the final reads. Returns undefined if no disk of
 * the node is known to have lost its power in this fault.
 */
export function diskActivityOf({ fault, node, facts }: Candidate): DiskActivity | undefined {
  const event = runnerEvents(facts.input.history.others, "power-cuts").find(({ detail }) => detail.node === node);
  if (event === undefined) return undefined;

  // The event has ages, which count back from its own time. An age of null means "never".
  const timeOfAge = (ageMs: number | null): TimeNs => event.time - (ageMs ?? Infinity) * 1e6;
  // A node with several volumes has a record for each of them.
  const cuts = event.detail.cuts.filter((cut) => isDuring(fault, timeOfAge(cut.cut_ms_ago)));
  if (cuts.length === 0) return undefined;

  // If no write was acknowledged since the node was ready, it had nothing to store, and any change of a file counts.
  const firstWrite = facts.operations.firstWrite(facts.readySinceNs(fault, node), facts.timesOf(fault).hitNs);
  const isUnderLoad = (ageMs: number | null): boolean => timeOfAge(ageMs) > (firstWrite?.callNs ?? -Infinity);
  return {
    isWritten: cuts.some((cut) => isUnderLoad(cut.written_ms_ago)),
    isReadBack: cuts.some((cut) => isUnderLoad(cut.read_back_ms_ago)),
    isTornFileReadBack: cuts.some((cut) => isUnderLoad(cut.torn_read_back_ms_ago)),
    hadNewNames: cuts.some((cut) => cut.had_new_names),
  };
}

/** Whether any cut of the run shows that the node keeps its data on a disk that can lose power (condition 3). */
export function hasDataOnDisk(node: string, facts: RunFacts): boolean {
  return facts.input.faults.some((fault) => diskActivityOf({ fault, node, facts })?.isReadBack === true);
}

/** The fields that a power cut has, whether it comes at once or at a crash point. */
function cutSpecOf({ fault, facts }: Candidate) {
  return facts.specOf(fault, "power-cut") ?? facts.specOf(fault, "crash-point");
}
