// Shows that Minos tells a flush from a mere write to the disk, whichever system calls a program uses. ways_to_disk.py
// writes to a real disk that can lose power, and the kernel's trace of that disk is compared with the program's times.
import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { nodeName, offsetBetween } from "../../cluster/index.js";
import { PrivateDisk } from "../../cluster/local/private-disk.js";
import { describeWithPowerCuts } from "../../cluster/local/testing/require-power-cuts.js";
import { countFlushes } from "../../run/execute/collectors/flushes.js";
import { smallStoreFile } from "./small-stores.js";

/** How many writes the program makes. */
const writeCount = 24;

describeWithPowerCuts("the trace of a disk", () => {
  let folder: string;
  let disk: PrivateDisk;

  /** Runs the program, and returns the times of its writes on the clock of `performance.now`. */
  function writeToDisk(way: string) {
    const args = ["-B", smallStoreFile("ways_to_disk.py"), disk.dataDirectory, way];
    const times = JSON.parse(execFileSync("/usr/bin/python3", args, { encoding: "utf8" })) as [number, number][];

    const originMs = offsetBetween(
      () => Number(process.hrtime.bigint()) / 1e6,
      () => performance.now(),
    );
    return times.map(([began, ended]) => ({ calledMs: began - originMs, acknowledgedMs: ended - originMs }));
  }

  async function countsOf(way: string) {
    const writes = writeToDisk(way);
    const [counts] = countFlushes(writes, new Map([["n1", await disk.traceWrites()]]));
    return counts;
  }

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), "minos-disk-"));
    disk = new PrivateDisk(folder, { node: nodeName("n1"), emit: () => undefined });
    await disk.create();
    mkdirSync(disk.dataDirectory);

    // After a cut the program reads its log again, and not its text log. That tells Minos which of them holds data.
    writeToDisk("write, fsync, fsync of a text log");
    await disk.cutPower({ end: () => undefined, observe: () => ({ state: "exited" }) }, { hangMs: 0, flush: false });
  });

  afterAll(async () => {
    await disk.close();
    rmSync(folder, { recursive: true });
  });

  test.each([
    "write, fsync",
    "write, fdatasync",
    "O_SYNC write",
    "O_DSYNC write",
    "RWF_DSYNC write",
    "mmap write, msync",
    "write, syncfs",
    "write, sync_file_range, fdatasync",
    "write, group commit",
    "io_uring write, io_uring fsync",
    "O_DIRECT write, fdatasync",
    "O_DIRECT write, syncfs",
    "O_DIRECT write, group commit",
    "O_DIRECT O_DSYNC write",
    "O_DIRECT RWF_DSYNC write",
    "O_DIRECT O_DSYNC AIO write",
    "O_DIRECT O_DSYNC io_uring write",
    "O_DIRECT io_uring write, io_uring fsync",
  ])("shows each write as flushed: %s", async (way) => {
    expect(await countsOf(way)).toMatchObject({ flushed: writeCount, flushed_by_no_node: 0 });
  });

  test.each([
    "O_DIRECT write",
    "O_DIRECT AIO write",
    "O_DIRECT io_uring write",
    "write, sync_file_range",
    "mmap write, sync_file_range",
    "write, fadvise",
    "O_DIRECT write, fsync of a text log",
    "O_DIRECT write, fsync of the folder",
  ])("shows that no write is flushed: %s", async (way) => {
    expect(await countsOf(way)).toMatchObject({ never_flushed: writeCount, flushed_by_no_node: writeCount });
  });

  test("shows that a sync before the write flushes only the earlier writes", async () => {
    expect(await countsOf("fsync, O_DIRECT write")).toMatchObject({ flushed_late: writeCount - 1, never_flushed: 1 });
  });

  test("shows that an occasional sync comes too late for most writes", async () => {
    expect(await countsOf("O_DIRECT write, fsync of every eighth")).toMatchObject({ flushed: 3, flushed_late: 21 });
  });

  test("shows nothing of writes that stay in the page cache, because a cut loses those", async () => {
    expect(await countsOf("write")).toMatchObject({ flushed: 0, flushed_by_no_node: 0 });
  });
});
