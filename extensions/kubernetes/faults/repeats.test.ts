// Tests that a shorter plan can repeat the faults of pods.
import { expect, test } from "vitest";
import { plannedFaults, type Find } from "../../../campaign/repro/trials/find.js";
import { prunedTrials } from "../../../campaign/repro/trials/prune.js";
import { checkSchedule } from "../../../nemesis/index.js";
import { drawnTrials, limitsOf } from "../../../nemesis/testing/schedule-limits.js";

test.for(["lost-machines", "killed-operators", "replaced-pods", "cut-off-pods"])(
  "a trial of %s is repeated with the same steps, and each step can run alone",
  (nemesis) => {
    const onPods = { ...limitsOf(3, 3, 60_000), hasPlatform: true };
    const trials = drawnTrials({ ...onPods, seed: 1, nemesis }).slice(0, 1);
    const plan = {
      time_limit_ms: onPods.timeLimitMs,
      nemesis: { name: nemesis, type: "trials", options: {}, trials } as const,
    };
    const find = { plan, limits: onPods } as unknown as Find;
    const injected = plannedFaults(find.plan);

    const repeated = prunedTrials(find, injected, false);
    const alone = injected.flatMap((fault) => prunedTrials(find, [fault], false));

    expect(repeated).toMatchObject(trials);
    expect(checkSchedule({ type: "trials", trials: alone }, onPods)).toEqual([]);
  },
);
