// The verdicts on a schedule with a period of one second. Its ticks are given by the seconds at which they were due.
import { expect, test } from "vitest";
import type { HistoryEvent } from "../../../history/index.js";
import { operation } from "../../../checker/testing/builders.js";
import { oncePerPeriod } from "./schedule.js";
import { effectsAwaited, serviceCalled, type Delivery, type EffectsAwaited } from "../effects/events.js";

interface Case {
  /** The calls to the outside service, which all arrive within a moment, before the last wait. */
  readonly calls?: readonly number[];
  /** The calls take turns at these routes, which all have one path. */
  readonly routes?: readonly string[];
  /** How many further calls state no due time. */
  readonly undated?: number;
  readonly listings?: readonly (readonly number[])[];
  readonly promise?: Delivery;
  readonly wait?: Partial<EffectsAwaited> | null;
}

const dueMsAt = (second: number): number => 1_800_000_000_000 + Math.round(1000 * second);

function resultOf({ calls = [], routes = [], undated = 0, listings = [], promise = "exactly-once", wait = {} }: Case) {
  const input = { period_ms: 1000, promise };
  const operations = [
    operation(0, "scheduler", input, null, 0, 1),
    ...listings.map((ticks, index) => operation(index + 1, "ticks", input, ticks.map(dueMsAt), index + 1, index + 2)),
  ];
  const call = { caller: "n1", method: "POST", path: "/reports", ids: [], result: "carried-out" } as const;
  const events: HistoryEvent[] = [
    ...calls.map((second, index) => ({
      time: index,
      ...serviceCalled.of({
        ...call,
        route: routes[index % routes.length] ?? "POST /reports",
        due_ms: dueMsAt(second),
      }),
    })),
    ...Array.from({ length: undated }, () => ({
      time: 100,
      ...serviceCalled.of({ ...call, route: "POST /reports", places: [] }),
    })),
    { type: "phase", time: 1e9, phase: "final-read" },
  ];
  if (wait !== null)
    events.push({ time: 9e9, ...effectsAwaited.of({ outcome: "arrived", bound_ms: 8000, began_ns: 1e9, ...wait }) });

  return oncePerPeriod.check({ mode: "run", initial: null, faults: [], operations, events });
}

function outcomeOf(ofCase: Case): string {
  const { violations = [], unknown = [] } = resultOf(ofCase);
  return violations[0]?.class ?? unknown[0]?.cause ?? "valid";
}

const inVain = { outcome: "stopped" } as const;

test.each<[claim: string, Case, outcome: string]>([
  ["ticks may arrive all at once, and in any order", { calls: [1, 4, 3, 2] }, "valid"],
  ["ticks may jitter around the start of a second", { calls: [1.001, 1.999, 3.001, 3.999] }, "valid"],
  ["a period must not come twice", { calls: [1, 2, 3, 2.02] }, "repeated period"],
  [
    "two jobs may share a path",
    { calls: [1, 1, 2, 2, 3, 3], routes: ["POST / Publish a", "POST / Publish b"] },
    "valid",
  ],
  ["at least once allows that", { calls: [1, 2, 3, 2], promise: "at-least-once" }, "valid"],
  ["a gap that outlasts a stated bound is a violation", { calls: [1, 2, 3, 6], wait: inVain }, "missed period"],
  [
    "without a stated bound, it is overdue",
    { calls: [1, 2, 3, 6], wait: { ...inVain, is_bound_assumed: true } },
    "overdue",
  ],
  ["a schedule must go on", { calls: [1, 2, 3], wait: inVain }, "stopped schedule"],
  ["doing nothing does not pass at most once", { calls: [1, 2, 3], wait: inVain, promise: "at-most-once" }, "overdue"],
  ["a run that has not waited is not valid", { calls: [1, 2, 3], wait: null }, "not-settled"],
  ["a run without ticks is not valid", {}, "no-observation"],
  ["a period that was stated too short accuses nobody", { calls: [5, 10, 15], wait: inVain }, "no-observation"],
  ["listings may be stale, and may drop old ticks", { listings: [[], [1, 2], [1], [2, 3]] }, "valid"],
  ["a listing must not have a tick twice", { listings: [[], [1, 2], [1, 2, 2]] }, "repeated period"],
  [
    "the records of earlier runs do not count",
    {
      listings: [
        [-9, -9],
        [-9, -9, 1, 2, 3],
      ],
    },
    "valid",
  ],
])("%s", (_, given, outcome) => {
  expect(outcomeOf(given)).toBe(outcome);
});

const withoutBound = { ...inVain, is_bound_assumed: true } as const;

test.each<[missing: string, Case, named: readonly string[]]>([
  ["the promise", { promise: "at-most-once", wait: inVain }, ["at least once"]],
  ["the bound", { wait: withoutBound }, ["recovery_bound"]],
  ["both", { promise: "at-most-once", wait: withoutBound }, ["at least once", "recovery_bound"]],
])("the advice on a stopped schedule names only what is missing, here %s", (_, ofCase, named) => {
  const advice = resultOf({ ...ofCase, calls: [1, 2, 3] }).unknown?.[0]?.advice;

  expect(advice?.match(/at least once|recovery_bound|clocks/g)).toEqual(named);
});

test.each<[string, Case, string]>([
  [
    "ticks that keep a shorter period put the stated one in doubt",
    { calls: [0, 0.25, 0.5, 0.75, 1, 1.25, 1.5, 1.75] },
    "no-observation",
  ],
  [
    "two of them with one due time are a repeat all the same",
    { calls: [0, 0.25, 0.5, 0.5, 0.75, 1, 1.25] },
    "repeated period",
  ],
  [
    "two instances that both tick from the start repeat their periods",
    { calls: [0, 0.3, 1, 1.3, 2, 2.3, 3, 3.3] },
    "repeated period",
  ],
  [
    "a call of the job without a due time keeps the run from being valid",
    { calls: [0, 1, 2, 3], undated: 1 },
    "no-observation",
  ],
])("%s", (_, ofCase, outcome) => {
  expect(outcomeOf(ofCase)).toBe(outcome);
});
