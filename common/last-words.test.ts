// Shows on the formats of common loggers which line counts as the last words of a process, and what its kind is.
import { expect, test } from "vitest";
import { kindOfCrash, lastWordsIn } from "./last-words.js";

const earlier = "ERROR the cache entry has no owner";

test.for([
  "KeyError('segment')",
  "fsync(3) failed: Input/output error (5)",
  "fatal: bad reply to INFO",
  " ERROR store::wal > no segment",
  "error: channel closed",
  "FATAL: corruption, aborting",
  "ERROR checksum_mismatch, exiting",
  "error closing /data/wal: EIO",
  '{"level":"fatal","msg":"log already closed here"}',
])("%j is a message, and so an earlier error is not the last words", (line) => {
  expect(lastWordsIn([earlier, line])?.line).toBe(line);
});

test.for([
  "13:00:01.002 [info] flushed the table",
  "I1230 13:00:01.002003      17 table.go:12] flushed the table",
  '{"level":30,"time":1798635601002,"msg":"flushed the table"}',
  '{"@timestamp":"2027-01-01T13:00:01.002Z","message":"flushed the table","logger_name":"a.B","level":"INFO"}',
  "2027-01-01 13:00:01.002 UTC [7] LOG:  database system is shut down",
  "Fri Jan  1 13:00:01 2027 Exiting with code 1",
  "ERROR ServiceUtils - Exiting JVM with code 1",
  "Stopping etcd",
  "main.(*table[...]).flush(0xc000012345, {0x4b2f20?, 0x0})",
])("%j gives no reason, and is skipped", (line) => {
  expect(lastWordsIn([earlier, line])?.line).toBe(earlier);
});

test.for([
  ["Wed Dec 30 23:59:59 2026 no segment", "Fri Jan  1 00:00:01 2027 no segment"],
  ["Dec 30, 2026 11:59:59 AM no segment", "Dec 30, 2026 12:00:01 PM no segment"],
  ["2027-01-01 13:00:01 UTC [7] FATAL:  no segment", "2027-07-01 15:00:01 CEST [9] FATAL:  no segment"],
] as const)("the date in %j does not change the kind of a crash", ([line, later]) => {
  expect(kindOfCrash(later)).toBe(kindOfCrash(line));
});
