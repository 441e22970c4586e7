// Which outcome each experiment gets from a run that several have shared. The design of each says what has come of it.
import { expect, test } from "vitest";
import type { SeenViolation } from "../../batch/run-summary.js";
import type { ExperimentKind } from "../../extension.js";
import { resultOf } from "../../testing/records.js";
import type { Outcome } from "./check.js";
import { outcomesIn, type RepeatedExperiment } from "./repeat-experiments.js";

const own: SeenViolation = { class: "lost write", checker: "c", fingerprint: "own", message: "own" };
const stray: SeenViolation = { class: "crash", checker: "c", fingerprint: "stray", message: "stray" };

const kind: ExperimentKind = {
  name: "made-up",
  planToRepeat: () => ({}),
  outcomeOf: (design) =>
    design === "failed"
      ? { kind: design, violation: own }
      : { kind: design === "passed" ? design : "missed", why: "why" },
};
const failed = { design: "failed", classes: [own.class] };
const passed = { design: "passed", classes: [own.class] };
const missed = { design: "missed", classes: [own.class] };

function outcomesOf(
  experiments: readonly RepeatedExperiment[],
  end: readonly SeenViolation[] | Outcome,
): readonly string[] {
  const run =
    "kind" in end
      ? { ...resultOf(end.kind === "passed" ? 0 : 2), outcome: end }
      : { ...resultOf(1, { violations: end }), outcome: { kind: "violated", violation: own } as const };

  return [...outcomesIn(run, kind, experiments).values()].map((outcome) =>
    outcome.kind === "violated" && outcome.isOtherBug === true ? "another bug" : outcome.kind,
  );
}

test("a fixed bug passes beside one that still fails, whatever else that has damaged", () => {
  expect(outcomesOf([failed, passed], [own, stray])).toEqual(["violated", "passed"]);
});

test("an experiment that was not carried out never passes", () => {
  expect(outcomesOf([missed, passed], { kind: "passed", why: "valid" })).toEqual(["ineffective", "passed"]);
});

test.each(["starved", "suspect", "undecided", "crashed"] as const)("nothing passes in a run that is %s", (end) => {
  expect(outcomesOf([passed], { kind: end, why: "why" })).toEqual([end]);
});

test("a violation of no experiment is not lost, even beside a parked bug", () => {
  expect(outcomesOf([passed], [stray])).toEqual(["another bug"]);
  expect(outcomesOf([{ ...failed, parked: true }, passed], [own, stray])).toEqual(["another bug", "another bug"]);
  expect(outcomesOf([{ ...failed, parked: true }, passed], [own])).toEqual(["violated", "passed"]);
});

test("an experiment that fails in another way than before has met another bug, which no parking excuses", () => {
  expect(outcomesOf([{ ...failed, classes: ["stale read"], parked: true }], [own])).toEqual(["another bug"]);
});
