// What the repeats of a failure have shown. Shrinking leaves this in the folder of the last repeat that has failed, and the
// story of that repeat then begins with it. The story of any other run can only suspect its faults.
import * as v from "valibot";
import { describeMeasured, type Experiment } from "../../checker/index.js";
import type { ReportInput } from "../encode-payload.js";

/** The file in a run's folder. It has a single line. */
export const confirmationFileName = "confirmation.jsonl";

const confirmationSchema = v.object({
  /** One sentence for each fault that the failure needs, in their order. Empty if it needs none. */
  steps: v.array(v.string()),
  /** How often fresh runs with these steps have failed, such as "5 of 5 trials". */
  rate: v.string(),
  /** The unusual log lines that have come before the damage in the first run, and in the repeats too. */
  log_lines: v.array(v.string()),
});

export type Confirmation = v.InferOutput<typeof confirmationSchema>;

export const confirmationOf = (experiment: Experiment): Confirmation => ({
  steps: [...experiment.steps],
  rate: describeMeasured(experiment),
  log_lines: [],
});

/** What is known of the run's first violation: from its own experiment, or else from the repeats. */
export function readConfirmation({
  readLines,
  verdict,
}: Pick<ReportInput, "readLines" | "verdict">): Confirmation | null {
  const experiment = verdict.violations[0]?.experiment;
  if (experiment !== undefined) return confirmationOf(experiment);

  return readLines?.(confirmationFileName).find((line) => v.is(confirmationSchema, line)) ?? null;
}
