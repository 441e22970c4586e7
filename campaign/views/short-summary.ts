// The summary of a campaign or a hunt for the terminal. It answers what a reader asks, in this order: what was found,
// why the exit code is what it is, how much was tried, and what to do next. All else is on the page and in summary.json.
//
//   result   no violation in 8 runs: 8 valid
//   system   compose.yaml
//   tried    8 runs, 40 trials in 10 min; 6 of 29 fault families untried
//   summary  results/hunts/20270102T134933.752Z/summary.html
//   next     minos hunt --resume results/hunts/20270102T134933.752Z --budget 10m
import { adviceOf } from "../../checker/index.js";
import { fromHere } from "../../common/index.js";
import { exitCodes, quoted, signatureOf } from "../../run/index.js";
import { exitLabels, labelOf, suspicionOf } from "../batch/run-summary.js";
import { interrupted } from "../record/state.js";
import { conclusionOfSelfTest } from "../self-test.js";
import { findLines, nextCommandOf, nextCommandOfSuspects, reportLine, suspectLines } from "./find-text.js";
import { defaultFindsAmong, newFindsAmong, type Find } from "../summary/finds.js";
import { prose, verbatim, type SummaryLine } from "./summary-line.js";
import { describeEffort, describeSummary, headingOf, reasonLines } from "./summary-text.js";
import type { Summary, SummaryRow } from "../summary/summary.js";

/** Where the summary is shown. */
export interface SummaryContext {
  /** The path of the summary's page, if it has one. */
  readonly page?: string | undefined;
  /** Set if this is the hunt whose find `minos ci add` takes without an argument. */
  readonly isLatest?: boolean | undefined;
}

/** The paragraphs of the summary. Each find has its own. */
export function shortSummary(summary: Summary, context: SummaryContext = {}): readonly (readonly SummaryLine[])[] {
  const selfTest = conclusionOfSelfTest(summary.canary);
  const finds = [
    selfTest?.findLines ?? [],
    ...withoutRepetitions(newFindsAmong(summary.finds)).map(findLines),
    ...summary.suspects.groups.map(suspectLines),
  ];

  // The finds of a hunt are its result. A campaign also says how many of its planned runs have passed.
  const isToldByFinds = summary.hunt !== null && summary.valid === false;
  const ending = [
    ...(isToldByFinds ? [] : prose("result", describeResult(summary))),
    ...undecidedRunsOf(summary).flatMap(undecidedLines),
    ...reasonLines(summary),
    ...(selfTest?.lines ?? []),
    ...warningLines(summary),
    ...prose("system", ...summary.systems),
    ...prose("tried", describeEffort(summary)),
    ...reportLine(context.page, "summary"),
    ...nextLines(summary, context),
  ];
  return [...finds, ending].filter((lines) => lines.length > 0);
}

/** Several finds often break the same promise, and come with the same advice. A reader needs each of them only once. */
function withoutRepetitions(finds: readonly Find[]): readonly Find[] {
  return finds.map((find, index) => {
    const ifNew = (field: "promise" | "note"): string | undefined =>
      finds.slice(0, index).some((earlier) => earlier[field] === find[field]) ? undefined : find[field];
    return { ...find, promise: ifNew("promise"), note: ifNew("note") };
  });
}

function describeResult(summary: Summary): string {
  const counts = describeSummary(summary);
  if (summary.valid === false) return counts;
  if (summary.valid !== true) return `${exitLabels[summary.exit_code]} after ${counts}`;
  return `no ${headingOf(summary) === null ? "" : "new "}violation in ${counts}`;
}

/**
 * A warning may say that a green result is worth less than it seems, as when the data went around a partition. One about
 * the set-up may also explain a violation.
 */
function warningLines({ valid, hunt, setup_warnings: ofSetup }: Summary): readonly SummaryLine[] {
  const ofRuns = valid === false ? [] : (hunt?.warnings ?? []);
  return [...ofSetup, ...ofRuns].flatMap((warning) => prose("warning", warning));
}

/** A hunt can have thousands of runs that are not valid, so the terminal names only this many. The page has more. */
const maxRunsOfHunt = 3;

/** The runs without a verdict that bear on the exit code, and that no other line tells of. */
function undecidedRunsOf(summary: Summary): readonly SummaryRow[] {
  const { results, hunt, valid, suspects, finds_at_speed: atSpeed, reached } = summary;
  const told = new Set([...atSpeed, ...(reached?.failed_boots ?? [])].flatMap(({ runs }) => runs));
  const undecided = results.filter((row) => {
    const isWithoutVerdict = row.exit_code !== null && row.exit_code >= exitCodes.unknown;
    return isWithoutVerdict && row.interrupted !== true && suspicionOf(row) === null && !told.has(row.run);
  });
  if (hunt === null) return undecided;

  const withErrors = undecided.filter(({ error }) => error !== undefined);
  if (withErrors.length > 0) return withErrors.slice(0, maxRunsOfHunt);
  // The harsh faults of a hunt leave some runs unknown. One of them is an example, if they may be why the whole is unknown.
  return valid === "unknown" && suspects.runs === 0 ? undecided.slice(0, 1) : [];
}

const undecidedLines = (row: SummaryRow): readonly SummaryLine[] => [
  ...prose(labelOf(row), `run ${row.run} (${row.title}): ${row.summary ?? ""}`, row.error?.hint ?? undefined),
  ...(row.report === undefined ? verbatim("again", row.again) : reportLine(row.report)),
];

/** What to do next: the commands for the finds, or else the advice for an unknown result, or else the command to resume. */
export function nextLines(summary: Summary, context: SummaryContext = {}): readonly SummaryLine[] {
  const { resume } = summary;
  const commands = commandsForFinds(summary, context);
  const whereToBegin = prose("advice", adviceOnSeveral(newFindsAmong(summary.finds)));
  if (commands.length > 0) return [...verbatim("resume", resume), ...whereToBegin, ...verbatim("next", ...commands)];

  // A run that an interrupt or the end of the budget has stopped only needs more time.
  const hasAdvice = summary.valid === "unknown" && summary.stopped !== interrupted;
  const explained = hasAdvice ? undecidedRunsOf(summary).filter((row) => row.cut_off !== "late") : [];
  const [reason] = explained.flatMap(({ unknown = [] }) => unknown);
  if (reason === undefined) return verbatim("next", resume);
  return [...verbatim("resume", resume), ...prose("next", adviceOf(reason))];
}

const areSeveralAndUnconfirmed = (finds: readonly Find[]): boolean =>
  finds.length > 1 && finds.every(({ confirmed, keep, inspect }) => !confirmed && (keep ?? inspect) === undefined);

/**
 * Whether an unconfirmed find has only stale or lost data of a class that a confirmed one has too. Other violations, such as crashes,
 * have details by which Minos knows that they are different bugs.
 *
 * The user is told to fix the confirmed find first. A weakness that the system documents will get no fix, so it does not count here.
 */
function resemblesConfirmed({ confirmed, classes, split_brain: splitBrain }: Find, finds: readonly Find[]): boolean {
  const isAboutData = classes.every((name) => signatureOf([{ class: name }]).isLoss === true);
  const looksAlike = (other: Find): boolean =>
    other.split_brain === splitBrain && classes.every((name) => other.classes.includes(name));
  const confirmedBugs = finds.filter((other) => other.confirmed && other.documented !== true);

  return !confirmed && isAboutData && confirmedBugs.some(looksAlike);
}

function adviceOnSeveral(finds: readonly Find[]): string | undefined {
  if (areSeveralAndUnconfirmed(finds))
    return "No find is confirmed, and they may all be one bug. Shrink the most frequent one first.";

  return finds.some((find) => resemblesConfirmed(find, finds))
    ? "An unconfirmed find with the violation of a confirmed one may be the same bug. Fix the confirmed one, and hunt again."
    : undefined;
}

function commandsForFinds(summary: Summary, { isLatest = false }: SummaryContext): readonly string[] {
  const finds = newFindsAmong(summary.finds);
  const defaultFinds = isLatest ? defaultFindsAmong(finds) : [];
  const suggested = areSeveralAndUnconfirmed(finds)
    ? finds.slice(0, 1)
    : finds.filter((find) => !resemblesConfirmed(find, finds));
  const ofFinds = new Set(suggested.map((find) => commandForFind(find, defaultFinds.includes(find))));
  const ofSuspects = summary.suspects.groups.map(nextCommandOfSuspects);
  return [...ofFinds, ...ofSuspects].flatMap((command) => command ?? []);
}

/** `minos ci add` needs no folder for the default finds of the latest hunt. */
function commandForFind(find: Find, isDefault: boolean): string | undefined {
  const { keep, directory, replay } = find;
  if (!isDefault || keep === undefined || directory === undefined) return nextCommandOf(find);
  return keep.replace(` ${quoted(fromHere(replay ?? directory))}`, "").replace(/ --find \d+$/, "");
}
