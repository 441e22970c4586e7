// The workload `lifecycle` against a server in virtual time, which is correct or has one planted bug.
import { expect, test } from "vitest";
import { judge } from "../../../../checker/index.js";
import { bucketStore, type BucketMistake } from "../../testing/bucket-store.js";
import { testOptions } from "../../../../workloads/testing/options.js";
import { simulate, type StoreBehaviour } from "../../../../workloads/testing/simulated-store.js";
import { lifecycle } from "./workload.js";

const allFunctions = [...(lifecycle.signatures?.keys() ?? [])];

function play(store: Partial<StoreBehaviour>, functions: readonly string[] = allFunctions) {
  const behaviour = { nodes: 6, concurrency: 18, seed: 1, latencyMs: 8, ...store };
  const own = { ttl_ms: 400, change_every_ms: 100 };
  const run = lifecycle.create({ ...testOptions, keys: 4, timeLimitMs: 8_000, functions, own }, behaviour.seed);

  const { events, operations } = simulate(behaviour, [run.load, () => run.finalReads(10_000)]);
  const verdict = judge({
    mode: "history",
    initial: null,
    events,
    checker: lifecycle.checker,
    corruptions: { count: 0 },
  });
  return { run, operations, verdict, called: new Set(operations.map((operation) => operation.function)) };
}

test.each([1, 2, 3])("a correct server is valid despite lost replies, a stall and late expiry (seed %i)", (seed) => {
  const perform = bucketStore(undefined, 100 * (seed - 1));

  const { verdict, called } = play({ seed, perform, lostReplies: 0.1, stall: { fromMs: 2_000, toMs: 3_000 } });

  expect(verdict.summary).toMatch(/^Valid.* [1-9]\d* expired/);
  expect(called).toEqual(new Set(allFunctions));
});

test.each<[BucketMistake, RegExp]>([
  ["finds the files of a dropped bucket again", /deleted entry returned: .*its bucket was dropped/],
  ["spares the newest entry in a clear", /deleted entry returned: .*its bucket was emptied/],
  ["forgets its removals in a change", /deleted entry returned: .*it was removed/],
  ["loses an entry in a resize", /lost write: .*No client had deleted it/],
  ["loses the bucket in a change", /lost write: .*No client had deleted it/],
  ["keeps the timer of a permanent entry", /lost write: .*was made permanent/],
  ["ignores extensions", /entry expired early: .*was extended for 400 ms/],
])("a server that %s is detected, although replies are lost", (mistake, explanation) => {
  const { violations } = play({ perform: bucketStore(mistake), lostReplies: 0.03 }).verdict;

  expect(violations.map((violation) => `${violation.class}: ${violation.message}`).join("\n")).toMatch(explanation);
});

test("the load calls no function that the client lacks", () => {
  expect(play({ perform: bucketStore() }, lifecycle.functions).called).toEqual(new Set(lifecycle.functions));
});

test("no entry goes into a bucket after a drop without an answer, which would excuse its loss", () => {
  const { operations } = play({ perform: bucketStore(), lostReplies: 0.3 });

  const drops = operations.filter(({ function: name, outcome }) => name === "bucket-drop" && outcome === "info");
  const puts = operations.filter(({ function: name }) => name.startsWith("bucket-put"));
  expect(drops).not.toEqual([]);
  expect(puts.filter((put) => drops.some(({ key, callNs }) => key === put.key && callNs < put.callNs))).toEqual([]);
});

test("no final read waits for a bucket that was shrunk", () => {
  const { run, operations } = play({ perform: bucketStore() });

  const resizes = operations.filter(({ function: name }) => name === "bucket-resize");
  expect(resizes).not.toEqual([]);
  expect(resizes.filter(({ key }) => run.keys.includes(key))).toEqual([]);
});
