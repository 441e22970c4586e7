// A stale read is called a lost write only if a crash has taken the write or all nodes lack it, and it keeps its class and its fingerprint.
import { expect, test } from "vitest";
import type { NodeEvent } from "../../history/index.js";
import { judged, second } from "../testing/judged.js";
import { smallGet as get, smallPut as put, smallRun, type SmallOperation } from "../testing/small-run.js";
import { nodeEvent } from "../../history/testing/node-events.js";

const event = (what: NodeEvent["what"], node: string, at: number): NodeEvent => nodeEvent(what, node, at * second);
const stale = [put("k", 1, 0), put("k", 2, 2), get("k", 1, 10)];
const verdictOf = (operations: readonly SmallOperation[], ...events: readonly NodeEvent[]) =>
  judged(smallRun(operations, events, second));

test("an acknowledged write that is never seen again after a crash is named a lost write", () => {
  const { violations, summary } = verdictOf([...stale, put("k", 3, 12), get("k", 3, 14)], event("exited", "n1", 5));
  expect(violations).toMatchObject([
    { name: "lost write", class: "stale read", fingerprint: "stale read/linearizability/get" },
  ]);
  expect(summary).toMatch(/: lost write\. .* never seen again after n1 went down at 5\.000 s\.$/);
});

test("the crash of another node counts once that has started again", () => {
  const nameAfter = (...events: readonly NodeEvent[]) => verdictOf(stale, ...events).violations[0]?.name;
  expect(nameAfter(event("exited", "n2", 5))).toBeUndefined();
  expect(nameAfter(event("exited", "n2", 5), event("started", "n2", 6))).toBe("lost write");
});

test("all nodes that went down together are named", () => {
  const [violation] = verdictOf(stale, event("exited", "n2", 4.5), event("exited", "n1", 5)).violations;
  expect(violation?.message).toMatch(/never seen again after n1, n2 went down/);
});

test("a write that outlives one crash may be lost in the next", () => {
  const [violation] = verdictOf(
    [...stale, get("k", 2, 6)],
    event("exited", "n1", 5),
    event("exited", "n1", 8),
  ).violations;
  expect(violation?.message).toMatch(/never seen again after n1 went down at 8\.000 s/);
});

test.each([
  ["a concurrent write is seen later", [...stale, put("k", 3, 1.8), get("k", 3, 12)], [event("exited", "n1", 5)]],
  ["no node went down", stale, []],
  ["the crash came before the write", stale, [event("exited", "n1", 1.5)]],
  ["the crash came after the read", stale, [event("exited", "n1", 20)]],
  ["the write is seen later", [...stale, get("k", 2, 12)], [event("exited", "n1", 5)]],
  ["the write was seen after the crash", [...stale, get("k", 2, 7)], [event("exited", "n1", 5)]],
])("it stays a stale read if %s", (_, operations, events) => {
  const [violation] = verdictOf(operations, ...events).violations;
  expect([violation?.class, violation?.name]).toEqual(["stale read", undefined]);
});

test("the unacknowledged write whose value was read is named, although the core does not need it", () => {
  const operations = [put("k", 1, 0), put("k", 2, 2, { outcome: "info" }), get("k", 2, 4), get("k", 1, 6)];
  const [violation] = verdictOf([...operations, get("k", 2, 8, { node: "n2" })]).violations;
  expect(violation?.operations).not.toContain(1);
  expect(violation?.writes).toContain(1);
});

const atN2 = { node: "n2" };

test.each([
  ["lost write", "both nodes lack it", [get("k", 1, 10), get("k", 1, 12, atN2)]],
  [undefined, "only one node lacks it", [get("k", 1, 10), get("k", 1, 12)]],
  [
    undefined,
    "a later write explains the other node's answer",
    [get("k", 1, 10), put("k", 1, 12), get("k", 1, 14, atN2)],
  ],
  [undefined, "it is seen again", [get("k", 1, 10), get("k", 1, 12, atN2), get("k", 2, 14)]],
])("a write that was read gets the name %s if %s", (name, _, later) => {
  const { violations } = verdictOf([put("k", 1, 0), put("k", 2, 2), get("k", 2, 4, atN2), ...later]);

  expect(violations[0]?.name).toBe(name);
});
