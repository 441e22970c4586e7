// Changes the load of the built-in workloads in virtual time, with a system that answers each operation at once.
import { expect, test } from "vitest";
import { nodeNames, type NodeName } from "../../../cluster/index.js";
import { builtInWorkloads, mayWrite, type PlannedOperation, type Workload } from "../../../workloads/index.js";
import { ChangedLoad } from "./changed-load.js";
import { LoadChanges } from "./load-changes.js";
import { listAppend } from "../../../extensions/transactions/workloads.js";
import { log } from "../../../extensions/streams/log/workload.js";
import { queue } from "../../../extensions/objects/workloads/queue.js";
import { watch } from "../../../extensions/streams/watch/index.js";

const nodes = nodeNames(3);
const n1 = "n1" as NodeName;
const threads = [0, 1, 2, 3, 4, 5, 6, 7, 8];

function setUp(workload: Workload = builtInWorkloads.readWrite) {
  const time = { nowMs: 0, timers: [] as (() => void)[] };
  const at = (_: number, callback: () => void) => {
    time.timers.push(callback);
    return () => undefined;
  };
  const clock = { now: () => time.nowMs * 1e6, at };
  const driver = { ...clock, invoke: () => undefined, retire: () => undefined };
  const changes = new LoadChanges({ driver, seed: 1, operationTimeoutMs: 500, serversOf: (node) => [node] });

  const sizes = { concurrency: threads.length, keys: 2, ratePerS: 200, timeLimitMs: 1e6, operationTimeoutMs: 500 };
  const run = workload.create(
    { nodes, groups: [{ group: 0, members: nodes }], groupOfKey: () => 0, own: {}, ...sizes },
    1,
  );
  const load = new ChangedLoad(run.load, changes, (request) => mayWrite(request, workload));

  /** Runs the load for this long, and returns what it has sent. */
  function play(forMs: number): readonly PlannedOperation[] {
    const sent: PlannedOperation[] = [];
    for (const endMs = time.nowMs + forMs; time.nowMs < endMs; time.nowMs += 2) {
      const step = load.next({ nowMs: time.nowMs, freeThreads: threads });
      if (step.type !== "operation") continue;

      const { operation } = step;
      sent.push(operation);
      const output = operation.function === "events" ? { events: [[sent.length, "e1", 1]] } : null;
      const reply = { outcome: "ok", output, error: null, attempts: 1, systemIndex: null } as const;
      load.update({ nowMs: time.nowMs, operation, reply });
    }
    return sent;
  }
  return { changes, load, play, time };
}

const { readWrite } = builtInWorkloads;
const writesOf = (workload: Workload, sent: readonly PlannedOperation[]) =>
  sent.filter((operation) => mayWrite(operation, workload));

test.each([readWrite, listAppend, log])(
  "$name only reads during a pause of writes, and writes after it",
  (workload) => {
    const { changes, play } = setUp(workload);
    play(200);

    const pause = changes.pause("writes");
    const duringPause = play(1_000);
    pause.end();

    expect(writesOf(workload, duringPause)).toEqual([]);
    expect(duringPause.length).toBeGreaterThan(100);
    expect(writesOf(workload, play(200))).not.toEqual([]);
  },
);

test("a workload without reads sends nothing during a pause of writes, and what it has chosen right after it", () => {
  const { changes, play } = setUp(queue);

  const pause = changes.pause("writes");
  expect(play(1_000)).toEqual([]);
  pause.end();

  expect(play(2)).toMatchObject([{ intendedMs: 1_000 }]);
});

test("a pause of writes lets the watch workload end with a put and a delete", () => {
  const { changes, play } = setUp(watch);

  changes.pause("writes");

  expect(writesOf(watch, play(1_000)).map((write) => write.function)).toEqual(["put-entry", "delete-entry"]);
});

test("a pause counts a write from before it as open until its answer", () => {
  const { changes, load } = setUp(queue);
  const step = load.next({ nowMs: 100, freeThreads: threads });
  if (step.type !== "operation") throw new Error("the load has sent nothing");

  const { counts } = changes.pause("writes");
  expect(counts.open).toBe(1);

  const reply = { outcome: "fail", output: null, error: null, attempts: 1, systemIndex: null } as const;
  load.update({ nowMs: 101, operation: step.operation, reply });
  expect(counts.open).toBe(0);
});

test("an idle load sends nothing until the last of several pauses ends, and what was due meanwhile is not dropped load", () => {
  const { changes, play, load } = setUp();
  const longPause = changes.pause("all");

  changes.pause("writes").end();
  expect(play(5_000)).toEqual([]);
  longPause.end();

  expect(play(100)).not.toEqual([]);
  // About a thousand operations were due during the pause. Its backlog may cost a few more afterwards.
  expect(load.droppedArrivals()).toBeLessThan(10);
});

const sizesIn = (sent: readonly PlannedOperation[]): readonly number[] =>
  [...JSON.stringify(sent).matchAll(/ padded to (\d+) bytes/g)].map(([, bytes]) => Number(bytes));

test.each([readWrite, log, queue, watch])("$name writes values of many sizes only during the fault", (workload) => {
  const { changes, play } = setUp(workload);

  const change = changes.enlargeValues(4_000);
  const sizes = sizesIn(play(1_000));
  change.end();

  expect(new Set(sizes).size).toBeGreaterThan(10);
  expect(sizes.filter((bytes) => bytes < 500 || bytes > 4_000)).toEqual([]);
  expect(sizesIn(play(500))).toEqual([]);
});

test("even the largest values add only a few megabytes in ten seconds", () => {
  const { changes, play } = setUp();

  changes.enlargeValues(2 ** 20);
  const totalBytes = sizesIn(play(10_000)).reduce((sum, bytes) => sum + bytes, 0);

  expect(Math.round(totalBytes / 2 ** 20)).toBe(5);
});

test("no watcher ends while clients are slow", () => {
  const { changes, play } = setUp(watch);
  const opened = (sent: readonly PlannedOperation[]) => sent.filter((operation) => operation.function === "watch");
  expect(opened(play(3_000)).length).toBeGreaterThan(6);

  changes.slowDown(nodes, 100);
  play(500);

  expect(opened(play(3_000))).toEqual([]);
});

test("while clients are slow, a transaction ends by reading again what it has read first", () => {
  const { changes, play } = setUp(listAppend);

  changes.slowDown(nodes, 100);
  const transactions = play(500).map(({ input }) => input as readonly (readonly string[])[]);

  const reading = transactions.filter((steps) => steps.some(([action]) => action === "r"));
  expect(reading).not.toEqual([]);
  for (const steps of reading) expect(steps.slice(0, -1).find(([action]) => action === "r")).toEqual(steps.at(-1));
});

const ignore = (): void => undefined;

test("every second client of the target is slow and patient, until one of its operations is indeterminate", () => {
  const { changes } = setUp();
  changes.slowDown([n1], 100);

  const operations = [0, 3, 6].map((thread) => changes.beginSlowly(thread, n1, ignore));
  expect(operations.map((operation) => operation?.timeoutMs)).toEqual([30_500, undefined, 30_500]);
  expect(changes.beginSlowly(1, "n2" as NodeName, ignore)).toBeUndefined();

  operations[0]?.completed("info");
  expect(changes.beginSlowly(0, n1, ignore)).toBeUndefined();
});

test("after the fault, a slow client keeps its connection for some seconds, and an operation that hangs is ended", () => {
  const { changes, time } = setUp();
  const hungUp: number[] = [];
  const change = changes.slowDown([n1], 100);
  changes.beginSlowly(0, n1, () => hungUp.push(0))?.completed("ok");
  changes.beginSlowly(3, n1, ignore);
  changes.beginSlowly(6, n1, () => hungUp.push(6));

  change.end();
  expect(changes.beginSlowly(0, n1, () => hungUp.push(0))?.timeoutMs).toBe(500);
  for (const fire of time.timers) fire();
  expect(hungUp).toEqual([6]);

  expect(changes.slowClients).toBe("catching-up");

  time.nowMs += 6_000;
  expect(changes.beginSlowly(0, n1, ignore)).toBeUndefined();
});
