// The workloads ask what Maelstrom's ask, and nothing that would cure or provoke a mistake.
import { expect, test } from "vitest";
import { stepsIn } from "../../../checker/index.js";
import { nodeNames } from "../../../cluster/index.js";
import type { JsonValue } from "../../../history/index.js";
import type { Generator, PlannedOperation, WorkloadOptions } from "../../../workloads/index.js";
import { programWorkloads } from "./registry.js";

function create(name: string, more: Partial<WorkloadOptions> = {}, seed = 1) {
  const nodes = nodeNames(2, 0);
  const sizes = { concurrency: 4, keys: 4, ratePerS: 100, timeLimitMs: 5_000, operationTimeoutMs: 5_000 };
  const options = { nodes, groups: [{ group: 0, members: nodes }], groupOfKey: () => 0, ...sizes, own: {}, ...more };
  const run = programWorkloads.get(name)?.create(options, seed);
  if (run === undefined) throw new Error(`programs have no workload ${name}`);
  return run;
}

/** The operations of a generator. Each is answered a millisecond after its call. */
function drive(generator: Generator, answer: (operation: PlannedOperation) => JsonValue = () => null) {
  const all: PlannedOperation[] = [];
  const open: PlannedOperation[] = [];
  for (let nowMs = 0; ;) {
    const freeThreads = [0, 1, 2, 3].filter((thread) => !open.some((one) => one.thread === thread));
    const step = freeThreads.length === 0 ? null : generator.next({ nowMs, freeThreads });
    if (step?.type === "done") return all;
    if (step?.type === "operation") {
      for (const list of [all, open]) list.push(step.operation);
      continue;
    }
    nowMs = open.length > 0 ? nowMs + 1 : (step?.untilMs ?? Infinity);
    for (const operation of open.splice(0)) {
      const reply = { outcome: "ok", output: answer(operation), error: null, attempts: 1, systemIndex: null } as const;
      generator.update({ nowMs, operation, reply });
    }
  }
}

test.each(["g-counter", "pn-counter", "g-set", "broadcast"])(
  "%s: no read refreshes a node during the wait, and each node's first read comes alone",
  (name) => {
    const reads = drive(create(name).finalReads(10_000));
    expect(reads.map(({ thread, intendedMs, phase }) => `${phase} ${thread} ${intendedMs}`)).toEqual(
      ["0 10000", "1 10000", "2 10001", "3 10001"].map((read) => `final-read ${read}`),
    );
  },
);

test("the load of a counter ends with additions through one node, which the others have yet to learn", () => {
  const last = drive(create("g-counter").load).filter(({ intendedMs }) => intendedMs >= 4_960);
  expect(new Set(last.map((one) => [one.function, one.input, one.thread % 2].join()))).toEqual(new Set(["add,1,0"]));
});

test.each([
  ["g-set", "add", true],
  ["broadcast", "broadcast", false],
])("%s: some %s repeats its value: %s", (name, add, repeats) => {
  const values = drive(create(name).load).flatMap((one) => (one.function === add ? [one.input] : []));
  expect([new Set(values).size < values.length, new Set(values).size > 0.8 * values.length]).toEqual([repeats, true]);
});

test("lin-kv writes 0 to 4 again and again to some keys, and compares keys that do not exist", () => {
  const load = drive(create("lin-kv").load);
  const valuesOf = (key: number) =>
    load.flatMap((one) => (one.function === "put" && one.key === key ? [one.input] : []));
  expect([new Set(valuesOf(0)), new Set(valuesOf(1)).size]).toEqual([new Set([0, 1, 2, 3, 4]), valuesOf(1).length]);
  const firstChanges = new Map(
    load.toReversed().flatMap((one) => (one.function === "get" ? [] : [[one.key, one.function]])),
  );
  expect([...firstChanges.values()]).toContain("cas");
});

test("kafka polls no offset beyond what its node has shown, whatever was committed elsewhere", () => {
  const load = drive(create("kafka").load, ({ function: name, thread, input }) => {
    if (name === "list-committed") return Object.fromEntries((input as string[]).map((key) => [key, 50]));
    const shown = Object.entries(name === "poll" && thread % 2 === 0 ? (input as Record<string, number>) : {});
    return name === "send" ? 0 : Object.fromEntries(shown.map(([key, from]) => [key, [[from, 1]]]));
  });
  const highest = (node: number): number =>
    Math.max(
      ...load.flatMap((one) =>
        one.function === "poll" && one.thread % 2 === node ? Object.values(one.input as Record<string, number>) : [],
      ),
    );
  expect([highest(0) > 0, highest(1)]).toEqual([true, 0]);
});

test("txn-rw-register often writes one key, and then overwrites another", () => {
  const shapes = drive(create("txn-rw-register").load).map(({ input }) =>
    stepsIn(input)
      .map(({ isWrite }) => (isWrite ? "w" : "r"))
      .join(""),
  );
  expect(shapes.filter((shape) => shape === "wrw").length).toBeGreaterThan(shapes.length / 10);
});

test.each([
  [1, 4],
  [100, 0],
])("transactions at the rate %i end with %i that must meet and see each other", (ratePerS, count) => {
  const run = create("txn-list-append", { ratePerS, timeLimitMs: 10_000 });
  drive(run.load);
  const closing = drive(run.finalReads(10_000)).map(({ input, intendedMs }) => [stepsIn(input).length, intendedMs]);
  expect(closing).toEqual(
    [
      [2, 0],
      [2, 0],
      [1, 1],
      [1, 1],
    ].slice(0, count),
  );
});

test("a register outlives a thousand writes if it shall, and a list does not", () => {
  const keysOf = (name: string): number => {
    const { load } = create(name, { keys: 1, ratePerS: 200, timeLimitMs: 6_000, own: { retire_after: 10_000_000 } });
    return new Set(drive(load).flatMap(({ input }) => stepsIn(input).map(({ key }) => key))).size;
  };
  expect([keysOf("txn-rw-register"), keysOf("txn-list-append")]).toEqual([1, 2]);
});
