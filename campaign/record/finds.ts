// A hunt on real nodes keeps going after a violation, and often meets the same bug again. A find is one distinct
// failure, together with all runs that ended in it. `failureKeyOf` in `../hunt/failure-key.ts` decides which failures
// are the same, and each run stores that key in its field `find`.
//
// Suspects are grouped too: by their cause.
import { adviceOf, causeOf, getOrCreate, groupBy, type Cause } from "../../checker/index.js";
import { plural } from "../../common/index.js";
import { allowingCode } from "../../plan/index.js";
import { quoted } from "../../run/index.js";
import { classesOf, labelOf, suspicionOf } from "../batch/run-summary.js";
import { decisiveFailureOf, describeOrigin, isSameCrashAtSpeed, originOf, type Origin } from "./origin.js";
import type { SummaryRow } from "./summary.js";

/** One distinct failure. Apart from the classes and `runs`, the fields describe its first run. */
export interface Find {
  /** The class of its symptom, such as "stale read". A known bug, or a lost write, may show under several. */
  readonly classes: readonly string[];
  /** Set if its violations have come with a split brain. */
  readonly split_brain?: true;
  /** The classes of the further violations in its runs, which may have the same cause or another. */
  readonly other_classes: readonly string[];
  /** The numbers of the runs that ended in it, counted from 1. Those that had the same crash at speed come last. */
  readonly runs: readonly number[];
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
  /** The command that shrinks the run. A known bug has none, and neither has a run whose files are lost. */
  readonly shrink: string | undefined;
}

type Options = Readonly<Record<string, string>>;

/** The finds in the order in which they came. `options` are the command-line options that every run got. */
export function findsOf(rows: readonly SummaryRow[], options: Options): readonly Find[] {
  const violated = rows.filter(({ valid }) => valid === false);
  const finds: Find[] = [];

  for (const sameRuns of groupBy(violated, (row) => row.find ?? classesOf(row).join()).values()) {
    const [first] = sameRuns;
    if (first === undefined) continue;
    const { report, find, violations = [], story = [] } = first;
    const summary = story.length > 0 ? story.join(" ") : (first.summary ?? "");
    const directory = directoryOf(first);

    const isShrinkable = directory !== undefined && sameRuns.some((row) => labelOf(row) !== "known bug");
    const shrink = isShrinkable ? commandFor("shrink", directory, options) : undefined;
    const again = directory === undefined ? first.again : commandFor("replay", directory, options);
    const classes = [...new Set(sameRuns.flatMap((row) => decisiveFailureOf(row)?.class ?? []))];
    // If the system's documentation allows the violation, the key of the find ends with the message that says so. Look up
    // where the documentation says it.
    const source = violations.find(
      ({ documented }) => documented !== undefined && find?.endsWith(documented.message) === true,
    )?.documented?.source;

    const runsAtSpeed = rows.filter((row) => isSameCrashAtSpeed(row, first));

    finds.push({
      classes,
      ...(decisiveFailureOf(first)?.splitBrain && { split_brain: true }),
      other_classes: [...new Set(sameRuns.flatMap(classesOf))].filter((name) => !classes.includes(name)),
      runs: [...sameRuns, ...runsAtSpeed].map(({ run }) => run),
      summary: source === undefined ? summary : `The system documents this (${source}). ${summary}`,
      note: noteOf(first),
      origin: originOf(first),
      directory,
      report,
      again,
      shrink,
    });
  }
  return finds;
}

/** `allowingCode` reads the settings under their name in a plan. On the command line they are `--set`. */
const commandFor = (command: string, directory: string, options: Options): string =>
  allowingCode(`minos ${command} ${quoted(directory)}`, { ...options, settings: options["set"] });

export const noteOf = ({ notes = [] }: SummaryRow): string | undefined =>
  notes.length === 0 ? undefined : notes.join(" ");

const directoryOf = ({ directory }: SummaryRow): string | undefined =>
  typeof directory === "string" ? directory : undefined;

/** The suspects that have one cause. Apart from `cause` and `runs`, the fields describe the first of them. */
export interface SuspectGroup extends Omit<Find, "classes" | "other_classes"> {
  readonly cause: Cause;
  /** What is overdue, such as "overdue effect". Only such a suspect has a story, and can be shrunk. */
  readonly class: string | undefined;
  readonly advice: string;
  /** The command that shows the errors in the logs of the nodes. A simulated run has none. */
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
    const logs = directory === undefined ? undefined : `minos logs ${quoted(directory)} --errors`;
    const advice = adviceOf(suspicion);
    const group = getOrCreate(groups, name ?? cause, () => ({
      cause,
      class: name,
      runs: [],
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

/** The names of a find's violations, after their cause if that is known. */
export const titleOfFind = (find: Find, names: readonly string[]): string =>
  `${find.split_brain === true ? "split brain: " : ""}${names.join(", ")}`;

/** The terminal lines of a find. */
export function findLines(find: Find): readonly string[] {
  const { classes, runs, summary, note, origin, report, again, shrink } = find;
  const beside = find.other_classes.join(", ");
  const heading = `found    ${titleOfFind(find, classes)} in ${describeRuns(runs)}`;
  const also = describeLaterRuns(runs.slice(1));
  return [
    heading,
    `  ${summary}`,
    ...detailLines({ note, in: describeOrigin(origin), report, again, shrink, also, beside }),
  ];
}

/** The terminal lines of a group of suspects. */
export function suspectLines(group: SuspectGroup): readonly string[] {
  const { cause, runs, summary, note, origin, advice, report, logs, again, shrink } = group;
  const heading = `suspect  ${group.class ?? cause} in ${describeRuns(runs)}`;
  return [
    heading,
    `  ${summary}`,
    ...detailLines({ note, in: describeOrigin(origin), advice, report, logs, again, shrink }),
  ];
}

const maxNamedRuns = 5;

/** Runs are grouped by their symptom, and one symptom may have several causes. So the later runs deserve a look too. */
function describeLaterRuns(runs: readonly number[]): string | undefined {
  if (runs.length === 0) return undefined;
  const numbers = [...runs.slice(0, maxNamedRuns), ...(runs.length > maxNamedRuns ? ["…"] : [])].join(", ");
  return `in ${runs.length === 1 ? "run" : "runs"} ${numbers}, with the same symptom but perhaps another cause`;
}

const describeRuns = (runs: readonly number[]): string => `${plural(runs.length, "run")}, first in run ${runs[0]}`;

const detailLines = (details: Readonly<Record<string, string | undefined>>): readonly string[] =>
  Object.entries(details).flatMap(([label, text]) => (text ? [`  ${label.padEnd(7)}${text}`] : []));
