// A judge in another process gets a copy of a run's record. A simulated run stands in for a real one here.
import { expect, test } from "vitest";
import type { Checker, ProgressSubject } from "../checker/index.js";
import { History } from "../history/index.js";
import { store } from "../library/index.js";
import { storedTest } from "../plan/index.js";
import { portableRecord, restoredRecord, verdictOf, type RunRecord } from "../run/index.js";
import "../extensions/simulation/extension.js";
import "../system/extension.js";
import { runWorkload } from "./testing/workload-runs.js";

const { plan, run } = await runWorkload("register", { seed: 3, time_limit_ms: 5_000, nodes: 3 });
const { history, endedNs, workload } = run;
const prepared = storedTest(plan, await store());

function verdictsOf(record: RunRecord) {
  const copy = structuredClone(portableRecord(record, prepared));
  const copyOfHistory = new History();
  for (const event of structuredClone(record.history.eventList())) copyOfHistory.append(event);

  const overrides = { corruptions: { count: 0 } };
  const withoutTimes = (verdict: object): unknown =>
    JSON.parse(JSON.stringify(verdict, (name, value: unknown) => (/(?:Ms|_ms)$/.test(name) ? undefined : value)));
  return {
    here: withoutTimes(verdictOf(record, prepared, record.history, overrides)),
    apart: withoutTimes(verdictOf(restoredRecord(copy, copyOfHistory), prepared, copyOfHistory, overrides)),
  };
}

const counting: Checker = {
  name: "counting",
  question: "whether the run has no keys",
  check: ({ keys = [], operations }) => ({
    valid: false,
    violations: [{ class: "keys", message: `${keys.length} keys in ${operations.length} operations`, timeNs: endedNs }],
  }),
};
const throwing: Checker = {
  name: "throwing",
  check() {
    throw new Error("broken");
  },
};

test.for([
  ["the run's own checkers", [], { violations: [] }],
  [
    "a checker that reads the run",
    [counting],
    { violations: [{ message: `${workload?.keys.length} keys in ${history.length} operations` }] },
  ],
  [
    "a checker that throws",
    [throwing],
    { unknown: expect.arrayContaining([expect.objectContaining({ code: "checker-threw" })]) as unknown },
  ],
] as const)("a record with %s gets the same verdict from its copy", ([, further, expected]) => {
  const { here, apart } = verdictsOf({ ...run, checkers: [...run.checkers, ...further] });

  expect(apart).toEqual(here);
  expect(apart).toMatchObject(expected);
});

test("the copy of a record words a stall as its observer does", () => {
  const stalled = new History();
  for (const event of history.events) stalled.append(event);
  const detail = { of: "queue", began_ns: 0, bound_ms: 1_000 };
  stalled.append({ type: "runner", time: history.endNs + 1, what: "stalled", detail });
  const queue: ProgressSubject = {
    name: "queue",
    describe: () => ({ class: "stuck queue", seen: "nothing has moved" }),
  };

  const { here, apart } = verdictsOf({ ...run, history: stalled, awaits: [queue] });

  expect(apart).toEqual(here);
  expect(JSON.stringify(apart)).toMatch(/nothing has moved/i);
});
