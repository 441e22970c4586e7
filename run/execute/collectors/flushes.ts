// Counts, for each node with a disk that can lose power, the acknowledged writes that the node has flushed in time.
// run/judge/not-tested/flushes.ts decides from the counts whether a power cut could have shown a missing fsync.
//
// Minos does not know which bytes belong to which write. But a write can only be stored between its call and its
// acknowledgement, so the collector looks at what the disk received in that time:
//
//   client   call ├────────────────────────┤ ok
//   disk               data ──── sync                      flushed
//   disk               data ───────────────────── sync     flushed late
//   disk               data                                never flushed
//   disk                                                   untouched
//
// An untouched disk proves nothing: the write may have changed nothing, or belong to another node. If it is only in
// the page cache, a power cut loses it. A group commit flushes each of its writes, because its one sync falls into the
// time of them all.
import { offsetBetween, type DiskWrite, type TracedSpan } from "../../../cluster/index.js";
import { countWhile, messageOf } from "../../../common/index.js";
import type { FlushCounts, History, TimeNs } from "../../../history/index.js";
import { keysChanged, type Functions } from "../../../workloads/index.js";
import type { Observer, RunContext } from "../observer.js";
import { faultsOf } from "../../../nemesis/index.js";

export function collectFlushes({ test, cluster, runtime, recording }: RunContext): Observer | null {
  const isVirtual = runtime.inside !== undefined;
  if (isVirtual || faultsOf(test.plan.nemesis).length === 0) return null;

  return {
    async afterFinalReads({ history }) {
      const spansByNode = new Map<string, readonly TracedSpan[]>();
      for (const node of cluster.nodes) {
        try {
          const spans = (await cluster.power?.traceWrites?.(node)) ?? [];
          if (spans.length > 0) spansByNode.set(node, spans);
        } catch (error) {
          // The judge then lacks the evidence for this node, and does not count its cuts as tests.
          const detail = `the trace of the writes of ${node} could not be read: ${messageOf(error)}`;
          recording.record({ type: "runner", what: "note", detail });
        }
      }
      if (spansByNode.size === 0) return;

      const originMs = offsetBetween(
        () => runtime.nowMs(),
        () => recording.nowNs() / 1e6,
      );
      const writes = acknowledgedWrites(history, test.workload, (timeNs) => originMs + timeNs / 1e6);
      for (const detail of countFlushes(writes, spansByNode))
        recording.record({ type: "runner", what: "flushes", detail });
    },
  };
}

/** The time in which a client waited for a write, on the clock of the traces. */
export interface AcknowledgedWrite {
  readonly calledMs: number;
  readonly acknowledgedMs: number;
}

function* acknowledgedWrites(
  history: History,
  workload: Functions,
  toMs: (timeNs: TimeNs) => number,
): Generator<AcknowledgedWrite> {
  for (const operation of history.where((index) => history.outcome(index) === "ok")) {
    if (keysChanged(operation, workload).length === 0) continue;
    // A client may acknowledge a buffered function without asking a node.
    if (workload.signatures?.get(operation.function)?.buffered === true) continue;

    yield { calledMs: toMs(operation.callNs), acknowledgedMs: toMs(history.completedNs(operation.index)) };
  }
}

type Fate = "flushed" | "flushed_late" | "never_flushed" | "untouched";

/**
 * Counts the fates of the writes for each node. A write counts only if the traces of all nodes cover it, because any
 * node may be the one that has flushed it.
 */
export function countFlushes(
  writes: Iterable<AcknowledgedWrite>,
  spansByNode: ReadonlyMap<string, readonly TracedSpan[]>,
): readonly FlushCounts[] {
  const tallies = [...spansByNode].map(([node, spans]) => ({
    spans,
    counts: {
      node,
      flushed: 0,
      flushed_late: 0,
      never_flushed: 0,
      untouched: 0,
      flushed_by_no_node: 0,
      without_any_sync: 0,
    },
  }));

  for (const write of writes) {
    const observed = tallies.flatMap(({ spans, counts }) => {
      const span = spans.find(({ sinceMs, untilMs }) => sinceMs <= write.calledMs && write.acknowledgedMs <= untilMs);
      return span === undefined ? [] : [{ counts, fate: fateOf(write, span), hasSync: hasSyncDuring(write, span) }];
    });
    if (observed.length < tallies.length) continue;

    const isFlushed = observed.some(({ fate }) => fate === "flushed");
    const hasAnySync = observed.some(({ hasSync }) => hasSync);
    for (const { counts, fate } of observed) {
      counts[fate] += 1;
      if (isFlushed || fate === "untouched") continue;

      counts.flushed_by_no_node += 1;
      if (!hasAnySync) counts.without_any_sync += 1;
    }
  }
  return tallies.map(({ counts }) => counts);
}

/** What the disk has received while a client waited for a write, and the test of whether that was flushed in time. */
function duringWrite({ calledMs, acknowledgedMs }: AcknowledgedWrite, { writes, errorMs }: TracedSpan) {
  // The error of the clocks counts in favour of the node.
  const deadlineMs = acknowledgedMs + errorMs;
  return {
    meanwhile: writes.slice(countBefore(writes, calledMs - errorMs), countBefore(writes, deadlineMs)),
    isFlushedInTime: ({ flushedMs }: DiskWrite): boolean => flushedMs !== null && flushedMs <= deadlineMs,
  };
}

function hasSyncDuring(write: AcknowledgedWrite, span: TracedSpan): boolean {
  const { meanwhile, isFlushedInTime } = duringWrite(write, span);
  return meanwhile.some(isFlushedInTime);
}

function fateOf(write: AcknowledgedWrite, span: TracedSpan): Fate {
  const { meanwhile, isFlushedInTime } = duringWrite(write, span);

  // If data went to the disk, then the sync of something else, such as a text log or a folder, does not cover it.
  const data = meanwhile.filter(({ mayBeData }) => mayBeData);
  if (data.length === 0) return meanwhile.some(isFlushedInTime) ? "flushed" : "untouched";
  if (data.some(isFlushedInTime)) return "flushed";
  return data.some(({ flushedMs }) => flushedMs !== null) ? "flushed_late" : "never_flushed";
}

/** How many of the writes, which are sorted by time, came before this time. */
function countBefore(writes: readonly DiskWrite[], timeMs: number): number {
  return countWhile(writes.length, (index) => (writes[index]?.atMs ?? Infinity) < timeMs);
}
