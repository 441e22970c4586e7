// Which restarts come before the first success, and where they stand in a run.
import { expect, test } from "vitest";
import type { System } from "../../cluster/index.js";
import { builtInWorkloads } from "../../workloads/index.js";
import { checkSchedule } from "../check-schedule.js";
import { drawn, drawnTrials, limitsOf, problemsOfDrawn, systemWith } from "../testing/schedule-limits.js";
import { comesBeforeFirstSuccess } from "../trial.js";
import { queue } from "../../extensions/objects/workloads/queue.js";

const { register } = builtInWorkloads;
const seeds = Array.from({ length: 30 }, (_, seed) => seed);

const limitsFor = (system: Partial<System> = {}, workload = queue) => ({
  ...limitsOf(3, 3, 5_000),
  workload,
  system: systemWith({ functions: workload.functions, ...system }),
});

test("the family gets only the first trial, wherever it is named, and the plan is accepted", () => {
  const asked = { ...limitsFor(), seed: 1, nemesis: "churn,early-restarts" };

  const [first, ...later] = drawnTrials(asked);

  expect(first).toMatchObject({ family: "early-restarts", required: true });
  expect(new Set(later.map(({ family }) => family))).toEqual(new Set(["churn"]));
  expect(problemsOfDrawn(asked)).toEqual([]);
});

test("both kinds of restarts come before the first dequeue, and before the first enqueue", () => {
  const faults = seeds.flatMap((seed) => drawn({ ...limitsFor(), seed, nemesis: "early-restarts" }));
  const variants = faults.map(({ kind, before_first: withheld }) => `${kind} ${withheld?.join()}`);

  expect(variants).toEqual(
    expect.arrayContaining(["terminate dequeue,is-empty", "kill dequeue,is-empty", "kill enqueue,dequeue,is-empty"]),
  );
});

test("a system that needs a survivor loses only one node", () => {
  const [fault] = drawn({ ...limitsFor({ needsSurvivor: true }), seed: 1, nemesis: "early-restarts" });

  expect(fault).toMatchObject({ target: { nodes: [expect.any(String)] } });
});

test("some runs of explore begin before the first success, and most do not", () => {
  const isEarly = (seed: number) =>
    drawnTrials({ ...limitsFor({}, register), seed, nemesis: "explore" }).some(comesBeforeFirstSuccess);

  const earlyCount = seeds.slice(0, 10).filter(isEarly).length;

  expect(earlyCount).toBeGreaterThan(0);
  expect(earlyCount).toBeLessThan(6);
});

test("a later trial cannot come before a first success, and neither can a function that the client lacks", () => {
  const trialWith = (name: string) =>
    ({
      family: "own",
      sequences: [{ steps: [{ kind: "kill", target: { by: "all" }, for_ms: 1, before_first: [name] }] }],
    }) as const;

  expect(checkSchedule({ type: "trials", trials: [trialWith("take"), trialWith("dequeue")] }, limitsFor())).toEqual([
    "trials[0].sequences[0].steps[0] (kill): before_first names take, but the client has only enqueue, dequeue, is-empty",
    "only a step of the first sequence of the first trial can have before_first",
  ]);
});
