// The members that only a run or a campaign needs.
import * as v from "valibot";
import type { CampaignSelfTest } from "../../campaign/index.js";
import { canaryCellsOf } from "./canary-campaign.js";
import {
  canaryExitCode,
  canaryLines,
  canaryResult,
  canaryTable,
  canaryViolationLines,
  summariseCanary,
  whyUnfinished,
  type CanarySummary,
} from "./canary-summary.js";
import { canaryOf, systemsWithCanaries, testWithCanary } from "./canary.js";
import { canaryNamed, canaryNames } from "./kinds.js";

const stalenessSchema = v.object({ bins: v.array(v.object({ falsified: v.number(), caught: v.number() })) });

const selfTest: CampaignSelfTest<CanarySummary> = {
  names: canaryNames,
  apply: (test, name) => testWithCanary(test, canaryNamed(name)),
  falsifiedSystems: systemsWithCanaries,
  outcomeOf: canaryOf,
  outcomeSchema: v.object({ caught: v.boolean(), falsified: v.number(), staleness: v.nullish(stalenessSchema) }),
  runsFor: canaryCellsOf,
  isFinal(name, run) {
    const result = canaryResult(canaryNamed(name), run);
    return whyUnfinished(result) === null || result.violation !== undefined;
  },
  summarise(runs, notApplicable) {
    const results = runs.map(({ name, result }) => canaryResult(canaryNamed(name), result));
    return summariseCanary(results, notApplicable);
  },
  conclude: (summary) => ({
    exitCode: canaryExitCode(summary),
    findLines: canaryViolationLines(summary),
    lines: canaryLines(summary),
    table: canaryTable(summary),
  }),
};

export const running = { selfTest };
