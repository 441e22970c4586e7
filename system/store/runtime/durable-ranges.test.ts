// Shows, with data directories that the store's own log wrote, which bytes on a stopped node's disk
// must be noticed when they change: each bit of every batch but the last, as its reader says; and
// that nothing else is offered.
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import type { DiskFile } from "../../../cluster/index.js";
import { eventually } from "../../../test/testing/clock.js";
import { durableRanges } from "./durable-ranges.js";
import { openDataDirectory } from "./data-directory.js";
import { emptyLog } from "./replay.js";
import { CorruptLogError } from "./wal.js";
import { ballot } from "../testing/lone-core.js";
import { isNightly } from "../../../test/testing/cases.js";

const owner = { cluster: "c", configuration: "one", node: "n1" };
let directory = "";

beforeEach(() => {
  directory = fs.mkdtempSync(join(tmpdir(), "minos-ranges-"));
});
afterEach(() => fs.rmSync(directory, { recursive: true, force: true }));

/** Promises the ballots 1, 2, … in one batch each. */
async function writeLog(batches: number, checkpointAt = 0): Promise<void> {
  const { storage } = openDataDirectory(directory, owner).opened;
  for (let number = 1; number <= batches; number++) {
    const promised = ballot(number, 1);
    const checkpoint = { type: "checkpoint", installed: false, state: { ...emptyLog(), promised } } as const;
    await new Promise((durable, failed) => {
      storage.listen({ durable, failed });
      storage.commit(number, [
        { type: "promised", ballot: promised },
        ...(number === checkpointAt ? [checkpoint] : []),
      ]);
    });
  }
  await eventually(() => storage.snapshotFiles === (checkpointAt === 0 ? 0 : 1));
  storage.close();
}

const names = (): readonly string[] => [
  "node.json",
  ...fs.readdirSync(join(directory, "wal")).map((name) => `wal/${name}`),
];
const read = (): readonly DiskFile[] =>
  names().map((path) => ({ path, bytes: fs.readFileSync(join(directory, path)) }));

/** The promise that a start finds, and the snapshots that it passes over. */
function reopen(): readonly [number, ...string[]] {
  const { storage, state, passedOver } = openDataDirectory(directory, owner).opened;
  storage.close();
  return [state.promised.number, ...passedOver];
}

test("each bit of every range is noticed when it changes", async () => {
  await writeLog(3);
  const [file] = read().filter(({ path }) => path.startsWith("wal/"));
  const ranges = durableRanges(read());
  expect(ranges).toHaveLength(2);
  for (const { path, from, to } of ranges) {
    expect(path).toBe(file?.path);
    // By day, a step of 9 tries nearly every byte, each at another bit.
    for (let bit = 8 * from; bit < 8 * to; bit += isNightly ? 1 : 9) {
      const changed = Buffer.from(file?.bytes ?? expect.fail("no log"));
      const at = Math.floor(bit / 8);
      changed.writeUInt8(changed.readUInt8(at) ^ (1 << (bit % 8)), at);
      fs.writeFileSync(join(directory, path), changed);
      expect(reopen, `bit ${bit % 8} of byte ${at}`).toThrow(CorruptLogError);
    }
  }
});

test("a file that was cut anywhere is noticed, the last batch and the space behind it included", async () => {
  await writeLog(3);
  const [{ path, bytes }] = read().filter((file) => file.path.startsWith("wal/")) as [DiskFile];
  const ends = [...Array.from({ length: 150 }, (_, at) => at), bytes.length / 2, bytes.length - 1];
  for (const end of ends) {
    fs.writeFileSync(join(directory, path), bytes.subarray(0, end));
    expect(reopen, `cut at ${end}`).toThrow(CorruptLogError);
  }
  fs.writeFileSync(join(directory, path), bytes);
  expect(reopen()).toEqual([3]);
});

test("the last batch is offered by no range: without it the log ends earlier and says nothing", async () => {
  await writeLog(3);
  const last = durableRanges(read()).at(-1) ?? expect.fail("no range");
  const path = join(directory, last.path);
  const bytes = fs.readFileSync(path);
  const at = bytes.indexOf("promised", last.to + 20);
  expect(at).toBeGreaterThan(last.to);
  bytes.writeUInt8(bytes.readUInt8(at) ^ 1, at);
  fs.writeFileSync(path, bytes);
  expect(reopen()).toEqual([2]);
});

test("the newest snapshot is offered, and a start that finds it changed or cut takes the log instead", async () => {
  await writeLog(3, 2);
  const { path, from, to } = durableRanges(read()).at(-1) ?? expect.fail("no range");
  expect(path).toBe("wal/000000000002.snapshot");
  const bytes = fs.readFileSync(join(directory, path));
  expect(reopen()).toEqual([3]);
  for (const at of [from, from + 30, to - 1])
    for (const damaged of [bytes.subarray(0, at), bytes.map((byte, place) => (place === at ? byte ^ 1 : byte))]) {
      fs.writeFileSync(join(directory, path), damaged);
      expect(reopen()).toEqual([3, "000000000002.snapshot"]);
    }
});

test("a log of one batch or none, and a directory that is empty, have none", async () => {
  expect(durableRanges([])).toEqual([]);
  await writeLog(0);
  expect(durableRanges(read())).toEqual([]);
  await writeLog(1);
  expect(durableRanges(read())).toEqual([]);
});
