// Decides which failures that only the repeats of a find have met are finds of their own.
//
// A repeat has few faults, and they are those that the find needs. If it shows another violation under the same faults, that
// may well be one more symptom of the same bug, and it is only listed with the find. But it is a further find if it has done
// without some of the find's cause. So is a failure that names its bug by itself, as a crash does, unless the cause is as
// narrow as one crash point. A log that is written wrongly at that point may be refused in one run and misread in the next.
import { join } from "node:path";
import {
  isBiteAtPoint,
  lackingConditions,
  namesItsBug,
  narrowedToCrash,
  runDirectoryAt,
  signatureOf,
} from "../../run/index.js";
import type { Conditions } from "../../checker/index.js";
import type { RunSummary } from "../batch/run-summary.js";
import { decisiveFailureOf } from "./origin.js";
import type { OtherFailure, Repeats } from "../record/repeats.js";

/** What the grouping reads of a run. */
export type FailedRun = Pick<RunSummary, "violations" | "unknown" | "find"> & {
  readonly repeats?: Repeats | undefined;
};

/** A run of the search, or a repeat of one. Both have the number of that run. */
export interface FailedRunOrRepeat extends FailedRun {
  readonly directory?: unknown;
  /** Present for a repeat: its folder within that of the search's run. A repeat of a repeat has one more, and so on. */
  readonly repeatFolders?: readonly string[] | undefined;
  /** Set if it is a repeat whose experiment has provoked the failure of the run that it has repeated. */
  readonly confirmsRepeatedRun?: true | undefined;
  /** Present if this is one of the finds that the run has confirmed by itself: which of them, from 1 (experiment-finds.ts). */
  readonly findNumber?: number | undefined;
  /** Set if this is what such a run has had besides. */
  readonly isBesideExperiments?: true | undefined;
}

/** Whether a cause has a crash point. Shrinking has tried to do without that, so the bug lies at this very call. */
export const isAtCrashPoint = (cause: Conditions | undefined): boolean => cause?.within.some(isBiteAtPoint) === true;

/** Whether another failure that has come in these repeats is a further find. */
export function isFindOfItsOwn(other: OtherFailure, repeats: Repeats): boolean {
  // The cause of a find that is not confirmed may still have innocent conditions.
  const cause = repeats.is_confirmed ? repeats.cause : undefined;
  const failure = decisiveFailureOf(other);
  if (other.violations.some(({ experiment }) => experiment !== undefined)) return true;
  if (failure === undefined || failure.known !== undefined) return false;
  if (failure.window?.site !== undefined) return true;
  if (cause !== undefined && lackingConditions(cause, failure.window?.conditions).length > 0) return true;

  const signature = narrowedToCrash(signatureOf([failure]), [failure]);
  return !isAtCrashPoint(cause) && (signature.crash !== undefined || namesItsBug(signature));
}

/** The failed runs of a search, followed by those of their repeats that count as failed runs too. */
export function withFailedRepeats<Run extends FailedRunOrRepeat>(runs: readonly Run[]): readonly Run[] {
  const repeated = runs.flatMap((run) => {
    const { directory, repeats, repeatFolders = [] } = run;
    if (typeof directory !== "string" || repeats === undefined) return [];

    const ownFinds = repeats.other_failures.filter((other) => isFindOfItsOwn(other, repeats));
    return ownFinds.map((other) => ({
      ...run,
      ...fieldsOfRepeat(other, join(directory, other.folder)),
      repeatFolders: [...repeatFolders, other.folder],
    }));
  });
  return repeated.length === 0 ? runs : [...runs, ...withFailedRepeats(repeated)];
}

/** The fields with which a repeat replaces all that its run says about its own failure. */
function fieldsOfRepeat(other: OtherFailure, directory: string) {
  const { violations, find, repeats } = other;
  return {
    directory,
    report: runDirectoryAt(directory).reportFile,
    violations,
    unknown: [],
    find,
    summary: decisiveFailureOf(other)?.message ?? "",
    story: [],
    promise: undefined,
    notes: [],
    reached: undefined,
    sizes: undefined,
    confirmsRepeatedRun: other.confirms_repeated_run,
    repeats,
  };
}
