// Shows with small histories of one bucket what the model `lifecycle` forbids, and what it excuses. Times are in ms.
import { expect, test } from "vitest";
import type { FaultEvent, JsonValue } from "../../../history/index.js";
import { judge } from "../../../checker/judge.js";
import { speeding } from "../../../checker/testing/changed-runs.js";
import { smallPut, smallRun, type SmallOperation } from "../../../checker/testing/small-run.js";
import { lifecycle } from "./lifecycle.js";

const call = (name: string, input: JsonValue, atMs: number, more: Partial<SmallOperation> = {}): SmallOperation => ({
  ...smallPut("bucket", input, atMs),
  function: `bucket-${name}`,
  ...more,
});
const list = (output: JsonValue, atMs: number, more = {}) => call("list", null, atMs, { output, ...more });
const forOneSecond = (atMs: number, more = {}) => call("put-expiring", { entry: 1, ttl_ms: 1_000 }, atMs, more);
const put = call("put", 1, 10);
const unanswered = { outcome: "info" } as const;
const final = { isFinalRead: true };

/** The life of an earlier entry, without which no history is valid. */
const prelude = [call("put", 0, 0), list([0], 2), call("remove", 0, 4), list([], 6)];

function outcomeOf(
  operations: readonly SmallOperation[],
  { fault = "", isFast = false, before = prelude, members = ["n1", "n2"] } = {},
) {
  const event: FaultEvent = {
    type: "fault",
    time: 15e6,
    fault: 0,
    stage: "requested",
    kind: fault,
    spec: { kind: fault },
    targets: ["n1"],
    evidence: {},
  };
  const fast = speeding({ events: smallRun([...before, ...operations], fault === "" ? [] : [event], 1e6) });
  const events = fast.events.map((original) => {
    if (original.type !== "header" || isFast) return original;
    const { speed: _speed, ...header } = original;
    return header;
  });

  const groups = [{ group: 0, members }];
  const { violations, unknown } = judge({ mode: "history", events, groups, checker: lifecycle.checker, initial: null });
  return violations[0]?.class ?? unknown[0]?.message ?? "valid";
}

const returned = "deleted entry returned";

test.each<[string, readonly SmallOperation[], string]>([
  ["an entry that is missing for a while is a stale read", [put, list([], 20), list([1], 30)], "stale read"],
  ["a failed put must not show", [{ ...put, outcome: "fail" }, list([1], 20)], "value from nowhere"],
  [
    "an unanswered put may outlive a clear",
    [{ ...put, ...unanswered }, call("clear", null, 20), list([1], 30)],
    "valid",
  ],
  [
    "an unanswered put must stay once it has shown",
    [{ ...put, ...unanswered }, list([1], 20), list([], 30)],
    "lost write",
  ],
  ["an unanswered drop may take a later entry", [call("drop", null, 8, unanswered), put, list([], 20)], "valid"],
  ["a refused drop may take a later entry", [call("drop", null, 8, { output: false }), put, list([], 20)], "valid"],
  ["an acknowledged drop takes no later entry", [call("drop", null, 8), put, list([], 20)], "lost write"],
  [
    "an unanswered remove must last once it has shown",
    [put, call("remove", 1, 20, unanswered), list([], 30), list([1], 40)],
    returned,
  ],
  ["a drop may spread slowly", [put, call("drop", null, 20), list([1], 30)], "valid"],
  ["nodes may disagree while a drop spreads", [put, call("drop", null, 20), list([], 30), list([1], 40)], "valid"],
  [
    "an unanswered drop that has shown must last into the final reads",
    [put, call("drop", null, 20, unanswered), list([], 30), list([1], 40, final)],
    returned,
  ],
  ["a drop must show in the final reads", [put, call("drop", null, 20), list([1], 30, final)], returned],
  ["a node may not know a bucket during the load", [put, list(null, 20)], "valid"],
  ["a node must know a bucket in the end", [put, list(null, 20, final)], "lost write"],
  ["an entry must not expire early", [forOneSecond(10), list([], 800)], "entry expired early"],
  ["replicas may disagree about an expiry", [forOneSecond(10), list([], 1_100), list([1], 5_000)], "valid"],
  [
    "an expired entry must not be back in the end",
    [forOneSecond(10), list([], 1_100), list([1], 20_000, final)],
    returned,
  ],
  [
    "an unanswered extension promises nothing",
    [forOneSecond(10), forOneSecond(500, unanswered), list([], 1_100)],
    "valid",
  ],
  ["a put after the deadline promises nothing", [forOneSecond(10), call("put", 1, 1_020), list([], 1_100)], "valid"],
])("%s", (_, operations, outcome) => expect(outcomeOf(operations)).toBe(outcome));

test("a single node must not list an expired entry again, unless a fault has moved its clock", () => {
  const operations = [forOneSecond(10), list([], 1_100), list([1], 1_200)];

  expect(outcomeOf(operations, { members: ["n1"] })).toBe(returned);
  expect(outcomeOf(operations, { members: ["n1"], fault: "clock-jump" })).toBe("valid");
});

test("a fault of a clock excuses only an entry that expires", () => {
  expect(outcomeOf([forOneSecond(10), list([], 20)], { fault: "clock-jump" })).toBe("valid");
  expect(outcomeOf([put, list([], 20)], { fault: "clock-jump" })).toBe("lost write");
});

test("at speed 4, an entry lasts a quarter of its time, and an earlier end is no violation yet", () => {
  expect(outcomeOf([forOneSecond(10), list([], 260)], { isFast: true })).toBe("valid");
  expect(outcomeOf([forOneSecond(10), list([], 100)], { isFast: true })).toMatch(/^at speed 4/);
});

test.each([
  ["one replica must keep its entries without a fault", 1, "", "lost write"],
  ["one replica may lose them after any fault", 1, "kill", "valid"],
  ["two of three replicas must keep them through a kill", 2, "kill", "lost write"],
  ["two of three replicas may lose them with a disk", 2, "wipe-disk", "valid"],
])("%s", (_, replicas, fault, outcome) => {
  expect(outcomeOf([put, call("resize", { replicas, members: 3 }, 20), list([], 30)], { fault })).toBe(outcome);
});

test("a history in which nothing was deleted is not valid", () => {
  expect(outcomeOf([put, list([1], 20)], { before: [] })).toBe("no listing followed the deletion of an entry");
});
