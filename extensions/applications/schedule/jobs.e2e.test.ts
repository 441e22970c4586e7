// One short run for each promise of job systems. The night has the correct programs, and the other mistakes.
import { expect, test } from "vitest";
import { outcomeOf } from "../../../test/verdicts/jobs.js";

test("workers without a lock overlap, and a report without a key is repeated after a lost answer", async () => {
  const outcomes = [
    await outcomeOf("keyed_jobs", [], { VARIANT: "no-lock" }),
    await outcomeOf("periodic_report", ["lose"], { VARIANT: "no-key" }),
  ];

  expect(outcomes).toEqual(["overlapping jobs", "repeated period"]);
});
