// Shows that log and snapshots together keep what was called durable: at a crash after every step,
// after damage, and on a disk that fails. And that they stay small.
import { describe, expect, test } from "vitest";
import { MemoryFiles } from "../../../extensions/simulation/cluster/memory-files.js";
import type { SlowCall } from "../../../cluster/index.js";
import { firstConfiguration } from "../core/configuration.js";
import type { DurableState, StorageOperation } from "../core/interface.js";
import { emptySnapshot } from "../core/snapshot.js";
import { tableOf } from "../testing/lone-core.js";
import { applyOperations, emptyLog, lengthOf } from "./replay.js";
import { Storage } from "./storage.js";

/** Its slow calls end when the test says so. It takes at most 100 bytes in a write. */
class ManualFiles extends MemoryFiles {
  waiting: ((error: Error | null) => void)[] = [];
  isFull = false;

  override write(name: string, bytes: Uint8Array, position: number): number {
    if (this.isFull) throw new Error("ENOSPC");
    return super.write(name, bytes.subarray(0, 100), position);
  }

  later(call: SlowCall, done: (error: Error | null) => void): void {
    const end = this.begin(call);
    this.waiting.push((error) => {
      end(error === null);
      done(error);
    });
  }

  named(ending: string): readonly string[] {
    return this.list().filter((name) => name.endsWith(ending));
  }

  flip(name: string | undefined, at: number): void {
    const bytes = this.read(name ?? "");
    super.write(name ?? "", Buffer.from([bytes.readUInt8(at) ^ 1]), at);
  }
}

const open = (files: ManualFiles) => Storage.open({ files, salt: 7, segmentBytes: 512 });

/** A node that adds one command in each write. Its snapshots hold their index in each piece. */
class Writer {
  readonly state = emptyLog();
  readonly storage: Storage;
  readonly failures: string[] = [];
  durable: number;

  constructor(readonly files = new ManualFiles()) {
    const { storage, state } = open(files);
    Object.assign(this.state, state);
    this.storage = storage;
    this.durable = lengthOf(state);
    storage.listen({
      durable: (length) => {
        this.durable = length;
      },
      failed: ({ message }) => this.failures.push(message),
    });
  }

  write(checkpoint?: "own" | "installed"): void {
    const index = lengthOf(this.state) + (checkpoint === "installed" ? 100 : 0);
    const pieces = [0, 1].map((key) => ({ cells: [[String(key), index, null] as const], sessions: [] }));
    const snapshot = { ...emptySnapshot(firstConfiguration(tableOf(1, 1), 0)), index, pieces };
    const state = { ...this.state, snapshot, log: [], decided: index };
    const operations: StorageOperation[] = [{ type: "append", index, commands: [{ type: "noop" }] }];
    if (checkpoint !== undefined) operations.unshift({ type: "checkpoint", installed: checkpoint !== "own", state });
    applyOperations(this.state, operations);
    this.storage.commit(index + 1, operations);
  }

  /** Does each write, and all the work behind it. */
  finish(...writes: readonly Parameters<Writer["write"]>[0][]): this {
    for (const checkpoint of writes) {
      this.write(checkpoint);
      while (this.files.waiting.length > 0) this.files.waiting.shift()?.(null);
    }
    return this;
  }
}

const plain = (count: number): undefined[] => Array.from({ length: count }, () => undefined);
const round = [...plain(7), "own"] as const;

function expectWhole({ snapshot }: DurableState): void {
  if (snapshot !== null)
    expect(snapshot.pieces.map(({ cells }) => cells[0]?.[1])).toEqual([snapshot.index, snapshot.index]);
}

describe.each(["oldest", "newest"])("if the %s call ends first", (order) => {
  const script = [...round, ...round, "own", "own", undefined, "installed", ...round, ...round] as const;

  /** Null if the script ends before that step. */
  function after(steps: number): Writer | null {
    const writer = new Writer();
    const { waiting } = writer.files;
    for (let step = 0, next = 0; step < steps; step++) {
      if (!writer.storage.busy && next < script.length) writer.write(script[next++]);
      else if (waiting.length === 0) return null;
      else (order === "oldest" ? waiting.shift() : waiting.pop())?.(null);
    }
    waiting.length = 0;
    return writer;
  }

  test.each([
    ["a kill", null],
    ["a power cut that keeps nothing", () => false],
    ["a power cut that keeps every other sector and name", (count: number) => count % 2 === 0],
    ["a power cut that keeps the others", (count: number) => count % 2 === 1],
    ["a power cut that keeps most", (count: number) => count % 5 !== 3],
  ])("%s after any step loses no durable write, and the node goes on", (_, survives) => {
    let steps = 0;
    for (let writer = after(0); writer !== null; writer = after(++steps)) {
      const { files } = writer;
      let count = 0;
      if (survives !== null) files.cutPower(() => survives(count++));
      const { state } = new Writer(files);
      expect([writer.durable, lengthOf(writer.state)], `step ${steps}`).toContain(lengthOf(state));
      expectWhole(state);
      // What a start has read, it may tell its peers. So that must be durable too.
      files.cutPower(() => false);
      const again = new Writer(files);
      expect(again.state).toEqual(state);
      again.finish("own", undefined);
      files.cutPower(() => false);
      expect(open(files).state).toEqual(again.state);
    }
    expect(steps).toBeGreaterThan(90);
  });
});

test("the disk holds two snapshots and a few segments, however long the node runs", () => {
  const writer = new Writer();
  for (let rounds = 0; rounds < 50; rounds++) writer.finish(...round);
  expect([writer.files.named(".snapshot").length, writer.storage.snapshotFiles]).toEqual([2, 2]);
  expect(writer.files.named(".wal")).toHaveLength(writer.storage.log.segments);
  expect(writer.storage.log.segments).toBeLessThanOrEqual(5);
});

describe("a damaged snapshot", () => {
  test("gives way to the one before, with nothing lost", () => {
    const { files, durable } = new Writer().finish(...round, ...round, ...round, undefined);
    const newest = files.named(".snapshot").at(-1);
    files.flip(newest, 30);
    const { state, passedOver } = open(files);
    expect([state.snapshot?.index, lengthOf(state), passedOver]).toEqual([15, durable, [newest]]);
  });

  test("from a peer stops the start, as the log has a gap before it", () => {
    const { files } = new Writer().finish(...round, "installed");
    files.flip(files.named(".snapshot").at(-1), 30);
    expect(() => open(files)).toThrow("000000000009.snapshot: damaged, and the write-ahead log does not hold");
  });

  test("stops the start if the one before is damaged too, or if both are gone", () => {
    const { files } = new Writer().finish(...round, ...round, ...round);
    for (const name of files.named(".snapshot")) files.flip(name, 30);
    expect(() => open(files)).toThrow("000000000016.snapshot and 000000000024.snapshot: damaged");
    for (const name of files.named(".snapshot")) files.now({ call: "unlink", name });
    expect(() => open(files)).toThrow("a snapshot is missing");
  });
});

test("a trimmed log with a damaged first batch is refused", () => {
  const { files } = new Writer().finish(...round, ...round, ...round);
  files.flip(files.named(".wal")[0], 50);
  expect(() => open(files)).toThrow(/the first batch of segment \d is damaged/);
});

describe("the disk", () => {
  test("has one batch durable before the next is written", () => {
    const writer = new Writer();
    writer.write();
    expect(() => writer.write()).toThrow("before the previous batch was durable");
    expect(writer.durable).toBe(0);
  });

  test("that fails an fdatasync is reported once, and the next start stores what only the cache holds", () => {
    const writer = new Writer();
    const { files } = writer;
    writer.write();
    files.waiting.shift()?.(new Error("EIO"));
    writer.write();
    expect([writer.failures, writer.durable, files.waiting]).toEqual([["the disk failed: fdatasync: EIO"], 0, []]);
    expect(lengthOf(open(files).state)).toBe(1);
    files.cutPower(() => false);
    expect(lengthOf(open(files).state)).toBe(1);
  });

  test("that fails a write is reported, and no fdatasync follows", () => {
    const writer = new Writer();
    writer.files.isFull = true;
    writer.write();
    expect([writer.failures, writer.files.waiting]).toEqual([["the disk failed: write: ENOSPC"], []]);
  });
});
