// Makes the finds of a campaign, a simulated hunt, or a folder of results. They have no repeats that could show a cause, so
// the runs with the same symptom (failure-key.ts) are one find, and the first of them stands for it.
import { fromHere, orElse, plural } from "../../common/index.js";
import { commandOnFile, isVirtualBackend, readPlanFields, rerunOfStored } from "../../plan/index.js";
import { quoted, runDirectoryAt } from "../../run/index.js";
import { classesOf, labelOf } from "../batch/run-summary.js";
import type { HuntWork } from "../record/header.js";
import type { KeptRun } from "../record/kept-run.js";
import { failureKeyOf } from "./failure-key.js";
import { noteOf, type Find } from "./finds.js";
import { decisiveFailureOf } from "./origin.js";
import type { SummaryRow } from "./summary.js";

/** The finds in the order in which they came. `load` is that of a simulated hunt, whose runs have no folders. */
export function findsOfRuns(rows: readonly SummaryRow[], load?: HuntWork["load"]): readonly Find[] {
  const violated = rows.filter(({ valid }) => valid === false);

  return [...Map.groupBy(violated, failureKeyOf).values()].flatMap((alike): Find | [] => {
    // The runs end in any order, so a resume may add a run that comes before the one that was kept.
    const subject = alike.find(({ kept }) => kept !== undefined) ?? alike[0];
    if (subject === undefined) return [];

    const find = findOf(subject, alike);
    return { ...find, ...(load === undefined ? ofStoredRun(subject, find) : ofKeptRun(subject, find, load)) };
  });
}

function findOf(subject: SummaryRow, alike: readonly SummaryRow[]): Find {
  const failure = decisiveFailureOf(subject);
  const classes = [...new Set(alike.map((row) => decisiveFailureOf(row)?.class ?? "violation"))];
  // The story of a run is about its first violation.
  const story = subject.violations?.[0] === failure ? (subject.story ?? []) : [];

  return {
    classes,
    ...(failure?.splitBrain && { split_brain: true }),
    ...(failure?.documented && { documented: true }),
    ...(alike.every((row) => labelOf(row) === "known bug") && { accepted: true }),
    other_classes: [...new Set(alike.flatMap(classesOf))].filter((name) => !classes.includes(name)),
    runs: [subject, ...alike.filter((row) => row !== subject)].map(({ run }) => run),
    run_title: subject.title,
    ...(story.length > 0 && { promise: subject.promise, note: noteOf(subject) }),
    summary: story.length > 0 ? story.join(" ") : (failure?.message ?? subject.summary ?? ""),
    origin: null,
    directory: typeof subject["directory"] === "string" ? subject["directory"] : undefined,
    report: subject.report,
    confirmed: false,
    status: undefined,
    steps: [],
    cause: null,
    log_lines: [],
    measured: null,
    other_failures: [],
    again: subject.again,
    shrink: undefined,
    keep: undefined,
  };
}

/** The commands follow from the plan in the run's folder, because a job moves that folder after the run has ended. */
function ofStoredRun({ again }: SummaryRow, { directory, accepted }: Find): Partial<Find> {
  const plan = directory === undefined ? null : orElse(null, () => readPlanFields(runDirectoryAt(directory).planFile));
  if (directory === undefined || plan === null) return { again };

  const path = fromHere(directory);
  if (typeof plan.on === "string" && isVirtualBackend(plan.on))
    return { again: rerunOfStored(path), inspect: `minos trace ${quoted(path)}` };

  return {
    again: commandOnFile("minos replay", path, plan),
    ...(accepted !== true && {
      shrink: commandOnFile("minos shrink", path, plan),
      status: "Not confirmed, so the faults in its story may be innocent. Minos has not tried to repeat it yet.",
    }),
  };
}

function ofKeptRun({ kept, again, seed }: SummaryRow, find: Find, load: HuntWork["load"]): Partial<Find> {
  if (find.accepted === true) return {};
  if (kept?.replay === undefined) {
    const status = kept?.error ?? "Minos writes its report and its replay file when the search has ended.";
    return { status: `Not shrunk. ${status}` };
  }

  const { directory, replay, shrinking, promise, story = replay.summary, steps = [], timeline } = kept;
  const path = fromHere(replay.file);
  return {
    promise,
    summary: story,
    directory,
    report: directory && runDirectoryAt(directory).reportFile,
    // Only a run of few faults has steps, and a confirmed find without any would claim to need no fault.
    confirmed: shrinking?.end === "done" && steps.length === replay.shrunk.faults,
    status: describeShrinking(replay, shrinking, seed),
    steps,
    ...(timeline !== undefined && { timeline }),
    replay: replay.file,
    again: commandOnFile("minos replay", path, load),
    ...(shrinking === undefined ? { shrink: again } : { keep: commandOnFile("minos ci add", path, load) }),
  };
}

function describeShrinking(
  { found, shrunk }: NonNullable<KeptRun["replay"]>,
  shrinking: KeptRun["shrinking"],
  seed: number | null,
): string {
  const before = `${plural(found.faults, "fault")} and ${plural(found.operations, "operation")}`;
  if (shrinking === undefined) return `Not shrunk, so it has all of its ${before}.`;
  if (shrinking.end === "under way") return `Minos has begun to shrink its ${before}.`;

  const { end, tried, elapsed_ms: elapsedMs, unjudged } = shrinking;
  const effort = `in ${(elapsedMs / 1000).toFixed(1)} s, with ${plural(tried, "run")}`;
  const ending = {
    done: [],
    "out of time": `The time ran out. For a smaller case, hunt with --seed ${seed} and a longer --shrink-budget.`,
    interrupted: `That was interrupted. For a smaller case, hunt again with --seed ${seed}.`,
  }[end];
  const sizes = `Shrunk from ${before} to ${shrunk.faults} and ${shrunk.operations} ${effort}.`;
  return [sizes, ending, unjudged === undefined ? [] : `A smaller run has no verdict: ${unjudged}`].flat().join(" ");
}
