// What `minos shrink` prints.
import { classesOf, type Candidate, type EndedRun, type FailedRun, type ShrunkRun } from "../campaign/index.js";
import { plural } from "../history/index.js";
import { grouped } from "../checker/index.js";
import { isSwarm, wordsOf, type Fault } from "../nemesis/index.js";
import { allowingCode } from "../plan/index.js";
import { quoted } from "../run/index.js";
import { formatDuration } from "../cluster/index.js";
import { folded, labelled } from "./labelled.js";
import { fromHere } from "./perform-run.js";

export type ShrinkDocument = ReturnType<typeof shrinkDocument>;

/** More faults are only counted. The plan has them all. */
const namedAtMost = 8;

export const openingLines = ({ summary, failure, struck, plan }: FailedRun): readonly string[] => [
  ...folded("recorded", summary),
  ...folded("looks for", failure.classes.join(", ")),
  labelled(
    "faults",
    `${struck.length}${isSwarm(plan.nemesis) ? "" : ` of ${plan.nemesis.faults.length}`} began before the violation`,
  ),
];

/** Names faults by their places in the stored plan. */
export function faultsText({ struck }: Candidate): string {
  if (struck.length === 0) return "no fault";
  if (struck.length > namedAtMost) return `${struck.length} faults`;
  return `${struck.length === 1 ? "fault" : "faults"} ${struck.map(({ index }) => index).join(", ")}`;
}

export function endedLine({ number, phase, candidate, run, shownAs }: EndedRun): string {
  const why = run.valid === false ? `another failure (${classesOf(run).join(", ")})` : run.summary.split("\n")[0];
  const outcome = shownAs ?? (run.valid === true ? "valid" : `does not count: ${why}`);
  return labelled(
    `run ${number}`,
    `${phase}, ${faultsText(candidate)}, ${formatDuration(run.duration_ms)}: ${outcome}`,
  );
}

const countsOf = ({ shown, silent, other, unknown }: ShrunkRun["withAll"]) => ({
  shown,
  runs: shown + silent,
  other,
  unknown,
});

/** The document of `--json`. */
export function shrinkDocument({ directory, plan, failure, kinds }: FailedRun, shrunk: ShrunkRun) {
  const shown = shrunk.runs.filter(({ candidate, shownAs }) => candidate === shrunk.best && shownAs !== null);
  const fresh = shown.slice(shown.length - shrunk.withAll.shown);
  const byClass = grouped(fresh, ({ shownAs }) => shownAs ?? "");
  return {
    run: directory.path,
    end: shrunk.end,
    reproduced: shrunk.isReproduced,
    classes: failure.classes,
    planned_faults: plan.nemesis.faults.length,
    with_all: countsOf(shrunk.withAll),
    shown_as: Object.fromEntries([...byClass].map(([name, runs]) => [name, runs.length])),
    faults: shrunk.needs.map(({ index, fault, needed, without }) => ({
      index,
      title: wordsOf(fault, [], kinds).title + aimOf(fault),
      fault,
      needed,
      without: countsOf(without),
    })),
    runs: shrunk.runs.length,
    duration_ms: shrunk.runs.reduce((sum, { run }) => sum + run.duration_ms, 0),
    report: shown.at(-1)?.run.report ?? null,
    plan: shrunk.planFile,
    again: allowingCode(`minos run --plan ${quoted(fromHere(shrunk.planFile))}`, plan),
  };
}

function aimOf(fault: Fault): string {
  if (!("target" in fault)) return "";
  return ` (${fault.target.by === "name" ? fault.target.nodes.join(", ") : fault.target.by})`;
}

function countsText({ shown, runs, other, unknown }: ShrinkDocument["with_all"], which: string): string {
  const apart = [unknown === 0 ? [] : `${unknown} unknown`, other === 0 ? [] : `${other} with another failure`].flat();
  const main = runs === 0 ? "no fresh run counts" : `${shown} of ${plural(runs, "run")}`;
  return `${main} ${which}${apart.length === 0 ? "" : ` (not counted: ${apart.join(", ")})`}`;
}

const endings = {
  finished: "",
  budget: "; the budget ended the work early: raise --budget or --max-runs",
  interrupted: "; interrupted",
};

export function shrinkLines(document: ShrinkDocument): readonly string[] {
  const { reproduced, faults, runs, duration_ms: tookMs, end, report, again } = document;
  const nothing = `No plan showed the failure twice. The new plan keeps the ${plural(faults.length, "fault")} before the violation.`;
  return [
    ...(reproduced ? resultLines(document) : folded("not shrunk", nothing)),
    ...folded("did", `${plural(runs, "run")} in ${formatDuration(tookMs)}${endings[end]}`),
    ...(report === null ? [] : [labelled("report", fromHere(report))]),
    labelled("again", again),
  ];
}

function resultLines({ faults, planned_faults: planned, with_all: withAll, shown_as: shownAs }: ShrinkDocument) {
  const which = ["without faults", "with this fault", "with both"][faults.length] ?? `with all ${faults.length}`;
  const classes = Object.entries(shownAs).map(([name, count]) => `${name} ×${count}`);
  const size = faults.length === 0 ? "needs no fault" : `shows with ${faults.length} of ${plural(planned, "fault")}`;
  return [
    labelled("shrunk", `The failure ${size}.`),
    ...folded("fails in", countsText(withAll, which) + (classes.length === 0 ? "" : `: ${classes.join(", ")}`)),
    ...faults.slice(0, namedAtMost).flatMap(({ index, title, needed, without }) => {
      const word = needed === "unknown" ? "undecided" : needed ? "needed" : "not needed";
      return [...folded(`fault ${index}`, title), ...folded("", `${word}: ${countsText(without, "without it")}`)];
    }),
    ...(faults.length > namedAtMost ? [labelled("", `and ${faults.length - namedAtMost} more`)] : []),
  ];
}
