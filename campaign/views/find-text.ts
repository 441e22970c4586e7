// Words the finds and the suspects of a summary (finds.ts). The terminal gets what a reader needs to learn the cause:
//
//   found    lost write in 2 runs, first in run 1
//            The promise that was tested: …
//   step 1   Minos killed n1 for 2 s.
//   story    The write of 7 was lost.
//   status   Confirmed: these steps failed in 5 of 5 trials.
//   report   results/hunts/…/report.html
//
// The card of a find on the page has the rest (find-cards.ts).
import { fromHere, plural } from "../../common/index.js";
import { introductionOfLogLine } from "../../reports/index.js";
import { isHit } from "../../run/index.js";
import type { Find, SuspectGroup } from "../summary/finds.js";
import { prose, verbatim, type SummaryLine } from "./summary-line.js";

/** The names of a find's violations, after their cause if that is known. */
export const titleOfFind = (find: Find, names: readonly string[]): string =>
  `${find.split_brain === true ? "split brain: " : ""}${names.join(", ")}`;

/** Says in which runs something has shown, as in "3 runs, first in run 2". */
export const describeRuns = (runs: readonly number[]): string =>
  runs.length === 1 ? `run ${runs[0]}` : `${plural(runs.length, "run")}, first in run ${runs[0]}`;

export const reportLine = (report: string | null | undefined, label = "report"): readonly SummaryLine[] =>
  report == null ? [] : verbatim(label, fromHere(report));

/** Names a find and its runs, as in "stale read in run 2". */
export function headingOfFind(find: Find): string {
  const where = find.only_in_repeat === true ? `a repeat of run ${find.runs[0]}` : describeRuns(find.runs);
  return `${titleOfFind(find, find.classes)} in ${where}${find.run_title === undefined ? "" : ` (${find.run_title})`}`;
}

export function findLines(find: Find): readonly SummaryLine[] {
  const { promise, confirmed, steps, summary, note, status, report, other_classes: otherClasses } = find;
  const needsNoFault = confirmed && steps.length === 0;

  return [
    ...prose("found", headingOfFind(find), promise),
    ...(needsNoFault ? prose("steps", "It needs no fault.") : stepLines(steps)),
    ...prose("story", summary),
    ...verbatim("case", ...(find.timeline ?? [])),
    ...prose("cause", causeSentences(find).join(" ")),
    ...prose("note", note),
    ...prose("status", status),
    ...prose("also", [...(confirmed ? doubtAboutRuns(find) : []), ...describeOthers(otherClasses)].join(" ")),
    ...reportLine(report),
    // The next command of a hunt on real nodes repeats its find anyway.
    ...verbatim("rerun", find.run_title === undefined ? undefined : find.again),
    ...find.other_failures.flatMap((other) => [
      ...prose("other", `A repeat had another failure: ${other.summary}`),
      ...reportLine(other.report, ""),
    ]),
  ];
}

const stepLines = (steps: readonly string[]): readonly SummaryLine[] =>
  steps.flatMap((step, index) => prose(`step ${index + 1}`, step));

/** The site of a find. A confirmed one also has what its faults have hit and its nodes have logged each time. */
export function causeSentences({ confirmed, steps, cause, site, log_lines: logLines }: Find): readonly string[] {
  const ofSite = site === undefined ? [] : [`The bug ${confirmed ? "lies" : "seems to lie"} ${site}.`];
  if (!confirmed) return ofSite;

  const hits = cause?.within.filter(isHit) ?? [];
  return [
    ...ofSite,
    ...(hits.length === 0 ? [] : [`Each failure had: ${hits.join("; ")}.`]),
    ...logLines.map((line) => `${introductionOfLogLine(steps)} ${line}`),
  ];
}

const otherViolationsOf = ({ other_classes: classes, other_sites: sites = [] }: Find): readonly string[] => [
  ...classes,
  ...sites.map((site) => `violations ${site}`),
];

const maxNamedRuns = 5;

/** A sentence that names the runs which are not known to have the cause of a find, if there are any. */
function doubtAboutRuns(find: Find): readonly string[] {
  const runs = find.confirmed ? (find.doubtful_runs ?? []) : find.runs.slice(1);
  const numbers = [...runs.slice(0, maxNamedRuns), ...(runs.length > maxNamedRuns ? ["…"] : [])].join(", ");
  const doubt = find.confirmed
    ? "perhaps with the same cause, although no experiment has shown that"
    : "with the same symptom but perhaps another cause";

  return runs.length === 0 ? [] : [`It also came in ${runs.length === 1 ? "run" : "runs"} ${numbers}, ${doubt}.`];
}

const describeOthers = (violations: readonly string[]): readonly string[] =>
  violations.length === 0 ? [] : [`Its runs also had: ${violations.join(", ")}.`];

/** The sentences on what may be another bug. */
export function doubtsAbout(find: Find): readonly string[] {
  return [
    ...doubtAboutRuns(find),
    ...describeOthers(otherViolationsOf(find)),
    ...find.other_failures.map(({ summary }) => `A repeat had another failure: ${summary}`),
  ];
}

export function suspectLines(group: SuspectGroup): readonly SummaryLine[] {
  const { cause, runs, promise, summary, note, advice, report } = group;
  return [
    ...prose("suspect", `${group.class ?? cause} in ${describeRuns(runs)}`, promise),
    ...prose("story", summary),
    ...prose("note", note),
    ...prose("advice", advice),
    ...reportLine(report),
  ];
}

/** The command that takes a find furthest. */
export const nextCommandOf = ({ keep, shrink, inspect, again }: Find): string | undefined =>
  keep ?? shrink ?? inspect ?? again;

export const nextCommandOfSuspects = ({ shrink, logs, again }: SuspectGroup): string | undefined =>
  shrink ?? logs ?? again;
