// A hunt on real nodes keeps going after a violation, and often meets the same bug again. A find is one distinct
// failure, together with all runs that ended in it. `group-failures.ts` decides which failures are the same.
//
// Suspects are grouped too: by their cause.
import { join } from "node:path";
import { adviceOf, alwaysFails, causeOf, type Cause, type Conditions } from "../../checker/index.js";
import { fromHere } from "../../common/index.js";
import { commandOnFile } from "../../plan/index.js";
import { quoted, runDirectoryAt } from "../../run/index.js";
import { classesOf, labelOf, suspicionOf, type RunSummary } from "../batch/run-summary.js";
import { groupIntoFinds } from "./experiment-finds.js";
import { isFindOfItsOwn, type FailedRunOrRepeat } from "./failed-repeats.js";
import { describeLikelyPoints } from "./likely-points.js";
import { decisiveFailureOf, isSameCrashAtSpeed, originOf, type Origin } from "./origin.js";
import { describeRepeats, type Repeats } from "../record/repeats.js";
import type { SummaryRow } from "./summary.js";

/** Runs that have ended in the same way. Apart from `runs`, the fields describe the one that stands for them all. */
export interface RunGroup {
  /** The numbers of the runs that ended in it, counted from 1. Those that had the same crash at speed come last. */
  readonly runs: readonly number[];
  /** Says which promise is broken. Absent if the run has no story. */
  readonly promise?: string | undefined;
  /** The story of the violation, as its report tells it. */
  readonly summary: string;
  /** The advice and the remarks that stand apart from the story of an id. */
  readonly note?: string | undefined;
  /** The trial, the family of faults and the workload in which it showed. Null if the run has not said. */
  readonly origin: Origin | null;
  /** The paths of the run's folder and of its report, unless its files are lost. */
  readonly directory: string | undefined;
  readonly report: string | undefined;
  /** The command that repeats the failure. If the run's files are lost, it makes a new run with the same options. */
  readonly again: string | undefined;
  /** The command that shrinks the run. A known bug, a confirmed find and a run whose files are lost have none. */
  readonly shrink: string | undefined;
}

/** One distinct failure. */
export interface Find extends RunGroup {
  /** The class of its symptom, such as "stale read". A known bug, or a lost write, may show under several. */
  readonly classes: readonly string[];
  /** Set if its violations have come with a split brain. */
  readonly split_brain?: true;
  /** The classes of the further violations in its runs, which may have the same cause or another. */
  readonly other_classes: readonly string[];
  /** Set if the system's documentation allows its violation. */
  readonly documented?: true;
  /** Set if all its runs show only known bugs that the user has accepted. */
  readonly accepted?: true;
  /** Whether the hunt has shrunk it to a small plan, and measured how often that fails (`repeats.ts`). */
  readonly confirmed: boolean;
  /** Present if its run has confirmed it by an experiment: the value of `--find` that names it among the finds of that run. */
  readonly number_in_run?: number;
  /** Says in words how far that has come. Absent for a known bug, and for a run whose files are lost. */
  readonly status: string | undefined;
  /** The faults of a confirmed find that shrinking could not remove, as sentences. Empty for any other find. */
  readonly steps: readonly string[];
  /** What a further failure must have had in order to join the find. Null if its violation alone decides. */
  readonly cause: Conditions | null;
  /** The request or the call at which the bug lies, whatever fault provokes it. Absent unless its violation names one. */
  readonly site?: string;
  /** The requests and calls of an id among which experiments have located the bug. */
  readonly requests?: readonly string[];
  /** The further sites of the violations in its runs. Each is either a consequence of this bug, or a second flaw. */
  readonly other_sites?: readonly string[];
  /** The unusual log lines that each failure of a confirmed find has had. */
  readonly log_lines: readonly string[];
  /** How often the small plan has failed, or null if the find is not confirmed. */
  readonly measured: Repeats["measured"] | null;
  /** The numbers of the runs that may have had the cause only by luck, beside other faults, in an earlier trial, or by another fault with the same effect. Absent if there are none. */
  readonly doubtful_runs?: readonly number[];
  /** Set if no run of the search has had the failure, but only a repeat of another find. `runs` then has the repeated run. */
  readonly only_in_repeat?: true;
  /** The other failures that its repeats have met under its own faults. */
  readonly other_failures: readonly { readonly summary: string; readonly report: string | undefined }[];
  /** The command that makes a regression of a confirmed find. */
  readonly keep: string | undefined;
  /** The options that set its first run apart, as in `seed 3`. A hunt on real nodes draws too many to name them. */
  readonly run_title?: string;
  /** The command that shows the trace of a campaign's simulated run. */
  readonly inspect?: string;
  /** The path of the replay file of a simulated hunt's find. */
  readonly replay?: string;
  /** The operations and faults of a Maelstrom program's small case, with one line for each. */
  readonly timeline?: readonly string[];
}

const whyNoRegression = "They do not always fail, so a regression could pass in spite of the bug.";

type Options = Readonly<Record<string, string>>;

/**
 * The finds in the order in which they came. `options` are the command-line options that every run got, and `allRuns` also has
 * the valid runs, for which a hunt makes no rows.
 */
export function findsOf(
  rows: readonly SummaryRow[],
  options: Options,
  allRuns: readonly RunSummary[],
): readonly Find[] {
  const failed: readonly (SummaryRow & FailedRunOrRepeat)[] = rows.filter(({ valid }) => valid === false);

  return groupIntoFinds(failed).map(({ subject, runs: sameRuns, doubtfulRuns }) => {
    const directory = directoryOf(subject);
    const ofSearch = sameRuns.filter(({ repeatFolders }) => repeatFolders === undefined);
    const classes = [...new Set(sameRuns.flatMap((row) => decisiveFailureOf(row)?.class ?? []))];
    const runsAtSpeed = rows.filter((row) => isSameCrashAtSpeed(row, subject));

    const isAccepted = sameRuns.every((row) => labelOf(row) === "known bug");
    const isOpen = directory !== undefined && !isAccepted;
    const confirmed = subject.repeats?.is_confirmed === true;
    const { measured = null, signature, log_lines: logLines = [] } = subject.repeats ?? {};
    const failure = decisiveFailureOf(subject);
    const site = failure?.window?.site;
    const { findNumber, isBesideExperiments = false } = subject;
    const isRare = failure?.experiment !== undefined && !alwaysFails(failure.experiment);
    const explainedSites = findNumber === undefined ? [] : sameRuns.map((row) => decisiveFailureOf(row)?.window?.site);
    const otherSites = [...new Set(sameRuns.flatMap(sitesIn)).difference(new Set([site, ...explainedSites]))];
    const commandOf = (name: string, folder: string): string =>
      `${commandFor(name, folder, options)}${findNumber === undefined ? "" : ` --find ${findNumber}`}`;

    return {
      classes,
      ...(failure?.splitBrain && { split_brain: true }),
      ...(failure?.documented && { documented: true }),
      other_classes: [...new Set(sameRuns.flatMap(classesOf))].filter((name) => !classes.includes(name)),
      runs: [...new Set([...(ofSearch.length > 0 ? ofSearch : [subject]), ...runsAtSpeed].map(({ run }) => run))],
      ...(doubtfulRuns.length > 0 && { doubtful_runs: doubtfulRuns.map(({ run }) => run) }),
      ...(ofSearch.length === 0 && { only_in_repeat: true }),
      ...accountOf(subject),
      directory,
      ...(isAccepted && { accepted: true }),
      confirmed,
      ...(findNumber !== undefined && { number_in_run: findNumber }),
      status: isOpen ? `${describeRepeats(subject.repeats)}${isRare ? ` ${whyNoRegression}` : ""}` : undefined,
      steps: stepsOf(subject.repeats, ofSearch, allRuns),
      cause: signature?.conditions ?? null,
      ...(site !== undefined && { site }),
      ...(findNumber !== undefined && failure?.window?.requests && { requests: failure.window.requests }),
      ...(otherSites.length > 0 && { other_sites: otherSites }),
      log_lines: logLines,
      measured: confirmed ? measured : null,
      other_failures: sameRuns.flatMap(otherFailuresOf),
      again: directory === undefined || isBesideExperiments ? subject.again : commandOf("replay", directory),
      shrink: isOpen && !confirmed && !isBesideExperiments ? commandOf("shrink", directory) : undefined,
      keep: isOpen && confirmed && !isRare ? commandOf("ci add", directory) : undefined,
    };
  });
}

/** The steps of a confirmed find. If it has only one, that also says where it is best aimed. */
function stepsOf(
  repeats: Repeats | undefined,
  failedRuns: readonly SummaryRow[],
  allRuns: readonly RunSummary[],
): readonly string[] {
  if (repeats?.is_confirmed !== true) return [];

  const { steps } = repeats;
  const aim = steps.length === 1 ? describeLikelyPoints(repeats, failedRuns, allRuns) : undefined;
  return aim === undefined ? steps : steps.map((step) => `${step} ${aim}`);
}

/**
 * What a find tells of its failure. The story of the recorded run names whatever faults came last. So a confirmed find has
 * the violation and the report of a repeat instead, which has had only the needed faults.
 */
function accountOf(row: SummaryRow): Pick<Find, "promise" | "summary" | "note" | "origin" | "report"> {
  const { report, find, violations = [], story = [], repeats } = row;
  // If the system's documentation allows the violation, the key of the find ends with the message that says so. Look up
  // where the documentation says it.
  const source = violations.find(
    ({ documented }) => documented !== undefined && find?.endsWith(documented.message) === true,
  )?.documented?.source;
  const opening = source === undefined ? "" : `The system documents this (${source}). `;

  const proof = repeats?.is_confirmed === true ? repeats.latest : undefined;
  if (proof != null) {
    const reportOfProof = pathIn(directoryOf(row), proof.report) ?? report;
    return { promise: proof.promise, summary: opening + proof.message, origin: null, report: reportOfProof };
  }

  const summary = opening + (story.length > 0 ? story.join(" ") : (row.summary ?? ""));
  return { promise: row.promise, summary, note: noteOf(row), origin: originOf(row), report };
}

const sitesIn = ({ violations = [] }: SummaryRow): readonly string[] =>
  violations.flatMap(({ window }) => window?.site ?? []);

function otherFailuresOf(row: SummaryRow): Find["other_failures"] {
  const { repeats } = row;
  if (repeats === undefined) return [];

  return repeats.other_failures
    .filter((other) => !isFindOfItsOwn(other, repeats))
    .map((other) => {
      const directory = pathIn(directoryOf(row), other.folder);
      return {
        summary: decisiveFailureOf(other)?.message ?? "",
        report: directory && runDirectoryAt(directory).reportFile,
      };
    });
}

const pathIn = (directory: string | undefined, path: string | null): string | undefined =>
  directory === undefined || path === null ? undefined : join(directory, path);

/** `commandOnFile` reads the settings under their name in a plan. On the command line they are `--set`. */
const commandFor = (command: string, directory: string, options: Options): string =>
  commandOnFile(`minos ${command}`, fromHere(directory), { ...options, settings: options["set"] });

export const noteOf = ({ notes = [] }: SummaryRow): string | undefined =>
  notes.length === 0 ? undefined : notes.join(" ");

const directoryOf = ({ directory }: SummaryRow): string | undefined =>
  typeof directory === "string" ? directory : undefined;

/** The suspects that have one cause. Apart from `cause` and `runs`, the fields describe the first of them. */
export interface SuspectGroup extends RunGroup {
  readonly cause: Cause;
  /** What is overdue, such as "overdue effect". Only such a suspect has a story, and can be shrunk. */
  readonly class: string | undefined;
  readonly advice: string;
  /** The command that shows the errors in the logs of the nodes, or the trace of a simulated run. */
  readonly logs: string | undefined;
}

/** Groups the suspects that the user has not accepted as known bugs, in the order in which they came. */
export function suspectGroupsOf(rows: readonly SummaryRow[], options: Options = {}): readonly SuspectGroup[] {
  const groups = new Map<string, SuspectGroup & { readonly runs: number[] }>();
  for (const row of rows) {
    const suspicion = suspicionOf(row);
    if (suspicion === null || labelOf(row) !== "suspect") continue;

    const cause = causeOf(suspicion);
    const name = suspicion.suspected?.class;
    const { summary = "", story = [], report, again } = row;
    const directory = directoryOf(row);
    const trace = row.kept?.directory && `minos trace ${quoted(fromHere(row.kept.directory))}`;
    const logs = directory === undefined ? trace : `minos logs ${quoted(fromHere(directory))} --errors`;
    const advice = adviceOf(suspicion);
    const group = groups.getOrInsertComputed(name ?? cause, () => ({
      cause,
      class: name,
      runs: [],
      promise: row.promise,
      summary: story.length > 0 ? story.join(" ") : summary,
      shrink: name === undefined || directory === undefined ? undefined : commandFor("shrink", directory, options),
      note: noteOf(row),
      origin: originOf(row),
      advice,
      directory,
      report,
      logs,
      again,
    }));
    group.runs.push(row.run);
  }
  return [...groups.values()];
}

/** The finds that the user has not accepted, with the confirmed ones first. */
export const newFindsAmong = (finds: readonly Find[]): readonly Find[] =>
  confirmedFirst(finds).filter(({ accepted }) => accepted !== true);

/** The finds that `minos ci add` takes without an argument: the only one, or else the confirmed ones if they are all of one run. */
export function defaultFindsAmong<Candidate extends Pick<Find, "confirmed" | "directory">>(
  finds: readonly Candidate[],
): readonly Candidate[] {
  const candidates = finds.length === 1 ? finds : finds.filter(({ confirmed }) => confirmed);
  return new Set(candidates.map(({ directory }) => directory)).size === 1 ? candidates : [];
}

/** The confirmed finds keep their order. Of the others, the most frequent comes first, because it is the easiest to shrink. */
export const confirmedFirst = (finds: readonly Find[]): readonly Find[] => [
  ...finds.filter(({ confirmed }) => confirmed),
  ...finds.filter(({ confirmed }) => !confirmed).toSorted((first, second) => second.runs.length - first.runs.length),
];
