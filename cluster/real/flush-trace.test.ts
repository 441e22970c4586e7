// Turns made-up events of the kernel into writes and their flushes. test/small-stores/ways-to-disk.local.test.ts shows
// which events real system calls cause.
import { expect, test } from "vitest";
import { measureClockOffset, offsetBetween, spanOf, type TraceEvent } from "./flush-trace.js";

const log = 12;
const otherFile = 13;
type TraceRow = readonly [kind: TraceEvent["kind"], inode: number, thread?: number];

/** The events happen one second apart, the first of them at 1 s. */
function traceOf(steps: readonly TraceRow[], unreadInodes: readonly number[] = []) {
  const events = steps.map(([kind, inode, thread = 1], index) => ({ at_s: index + 1, kind, inode, thread }));
  return { portion: { since_s: 0, until_s: 10, events }, unreadInodes: new Set(unreadInodes) };
}

/** The writes of data, each as the seconds at which it was written and flushed. */
function dataWritesOf(...args: Parameters<typeof traceOf>) {
  const { writes } = spanOf([traceOf(...args)], { offsetMs: 0, errorMs: 0 });
  const data = writes.filter(({ mayBeData }) => mayBeData);
  return data.map(({ atMs, flushedMs }) => [atMs / 1000, flushedMs === null ? null : flushedMs / 1000]);
}

const write = (inode: number, thread = 1): TraceRow => ["write", inode, thread];
const syncBegins = (inode: number): TraceRow => ["sync-begins", inode];
const syncEnds = (inode: number): TraceRow => ["sync-ends", inode];

test("the pages that a sync writes are flushed by that sync", () => {
  expect(dataWritesOf([syncBegins(log), write(log), syncEnds(log)])).toEqual([[1, 1]]);
});

test("a direct write is flushed by the next sync of its file, and not by an earlier one", () => {
  expect(dataWritesOf([write(log), syncBegins(log), syncEnds(log), write(log)])).toEqual([
    [1, 2],
    [4, null],
  ]);
});

test("a sync that is under way does not flush the write of another thread", () => {
  expect(dataWritesOf([syncBegins(log), write(log, 2), syncEnds(log)])).toEqual([[2, null]]);
});

test("the sync of another file does not flush a write, and a sync of the file system does", () => {
  expect(dataWritesOf([write(log), syncBegins(otherFile), syncEnds(otherFile), ["sync-all", 0]])).toEqual([[1, 4]]);
});

test("a file that the node never reads holds no data", () => {
  expect(dataWritesOf([write(otherFile), write(log)], [otherFile])).toEqual([[2, null]]);
});

test("the span of several file systems is the time that all their traces cover, on Minos' clock", () => {
  const late = { portion: { since_s: 4, until_s: 11, events: [] }, unreadInodes: new Set<number>() };

  const span = spanOf([traceOf([]), late], { offsetMs: 500, errorMs: 1 });

  expect(span).toEqual({ sinceMs: 4_500, untilMs: 10_500, errorMs: 1, writes: [] });
});

test("a disk without a trace has no clock", async () => {
  expect(await measureClockOffset(() => Promise.resolve(null))).toBeNull();
});

test("a stop of the process between the readings of two clocks does not change their offset", () => {
  let nowMs = 0;
  const stopsMs = [3];
  const readAfterStop = (): number => {
    nowMs += stopsMs.pop() ?? 0;
    return nowMs;
  };

  expect(offsetBetween(() => nowMs + 100, readAfterStop)).toBe(100);
});
