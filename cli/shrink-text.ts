// Formats the output of `minos shrink`.
//
// Shrinking tries candidates: plans with some of the run's faults. A real run may fail one time and pass the next, so
// the result consists of counts. The best candidate is run again several times with all its faults (`withAll`), and
// several times without each one of its faults. Only these later runs, called fresh, are counted. The earlier runs
// would overstate how often the candidate fails, because it was chosen for failing in them.
import {
  classesOf,
  classesOfSignature,
  type Candidate,
  type EndedRun,
  type PreparedShrink,
  type ShrunkRun,
} from "../campaign/index.js";
import { plural, formatDuration } from "../common/index.js";
import { groupBy } from "../checker/index.js";
import { timingOf, describeFault, type Fault } from "../nemesis/index.js";
import { allowingCode } from "../plan/index.js";
import { quoted } from "../run/index.js";
import { folded, labelled } from "./labelled.js";
import { fromHere } from "./perform-run.js";

export type ShrinkDocument = ReturnType<typeof shrinkDocument>;

/** At most this many faults are named. More are only counted, and the plan's file has them all. */
const maxNamed = 8;

/** What is printed before shrinking begins. */
export function openingLines({ summary, signature, injected, plan }: PreparedShrink): readonly string[] {
  // `injected` are the faults of the plan that began before the violation, and `signature` says which violations count.
  const ofPlanned = timingOf(plan.nemesis) === "overlapping" ? "" : ` of ${plan.nemesis.faults.length}`;
  return [
    ...folded("recorded", summary),
    ...folded("looks for", classesOfSignature(signature).join(", ")),
    labelled("faults", `${injected.length}${ofPlanned} began before the violation`),
  ];
}

/** Names the faults of a candidate by their indexes in the stored plan. */
export function faultsText({ injected }: Candidate): string {
  if (injected.length === 0) return "no fault";
  if (injected.length > maxNamed) return `${injected.length} faults`;
  return `${injected.length === 1 ? "fault" : "faults"} ${injected.map(({ index }) => index).join(", ")}`;
}

/** The line for one run of a candidate. `reproducedAs` is the class of its violation, if that is the one looked for. */
export function endedLine({ number, phase, candidate, run, reproducedAs }: EndedRun): string {
  const reason = run.valid === false ? `another failure (${classesOf(run).join(", ")})` : run.summary.split("\n")[0];
  const outcome = reproducedAs ?? (run.valid === true ? "valid" : `does not count: ${reason}`);
  return labelled(
    `run ${number}`,
    `${phase}, ${faultsText(candidate)}, ${formatDuration(run.duration_ms)}: ${outcome}`,
  );
}

/**
 * The counts for the document. Its `runs` are the runs that reproduced the failure or were valid (`clean`), and not the
 * runs with another failure or without a verdict.
 */
const countsOf = ({ reproduced, clean, other, unknown }: ShrunkRun["withAll"]) => ({
  reproduced,
  runs: reproduced + clean,
  other,
  unknown,
});

/** The document of `--json`. */
export function shrinkDocument({ directory, plan, signature, kinds }: PreparedShrink, shrunk: ShrunkRun) {
  const reproduced = shrunk.runs.filter(
    ({ candidate, reproducedAs }) => candidate === shrunk.best && reproducedAs !== null,
  );
  // Of the runs in which the best candidate reproduced the failure, the fresh ones came last.
  const fresh = reproduced.slice(reproduced.length - shrunk.withAll.reproduced);
  const byClass = groupBy(fresh, ({ reproducedAs }) => reproducedAs ?? "");

  return {
    run: directory.path,
    end: shrunk.end,
    reproduced: shrunk.isReproduced,
    classes: classesOfSignature(signature),
    planned_faults: plan.nemesis.faults.length,
    with_all: countsOf(shrunk.withAll),
    reproduced_as: Object.fromEntries([...byClass].map(([name, runs]) => [name, runs.length])),
    faults: shrunk.needs.map(({ index, fault, needed, without }) => ({
      index,
      title: describeFault(fault, [], kinds).title + targetText(fault),
      fault,
      needed,
      without: countsOf(without),
    })),
    runs: shrunk.runs.length,
    duration_ms: shrunk.runs.reduce((sum, { run }) => sum + run.duration_ms, 0),
    report: reproduced.at(-1)?.run.report ?? null,
    plan: shrunk.planFile,
    again: allowingCode(`minos run --plan ${quoted(fromHere(shrunk.planFile))}`, plan),
  };
}

/** The target of a fault in parentheses, such as " (n1, n2)" or " (leader)". Empty if the fault has no target. */
function targetText(fault: Fault): string {
  if (!("target" in fault)) return "";
  return ` (${fault.target.by === "name" ? fault.target.nodes.join(", ") : fault.target.by})`;
}

function countsText({ reproduced, runs, other, unknown }: ShrinkDocument["with_all"], condition: string): string {
  const notCounted: string[] = [];
  if (unknown > 0) notCounted.push(`${unknown} unknown`);
  if (other > 0) notCounted.push(`${other} with another failure`);

  const main = runs === 0 ? "no fresh run counts" : `${reproduced} of ${plural(runs, "run")}`;
  return `${main} ${condition}${notCounted.length === 0 ? "" : ` (not counted: ${notCounted.join(", ")})`}`;
}

/** What the line of statistics adds for each way in which shrinking can end. */
const endings = {
  finished: "",
  budget: "; the budget ended the work early: raise --budget or --max-runs",
  interrupted: "; interrupted",
};

export function shrinkLines(document: ShrinkDocument): readonly string[] {
  const { reproduced, faults, runs, duration_ms: tookMs, end, report, again } = document;
  const notReproduced = `No plan reproduced the failure twice. The new plan keeps the ${plural(faults.length, "fault")} before the violation.`;
  return [
    ...(reproduced ? resultLines(document) : folded("not shrunk", notReproduced)),
    ...folded("stats", `${plural(runs, "run")} in ${formatDuration(tookMs)}${endings[end]}`),
    ...(report === null ? [] : [labelled("report", fromHere(report))]),
    labelled("rerun", again),
  ];
}

function neededLabel(needed: boolean | "unknown"): string {
  if (needed === "unknown") return "undecided";
  return needed ? "needed" : "not needed";
}

function resultLines(document: ShrinkDocument) {
  const { faults, planned_faults: planned, with_all: withAll, reproduced_as: reproducedAs } = document;
  const condition = ["without faults", "with this fault", "with both"][faults.length] ?? `with all ${faults.length}`;
  const classes = Object.entries(reproducedAs).map(([name, count]) => `${name} ×${count}`);
  const size =
    faults.length === 0 ? "needs no fault" : `is reproduced with ${faults.length} of ${plural(planned, "fault")}`;

  return [
    labelled("shrunk", `The failure ${size}.`),
    ...folded("fails in", countsText(withAll, condition) + (classes.length === 0 ? "" : `: ${classes.join(", ")}`)),
    ...faults.slice(0, maxNamed).flatMap(({ index, title, needed, without }) => {
      const label = neededLabel(needed);
      return [...folded(`fault ${index}`, title), ...folded("", `${label}: ${countsText(without, "without it")}`)];
    }),
    ...(faults.length > maxNamed ? [labelled("", `and ${faults.length - maxNamed} more`)] : []),
  ];
}
