// The requirement `dependent_reads` enters the table of the base, which then measures and judges it.
import { expect, test } from "vitest";
import { measureOptional, missedRequirements } from "../../checker/strength/test-strength.js";
import { smallGet, smallPut, smallRun } from "../../checker/testing/small-run.js";
import { History } from "../../history/index.js";

test("a run on one key has no dependent read, so any minimum makes it weak", () => {
  const run = { history: History.of(smallRun([smallPut("k", 1, 0), smallGet("k", 1, 2)])), faults: [], nodes: ["n1"] };
  const measuredWith = (minimum: number) =>
    measureOptional({ ...run, requirements: { dependent_reads: minimum }, waivedRequirements: {} });

  expect(measuredWith(0).map(({ value }) => value)).toEqual([0]);
  expect(missedRequirements(measuredWith(0))).toEqual([]);
  expect(missedRequirements(measuredWith(0.0001))).toMatchObject([{ code: "weak" }]);
});
