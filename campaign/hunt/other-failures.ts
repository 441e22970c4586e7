// Keeps the other failures that the repeats of a find have met. ../summary/failed-repeats.ts makes finds of some of them.
import { existsSync } from "node:fs";
import { dirname, relative } from "node:path";
import { firstOfEach } from "../../checker/index.js";
import { orElse } from "../../common/index.js";
import { readStoredVerdict, runDirectoryAt } from "../../run/index.js";
import { withoutProof, type SeenViolation } from "../batch/run-summary.js";
import { reportsOf } from "../summary/crash-reports.js";
import { decisiveFailureOf } from "../summary/origin.js";
import type { Experiments, OtherFailure, Repeats } from "../record/repeats.js";
import type { ConfirmedByExperiment } from "../repro/by-experiment.js";
import type { Find } from "../repro/trials/find.js";
import type { Attempt } from "../repro/trials/search.js";
import { failureKeyOf, keyWithRequestsOf } from "../summary/failure-key.js";

/** The other failures of these attempts, as far as their files are still there. Their folders lie within that of the find. */
export function otherFailuresIn(
  find: Pick<Find, "folder">,
  attempts: readonly Pick<Attempt, "end" | "report">[],
): readonly OtherFailure[] {
  return attempts.flatMap(({ end, report }) => {
    if (end !== "other" || report === null || !existsSync(report)) return [];

    // The violation of the find stands whatever has become of the files of this repeat.
    const directory = runDirectoryAt(dirname(report));
    const verdict = orElse(null, () => readStoredVerdict(directory));
    const run = { violations: verdict?.violations ?? [], unknown: verdict?.unknown ?? [] };
    const decisive = decisiveFailureOf(run);
    if (decisive === undefined) return [];

    // A shrink follows the worst violation, so the hunt must be able to see if that is another one.
    const kept = new Set([...run.violations.slice(0, 1), ...reportsOf(decisive, run.violations)]);
    return {
      folder: relative(find.folder, directory.path),
      violations: [...kept].map(inBrief),
      find: failureKeyOf(run),
    };
  });
}

/** The runs that experiments have confirmed for a find, and the other failures that they have met, in the same form. */
export function confirmingRunsIn(
  find: Pick<Find, "folder">,
  { ofFind, others, reportsOfOtherFailures = [] }: ConfirmedByExperiment,
): readonly OtherFailure[] {
  const confirming = [ofFind ?? [], others].flat().map((run) => ({
    folder: relative(find.folder, run.folder),
    violations: [inBrief(run.violation)],
    find: failureKeyOf({ violations: [run.violation] }),
    ...(run === ofFind && { confirms_repeated_run: true as const }),
  }));
  const otherRuns = reportsOfOtherFailures.map((report) => ({ end: "other" as const, report }));
  return [...confirming, ...otherFailuresIn(find, otherRuns)];
}

function inBrief(violation: SeenViolation): SeenViolation {
  const { window, logLine, crashSite, experiment, timeNs = null } = violation;
  return {
    ...withoutProof(violation),
    timeNs,
    ...(window && { window }),
    ...(experiment && { experiment }),
    ...(logLine && { logLine }),
    ...(crashSite && { crashSite }),
  };
}

export interface Turn {
  /** The folders that lead from the search's run to the repeat whose turn it was. Empty if it was the turn of that run. */
  readonly repeatFolders: readonly string[];
  readonly experiments: Experiments;
  readonly others: readonly OtherFailure[];
}

const keyOfOther = (other: OtherFailure): string => other.violations[0]?.experiment?.title ?? keyWithRequestsOf(other);

/** Adds what a turn has shown to what was known about a run of the search. */
export function withTurn(earlier: Repeats | undefined, turn: Turn): Repeats {
  const [folder, ...deeper] = turn.repeatFolders;
  if (earlier === undefined || folder === undefined) {
    const others = [...(earlier?.other_failures ?? []), ...turn.others];
    return { ...turn.experiments, other_failures: firstOfEach(others, keyOfOther) };
  }

  const updated = earlier.other_failures.map((other) =>
    other.folder === folder
      ? { ...other, repeats: withTurn(other.repeats, { ...turn, repeatFolders: deeper }) }
      : other,
  );
  return { ...earlier, other_failures: updated };
}
