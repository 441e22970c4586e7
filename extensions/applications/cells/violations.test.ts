// Tests the verdict of a stored history with cells.
import { expect, test } from "vitest";
import type { Violation } from "../../../checker/index.js";
import { operation } from "../../../checker/testing/builders.js";
import type { HistoryEvent } from "../../../history/index.js";
import { effectsModel } from "../effects/checker.js";
import { effectsAwaited, effectsPromised, serviceCalled } from "../effects/events.js";
import { matrixJudged, type CellFind, type CellOutcome } from "./events.js";
import { hit, lost, stepOf, steps } from "./testing/made-up-matrix.js";

const ids = [1_100_000_001, 1_100_000_002, 1_100_000_003] as const;
const secondNs = 1e9;

function findAt(step: string, id: number, isConfirmed = true): CellFind {
  const cell = { hits: [hit(step, "request-lost")] };
  const counts = { repeats: 5, failures: 5, is_confirmed: isConfirmed };
  return {
    site: `at ${step}`,
    symptom: lost,
    window: [stepOf(step)],
    cell,
    cells: [cell],
    ids: [id],
    story: "If so",
    ...counts,
  };
}

/** The three ids are submitted 20 s apart, and a wait follows each of the last two. Only those of `done` have their effects. */
function verdictWith(
  finds: readonly CellFind[],
  done: readonly number[],
  { isBoundAssumed = false, outcomes = ["passed"] as readonly CellOutcome[], depth = 2 } = {},
) {
  const timeOf = (id: number): number => 20 * secondNs * ids.findIndex((other) => other === id);
  const operations = ids.map((id, index) =>
    operation(index, "submit", id, null, timeOf(id), timeOf(id) + 1, { process: index }),
  );
  const spec = { kind: "cells", depth };
  const call = { caller: "worker", method: "POST", path: "/mails", result: "carried-out" } as const;
  const results = outcomes.map((outcome) => ({ cell: { hits: [] }, way: 0, outcome, ids: [], failed_ids: [] }));
  const waitAfter = (id: number) => ({
    time: timeOf(id) + 15 * secondNs,
    ...effectsAwaited.of({
      outcome: done.includes(id) ? "arrived" : "stopped",
      bound_ms: 10_000,
      is_bound_assumed: isBoundAssumed,
    }),
  });

  const events = [
    { type: "phase", time: 0, phase: "load" },
    { time: 0, ...effectsPromised.of({ delivery: "exactly-once", ordered: false, source: "service" }) },
    { type: "fault", time: 5, fault: 0, stage: "requested", kind: "cells", spec, targets: [], evidence: {} },
    ...done.map((id) => ({ time: timeOf(id) + 2, ...serviceCalled.of({ ...call, ids: [id] }) })),
    ...ids.slice(1).map(waitAfter),
    { time: 60 * secondNs, ...matrixJudged.of({ ways: [], results, finds }) },
    { type: "phase", time: 61 * secondNs, phase: "heal" },
  ].toSorted((first, second) => first.time - second.time) as HistoryEvent[];

  const result = effectsModel.checker.check({ mode: "run", initial: null, faults: [], operations, events });
  return { ...result, violations: (result.violations ?? []) as readonly Violation[] };
}

const finds = [findAt(steps.enqueue, ids[1]), findAt(steps.read, ids[2])];

test("each confirmed find is a violation with its experiment, whichever wait has shown it", () => {
  expect(verdictWith(finds, [ids[0]]).violations).toMatchObject([
    {
      class: "lost effect",
      window: { requests: ["LPUSH jobs"] },
      experiment: { measured: { failures: 5, trials: 5 } },
    },
    {
      class: "lost effect",
      window: { requests: ["SELECT order"] },
      message: expect.stringMatching(/^If so \(5 of 5\)\. The id 1100000003/) as string,
    },
  ]);
});

test("a find accuses nobody if the checker does not accuse its ids", () => {
  expect(verdictWith(finds, ids).valid).toBe(true);
});

test("a lost id that no find explains is a violation all the same", () => {
  expect(verdictWith([], [ids[0], ids[1]]).violations).toMatchObject([{ class: "lost effect" }]);
});

test("a find that is not confirmed has no experiment", () => {
  const [violation] = verdictWith([findAt(steps.read, ids[2], false)], [ids[0], ids[1]]).violations;

  expect(violation?.window?.site).toBe(`at ${steps.read}`);
  expect(violation?.experiment).toBeUndefined();
});

test("without a stated bound, a missing effect stays a suspect", () => {
  expect(verdictWith([], [ids[0]], { isBoundAssumed: true }).valid).toBe("unknown");
});

test("a run in which no hit has landed is not valid", () => {
  expect(verdictWith([], ids, { outcomes: ["not-tested"] }).valid).toBe("unknown");
});

test("a run of the first depth alone is not valid if most of its cells were not tested", () => {
  const outcomes = ["passed", "not-tested", "not-tested"] as const;

  expect(verdictWith([], ids, { outcomes, depth: 1 }).valid).toBe("unknown");
  expect(verdictWith([], ids, { outcomes: outcomes.slice(0, 2), depth: 1 }).valid).toBe(true);
  expect(verdictWith([], ids, { outcomes, depth: 2 }).valid).toBe(true);
});

test("a warning names a lost id that belongs to no find, if a find has its class", () => {
  expect(verdictWith(finds.slice(0, 1), [ids[0]]).warnings).toEqual([expect.stringContaining(`such as ${ids[2]}`)]);
  expect(verdictWith(finds, [ids[0]]).warnings ?? []).toEqual([]);
});
