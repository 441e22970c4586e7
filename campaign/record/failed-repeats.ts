// Decides which failures that only the repeats of a find have met are finds of their own.
//
// A repeat has few faults, and they are those that the find needs. If it shows another violation under the same faults, that
// may well be one more symptom of the same bug, and it is only listed with the find. But it is a further find if it has done
// without some of the find's cause, or if it names its bug by itself, as a crash does.
import { join } from "node:path";
import { runDirectoryAt } from "../../run/index.js";
import { lackingConditions } from "../failure/cause.js";
import type { FailedRun } from "./group-failures.js";
import { decisiveFailureOf } from "./origin.js";
import type { OtherFailure, Repeats } from "./repeats.js";

/** A run of the search, or a repeat of one. Both have the number of that run. */
export interface FailedRunOrRepeat extends FailedRun {
  readonly directory?: unknown;
  /** Present for a repeat: its folder within that of the search's run. A repeat of a repeat has one more, and so on. */
  readonly repeatFolders?: readonly string[] | undefined;
}

const classesThatNameTheirBug = ["crash", "assertion"];

/** Whether another failure that has come in these repeats is a further find. */
export function isFindOfItsOwn(other: OtherFailure, { signature }: Repeats): boolean {
  const failure = decisiveFailureOf(other);
  if (failure === undefined || failure.known !== undefined) return false;
  if (classesThatNameTheirBug.includes(failure.class)) return true;

  const cause = signature?.conditions;
  return cause !== undefined && lackingConditions(cause, failure.window?.conditions).length > 0;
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
    notes: [],
    reached: undefined,
    sizes: undefined,
    repeats,
  };
}
