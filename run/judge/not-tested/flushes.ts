// A power cut tests for a missing fsync only if the node flushes.
//
// Minos' power cut drops the page cache, and keeps whatever has reached the disk. A program that writes with O_DIRECT
// and never syncs therefore survives every cut, although a real disk may lose that data from its own cache. Such a run
// is valid, because nothing was lost. But "missing-fsyncs" must stay on the list of what is not tested, and the run
// warns, unless the system denies being durable.
//
// The evidence is the "flushes" event of each node (run/execute/collectors/flushes.ts). It counts the writes of the
// whole run, so that one lucky sync before one cut makes no witness. A node fails to flush in four cases:
//
// 1. Many writes whose data went to its disk were acknowledged before any node had flushed them. A follower may thus
//    flush in batches, while its leader flushes each write.
// 2. Most of the data that went to its disk was never flushed, whatever the other nodes did.
// 3. No node has flushed any write in time.
// 4. Several writes whose data went to its disk were acknowledged while no node synced anything at all. This shows a
//    program that skips the flush for only some writes, most of which overlap with the flush of another write.
import { runnerEvents, type FlushCounts } from "../../../history/index.js";
import type { Candidate, Rejection } from "./rule.js";
import { serviceOf, type RunFacts } from "./run-facts.js";

/**
 * The limit for case 1. It is not zero, because a write that changes nothing needs no flush, and the disk may receive
 * other data in its time.
 */
const maxUnflushedShare = 0.2;
/** The limit for case 2. A node that restarts syncs its files once, and that falls into the time of a few writes. */
const maxNeverFlushedShare = 0.75;
/** The limit for case 4. A correct program has such a write only if that changes nothing, and meets other data. */
const maxShareWithoutSync = 0.01;
/** Fewer writes without a flush may be chance, so they cause no warning. */
const minWritesForWarning = 5;

/** Of the `total` acknowledged writes that show how a node flushes, `unflushed` lacked a flush. */
interface MissingFlushes {
  readonly node: string;
  readonly unflushed: number;
  readonly total: number;
}

const countsIn = ({ input }: RunFacts): readonly FlushCounts[] =>
  runnerEvents(input.history.others, "flushes").map(({ detail }) => detail);

/** The nodes that fail to flush. */
function missingFlushesIn(facts: RunFacts): readonly MissingFlushes[] {
  const allCounts = countsIn(facts);
  const hasAnyNodeFlushed = allCounts.some(({ flushed }) => flushed > 0);

  return allCounts.flatMap((counts) => {
    const { node, flushed, flushed_late, never_flushed, untouched, flushed_by_no_node, without_any_sync = 0 } = counts;
    const total = flushed + flushed_late + never_flushed;
    if (!hasAnyNodeFlushed) return [{ node, unflushed: total + untouched, total: total + untouched }];
    if (flushed_by_no_node > maxUnflushedShare * total) return [{ node, unflushed: flushed_by_no_node, total }];

    const skipsSomeFlushes = without_any_sync >= minWritesForWarning && without_any_sync > maxShareWithoutSync * total;
    if (skipsSomeFlushes) return [{ node, unflushed: flushed_by_no_node, total }];

    const neverFlushes = never_flushed >= minWritesForWarning && never_flushed > maxNeverFlushedShare * total;
    return neverFlushes ? [{ node, unflushed: never_flushed, total }] : [];
  });
}

/** Rejects a cut unless the node, and each node that runs the same program, is known to flush. */
export function whyNotFlushing({ node, facts }: Candidate): Rejection | null {
  const { system, isVirtual } = facts.input;
  // A simulated disk loses all that was not synced.
  if (isVirtual) return null;

  const isTraced = countsIn(facts).some((counts) => counts.node === node);
  if (!isTraced) {
    const why = `Minos could not see whether ${node} flushes its disk: the kernel has no tracefs, or a note in the history says why the trace could not be read`;
    return { why, advice: "run this test on a machine whose kernel has tracefs, so that Minos can see the flushes" };
  }

  const missing = missingFlushesIn(facts).find((other) => serviceOf(system, other.node) === serviceOf(system, node));
  if (missing === undefined) return null;
  if (missing.total === 0) return { why: `nothing shows that ${node} flushes its disk` };

  const count = `${missing.unflushed} of ${missing.total} traced writes`;
  return {
    why: `${count} were acknowledged before ${missing.node} had flushed them, and a cut keeps what the disk has`,
    advice: "call fsync or fdatasync before each answer",
  };
}

/**
 * Warns of the nodes that acknowledge writes without a flush. `keepsDataOnDisk` leaves out the nodes whose data may lie
 * on a disk that Minos does not trace. The text has no counts, so that a hunt sees the same warning in all its runs.
 */
export function warnOfMissingFlushes(facts: RunFacts, keepsDataOnDisk: (node: string) => boolean): readonly string[] {
  const nodes = missingFlushesIn(facts)
    .filter(({ node, unflushed }) => unflushed >= minWritesForWarning && keepsDataOnDisk(node))
    .map(({ node }) => node);
  if (nodes.length === 0) return [];

  return [
    `writes were acknowledged without a flush of their data on ${nodes.join(", ")}, so missing fsyncs are not tested. ` +
      "O_DIRECT and sync_file_range leave data in the disk's cache, which a real power cut can lose and Minos' cut keeps. " +
      "Call fsync or fdatasync on the written file before each answer, or open it with O_DSYNC " +
      "(docs/faults.md#writes-without-a-flush)",
  ];
}
