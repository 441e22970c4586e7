// The exact results of the availability checker.
import { expect, test } from "vitest";
import { History, type HistoryEvent } from "../../history/index.js";
import type { FaultSpan } from "../common/faults.js";
import { second, timedHistory as history } from "../testing/timed-history.js";
import { checkAvailability } from "./availability.js";
import { historyOf } from "../testing/events-of.js";

const fault = (number: number, offAt: number | null): FaultSpan => ({
  fault: number,
  kind: "kill",
  targets: ["n1"],
  requested: 0,
  confirmedOn: 0,
  healRequested: 0,
  confirmedOff: offAt === null ? null : offAt * second,
  trouble: null,
  offeredBytes: null,
  series: null,
  cuts: [],
  deliveredBytes: null,
});

test("availability: a run that never reached its quiet phase", () => {
  const result = checkAvailability({ history: new History(), groups: [], groupOfKey: () => 0, boundMs: 1000 });
  expect(result).toEqual({
    checker: "availability",
    valid: "unknown",
    violations: [],
    unknown: [{ code: "vacuous", cause: "cut-short", message: "the run never reached its quiet phase" }],
  });
});

test("availability: groups that answer in time, late, never, too soon to tell, and are not asked", () => {
  const result = checkAvailability({
    history: historyOf(
      history(
        [1, "get", null, 0, 1, 9, { key: 0 }],
        [6, "get", null, 0, 2, 3, { key: 3 }],
        [1, "get", null, 0, 10, 11, { key: 0 }],
        [2, "get", null, 0, 10, null, { key: 1 }],
        [4, "get", null, 0, 10, null, { key: 2 }],
        [3, "get", null, 0, 10.5, 11.75, { key: 1 }],
        [5, "get", null, 0, 11, 12, { key: 2, outcome: "fail" }],
        [3, "get", null, 0, 11.8, 11.9, { key: 1 }],
      ),
      [
        { type: "phase", time: 5 * second, phase: "load" },
        { type: "phase", time: 10 * second, phase: "quiet" },
        { type: "phase", time: 12 * second, phase: "end" },
      ],
    ),
    groups: [0, 1, 2, 3].map((group) => ({ group, members: ["n1"] })),
    groupOfKey: Number,
    boundMs: 1000,
  });
  expect(result).toEqual({
    checker: "availability",
    valid: false,
    violations: [
      {
        class: "unavailable",
        checker: "availability",
        message:
          "Group 1 served no request until 11.750 s, although all faults were healed by 10.000 s and it must recover within 1 s (3 operations tried).",
        key: null,
        operations: [3, 5, 7],
        timeNs: 11000000000,
        fingerprint: "unavailable/availability/group",
      },
      {
        class: "unavailable",
        checker: "availability",
        message:
          "Group 2 served no request, although all faults were healed by 10.000 s and it must recover within 1 s (2 operations tried).",
        key: null,
        operations: [4, 6],
        timeNs: 11000000000,
        fingerprint: "unavailable/availability/group",
      },
    ],
    unknown: [{ code: "vacuous", cause: "keys-untouched", message: "group 3 received no request in the quiet phase" }],
    details: {
      quiet_since_ns: 10000000000,
      served: [
        { group: 0, after_ms: 1000 },
        { group: 1, after_ms: 1750 },
        { group: 2, after_ms: null },
        { group: 3, after_ms: null },
      ],
      longest_gap: { gap_ms: 6000, from_ns: 3000000000 },
      longest_gap_of_groups: [
        { group: 0, gap_ms: 8000, from_ns: 1000000000 },
        { group: 1, gap_ms: 1750, from_ns: 10000000000 },
        { group: 2, gap_ms: 0, from_ns: null },
        { group: 3, gap_ms: 1000, from_ns: 2000000000 },
      ],
      recoveries: [],
    },
  });
});

test("availability: the end came before the bound", () => {
  const result = checkAvailability({
    history: historyOf(history([1, "get", null, 0, 10, null, { key: 0 }]), [
      { type: "phase", time: 10 * second, phase: "quiet" },
      { type: "phase", time: 10.9 * second, phase: "end" },
    ]),
    groups: [{ group: 0, members: ["n1"] }],
    groupOfKey: Number,
    boundMs: 1000,
  });
  expect(result).toEqual({
    checker: "availability",
    valid: "unknown",
    violations: [],
    unknown: [
      {
        code: "vacuous",
        cause: "final-reads-missing",
        message: "the system served no request in the quiet phase, but that ended before the recovery bound of 1 s",
      },
    ],
    details: {
      quiet_since_ns: 10000000000,
      served: [{ group: 0, after_ms: null }],
      longest_gap: { gap_ms: 0, from_ns: null },
      longest_gap_of_groups: [{ group: 0, gap_ms: 0, from_ns: null }],
      recoveries: [],
    },
  });
});

test("availability: the recovery after each fault, and the longest gap", () => {
  const result = checkAvailability({
    history: historyOf(
      history(
        [2, "get", null, 0, 7, 9.5, { key: 0 }],
        [1, "get", null, 0, 1, 2, { key: 0 }],
        [1, "get", null, 0, 2.5, 5, { key: 0 }],
        [4, "get", null, 0, 3, 4, { key: 0, outcome: "fail" }],
        [3, "get", null, 0, 10, 10, { key: 0 }],
      ),
      [{ type: "phase", time: 10 * second, phase: "quiet" }],
    ),
    groups: [{ group: 0, members: ["n1"] }],
    groupOfKey: Number,
    boundMs: 0,
    faults: [fault(0, 5), fault(1, null), fault(2, 9.6), fault(3, 11)],
  });
  expect(result).toEqual({
    checker: "availability",
    valid: true,
    violations: [],
    unknown: [],
    details: {
      quiet_since_ns: 10000000000,
      served: [{ group: 0, after_ms: 0 }],
      longest_gap: { gap_ms: 4500, from_ns: 5000000000 },
      longest_gap_of_groups: [{ group: 0, gap_ms: 4500, from_ns: 5000000000 }],
      recoveries: [
        { fault: 0, kind: "kill", healed_ns: 5000000000, answered_after_ms: 0 },
        { fault: 2, kind: "kill", healed_ns: 9600000000, answered_after_ms: 400 },
        { fault: 3, kind: "kill", healed_ns: 11000000000, answered_after_ms: null },
      ],
    },
  });
});

test("availability: the bound starts when the first request was due, even if the client called late", () => {
  const since = {
    events: [{ type: "phase", time: 10 * second, phase: "quiet" }] as HistoryEvent[],
    groups: [{ group: 0, members: ["n1"] }],
  };
  const common = { groups: since.groups, groupOfKey: () => 0, boundMs: 5_000 };
  const late = checkAvailability({ ...common, history: historyOf(history([1, "get", null, 0, 30, 31]), since.events) });
  expect(late.valid).toBe(true);
  const what = { process: 1, function: "get", key: "k" };
  const refused: readonly HistoryEvent[] = [
    ...since.events,
    { type: "invoke", time: 35 * second, thread: 1, node: "n1", input: null, intended: 30 * second, ...what },
    { type: "fail", time: 35.1 * second, output: null, ...what },
    { type: "phase", time: 36 * second, phase: "end" },
  ];
  const never = checkAvailability({ ...common, history: History.of(refused) });
  expect(never.violations.map((violation) => violation.class)).toEqual(["unavailable"]);
});

test("availability: the answers of a watcher do not hide that no write succeeds", () => {
  const operations = history([1, "events", null, 0, 10, 11], [2, "put-entry", null, 0, 10, 13, { outcome: "fail" }]);
  const input = {
    history: historyOf(operations, [{ type: "phase", time: 10 * second, phase: "quiet" }]),
    groups: [{ group: 0, members: ["n1"] }],
    groupOfKey: () => 0,
    boundMs: 2_000,
  };
  const validWith = (passive: readonly string[]) => {
    const declared = { functions: ["events", "put-entry"], reads: ["events"], passive, finalReads: [] };
    return checkAvailability({ ...input, setup: { keys: [], options: {}, declared } }).valid;
  };
  expect([validWith([]), validWith(["events"])]).toEqual([true, false]);
});
