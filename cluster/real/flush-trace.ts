// Tells when the data of a node went to its disk, and when the node flushed it.
//
// A real disk keeps what it receives in a volatile cache until a sync flushes that cache. O_DIRECT, sync_file_range and
// posix_fadvise send data to the disk without a flush. A real power cut may lose such data, but Minos' cut keeps all
// that has reached the loop device. So Minos must see whether the node flushes, and it asks the kernel, which sees
// every kind of call (cluster/scripts/flush-trace.pl):
//
//   the program calls                     the kernel reports                  which means
//   write, fsync                          sync-begins, write, sync-ends       written and flushed at once
//   pwrite with O_DIRECT, fdatasync       write, sync-begins, sync-ends       written, and flushed a moment later
//   pwrite with O_DIRECT                  write                               written, and not flushed
//
// O_SYNC, O_DSYNC, RWF_DSYNC, msync and the fsync of io_uring look like fsync. The commits of ext4's journal are not
// reported, which is why this does not use the device's counter of flushes.
import { isInteger, isNumber, listOf, object, oneOf } from "../../history/index.js";
import type { DiskWrite, TracedSpan } from "../parts.js";

const eventKinds = ["write", "sync-begins", "sync-ends", "sync-all"] as const;

export interface TraceEvent {
  /** The time on the clock of the disk's machine. */
  readonly at_s: number;
  readonly kind: (typeof eventKinds)[number];
  readonly thread: number;
  /** The file. `sync-all` has none, and gives 0. */
  readonly inode: number;
}

/** All events of one file system between two times. */
export interface TracePortion {
  readonly since_s: number;
  readonly until_s: number;
  readonly events: readonly TraceEvent[];
}

export const tracePortionShape = object<TracePortion>({
  since_s: isNumber,
  until_s: isNumber,
  events: listOf(object<TraceEvent>({ at_s: isNumber, kind: oneOf(eventKinds), thread: isInteger, inode: isInteger })),
});

/** How the clock of the disk's machine relates to `performance.now`. */
export interface ClockOffset {
  /** Add this to a time of the disk's clock. */
  readonly offsetMs: number;
  /** The offset may be wrong by this much in either direction. */
  readonly errorMs: number;
}

/** How often a clock is read in order to find its offset. */
const clockReadings = 5;

/**
 * Finds the offset with Cristian's algorithm: the other clock was read at some time between the question and the
 * answer, so the quickest of a few tries gives the best estimate. Returns null if `readClockS` does.
 */
export async function measureClockOffset(readClockS: () => Promise<number | null>): Promise<ClockOffset | null> {
  let best: ClockOffset | null = null;

  for (let count = 0; count < clockReadings; count++) {
    const askedMs = performance.now();
    const clockS = await readClockS();
    if (clockS === null) return null;

    const errorMs = (performance.now() - askedMs) / 2;
    if (best === null || errorMs < best.errorMs) best = { offsetMs: askedMs + errorMs - clockS * 1000, errorMs };
  }
  return best;
}

/**
 * By how many milliseconds one clock of this process is ahead of another. The scheduler or the garbage collector may stop
 * the process between two readings for longer than a write takes. That can only make the difference smaller, so the
 * largest of a few differences is the best.
 */
export function offsetBetween(readAheadMs: () => number, readBehindMs: () => number): number {
  return Math.max(...Array.from({ length: clockReadings }, () => readAheadMs() - readBehindMs()));
}

/** What one file system of a node has reported. */
export interface FileSystemTrace {
  readonly portion: TracePortion;
  /** The inodes of the files that the node has never read after a power cut, such as text logs. */
  readonly unreadInodes: ReadonlySet<number>;
}

/** Joins the traces of a node's file systems. The result covers the time that all of them cover. */
export function spanOf(traces: readonly FileSystemTrace[], { offsetMs, errorMs }: ClockOffset): TracedSpan {
  const toMs = (timeS: number): number => timeS * 1000 + offsetMs;
  return {
    sinceMs: toMs(Math.max(...traces.map(({ portion }) => portion.since_s))),
    untilMs: toMs(Math.min(...traces.map(({ portion }) => portion.until_s))),
    errorMs,
    writes: traces.flatMap((trace) => writesIn(trace, toMs)).sort((first, second) => first.atMs - second.atMs),
  };
}

/** Pairs each write with the first sync that covers it. A sync counts from its beginning. */
function writesIn({ portion, unreadInodes }: FileSystemTrace, toMs: (timeS: number) => number): DiskWrite[] {
  const writes: DiskWrite[] = [];
  /** For each inode, the times of its writes since its last sync. */
  const unflushed = new Map<number, number[]>();
  /** For each thread that is inside a sync, the time at which that began. */
  const syncingSince = new Map<number, number>();

  const add = (inode: number, atMs: number, flushedMs: number | null): void => {
    writes.push({ atMs, flushedMs, mayBeData: !unreadInodes.has(inode) });
  };
  const settle = (inodes: readonly number[], flushedMs: number | null): void => {
    for (const inode of inodes) {
      for (const atMs of unflushed.get(inode) ?? []) add(inode, atMs, flushedMs);
      unflushed.delete(inode);
    }
  };

  for (const { at_s, kind, thread, inode } of portion.events) {
    const atMs = toMs(at_s);

    if (kind === "write") {
      const syncBeganMs = syncingSince.get(thread);
      const earlier = unflushed.get(inode);
      // A sync first writes the file's dirty pages, and then flushes them.
      if (syncBeganMs !== undefined) add(inode, syncBeganMs, syncBeganMs);
      else if (earlier === undefined) unflushed.set(inode, [atMs]);
      else earlier.push(atMs);
    } else if (kind === "sync-ends") {
      syncingSince.delete(thread);
    } else {
      if (kind === "sync-begins") syncingSince.set(thread, atMs);
      settle(kind === "sync-all" ? [...unflushed.keys()] : [inode], atMs);
      // Even a sync that finds no data may write something, such as the name or the size of a file.
      writes.push({ atMs, flushedMs: atMs, mayBeData: false });
    }
  }

  settle([...unflushed.keys()], null);
  return writes;
}
