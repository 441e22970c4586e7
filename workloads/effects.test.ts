// Each function of each workload declares its effect, and a run in which one has none is not silently valid.
import { expect, test } from "vitest";
import { functionsWithoutEffect } from "../checker/strength/effects.js";
import { smallPut, smallRun, type SmallOperation } from "../checker/testing/small-run.js";
import { History, type JsonValue } from "../history/index.js";
import { programWorkloads } from "../extensions/maelstrom/workloads/registry.js";
import { defineWorkload } from "./define-workload.js";
import { signaturesOf, allWorkloads } from "./registry.js";
import type { Workload } from "./workload.js";
import "../extensions/applications/extension.js";

const all = [...allWorkloads().values(), ...programWorkloads.values()].flatMap((workload) =>
  [workload, workload.native ?? []].flat(),
);

test("each function of each workload says what counts as its effect", () => {
  const silent = all.flatMap((workload) =>
    workload.functions.filter((name) => signaturesOf(workload).get(name)?.effect === undefined),
  );
  expect(silent).toEqual([]);
});

test("only polls, events and the beliefs of candidates may be answered while a node is down", () => {
  const buffered = all.flatMap((one) => one.functions.filter((name) => signaturesOf(one).get(name)?.buffered));
  expect([...new Set(buffered)].sort()).toEqual(["dequeue", "events", "leads", "poll", "watch"]);
});

type OperationRow = readonly [name: string, input: JsonValue, output: JsonValue, outcome?: "fail"];

/** Judges the steps one after the other, 10 ms apart. It returns what the verdict says about one function. */
function said(
  name: string,
  steps: readonly OperationRow[],
  workload: Pick<Workload, "signatures"> | undefined = kafka,
) {
  const operations = steps.map(([called, input, output, outcome], at): SmallOperation => ({
    ...smallPut("k", input, 10 * at, { outcome: outcome ?? "ok" }),
    function: called,
    output,
  }));
  const history = History.of(smallRun(operations, [], 1e6));
  const signatures = Object.fromEntries(signaturesOf(workload ?? {}));
  const { unknown, warnings } = functionsWithoutEffect({ history, signatures });
  const isAbout = (message: string): boolean => message.includes(`no ${name} `);
  return unknown.some(({ message }) => isAbout(message)) ? "unknown" : warnings.some(isAbout) ? "warning" : "nothing";
}

const kafka = programWorkloads.get("kafka");
const times = (count: number, steps: readonly OperationRow[]) => Array.from({ length: count }, () => steps).flat();
const lease = { ttl_ms: 2000 };
const swap = { expected: 1, new: 2 };

// prettier-ignore
test.each<[name: string, idle: readonly OperationRow[], working: readonly OperationRow[]]>([
  ["get", [["get", null, null]], [["get", null, 0]]],
  ["put", [["put", 1, null, "fail"]], [["put", 1, null]]],
  ["cas", [["put", 1, null], ["cas", swap, { status: "mismatch" }]], [["cas", swap, { status: "ok" }]]],
  ["transaction", [["transaction", [["r", 1, null]], []], ["transaction", [["w", 1, 1]], null, "fail"]], [["transaction", [["w", 1, 1]], []]]],
  ["dequeue", [["dequeue", null, null]], [["dequeue", null, 1]]],
  ["poll", [["poll", 0, []]], [["poll", 0, [[0, "m"]]]]],
  ["poll", [["poll", { a: 0 }, { a: [] }]], [["poll", { a: 0 }, { a: [[0, 1]] }]]],
  ["events", [["events", {}, { events: [], oldest: 3 }]], [["events", {}, { events: [[1, "a", 1]] }]]],
  ["delete-entry", [["put-entry", { name: "a" }, 1], ["delete-entry", { name: "a" }, null]], [["delete-entry", { name: "a" }, 2]]],
  ["set-get", [["set-get", null, []]], [["set-get", null, [1]]]],
  ["transfer", [["transfer", {}, false]], [["transfer", {}, true]]],
  ["lease-acquire", [["lease-acquire", lease, null]], [["lease-acquire", lease, 1]]],
  ["fenced-write", [["fenced-write", 1, false]], [["fenced-write", 1, true]]],
  ["list-committed", [["commit", { a: 3 }, null], ["list-committed", ["a"], { a: 0 }]], [["list-committed", ["a"], { a: 3 }]]],
])("%s without an effect is unknown after many calls, and a warning after one", (name, idle, working) => {
  expect(said(name, times(20, idle))).toBe("unknown");
  expect(said(name, idle)).toBe("warning");
  expect(said(name, [...times(20, idle), ...working])).toBe("nothing");
});

test("calls that a correct system would also refuse do not make a run unknown", () => {
  expect(said("cas", [["put", 7, null], ...times(50, [["cas", swap, { status: "mismatch" }]])])).toBe("warning");
  expect(said("delete-entry", times(50, [["delete-entry", { name: "a" }, null]]))).toBe("warning");
});

test("a release has had its effect only if the next grant came before the lease could expire", () => {
  const holders = (refusals: number) =>
    [1, 2, 3].flatMap((token): OperationRow[] => [
      ["lease-acquire", { ttl_ms: 100 }, token],
      ["lease-release", token, null],
      ...times(refusals, [["lease-acquire", { ttl_ms: 100 }, null]]),
    ]);
  expect([said("lease-release", holders(10)), said("lease-release", holders(1))]).toEqual(["unknown", "nothing"]);
});

test("a user's workload declares its effects and its buffered functions", () => {
  const plain = {
    name: "seats",
    functions: ["book"],
    reads: [],
    begin: () => ({ next: () => ({ function: "book" }) }),
    checker: { name: "any", check: () => ({ valid: true as const }) },
  };
  const seats = defineWorkload({ ...plain, effects: { book: ({ output }) => output === true }, buffered: ["book"] });
  const refused = times(20, [["book", 1, false]]);
  expect([said("book", refused, seats), said("book", refused, defineWorkload(plain))]).toEqual(["unknown", "nothing"]);
  expect(signaturesOf(seats).get("book")?.buffered).toBe(true);
  expect(() => defineWorkload({ ...plain, effects: { sell: () => true } })).toThrow('needs "effects"');
  expect(() => defineWorkload({ ...plain, buffered: ["sell"] })).toThrow('needs "buffered"');
});
