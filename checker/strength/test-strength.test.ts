// What a run could have shown, figure by figure, on events small enough to count by hand; and what
// it did not test.
import { describe, expect, test } from "vitest";
import { History, type FaultEvidence, type HistoryEvent, type JsonValue } from "../../history/index.js";
import { faultSpans, type FaultSpan } from "../common/faults.js";
import type { Requirements } from "./requirements.js";
import { measureRun } from "./measure.js";
import { OpenOperations } from "./measurements.js";
import { measureStrength, missedRequirements } from "./test-strength.js";
import { nodeEvent } from "../../history/testing/node-events.js";
import { runnerEvent } from "../testing/small-run.js";

const header: HistoryEvent = {
  type: "header",
  format: "minos-history",
  version: 1,
  model: "cas-register",
  initial: null,
  keyed: true,
  clock: { unit: "ns", origin: "run-start" },
  plan: "p",
  run: "r",
  build: null,
  concurrency: 10,
  startedAt: "2026-01-01T00:00:00Z",
};
const call = (
  time: number,
  process: number,
  node: string,
  name: string,
  key: string,
  input: JsonValue,
): HistoryEvent => ({
  type: "invoke",
  time,
  process,
  thread: process,
  node,
  function: name,
  key,
  input,
});
const end = (
  time: number,
  process: number,
  type: "ok" | "fail" | "info",
  name: string,
  key: string,
  output: JsonValue,
): HistoryEvent => ({ type, time, process, function: name, key, output });
const leaderChange = (time: number): HistoryEvent => nodeEvent("leader-change", "n1", time);
type Stage = "requested" | "confirmed-on" | "heal-requested" | "confirmed-off" | "unconfirmed" | "void";
const fault = (
  time: number,
  number: number,
  stage: Stage,
  kind: string,
  targets: readonly string[],
  evidence: FaultEvidence = {},
): HistoryEvent => ({ type: "fault", time, fault: number, stage, kind, spec: { kind }, targets, evidence });

/**
 * Completed on k0: [10,20], [20,30] and [80,90], the first two touching; on k1 [25,40] alone. On k0
 * indeterminate [50,70], given up then, and [95,∞), never heard of again.
 */
const events: readonly HistoryEvent[] = [
  header,
  call(10, 0, "n1", "put", "k0", 1),
  end(20, 0, "ok", "put", "k0", null),
  call(20, 1, "n2", "get", "k0", null),
  call(25, 2, "n2", "get", "k1", null),
  end(30, 1, "ok", "get", "k0", 1),
  leaderChange(35),
  end(40, 2, "ok", "get", "k1", null),
  leaderChange(45),
  runnerEvent(46, "lag", { lag_ms: 3 }),
  runnerEvent(47, "lag", { lag_ms: 7 }),
  runnerEvent(48, "lag", { lag_ms: 5 }),
  runnerEvent(49, "note", "lag_ms: 99"),
  call(50, 3, "n1", "put", "k0", 2),
  { ...leaderChange(55), what: "started" } as HistoryEvent,
  leaderChange(60),
  end(70, 3, "info", "put", "k0", null),
  leaderChange(75),
  call(80, 0, "n1", "get", "k0", null),
  end(90, 0, "ok", "get", "k0", 1),
  call(95, 1, "n2", "put", "k0", 3),
];
const history = History.of(events);
const table = (
  mode: "run" | "history",
  faults: readonly FaultSpan[] = [],
  requirements: Partial<Requirements> = {},
  nodes = ["n1", "n2", "n3"],
) => measureStrength({ mode, history, faults, requirements, waivedRequirements: {}, nodes });
const figures = (...given: Parameters<typeof table>) =>
  table(...given).map(({ id, subject, value }) => [subject === null ? id : { ...subject, id }, value]);

const always = [
  ["completed_operations", 4],
  ["info_share", 0.3333],
  ["concurrent_share", 0.5],
  ["most_concurrent", 2],
];

describe("test strength", () => {
  test("of a recorded history counts its operations, and touching ones as concurrent", () => {
    expect(figures("history")).toEqual(always);
  });

  test("of a run adds nodes, changes of leader and the runner's worst lag", () => {
    expect(figures("run")).toEqual([
      ...always,
      ["confirmed_faults", 0],
      ["operations_per_node", 0],
      [{ node: "n1", id: "completed_operations" }, 2],
      [{ node: "n2", id: "completed_operations" }, 2],
      [{ node: "n3", id: "completed_operations" }, 0],
      ["leader_changes", 4],
      // At 35 one was open, at 45 none, at 60 one that was given up at 70, at 75 none.
      ["leader_changes_open", 2],
      ["runner_lag_ms", 7],
    ]);
    expect(figures("run", [], {}, []).map(([id]) => id)).not.toContain("operations_per_node");
  });

  test("of an empty history is all zeros", () => {
    const empty = measureStrength({
      mode: "run",
      history: new History(),
      faults: [],
      requirements: {},
      waivedRequirements: {},
      nodes: ["n1"],
    });
    expect(new Set(empty.map(({ value }) => value))).toEqual(new Set([0]));
  });

  test("holds a measure to the plan's bound, and only those that have one", () => {
    const requirements = {
      completed_operations: 5,
      confirmed_faults: 1,
      operations_per_node: 2,
      max_info_share: 0.1,
      max_runner_lag_ms: 6,
    };
    expect(
      table("run", [], requirements, ["n1"]).flatMap(({ id, bound }) => (bound === null ? [] : [[id, bound]])),
    ).toEqual([
      ["completed_operations", { kind: "at-least", value: 5 }],
      ["info_share", { kind: "at-most", value: 0.1 }],
      ["confirmed_faults", { kind: "at-least", value: 1 }],
      ["operations_per_node", { kind: "at-least", value: 2 }],
      ["runner_lag_ms", { kind: "at-most", value: 6 }],
    ]);
  });
});

describe("the measures of a fault", () => {
  test("are what was in flight when it was asked for, and what overlapped it from its confirmation to the request to heal", () => {
    const spans = faultSpans([
      fault(22, 0, "requested", "partition", ["a", "b", "c", "d", "e"]),
      // Closed intervals: what begins at 25 was not in flight at 22; [20,30] and [25,40] overlap
      // [30,50], and so does what begins at 50.
      fault(30, 0, "confirmed-on", "partition", ["a", "b", "c", "d", "e"], {
        links: { all: { offered_bytes: 5, delivered_bytes: 0 } },
      }),
      fault(50, 0, "heal-requested", "partition", []),
      fault(75, 0, "confirmed-off", "partition", []),
      // Never asked to heal: up to where it was seen to have ended. Without targets or evidence.
      fault(31, 1, "confirmed-on", "pause", []),
      fault(49, 1, "confirmed-off", "pause", []),
      // Never seen to end, so to the end of all.
      fault(31, 2, "confirmed-on", "kill", ["n1"]),
      // Never confirmed: nothing can be said.
      fault(1, 3, "requested", "kill", ["n1"]),
      fault(2, 3, "confirmed-off", "kill", ["n1"]),
    ]);
    const own = figures("run", spans).slice(always.length + 8);
    expect(own).toEqual([
      [{ fault: 0, id: "in_flight" }, 1],
      [{ fault: 0, id: "overlapping" }, 3],
      [{ fault: 0, id: "offered" }, 5],
      [{ fault: 0, id: "delivered" }, 0],
      [{ fault: 1, id: "in_flight" }, 1],
      [{ fault: 1, id: "overlapping" }, 1],
      [{ fault: 2, id: "in_flight" }, 1],
      [{ fault: 2, id: "overlapping" }, 4],
    ]);
    // Two were confirmed and seen to end.
    expect(figures("run", spans)[always.length]).toEqual(["confirmed_faults", 2]);
  });

  test("of a cut include the least bytes offered to a direction, and the refused attempts", () => {
    const spans = faultSpans([
      fault(30, 0, "confirmed-on", "partition", ["n1>n2", "n2>n1"], {
        links: {
          "n1>n2": { offered_bytes: 5, delivered_bytes: 0 },
          "n2>n1": { offered_bytes: 3, delivered_bytes: 0 },
        },
      }),
      fault(31, 1, "confirmed-on", "partition", ["n1>n2", "n2>n1"], {
        links: {
          "n1>n2": { refused: true },
          "n2>n1": { refused: false },
        },
      }),
    ]);
    const own = figures("run", spans).slice(always.length + 8);
    expect(own.filter(([about]) => !/in_flight|overlapping/.test(JSON.stringify(about)))).toEqual([
      [{ fault: 0, id: "least_offered" }, 3],
      [{ fault: 0, id: "offered" }, 8],
      [{ fault: 0, id: "delivered" }, 0],
      [{ fault: 1, id: "refused_links" }, 1],
    ]);
  });

  test("open operations are counted at both ends of an interval", () => {
    const open = new OpenOperations(
      history,
      [...history].map(({ index }) => index),
    );
    const counts = [9, 10, 20, 21, 30, 41, 70, 71, 94, 95, 1e9].map((time) => open.countBetween(time, time));
    expect(counts).toEqual([0, 1, 2, 1, 2, 0, 1, 0, 0, 1, 1]);
    expect(open.countBetween(21, 29)).toBe(2);
    expect([9, 10, 20, 21, 30, 41, 70, 71, 94, 95, 1e9].map((time) => history.openBetween(time, time))).toEqual(counts);
  });
});

describe("the span of a fault", () => {
  test("holds the first of each stage, in order of number, with the targets that were resolved", () => {
    const spans = faultSpans([
      header,
      fault(9, 1, "requested", "kill", ["leader"]),
      fault(1, 0, "requested", "pause", ["n3"]),
      fault(10, 1, "confirmed-on", "kill", ["n2"]),
      fault(11, 1, "confirmed-on", "kill", ["n1"]),
      fault(12, 1, "heal-requested", "kill", []),
      fault(13, 1, "confirmed-off", "kill", []),
      fault(2, 0, "unconfirmed", "pause", ["n3"], { missing: "it still runs" }),
    ]);
    const none = {
      series: null,
      requested: null,
      confirmedOn: null,
      healRequested: null,
      confirmedOff: null,
      offeredBytes: null,
      cuts: [],
      deliveredBytes: null,
    };
    expect(spans).toEqual([
      {
        ...none,
        fault: 0,
        kind: "pause",
        targets: ["n3"],
        requested: 1,
        trouble: { stage: "unconfirmed", why: "it still runs" },
      },
      {
        ...none,
        fault: 1,
        kind: "kill",
        targets: ["n2"],
        requested: 9,
        confirmedOn: 10,
        healRequested: 12,
        confirmedOff: 13,
        trouble: null,
      },
    ]);
  });

  test("says in at most 200 characters why it was skipped", () => {
    const [span] = faultSpans([
      fault(1, 0, "void", "kill", [], { no_effect: { cause: "no-target", message: "x".repeat(500) } }),
    ]);
    expect(span?.trouble).toEqual({ stage: "void", why: "x".repeat(200) });
  });

  test("says in words that its targets have shown nothing", () => {
    const [span] = faultSpans([fault(1, 0, "unconfirmed", "slow-call", ["n1"], { nodes: { n1: {} } })]);
    expect(span?.trouble?.why).toBe("Minos saw no sign of it on n1");
  });

  test.each([
    [{ links: { "n1>n2": { offered_bytes: 200 }, "n2>n1": { offered_bytes: 30, delivered_bytes: 4 } } }, 230],
    [{ links: { "n1>n2": { refused: true } } }, null],
    [{ extra: { offered_bytes: 3 } }, null],
    [{}, null],
  ] as const)("adds up the bytes of its links where there are figures: %j", (evidence, offered) => {
    const [span] = faultSpans([fault(1, 0, "confirmed-on", "partition", [], evidence)]);
    expect(span?.offeredBytes).toBe(offered);
  });
});

test.each([
  ["at-least", 6, ["completed operations: 5 operations, below the minimum of 6"]],
  ["at-least", 5, []],
  ["at-most", 4, ["completed operations: 5 operations, above the limit of 4"]],
  ["at-most", 5, []],
  ["at-most", undefined, []],
] as const)("a weakness is a figure strictly below its minimum or above its limit: %s %j", (kind, value, sentences) => {
  const found = missedRequirements([
    measureRun("completed_operations", 5, value === undefined ? null : { kind, value }),
  ]);
  expect(found).toMatchObject(sentences.map((message) => ({ code: "weak", message })));
});
