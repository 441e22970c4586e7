// What a run left out, gap by gap, each sentence in full.
import { describe, expect, test } from "vitest";
import { History, type FaultEvidence, type HistoryEvent, type JsonValue } from "../../history/index.js";
import { faultSpans } from "../common/faults.js";
import { smallCas, smallGet as get, smallPut as put, smallRun, type SmallOperation } from "../testing/small-run.js";
import { operation } from "../testing/builders.js";
import { steadyRun } from "../testing/steady-run.js";
import { judge } from "../judge.js";
import { findVacuity, type VacuityInput } from "./vacuity.js";
import { historyOf } from "../testing/events-of.js";

type Others = Parameters<typeof smallRun>[1];

function gaps(list: readonly SmallOperation[], others: Others = [], more: Partial<VacuityInput> = {}): string[] {
  const events = smallRun(list, others);
  const found = findVacuity({
    history: History.of(events),
    faults: faultSpans(events),
    expectedFaults: 0,
    nodes: [],
    keys: [],
    finalReads: false,
    ...more,
  });
  for (const { code } of found) expect(code).toBe("vacuous");
  return found.map(({ message }) => message);
}

type Stage = "requested" | "confirmed-on" | "heal-requested" | "confirmed-off" | "unconfirmed" | "void";
const fault = (time: number, number: number, stage: Stage, evidence: FaultEvidence = {}) =>
  ({
    type: "fault",
    time,
    fault: number,
    stage,
    kind: "kill",
    spec: { kind: "kill" },
    targets: ["n1"],
    evidence,
  }) as const satisfies HistoryEvent;

describe("faults", () => {
  const complete = [
    fault(0, 0, "requested"),
    fault(1, 0, "confirmed-on"),
    fault(2, 0, "heal-requested"),
    fault(3, 0, "confirmed-off"),
  ];
  const busy = [put("k", 1, 1)];

  const refusedEviction = [
    fault(4, 1, "requested"),
    fault(5, 1, "unconfirmed", { no_effect: { cause: "eviction-refused", message: "a budget refused it" } }),
    fault(6, 1, "heal-requested"),
    fault(7, 1, "confirmed-off"),
  ];

  test("that a disruption budget has refused leave a run with other faults valid", () => {
    const faults = [{ kind: "delete-pod", targets: ["n1"], fromS: 4, untilS: 5 }];
    const run = steadyRun({ faults, events: refusedEviction, outcomeOf: () => "ok" });

    const { unknown } = judge({ ...run, expectedFaults: 2, requirements: { confirmed_faults: 2 } });

    expect(unknown).toEqual([]);
  });

  test("that a disruption budget has refused are not enough for a run", () => {
    expect(gaps(busy, refusedEviction, { expectedFaults: 2 })).toContain("no fault had an effect: a budget refused it");
  });

  test("that were asked for, seen, and seen to end leave no gap", () => {
    expect(gaps(busy, complete, { expectedFaults: 1 })).toEqual([]);
    expect(gaps([], [], { expectedFaults: 0 })).toEqual([]);
  });

  test("that were never begun, skipped, unconfirmed or never ended are reported, with the reason where one was recorded", () => {
    const others = [
      ...complete,
      fault(4, 2, "requested"),
      fault(5, 2, "void", { no_effect: { cause: "no-target", message: "no leader" } }),
      fault(6, 3, "requested"),
      fault(7, 4, "unconfirmed", { call_error: "still up" }),
      fault(8, 5, "confirmed-on"),
      fault(9, 6, "confirmed-on"),
      fault(9, 6, "unconfirmed", { nodes: { n1: { state: "exited" } } }),
      fault(9, 7, "confirmed-on"),
      fault(9, 7, "unconfirmed", { nodes: { n2: { state: "running", not_ready: "status() threw `x` (9 times)" } } }),
    ];
    expect(gaps(busy, others, { expectedFaults: 8 })).toEqual([
      "fault 1 of the schedule was never begun",
      "fault 2 (kill) was skipped: no leader",
      "fault 3 (kill) was never confirmed at its target",
      "fault 4 (kill) was never confirmed at its target: still up",
      "fault 5 (kill) was never seen to end",
      'fault 6 (kill) was never seen to end: {"nodes":{"n1":{"state":"exited"}}}',
      "fault 7 (kill) was never seen to end: n2 was not ready: status() threw `x` (9 times)",
    ]);
  });

  test("on unused links leave no gap, unless there were no other faults", () => {
    const idle = [
      { ...fault(4, 1, "requested"), targets: ["n2>n3"] },
      { ...fault(5, 1, "unconfirmed", { links: { "n2>n3": { unused: true } } }), targets: ["n2>n3"] },
    ];
    expect(gaps(busy, [...complete, ...idle], { expectedFaults: 2 })).toEqual([]);
    const alone = idle.map((event) => ({ ...event, fault: 0 }));
    expect(gaps(busy, alone, { expectedFaults: 1 })).toEqual([
      "no fault affected a link that the system uses",
      "no operation overlapped a fault",
    ]);
  });

  test("on unused links leave a gap if their call failed, because the call may be why nothing was seen", () => {
    const evidence = { call_error: "cut was refused", links: { "n2>n3": { unused: true } } } as const;
    const failed = { ...fault(5, 1, "unconfirmed", evidence), targets: ["n2>n3"] };

    expect(gaps(busy, [...complete, failed], { expectedFaults: 2 })).toEqual([
      "fault 1 (kill) was never confirmed at its target: cut was refused",
    ]);
  });

  test("may be skipped if the run has seen that they are needless, but not for another reason", () => {
    const skipped = (evidence: FaultEvidence) =>
      gaps(busy, [...complete, fault(4, 1, "void", evidence)], { expectedFaults: 2 });
    expect(skipped({ no_effect: { cause: "no-crash-point", message: "no crash point" } })).toEqual([]);
    expect(skipped({ no_effect: { cause: "no-target", message: "no target" } })).toHaveLength(1);
  });

  test("that stop the load need an operation shortly before them instead", () => {
    const stopping = (afterNs: number) =>
      complete.map((event) => ({ ...event, time: event.time + afterNs, spec: { ...event.spec, stops_load: true } }));

    expect(gaps([put("k", 1, 0)], stopping(1e9), { expectedFaults: 1 })).toEqual([]);
    expect(gaps([put("k", 1, 0)], stopping(9e9), { expectedFaults: 1 })).toEqual(["no operation overlapped a fault"]);
  });

  test("without an operation while they were on show nothing", () => {
    const none = ["no operation overlapped a fault"];
    expect(gaps([put("k", 1, 5)], complete, { expectedFaults: 1 })).toEqual(none);
    // Without a request to heal only the moment of its confirmation is certain.
    const open = [fault(0, 0, "requested"), fault(1, 0, "confirmed-on"), fault(9, 0, "confirmed-off")];
    expect(gaps([put("k", 1, 5)], open, { expectedFaults: 1 })).toEqual(none);
    expect(gaps([put("k", 1, 1)], open, { expectedFaults: 1 })).toEqual([]);
    // Up to the request to heal, and not only at the first moment.
    const long = [
      fault(0, 0, "requested"),
      fault(1, 0, "confirmed-on"),
      fault(8, 0, "heal-requested"),
      fault(9, 0, "confirmed-off"),
    ];
    expect(gaps([put("k", 1, 5)], long, { expectedFaults: 1 })).toEqual([]);
    // An unconfirmed fault cannot be overlapped.
    expect(
      gaps([put("k", 1, 0)], [fault(0, 0, "requested"), fault(5, 0, "heal-requested")], { expectedFaults: 1 }),
    ).toContain(none[0]);
  });
});

describe("a stop that no operation has overlapped", () => {
  const before = put("k", 1, 1);
  const after = get("k", 1, 9);
  const failedAfter = get("k", null, 9, { outcome: "fail" });
  const gap = ["no operation overlapped a fault"];

  test.each([
    ["counts if all nodes had exited between two successful operations", "exited", [before, after], []],
    ["does not count if a node was only paused", "paused", [before, after], gap],
    ["does not count if nothing came before it", "exited", [after], gap],
    ["does not count if nothing succeeded after it", "exited", [before, failedAfter], gap],
  ] as const)("%s", (_claim, stateOfN2, operations, expected) => {
    const stages = [
      fault(4, 0, "requested"),
      fault(5, 0, "confirmed-on", { nodes: { n1: { state: "exited" }, n2: { state: stateOfN2 } } }),
      fault(6, 0, "heal-requested"),
      fault(7, 0, "confirmed-off"),
    ];

    expect(gaps(operations, stages, { expectedFaults: 1, nodes: ["n1", "n2"] })).toEqual(expected);
  });
});

describe("keys", () => {
  const of = (...list: readonly SmallOperation[]) => gaps(list, [], { keys: ["k"] });
  test("need a completed write and a completed read", () => {
    expect(of(put("k", 1, 0), get("k", 1, 2))).toEqual([]);
    expect(of(put("k", 1, 0))).toEqual(['key "k" has no completed read']);
    expect(of(get("k", null, 0))).toEqual(['key "k" has no completed write']);
    expect(of(put("other", 1, 0), get("other", 1, 2))).toEqual(['key "k" has no completed write']);
    expect(of({ ...smallCas("k", null, 1, 0), output: { status: "mismatch" } }, get("k", null, 2))).toEqual([
      'key "k" has no completed write',
    ]);
    expect(of(smallCas("k", null, 1, 0), get("k", 1, 2))).toEqual([]);
  });
  test("are not served by what failed or was never answered", () => {
    expect(of(put("k", 1, 0, { outcome: "info" }), get("k", 1, 2))).toEqual(['key "k" has no completed write']);
    expect(of(put("k", 1, 0), get("k", 1, 2, { outcome: "fail" }))).toEqual(['key "k" has no completed read']);
  });
});

describe("final reads", () => {
  const nodes = ["n1", "n2"];
  const keys = ["a", "b", "c"];
  const final = (key: string, node: string | null, more: Partial<SmallOperation> = {}): SmallOperation => ({
    ...get(key, null, 0, { node, isFinalRead: true }),
    ...more,
  });
  const missing = (...list: readonly SmallOperation[]) =>
    gaps(list, [], { nodes, keys, finalReads: true }).filter((one) => one.startsWith("the final reads"));
  const all = nodes.flatMap((node) => keys.map((key) => final(key, node)));

  test("go through every node, for every key", () => {
    expect(missing(...all)).toEqual([]);
    expect(gaps([], [], { nodes, keys: [], finalReads: true })).toEqual([]);
    expect(gaps([put("a", 1, 0), get("a", 1, 2)], [], { nodes, keys: ["a"], finalReads: false })).toEqual([]);
  });
  test("go through one node if only the leader serves, but still for every key", () => {
    const found = gaps([final("a", "n2"), final("b", "n1")], [], {
      nodes,
      keys,
      finalReads: true,
      onlyLeaderServes: true,
    });
    expect(found.at(-1)).toBe('the final reads are incomplete: "c" through the leader');
  });
  test("that are missing are named, three of them", () => {
    expect(missing(...all.slice(1))).toEqual(['the final reads are incomplete: "a" through n1']);
    expect(missing(...all.slice(3))).toEqual([
      'the final reads are incomplete: "a" through n1, "b" through n1, "c" through n1',
    ]);
    expect(missing()).toEqual([
      'the final reads are incomplete: "a" through n1, "b" through n1, "c" through n1, and 3 more',
    ]);
  });
  test("are those of that phase that were answered, by a node that is known", () => {
    const rest = all.slice(1);
    const gap = ['the final reads are incomplete: "a" through n1'];
    expect(missing(...rest, get("a", null, 0, { node: "n1" }))).toEqual(gap);
    expect(missing(...rest, final("a", "n1", { outcome: "info" }))).toEqual(gap);
    expect(missing(...rest, final("a", null))).toEqual(gap);
    const through = (node: string) => gaps([final("a", null)], [], { nodes: [node], keys: ["a"], finalReads: true });
    expect(through("null")).toContain('the final reads are incomplete: "a" through null');
  });
});

test("only an acknowledged change counts as a write", () => {
  const isWrite = (name: string, output: JsonValue, outcome: "ok" | "info" = "ok"): boolean => {
    const one = operation(0, name, null, output, 0, 1, { outcome });
    const found = findVacuity({ history: historyOf([one]), faults: [], keys: [one.key], finalReads: false });
    return !found.some(({ message }) => message.endsWith("no completed write"));
  };
  expect([isWrite("cas", { status: "ok" }), isWrite("put", null)]).toEqual([true, true]);
  expect(isWrite("cas", { status: "mismatch" })).toBe(false);
  expect(isWrite("cas", { status: "ok" }, "info")).toBe(false);
  expect([isWrite("put", null, "info"), isWrite("get", 1)]).toEqual([false, false]);
});
