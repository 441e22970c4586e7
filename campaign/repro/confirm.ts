// Tells the story of a failure once shrinking has confirmed it.
//
// The story of the recorded run names whatever faults came last. The last repeat that has failed had only the needed ones,
// so its report becomes that of the find, and begins with the steps and their rate (reports/story/confirmation.ts).
import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { orElse } from "../../common/index.js";
import { confirmationFileName, decodeReport, phraseOf, sentencesOf, type Confirmation } from "../../reports/index.js";
import { jsonLines, matches, runDirectoryAt, writeText } from "../../run/index.js";
import { readReport, rebuildReport } from "../rebuild-report.js";
import type { ShrunkRun } from "./shrink-run.js";
import { describeSteps, type ToldFaults } from "./steps.js";
import type { Find } from "./trials/find.js";
import { minFailuresForRate } from "./trials/measurement.js";
import { describeRate } from "./trials/rate-text.js";
import { isSameCandidate } from "./trials/search.js";

export interface ConfirmedStory extends Confirmation {
  /** Says which promise is broken. Absent if the story of the repeat cannot be read. */
  readonly promise?: string | undefined;
  /** How the repeat has broken the promise. */
  readonly summary: string;
  /** The path of the repeat's report. Null if the limit of disk space has taken the files of all that have failed. */
  readonly report: string | null;
}

type Result = Pick<ShrunkRun, "attempts" | "best" | "isSmall" | "measurement">;

/** Reading a run takes about a second, so the log lines are compared in only this many repeats. */
const maxComparedRepeats = 3;

/** Null if the files of the run are gone or damaged. The find is confirmed all the same. */
const decodedAt = (folder: string) => orElse(null, () => decodeReport(readReport(runDirectoryAt(folder))));

type Decoded = ReturnType<typeof decodedAt>;

/** The lines that are leads in the first run and in all its repeats. One repeat is too few, because many lines follow each fault. */
function commonLogLines(find: Find, repeats: readonly Decoded[]): readonly string[] {
  if (repeats.length < 2) return [];

  const recorded = decodedAt(find.folder);
  const isLeadOf = (kind: string, run: Decoded): boolean =>
    run?.story?.leads.some((lead) => lead.kind === kind) === true;
  return (repeats[0]?.story?.leads ?? [])
    .filter(({ kind }) => kind !== undefined && [recorded, ...repeats].every((run) => isLeadOf(kind, run)))
    .map(({ text }) => text);
}

function toldFaultsOf(repeat: Decoded | undefined, { limits }: Find): ToldFaults {
  const inPlanOrder = repeat?.run.faults.toSorted((first, second) => first.record.fault - second.record.fault) ?? [];
  return inPlanOrder
    .filter(({ record }) => record.confirmedOnNs !== null)
    .map((fault) => ({ kind: fault.record.kind, phrase: phraseOf([fault], { faultKinds: limits.kinds }) }));
}

function summaryOf(repeat: Decoded | undefined): string | undefined {
  if (repeat?.story == null) return undefined;

  // The steps tell the faults already, but the way of an id also says which request they have hit.
  const { story } = repeat;
  return (story.figure === null ? story.outcome : sentencesOf(story)).join(" ");
}

/**
 * Writes the report of a confirmed find. Returns null unless its plan is small, and fresh runs of it
 * have failed often enough for a rate.
 */
export function confirm(find: Find, { attempts, best, isSmall, measurement }: Result): ConfirmedStory | null {
  if (!isSmall || measurement.failures < minFailuresForRate) return null;

  const failed = attempts.filter(({ end, candidate }) => end === "failed" && isSameCandidate(candidate, best));
  // A story is about the worst violation of its run, which may be another bug. So the repeats without others come first.
  const latestFirst = failed.toReversed();
  const reports = [latestFirst.filter(({ otherViolations }) => otherViolations === undefined), latestFirst]
    .flat()
    .flatMap(({ report }) => (report !== null && existsSync(report) ? report : []));
  const compared = [...new Set(reports)].slice(0, maxComparedRepeats);
  const repeats = compared.map((report) => decodedAt(dirname(report)));

  const confirmation: Confirmation = {
    steps: [...describeSteps(best, find.limits.kinds, toldFaultsOf(repeats[0], find))],
    rate: describeRate(measurement),
    log_lines: [...commonLogLines(find, repeats)],
  };
  const [report = null] = compared;
  const [violation] = repeats[0]?.run.payload.verdict.violations ?? [];
  if (report === null || violation === undefined || !matches(find.signature, violation))
    return { ...confirmation, summary: failed.at(-1)?.failure?.message ?? find.summary, report };

  // If the disk is full, the repeat keeps its first report, and the hunt's summary still has the steps.
  orElse(null, () => {
    writeText(join(dirname(report), confirmationFileName), jsonLines([confirmation]));
    return rebuildReport(runDirectoryAt(dirname(report)));
  });
  const promise = repeats[0]?.story?.promise;
  return { ...confirmation, promise, summary: summaryOf(repeats[0]) ?? violation.message, report };
}
