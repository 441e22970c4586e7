// Converts the `regression.json` that earlier builds have written into one of today's kinds. The file itself stays as it
// is, and the plan beside it is converted by its own reader (run/stored-runs/earlier-plans.ts).
import { join } from "node:path";
import * as v from "valibot";
import { describeDroppedParts, isLookAtAnswer, isLookOfCheck } from "../../../run/index.js";
import type { Outcome } from "./check.js";

/** The first regressions were all simulated schedules, and named no kind. */
const withoutKindSchema = v.looseObject({ kind: v.optional(v.undefined()), events: v.looseObject({}) });

/** A regression on real nodes that counted whole runs, and not trials. */
const countedRunsSchema = v.looseObject({
  kind: v.literal("repeats"),
  measured: v.object({ shown: v.number(), runs: v.number() }),
  clean_repeats: v.number(),
});

/** A regression on real nodes whose known-bad build had failed with at least two of its seeds. */
const seedsSchema = v.looseObject({ kind: v.literal("campaign"), seeds: v.array(v.number()) });
const minFailingSeeds = 2;

/**
 * The fields of a regression of the kind `repeats`, from counts of runs. Each run has a cluster of its own and at least
 * one trial, so these numbers require as many clean runs as before.
 */
const repeatsOf = (failures: number, runs: number, cleanRuns: number) => ({
  kind: "repeats",
  measured: { failures, trials: runs, clusters: runs },
  effects: [],
  clean: { trials: cleanRuns, clusters: cleanRuns },
});

const firstVersionSchema = v.looseObject({ version: v.literal(1) });

const withoutLongerFaultsSchema = v.looseObject({
  effects: v.array(v.string()),
  longer_fault_ms: v.optional(v.undefined()),
});

/**
 * In version 1, the lack of `longer_fault_ms` turns the longer faults off, whereas in version 2 it asks for their default. The oldest
 * files lack the field only because it did not exist. They also lack the looks among their effects, which came together with it.
 */
function hasTurnedOffLongerFaults(stored: unknown): boolean {
  const isLook = (effect: string): boolean => isLookOfCheck(effect) || isLookAtAnswer(effect);
  return v.is(withoutLongerFaultsSchema, stored) && stored.effects.some(isLook);
}

/** The regression as this build would have written it. Anything that is not understood is left to the schema of its kind. */
export function convertedRegression(stored: unknown): unknown {
  if (!v.is(firstVersionSchema, stored)) return stored;
  return { ...withKindOfToday(stored), version: 2, ...(hasTurnedOffLongerFaults(stored) && { longer_fault_ms: 0 }) };
}

function withKindOfToday(stored: object): object {
  if (v.is(withoutKindSchema, stored)) return { ...stored, kind: "schedule" };

  if (v.is(countedRunsSchema, stored))
    return { ...stored, ...repeatsOf(stored.measured.shown, stored.measured.runs, stored.clean_repeats) };

  if (!v.is(seedsSchema, stored)) return stored;
  const runs = stored.seeds.length;
  return { ...stored, ...repeatsOf(Math.min(minFailingSeeds, runs), runs, runs) };
}

/** Clean trials prove no fix if the plan has lost a part in its conversion, because the bug may have needed that part. */
export function unlessDisarmed(outcome: Outcome, { folder }: { readonly folder: string }): Outcome {
  const dropped = describeDroppedParts(join(folder, "plan.json"));
  if (dropped === null || (outcome.kind !== "passed" && outcome.kind !== "fixed")) return outcome;

  const advice = "remove that from the plan, and check that the regression is red with a build that has the bug";
  return { kind: "ineffective", why: `its trials were clean, but ${dropped}; ${advice}` };
}
