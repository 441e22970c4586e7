// Correct and faulty programs under the two promises of job systems.
import { expect, test } from "vitest";
import { outcomeOf, type FaultName } from "../../../test/verdicts/jobs.js";

const allFaults: readonly FaultName[] = ["hold", "lose", "kill", "pause"];

test("exclusive jobs are valid under all faults, unless a call outlasts its lease, or nothing can overlap", async () => {
  const outcomes = [
    await outcomeOf("keyed_jobs", allFaults, {}),
    await outcomeOf("keyed_jobs", ["hold"], { VARIANT: "patient" }),
    await outcomeOf("keyed_jobs", [], { VARIANT: "one-worker" }),
  ];

  expect(outcomes).toEqual(["valid", "overlapping jobs", expect.stringContaining("one worker ran all jobs")]);
});

test("a schedule that catches up is valid under all faults, unlike one that skips periods or never ticks", async () => {
  const outcomes = [
    await outcomeOf("periodic_report", allFaults, {}),
    await outcomeOf("periodic_report", ["kill"], { VARIANT: "skips" }),
    await outcomeOf("periodic_report", [], { VARIANT: "idle" }),
  ];

  expect(outcomes).toEqual(["valid", "missed period", expect.stringContaining("saw no tick")]);
});

test("the ticks that a client lists are judged in the same way", async () => {
  const outcomes = [
    await outcomeOf("periodic_report", ["kill", "pause"], { LISTS: "1" }),
    await outcomeOf("periodic_report", ["kill"], { LISTS: "1", VARIANT: "skips" }),
  ];

  expect(outcomes).toEqual(["valid", "missed period"]);
});
