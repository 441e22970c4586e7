// Decides which failures that only the repeats of a find have met are finds of their own.
//
// A repeat has few faults, and they are those that the find needs. If it shows another violation under the same faults, that
// may well be one more symptom of the same bug, and it is only listed with the find. But it is a further find if it has done
// without some of the find's cause, or if it names its bug by itself, as a crash does.
import { join } from "node:path";
import { runDirectoryAt } from "../../run/index.js";
import { lackingConditions } from "../failure/cause.js";
import type { FailedRun } from "./group-failures.js";
import type { OtherFailure, Repeats } from "./repeats.js";

/** A run of the search, or a repeat of one. Both have the number of that run. */
export interface FailedRunOrRepeat extends FailedRun {
  readonly directory?: unknown;
  /** Present for a repeat: its folder within that of the search's run. */
  readonly repeatFolder?: string | undefined;
  readonly repeats?: Repeats | undefined;
}

const classesThatNameTheirBug = ["crash", "assertion"];

export function isFindOfItsOwn({ violation }: OtherFailure, { signature }: Repeats): boolean {
  if (violation.known !== undefined) return false;
  if (classesThatNameTheirBug.includes(violation.class)) return true;

  const cause = signature?.conditions;
  return cause !== undefined && lackingConditions(cause, violation.window?.conditions).length > 0;
}

/** The failed runs of a search, followed by those of their repeats that count as failed runs too. */
export function withFailedRepeats<Run extends FailedRunOrRepeat>(runs: readonly Run[]): readonly Run[] {
  const repeated = runs.flatMap((run) => {
    const { directory, repeats } = run;
    if (typeof directory !== "string" || repeats === undefined) return [];

    const ownFinds = repeats.other_failures.filter((other) => isFindOfItsOwn(other, repeats));
    return ownFinds.map((other) => ({ ...run, ...fieldsOfRepeat(other, directory) }));
  });
  return [...runs, ...repeated];
}

/** Replaces all that a run says about its own failure. */
function fieldsOfRepeat({ folder, violation, find, repeats }: OtherFailure, directoryOfRun: string) {
  const directory = join(directoryOfRun, folder);
  return {
    directory,
    report: runDirectoryAt(directory).reportFile,
    repeatFolder: folder,
    violations: [violation],
    unknown: [],
    find,
    summary: violation.message,
    story: [],
    notes: [],
    reached: undefined,
    sizes: undefined,
    repeats: repeats && { ...repeats, other_failures: [] },
  };
}
