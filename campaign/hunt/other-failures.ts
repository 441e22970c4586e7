// Keeps the other failures that the repeats of a find have met. ../record/failed-repeats.ts makes finds of some of them.
import { existsSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { groupBy } from "../../checker/index.js";
import { readStoredVerdict, runDirectoryAt } from "../../run/index.js";
import { withoutProof } from "../batch/run-summary.js";
import { decisiveFailureOf } from "../record/origin.js";
import type { Experiments, OtherFailure, Repeats } from "../record/repeats.js";
import type { ParkedBug } from "../repro/regressions/parked.js";
import type { Find } from "../repro/trials/find.js";
import type { Attempt } from "../repro/trials/search.js";
import { failureKeyOf } from "./failure-key.js";
import { withParkedBugs } from "./parked-bugs.js";

/** The other failures of these attempts, as far as their files are still there. Their folders lie within that of the find. */
export function otherFailuresIn(
  find: Pick<Find, "folder">,
  attempts: readonly Pick<Attempt, "end" | "report">[],
  parked: readonly ParkedBug[],
): readonly OtherFailure[] {
  return attempts.flatMap(({ end, report }) => {
    if (end !== "other" || report === null || !existsSync(report)) return [];

    const directory = runDirectoryAt(dirname(report));
    const { violations, unknown } = readStoredVerdict(directory);
    const run = withParkedBugs({ violations, unknown }, parked);
    const decisive = decisiveFailureOf(run);
    if (decisive === undefined) return [];

    const { window, logLine } = decisive;
    const violation = { ...withoutProof(decisive), ...(window && { window }), ...(logLine && { logLine }) };
    return { folder: relative(find.folder, directory.path), violation, find: failureKeyOf(run) };
  });
}

export interface Turn {
  /** Present if the turn was that of another failure, which has this folder within that of the search's run. */
  readonly repeatFolder: string | undefined;
  readonly experiments: Experiments;
  readonly others: readonly OtherFailure[];
}

/** Adds what a turn has shown to what was known about a run of the search. */
export function withTurn(earlier: Repeats | undefined, { repeatFolder, experiments, others }: Turn): Repeats {
  const met = others.map((other) => ({ ...other, folder: join(repeatFolder ?? "", other.folder) }));
  const firstOfEach = [...groupBy([...(earlier?.other_failures ?? []), ...met], identityOf).values()].flatMap((alike) =>
    alike.slice(0, 1),
  );
  if (earlier === undefined || repeatFolder === undefined) return { ...experiments, other_failures: firstOfEach };

  const updated = firstOfEach.map((other) =>
    other.folder === repeatFolder ? { ...other, repeats: experiments } : other,
  );
  return { ...earlier, other_failures: updated };
}

/** Two flaws of an application may each lose an id, and the statements that they lie at tell them apart. */
const identityOf = ({ find, violation }: OtherFailure): string => [find, ...(violation.window?.requests ?? [])].join();
