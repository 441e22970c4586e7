// Lists the checks between trials that a run had to leave out. A later fault or write may have repaired what such a
// check would have seen, so the final reads do not make up for it.
import type { NotTested } from "../../../checker/index.js";
import { plural } from "../../../common/index.js";
import type { SkippedCheck } from "../../run-record.js";

/** Returns one entry that has a sentence for each check and each reason, or none if all trials had all their checks. */
export function notTestedBetweenTrials(skipped: readonly SkippedCheck[], trialCount: number): readonly NotTested[] {
  if (skipped.length === 0) return [];

  const byClause = Map.groupBy(skipped, ({ task, because }) => `Minos did not ${task}, because ${because}`);
  const sentences = [...byClause].map(
    ([clause, { length }]) => `After ${length} of ${plural(trialCount, "trial")}, ${clause}.`,
  );
  const advice = skipped.find((check) => check.advice !== undefined)?.advice;
  return [{ id: "checks-between-trials", topic: "some checks between trials", message: sentences.join(" "), advice }];
}
