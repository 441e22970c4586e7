// The checkers of Maelstrom's workloads accept what its rules allow, and name each mistake.
import { describe, expect, test } from "vitest";
import type { HistoryEvent, JsonValue } from "../../../history/index.js";
import { resultsOf, type FaultSpan } from "../../../checker/index.js";
import { last, runOf, shapeOf, type Row } from "../testing/rows.js";
import { checkEventualCounter } from "./eventual-counter.js";
import { checkEventualSet } from "./eventual-set.js";
import { checkOffsetLog } from "../../streams/log/checker.js";
import { measureMessages } from "./message-counts.js";
import { checkReplies } from "./replies.js";
import { objectModels } from "../../objects/index.js";

type Case = readonly [claim: string, rows: readonly Row[], expected: string | boolean];

describe("an eventual set", () => {
  const add: Row = [0, "add", 1];
  const addToo: Row = [0, "add", 2];
  test.each<Case>([
    ["may be stale during the load, and repeat elements", [add, [1, "get", null, []], ...last([1], [1, 1])], true],
    ["may drop an unanswered addition everywhere", [[0, "add", 1, null, "info"], ...last([], [])], true],
    ["must spread it once it is seen", [[0, "add", 1, null, "info"], ...last([1], [])], "alone"],
    ["must be complete at each node", [add, addToo, ...last([1, 2], [2])], "not passed on"],
    ["already in its first final read", [add, addToo, ...last([1, 2], [2]), [1, "last", null, [1, 2]]], "late"],
    ["and in each later one", [add, ...last([1], [1]), [1, "last", null, []]], "forgotten"],
    ["may get an element twice", [add, add, ...last([1], [1])], true],
    ["and must keep it then", [add, add, addToo, ...last([2], [2])], "added twice"],
    [
      "may show one that it refused only once",
      [[0, "add", 1, null, "fail"], addToo, add, ...last([1, 2], [1, 2])],
      true,
    ],
    ["and must keep that too", [add, [0, "add", 1, null, "fail"], ...last([], [])], "not kept"],
    ["must keep what it acknowledged", [add, ...last([], [])], "not kept"],
    ["and that explains the other losses", [add, [1, "add", 2], ...last([1], [1])], "not kept"],
    ["must not forget", [add, addToo, [1, "get", null, [2]], ...last([1, 2], [])], "forgotten"],
    ["must not turn numbers into text", [add, ...last(["1"], ["1"])], "stranger"],
    ["must not show what it refused", [[0, "add", 1, null, "fail"], ...last([1], [1])], "refused"],
    ["is unknown without a node's final read", [add, [0, "last", null, [1]]], "unknown"],
  ])("%s", (_, rows, expected) => expect(shapeOf(checkEventualSet(runOf(rows)))).toBe(expected));

  test("is stable after the last read that lacks an element", () => {
    const { figures } = checkEventualSet(runOf([add, [1, "get", null, []], [1, "get", null, []], ...last([1], [1])]));
    expect(figures).toEqual([{ name: "median stable latency", value: 1999, unit: "ms", detail: "max 1999 ms" }]);
  });
});

describe("an eventual counter", () => {
  const adds: readonly Row[] = [
    [0, "add", 3],
    [1, "add", 4],
    [1, "get", null, 0],
  ];
  const open = (delta: number): Row => [0, "add", delta, null, "info"];
  test.each<Case>([
    ["may be stale during the load", [...adds, ...last(7, 7)], true],
    ["may count an unanswered addition or not", [...adds, [0, "add", -2, null, "info"], ...last(5, 7)], true],
    ["must merge", [...adds, ...last(3, 4)], "not merged"],
    ["must be right at each node", [...adds, ...last(7, 4)], "behind"],
    ["must count nothing twice", [...adds, ...last(11, 11)], "twice"],
    ["must be right in its first final read", [...adds, ...last(7, 4), [1, "last", null, 7]], "late"],
    ["must not count a part of an addition", [...adds, open(4), ...last(9, 9)], "in part"],
    ["nor of a subtraction", [...adds, open(-5), open(1), ...last(5, 5)], "in part"],
    ["may count any choice of them", [...adds, open(4), open(-3), open(4), ...last(12, 8)], true],
    ["is unknown if an addition follows the final reads", [...adds, ...last(7, 7), [0, "add", 1]], "unknown"],
    ["is unknown without final reads", adds, "unknown"],
  ])("%s", (_, rows, expected) => expect(shapeOf(checkEventualCounter(runOf(rows)))).toBe(expected));
});

describe("a log with offsets", () => {
  const sends: readonly Row[] = [
    [0, "send", "a", 10],
    [1, "send", "b", 20],
  ];
  const poll = (from: number, ...k: readonly JsonValue[]): Row => [0, "poll", { k: from }, { k }];
  const all = poll(0, [10, "a"], [20, "b"]);
  const listed = (k: number): readonly Row[] => [
    [0, "commit", { k: 10 }],
    [1, "list-committed", ["k"], { k }],
  ];
  test.each<Case>([
    [
      "may have gaps, and polls may be short or stale",
      [...sends, poll(0), poll(0, [10, "a"]), poll(11, [20, "b"])],
      true,
    ],
    ["may list the offset after the committed one", [...sends, all, ...listed(20)], true],
    ["must not list one beyond it", [...sends, all, ...listed(21)], "commit"],
    ["must not skip a message", [...sends, poll(0, [20, "b"])], "skip"],
    ["must not go back", [...sends, poll(20, [10, "a"], [20, "b"])], "poll start"],
    ["must ascend", [...sends, poll(0, [20, "b"], [10, "a"])], "poll order"],
    ["must not give an offset twice", [...sends, [0, "send", "c", 20]], "two messages"],
    ["must not move a message", [...sends, poll(20, [20, "b"], [30, "a"])], "two offsets"],
    ["must give one client rising offsets", [...sends, [1, "send", "c", 15]], "send order"],
    ["must not invent a message", [poll(0, [1, "z"])], "stranger"],
    ["must not show what it refused", [[0, "send", "a", null, "fail"], poll(0, [1, "a"])], "refused"],
    ["is unknown if no poll shows a message", [...sends, poll(0, [10, "a"])], "unknown"],
    ["must show it in the end", [...sends, poll(0, [10, "a"]), [1, "last poll", { k: 11 }, {}]], "unseen"],
    [
      "must ascend in a key that was not asked for",
      [
        ...sends,
        [
          0,
          "poll",
          {},
          {
            k: [
              [20, "b"],
              [10, "a"],
            ],
          },
        ],
      ],
      "poll order",
    ],
  ])("%s", (_, rows, expected) => expect(shapeOf(checkOffsetLog(runOf(rows)))).toBe(expected));
});

test("ids differ by their text, also beyond 53 bits", () => {
  const shapeOfIds = (...ids: readonly string[]) =>
    resultsOf(objectModels.uniqueIds.checker, runOf(ids.map((id, node) => [node, "generate", null, id]))).map(
      shapeOf,
    )[0];
  expect([shapeOfIds("9007199254740992", "9007199254740993"), shapeOfIds("1", "1")]).toEqual([true, "two nodes"]);
});

describe("replies", () => {
  const silent: Row = [0, "add", 1, null, "info"];
  const fine: Row = [1, "add", 2];
  const detail = { mistake: "no-reply", message: "n0 did not answer", thread: 0 };
  const complaint = { type: "node", node: "n0", what: "protocol-error", expected: false, time: 5e9, detail } as const;
  test.each([
    ["one that is missing is allowed", [silent, fine], "eventual-set", 0, true],
    ["but not if all must succeed", [silent, fine], "eventual-set", 1, "share"],
    ["nor for an echo", [silent, fine], "echo", 0, "no-reply"],
    ["a type of request must get some", [silent], "eventual-set", 0, "no-reply"],
    ["nodes that must agree first may be silent, which proves nothing", [silent], "cas-register", 0, "unknown"],
    [
      "a type of request that is always refused proves nothing",
      [silent, [1, "add", 2, null, "fail"]],
      "eventual-set",
      0,
      "unknown",
    ],
  ] as const)("%s", (_, rows, model, share, expected) => {
    const run = runOf(rows);
    expect(shapeOf(checkReplies({ ...run, events: [...run.events, complaint], model }, share))).toBe(expected);
  });

  test("no echo may be refused", () => {
    const run = runOf([[0, "add", 1, null, "fail"], fine]);
    expect(shapeOf(checkReplies({ ...run, model: "echo" }, 0))).toBe("share");
  });

  test("no partition justifies a missing echo, and one without a fault is shown first", () => {
    const faults = [{ kind: "partition", targets: [], requested: 0, confirmedOff: 6e9 } as unknown as FaultSpan];
    const run = runOf([silent, fine]);
    const operations = run.operations.map((one) => (one.outcome === "ok" ? { ...one, callNs: 7e9 } : one));
    const later = { ...complaint, time: 12e9, detail: { ...detail, thread: 1 } };
    const shapeAfter = (...events: readonly HistoryEvent[]) =>
      shapeOf(checkReplies({ ...run, operations, faults, events: [...run.events, ...events], model: "echo" }, 0));
    expect([shapeAfter(complaint), shapeAfter(complaint, later)]).toEqual(["share", "no-reply"]);
  });

  test.each([
    ["kill", "n0", true],
    ["pause", "n0", true],
    ["kill", "n1", "share"],
    ["partition", "n0", "share"],
  ])("with a %s of %s, total availability despite the silence of n0 is %s", (kind, node, expected) => {
    const faults = [{ kind, targets: [node], requested: 1e6, confirmedOff: 2e9 } as unknown as FaultSpan];
    expect(shapeOf(checkReplies({ ...runOf([silent, fine]), faults, model: "eventual-set" }, 1))).toBe(expected);
  });

  test.each([
    ['[["r",1,null],["r",2,[]]]', "unknown"],
    ['[["append",1,5],["r",1,[5]]]', "unknown"],
    ['[["append",2,5],["r",1,[5]]]', true],
  ])("transactions must see each other: the answer %s alone is %s", (steps, expected) => {
    const run = runOf([[0, "transaction", null, JSON.parse(steps) as JsonValue]]);
    expect(shapeOf(checkReplies({ ...run, model: "list-append" }, 0))).toBe(expected);
  });
});

test.each([
  ["rw-register", 0, 1],
  ["rw-register", 5, 0],
  ["unique-ids", 0, 0],
] as const)("nodes of %s that send %i messages get %i warnings", (model, sent, count) => {
  const events: HistoryEvent[] = [{ type: "runner", time: 0, what: "message-counts", detail: { sent, dropped: 0 } }];
  expect(measureMessages({ ...runOf([]), events, model })).toHaveProperty("warnings.length", count);
});

test("the verdict warns of faults that were asked for and left out", () => {
  expect(measureMessages({ ...runOf([]), model: "echo" }, true).warnings).toEqual([
    expect.stringContaining("but none was injected"),
  ]);
});

test.each([
  [1, 0],
  [2, 1],
])("a run that sent one request and dropped %i gets %i warnings", (count, warnings) => {
  const events = [{ type: "runner", what: "dropped-arrivals", detail: { count } }] as unknown as HistoryEvent[];
  const result = measureMessages({ ...runOf([[0, "echo", 1, 1]]), events, model: "echo" });
  expect(result).toHaveProperty("warnings.length", warnings);
});
