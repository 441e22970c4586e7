import { expect, test } from "vitest";
import type { NodeName } from "../../../cluster/index.js";
import type { JsonValue, Outcome } from "../../../history/index.js";
import { BulkLoad, type BulkLoadOptions } from "./bulk-load.js";
import { LoadChanges } from "./load-changes.js";

/** Begins writes to three keys of a system that answers each with this outcome. */
function begin(outcome: Outcome, writes = 5) {
  const sampledKeys: string[] = [];
  const writtenKeys: JsonValue[] = [];
  const timers: (() => void)[] = [];
  const driver: BulkLoadOptions["driver"] = {
    now: () => 0,
    at(_, callback) {
      timers.push(callback);
      return () => undefined;
    },
    invoke({ key }, events) {
      writtenKeys.push(key);
      events.done({ outcome, output: null, error: null, attempts: 1, systemIndex: null });
    },
    retire: () => undefined,
  };

  const load = new BulkLoad({
    driver,
    serial: 0,
    server: "n1" as NodeName,
    timeoutMs: 1,
    onSample: (key) => sampledKeys.push(key),
    writes,
    keys: 3,
    bytes: 64,
  });
  const finish = (): void => {
    for (const timer of timers) timer();
  };
  return { load, writtenKeys, sampledKeys, finish };
}

test("the writes go to their own keys in turn, and stop at their number", () => {
  const { load, writtenKeys, finish } = begin("ok");

  finish();

  expect(writtenKeys).toEqual(["bulk-once-0-0", "bulk-1", "bulk-2", "bulk-0", "bulk-1"]);
  expect(load.counts).toMatchObject({ affected: 5, open: 0 });
});

test("no write begins after the end of the fault", () => {
  const { load, writtenKeys, finish } = begin("ok");

  load.end();
  finish();

  expect(writtenKeys).toEqual(["bulk-once-0-0", "bulk-1"]);
});

test("eight writes from all parts of a long load are handed over to be read back, and nothing overwrites them", () => {
  const { writtenKeys, sampledKeys, finish } = begin("ok", 800);

  finish();

  expect(sampledKeys.map((key) => writtenKeys.lastIndexOf(key))).toEqual([0, 100, 200, 300, 400, 500, 600, 700]);
});

test("a write without an answer confirms nothing, and is not read back", () => {
  const { load, sampledKeys, finish } = begin("info");

  finish();

  expect(load.counts.affected).toBe(0);
  expect(sampledKeys).toEqual([]);
});

test("two loads at once share no thread, because a client takes one operation at a time", () => {
  const threads = new Set<number>();
  const driver: BulkLoadOptions["driver"] = {
    now: () => 0,
    at: () => () => undefined,
    invoke: ({ thread }) => void threads.add(thread),
    retire: () => undefined,
  };
  const changes = new LoadChanges({ driver, seed: 1, operationTimeoutMs: 1, serversOf: (node) => [node] });

  for (const node of ["n1", "n2"]) changes.writeInBulk(node as NodeName, { writes: 5, keys: 3, bytes: 64 });

  expect(threads.size).toBe(4);
});
