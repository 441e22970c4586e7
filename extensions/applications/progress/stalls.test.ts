// What the verdict says about each thing that can stand still in an application.
import { expect, test } from "vitest";
import { judgeRecoveringRun } from "../../../checker/testing/recovering-run.js";
import { runnerEvent } from "../../../checker/testing/small-run.js";
import { subjectsOfApplications } from "./stalls.js";

function resultOfStall(of: string) {
  const stall = runnerEvent(10e9, "stalled", { of, began_ns: 5e9, bound_ms: 5_000 });
  const verdict = judgeRecoveringRun({ errorOf: () => null, awaits: subjectsOfApplications, furtherEvents: [stall] });
  return verdict.checkers.find(({ checker }) => checker === "progress");
}

test("an election without a winner is a violation", () => {
  expect(resultOfStall("election")?.violations).toMatchObject([
    { fingerprint: "no leader/progress/election", message: expect.stringMatching(/^No candidate led/) },
  ]);
});

test("work is not called stuck unless the client has answered that some is left", () => {
  expect(resultOfStall("work")?.unknown).toMatchObject([{ message: expect.stringContaining("its last call failed") }]);
});

test("an application that has stopped under at most once is only suspected", () => {
  expect(resultOfStall("application")?.unknown).toMatchObject([{ suspected: { class: "stopped application" } }]);
});

test("a first id that has not come through is left to the checker of effects", () => {
  expect(resultOfStall("first-id")?.valid).toBe(true);
});
