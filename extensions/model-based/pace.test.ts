// Shows with lists in memory that the number of operations follows what an answer costs.
import { expect, test } from "vitest";
import { beginRun } from "./testing/lists.js";

/** A run of two writers, some time after its load has begun. */
async function afterLoad(nodeCount: number, latencyMs: number) {
  const run = beginRun({ objects: 2 }, { nodeCount });
  run.latencyMs = latencyMs;
  await run.trial();
  await run.trial();
  run.beginLoad();
  await run.wait(5_000);
  return run;
}

type Run = Awaited<ReturnType<typeof afterLoad>>;
const countOn = (run: Run, object: string): number => run.requests.filter(({ key }) => key === object).length;

test("a single node that answers in 2 ms keeps one of two writers busy, and the other at its usual pace", async () => {
  const run = await afterLoad(1, 2);

  expect(countOn(run, "list-1")).toBeGreaterThan(1_000);
  expect(countOn(run, "list-0")).toBeLessThan(300);
  expect((await run.end())?.valid).toBe(true);
});

test.each([
  ["three replicas that answer in 1 ms", 3, 1],
  ["a single node that answers in 20 ms", 1, 20],
])("%s: no writer sends further operations", async (_, nodeCount, latencyMs) => {
  const run = await afterLoad(nodeCount, latencyMs);

  expect(countOn(run, "list-1")).toBeLessThan(300);
  await run.end();
});

test("a busy writer slows down before a wrong answer would lose its first calls, and gets a new object at the audit", async () => {
  const run = await afterLoad(1, 1);
  await run.wait(5_000);

  expect(countOn(run, "list-1")).toBeLessThan(2_000);

  await run.trial();
  await run.wait(1_000);

  expect([...run.lists.keys()]).toEqual(["list-0", "list-1", "list-2"]);
  expect(countOn(run, "list-2")).toBeGreaterThan(300);
  await run.end();
});

test("a busy writer does not hammer a node that refuses it", async () => {
  const run = await afterLoad(1, 8);
  const before = countOn(run, "list-1");
  run.flaw = () => ({ outcome: "fail", error: "refused" });

  await run.wait(3_000);

  expect(countOn(run, "list-1") - before).toBeLessThan(10);
  await run.end();
});
