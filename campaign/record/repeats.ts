// What a hunt records about the repeats of one failed run (../hunt/finisher.ts), and how its summary words that.
import * as v from "valibot";
import { plural } from "../../common/index.js";
import { conditionsSchema, type Signature } from "../../run/index.js";
import type { Conditions } from "../../checker/index.js";
import type { SeenViolation } from "../batch/run-summary.js";

const text = v.string();
const count = v.pipe(v.number(), v.safeInteger(), v.minValue(0));

const signatureSchema = v.custom<Signature>((value) =>
  v.is(v.looseObject({ classes: v.array(text), conditions: v.optional(conditionsSchema) }), value),
);

const violationSchema = v.custom<SeenViolation>((value) =>
  v.is(v.looseObject({ class: text, fingerprint: text, message: text }), value),
);

const experimentsSchema = v.object({
  /** How often the hunt has turned to this run. */
  turns: count,
  /** A find is *confirmed* if shrinking has left a small plan, and fresh runs of that have given its rate. */
  is_confirmed: v.boolean(),
  /** Whether any repeat has shown the failure. */
  is_reproduced: v.boolean(),
  /** The trials of the valid repeats, with those of plans that lacked some faults. */
  clean_trials: count,
  /** How often the smallest plan has failed in fresh runs. */
  measured: v.object({ failures: count, trials: count, clusters: count }),
  /** The measured rate in words, such as "5 of 5 trials". */
  rate: text,
  /** One sentence for each fault of the smallest plan, in their order, and then one for the program of a model. */
  steps: v.array(text),
  /** The story of a confirmed find, from one of its repeats. Its report is a path within the folder of the recorded run. */
  latest: v.nullable(v.object({ promise: v.optional(text), message: text, report: v.nullable(text) })),
  /** Which violations are this bug. Present once the find is confirmed. */
  signature: v.optional(signatureSchema),
  /** What the faults had done before each failure of the smallest plan. Present once the failure has come again. */
  cause: v.optional(v.custom<Conditions>((value) => v.is(conditionsSchema, value))),
  /** Set if a node has answered without a majority in each failure of the smallest plan. */
  has_minority_answer: v.optional(v.literal(true)),
  /** The fingerprints of the further violations that have come with the failures of the small plan. */
  side_effects: v.optional(v.array(text)),
  /** The unusual log lines that have come before the damage in the recorded run, and in its repeats too. */
  log_lines: v.optional(v.array(text)),
  /** Why Minos could not go on repeating the run. */
  error: v.optional(text),
});

/** What the experiments on one failure have shown. */
export type Experiments = v.InferOutput<typeof experimentsSchema>;

export interface Repeats extends Experiments {
  /** The first repeat with each other failure, which may be a bug that the search has not met. */
  readonly other_failures: readonly OtherFailure[];
}

/** A repeat that has ended in another failure than the one that it has looked for. */
export interface OtherFailure {
  /** The repeat's folder, as a path within that of the run that it has repeated. */
  readonly folder: string;
  /** The repeat's worst violation, and those that report its failure. */
  readonly violations: readonly SeenViolation[];
  /** The key of its symptom (../summary/failure-key.ts). */
  readonly find: string;
  /** Set if an experiment of the repeat has provoked the very failure that it has looked for (../repro/by-experiment.ts). */
  readonly confirms_repeated_run?: true | undefined;
  /** Present if the failure has become a find of its own, and has had a turn. */
  readonly repeats?: Repeats | undefined;
}

export const repeatsSchema: v.GenericSchema<Repeats> = v.object({
  ...experimentsSchema.entries,
  other_failures: v.array(
    v.object({
      folder: text,
      violations: v.array(violationSchema),
      find: text,
      confirms_repeated_run: v.optional(v.literal(true)),
      repeats: v.optional(v.lazy(() => repeatsSchema)),
    }),
  ),
});

/** Whether these repeats have confirmed their failure, or another one that they have met. */
export const hasConfirmedFailure = (repeats: Repeats | undefined): boolean =>
  repeats !== undefined &&
  (repeats.is_confirmed ||
    repeats.other_failures.some(
      (other) =>
        other.violations.some(({ experiment }) => experiment !== undefined) || hasConfirmedFailure(other.repeats),
    ));

/** Says how far the experiments have come. */
export function describeRepeats(repeats: Experiments | undefined): string {
  if (repeats?.is_confirmed === true) return `Confirmed: these steps failed in ${repeats.rate}.`;
  return `Not confirmed, so the faults in its story may be innocent. ${whyUnconfirmed(repeats)}`;
}

function whyUnconfirmed(repeats: Experiments | undefined): string {
  if (repeats === undefined) return "Minos has not tried to repeat it yet.";
  if (repeats.error !== undefined) return `Minos could not go on repeating it: ${repeats.error}`;
  if (repeats.is_reproduced)
    return `It came again with ${plural(repeats.steps.length, "step")}, but the time was too short to finish shrinking.`;
  if (repeats.clean_trials === 0)
    return "Minos tried to repeat it, but each try met another failure or proved nothing.";
  return `It did not come again in ${plural(repeats.clean_trials, "trial")} with some or all of its faults.`;
}
