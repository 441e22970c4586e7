// A packed history gets the verdict of its events, and a user's checker decides what it passes on.
import { afterEach, expect, test, vi } from "vitest";
import { History, type HistoryEvent, type Operation } from "../../history/index.js";
import { linearizable } from "../built-in.js";
import { judge, type JudgeInput } from "../judge.js";
import { get, operations, put } from "../testing/builders.js";
import { historyOf } from "../testing/events-of.js";
import { wholeRun } from "../testing/run-events.js";
import { all, type Checker } from "./checker.js";
import type { Recorded } from "./judge-input.js";

afterEach(() => void vi.restoreAllMocks());

function packed(events: Iterable<HistoryEvent>): History {
  const history = new History();
  for (const event of events) history.append(event);
  return history;
}

/** Without measured durations. */
const judged = (input: JudgeInput): unknown =>
  JSON.parse(JSON.stringify(judge(input), (name, value: unknown) => (name === "durationMs" ? 0 : value)));

test.for([
  { valid: true, options: {} },
  { valid: true, options: { keys: 1 } },
  { valid: false, options: { bug: "stale-reads" } },
] as const)("with $options, the verdict is that of the events, and needs no list of objects", ({ valid, options }) => {
  const { input, events } = wholeRun({ operations: 200, ...options });
  const run = { ...input, requirements: {}, corruptions: { count: 6 }, nearFaultNs: 1e6 };
  const expected = judged(run);
  expect(expected).toMatchObject({ valid });
  const lists = [vi.spyOn(History.prototype, "operationList"), vi.spyOn(History.prototype, "eventList")];
  expect(judged({ ...run, events: packed(events) })).toEqual(expected);
  for (const list of lists) expect(list).not.toHaveBeenCalled();
});

type Changeable = { -readonly [Name in keyof Recorded]: Recorded[Name] };
const register = linearizable("register");
const isEarly = ({ output }: Operation): boolean => output === 5;

test.for<readonly [string, (run: Changeable) => Recorded]>([
  ["a filtered copy", (run) => ({ ...run, operations: run.operations.filter((one) => !isEarly(one)) })],
  ["its shortened list", (run) => ((run.operations as Operation[]).shift(), run)],
  ["a list that it has assigned", (run) => Object.assign(run, { operations: run.operations.slice(1) })],
  ["another initial value", (run) => Object.assign(run, { initial: 5 })],
])("a checker that passes on %s is judged on that, and the next one is not", ([, change]) => {
  const events = packed(historyOf(operations(get(5, 0, 1), put(1, 2, 3), get(1, 4, 5))).events);
  const own: Checker = { name: "own", check: (run) => register.check(change(run)) };
  for (const mode of ["run", "history"] as const) {
    const { checkers } = judge({ mode, events, checker: all(own, register), initial: 0 });
    expect(checkers.flatMap(({ checker, valid }) => (checker === "linearizability" ? valid : []))).toEqual([
      true,
      false,
    ]);
  }
});
