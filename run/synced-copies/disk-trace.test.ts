import { expect, test } from "vitest";
import { DiskTrace } from "./disk-trace.js";
import { countCopies, resultOfCopies } from "./finding.js";

const tag = "mQz000000X";
const escaped = (text: string): string => Buffer.from(text).toString("hex").replaceAll(/../g, "\\x$&");

/** The trace of these calls, one each second from second 1 on. The default thread is 7. */
function traceOf(...calls: readonly string[]): DiskTrace {
  const disk = new DiskTrace("/data", [{ number: 9, path: "/data/log" }]);
  for (const [at, call] of calls.entries()) {
    const [, thread = "7 ", rest = ""] = /^(\d+ )?(.*)/.exec(call) ?? [];
    const text = rest.replaceAll(/"(.*?)"/g, (_, one: string) => `"${escaped(one)}"`).replaceAll(/\/[\w/]+/g, escaped);
    disk.read(`${thread} ${at + 1}.000000 ${text}${text.endsWith("...>") ? "" : " <0.500000>"}`);
  }
  return disk;
}

const write = (file = "3</data/log>"): string => `write(${file}, "${tag}", 10) = 10`;
const sync = "fdatasync(3</data/log>) = 0";
const begin = "8 fsync(3</data/log> <unfinished ...>";
const end = "8 <... fsync resumed>)    = 0";
const halves = '[{iov_base="mQz00", iov_len=5}, {iov_base="0000X", iov_len=5}], 2';

test.each<[string, number, string[]]>([
  ["at the end of the first sync", 2500, [write(), sync, write(), sync]],
  ["when an interrupted line resumes", 3000, [write(), begin, end]],
  ["by another process with another descriptor", 2500, [write(), "8 fsync(4</data/log>) = 0"]],
  ["by syncfs", 2500, [write(), "syncfs(4</data>) = 0"]],
  ["although writev splits it", 2500, [`writev(3</data/log>, ${halves}) = 10`, sync]],
  ["with its second half", 4500, [write().replace("= 10", "= 5"), sync, 'write(3</data/log>, "0000X", 5) = 5', sync]],
  ["by a descriptor that had O_DSYNC before the trace", 1500, [write("9</data/log>")]],
  ["by a copy of such a descriptor", 2500, ["dup(9</data/log>) = 3</data/log>", write()]],
  ["by O_SYNC", 2500, ['openat(AT_FDCWD</data>, "log", O_RDWR|O_SYNC) = 3</data/log>', write()]],
  ["by RWF_DSYNC", 1500, [`pwritev2(3</data/log>, ${halves}, 0, RWF_DSYNC) = 10`]],
  ["under its file's new name", 3500, [write("3</data/new>"), 'rename("./new", "./log") = 0', sync]],
])("a value is synced %s", (_, atMs, calls) => {
  expect(traceOf(...calls).syncedMs.get(tag)).toBe(atMs);
});

test.each<[string, string[]]>([
  ["a sync that began before its write", [begin, write(), end]],
  ["a sync that failed", [write(), "fsync(3</data/log>) = -1 EIO (error)"]],
  ["a sync of another file", [write("4</data/other>"), sync]],
  ["a reused descriptor with only O_DIRECT", ['open("log", O_RDWR|O_DIRECT) = 9</data/log>', write("9</data/log>")]],
])("a written value is not synced by %s", (_, calls) => {
  const { writtenMs, syncedMs } = traceOf(...calls);
  expect([writtenMs.size, syncedMs.size]).toEqual([1, 0]);
});

/** The answer comes at second 3 of the traces. */
const copiesIn = (...disks: DiskTrace[]) => countCopies([{ tag, calledMs: 0, answeredMs: 2900 }], disks, 100);

test("a node counts only if its sync ends before the answer", () => {
  const early = traceOf(write(), sync);
  const late = traceOf(sync, write(), sync);
  expect(copiesIn(early, late, early).counted).toEqual([{ copies: 2, writes: 1 }]);
});

test("a value that is written after its answer has no copy, and that is no violation", () => {
  expect(resultOfCopies(copiesIn(traceOf(sync, sync, write(), sync)))).toMatchObject({
    valid: true,
    message: "At their answer, 1 of 1 traced writes were synced on no disk.",
  });
});

test.each<[string, string[]]>([
  ["shows only outside of the data directory", [write("1</database/output>")]],
  ["may have been in a mapped file", ["msync(0x7f00, 4096, MS_SYNC) = 0", sync, write()]],
])("a value that %s is not found, and gets no count", (_, calls) => {
  expect(resultOfCopies(copiesIn(traceOf(...calls)))).toEqual({
    valid: true,
    warnings: [expect.stringContaining("did not find the values of 1 write")],
    details: { counted: [], not_found: 1, not_unique: 0 },
  });
});
