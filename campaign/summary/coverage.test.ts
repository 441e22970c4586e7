// Tests the coverage and the violation bound of many runs.
import { expect, test } from "vitest";
import { sumCoverage } from "./coverage.js";
import { coverageLines } from "../views/coverage-text.js";
import { untestedInBoth } from "../record/untested.js";
import { plainLine } from "../views/summary-line.js";
import { violationBound } from "../../run/judge/coverage.js";

test("a campaign counts each pair once and names those never seen", () => {
  const sum = sumCoverage([
    { seen: ["a"], possible: ["a", "b"] },
    { seen: ["a"], possible: ["a", "c"] },
  ]);
  expect(sum).toEqual({ seen: 1, possible: 3, never_seen: ["b", "c"] });
  expect(coverageLines(sum, 59, violationBound(59)).map(plainLine)).toEqual([
    "covered  1 of 3 combinations of a fault, the role of its target and an open operation; never: b; c",
    "bound    59 valid runs and no violation: at 95 % confidence, fewer than 4.95 % of such runs show one",
  ]);
  expect(coverageLines(sum, 58, null)).toHaveLength(1);
});

test("the pairs keep their stored names in a summary, and get plain words where they are shown", () => {
  const possible = ["kill of leader amid put", "partition of halves amid get", "load-pause of unknown amid cas"];
  const sum = sumCoverage([{ seen: [], possible }]);

  expect(sum.never_seen).toEqual(possible);
  expect(coverageLines(sum, 0, null).map(plainLine).join()).toContain(
    'never: kill of the leader during put; partition in the shape "halves" during get; load-pause during cas',
  );
});

test("at the bound's rate, n runs are all clean with a probability of 5 %", () => {
  expect(violationBound(0)).toBeNull();
  expect(violationBound(1)).toBeCloseTo(0.95, 12);
  for (const runs of [2, 59, 200]) expect((1 - (violationBound(runs) ?? 0)) ** runs).toBeCloseTo(0.05, 12);
});

test("a campaign has not tested what none of its runs has, service by service", () => {
  const one = [{ id: "partitions" }, { id: "missing-fsyncs" }, { id: "paused-leaders", services: ["app"] }];
  const other = [
    { id: "missing-fsyncs", services: ["volume"] },
    { id: "paused-leaders", services: ["db"] },
  ];
  expect(untestedInBoth(untestedInBoth(null, one), other)).toEqual([{ id: "missing-fsyncs", services: ["volume"] }]);
});

test("a campaign keeps the advice of any run, until a run has a witness for the entry", () => {
  const advised = { id: "failed-writes", advice: "--nemesis deep" };

  expect(untestedInBoth([{ id: "failed-writes" }], [advised])).toEqual([advised]);
  expect(untestedInBoth([advised], [{ id: "failed-writes", isPartlyTested: true }])[0]?.advice).toBeUndefined();
});
