// Formats the output of `minos shrink`.
//
// A real run may fail one time and pass the next, so the result consists of counts. Its rate comes only from the last
// runs, which are called fresh. The earlier runs would overstate it, because the plan was chosen for failing in them.
import { describeRate, lowerBoundsOf, trialsOf, type Find, type ShrunkRun, type Symptom } from "../campaign/index.js";
import type { ConfirmingRun } from "../campaign/index.js";
import { describeMeasured } from "../checker/index.js";
import { fromHere, formatDuration, plural } from "../common/index.js";
import { describeFault, type Fault } from "../nemesis/index.js";
import { commandOnFile } from "../plan/index.js";
import { classesOfSignature, describeSymptoms, runDirectoryAt } from "../run/index.js";
import { folded, labelled, stepLines } from "./labelled.js";

export type ShrinkDocument = ReturnType<typeof shrinkDocument>;

/** At most this many faults are named. More are only counted, and the plan's file has them all. */
const maxNamed = 8;

/** What is printed before shrinking begins. */
export function openingLines(find: Find): readonly string[] {
  const { summary, signature, injected } = find;
  const faults = `${injected.length} began before the violation, in ${plural(trialsOf(find).length, "trial")}`;
  return [
    ...folded("recorded", summary),
    ...folded("looks for", describeSymptoms(signature).join(", ")),
    labelled("faults", faults),
  ];
}

/** The document of `--json`. */
export function shrinkDocument(find: Find, shrunk: ShrunkRun) {
  const { folder, plan, signature, symptom, injected, limits } = find;
  const { best, measurement, measuring, attempts, symptoms } = shrunk;
  const lastTrial = trialsOf(best).at(-1);
  const countOf = (end: string): number => measuring.filter((attempt) => attempt.end === end).length;
  const commandFor = (command: string, path: string): string => commandOnFile(`minos ${command}`, fromHere(path), plan);

  return {
    run: folder,
    end: shrunk.end,
    reproduced: shrunk.isReproduced,
    classes: classesOfSignature(signature),
    other_failures: attempts.filter(({ end }) => end === "other").map(({ summary, report }) => ({ summary, report })),
    recorded: { faults: injected.length, symptom },
    faults: shrunk.needs.map(({ index, fault, isNeeded, cleanTrialsWithout }) => ({
      index,
      title: describeFault(fault, [], limits.kinds).title + targetText(fault),
      fault,
      looped: shrunk.passes > 1 && (best.loopsAll || fault.trial === lastTrial),
      needed: isNeeded ? true : ("unknown" as const),
      clean_trials_without: cleanTrialsWithout,
    })),
    workloads: best.workloads,
    ...(best.modelWrites !== undefined && { model_writes: best.modelWrites }),
    trials_per_cluster: shrunk.passes,
    variations: shrunk.variations,
    measured: { ...measurement, lower_bound: lowerBoundsOf(measurement).ofTrials },
    not_counted: { unknown: countOf("unknown"), other: countOf("other") },
    reproduced_as: Object.fromEntries(
      [...Map.groupBy(symptoms, (shown) => shown.class)].map(([name, { length }]) => [name, length]),
    ),
    symptom_changed: symptoms.length > 0 && !symptoms.some((shown) => isSameSymptom(shown, symptom, best.workloads)),
    runs: attempts.length,
    duration_ms: attempts.reduce((sum, { tookMs }) => sum + tookMs, 0),
    report: shrunk.confirmed?.report ?? attempts.findLast(({ end }) => end === "failed")?.report ?? null,
    plan: shrunk.planFile,
    again: commandFor("run --plan", shrunk.planFile),
    keep: commandFor("ci add", folder),
  };
}

/** A run with a single workload does not name it in its violations. */
function isSameSymptom(shown: Symptom, recorded: Symptom, workloads: readonly string[]): boolean {
  const workload = shown.workload ?? workloads.join(",");
  return shown.class === recorded.class && (recorded.workload ?? workload) === workload;
}

/** The target of a fault in parentheses, such as " (n1, n2)", " (n1>n2)" or " (leader)". Empty if it has none. */
function targetText(fault: Fault): string {
  if ("links" in fault && Array.isArray(fault.links)) return ` (${fault.links.join(", ")})`;
  if (!("target" in fault)) return "";
  return ` (${fault.target.by === "name" ? fault.target.nodes.join(", ") : fault.target.by})`;
}

/** What the line of statistics adds for each way in which shrinking can end. */
const endings = {
  finished: "",
  budget: "; the time is over, and the same command goes on from here",
  interrupted: "; interrupted, and the same command goes on from here",
};

export function shrinkLines(document: ShrinkDocument, warnings: readonly string[] = []): readonly string[] {
  const { reproduced, faults, runs, duration_ms: tookMs, end, report, again, keep } = document;
  const notReproduced = `The failure did not come again. The new plan keeps the ${plural(faults.length, "fault")} before the violation.`;
  return [
    ...(reproduced ? resultLines(document) : folded("not shrunk", notReproduced)),
    ...otherFailureLines(document),
    ...warnings.flatMap((warning) => folded("warning", warning)),
    ...folded("stats", `${plural(runs, "run")}, together ${formatDuration(tookMs)}${endings[end]}`),
    ...(report === null ? [] : [labelled("report", fromHere(report))]),
    labelled("rerun", again),
    ...(reproduced ? [labelled("next", keep)] : []),
  ];
}

/** A run that has failed in another way does not count for the result, but may have shown a bug that nobody knows yet. */
function otherFailureLines({ other_failures: others }: ShrinkDocument): readonly string[] {
  const [first] = others;
  if (first === undefined) return [];

  return [
    ...folded(
      "also found",
      `${plural(others.length, "run")} had another failure, first: ${first.summary.split("\n")[0]}`,
    ),
    ...(first.report == null ? [] : [labelled("", fromHere(first.report))]),
  ];
}

function resultLines(document: ShrinkDocument): readonly string[] {
  const { faults, recorded, workloads, variations, symptom_changed: hasChanged } = document;
  const size =
    faults.length === 0
      ? "needs no fault"
      : `is reproduced with ${faults.length} of ${plural(recorded.faults, "fault")}`;
  const load = `${workloads.length === 1 ? "workload" : "workloads"} ${workloads.join(", ")}`;
  const inWorkload = recorded.symptom.workload === null ? "" : ` in the workload ${recorded.symptom.workload}`;
  const change = `The recorded run showed ${recorded.symptom.class}${inWorkload}, and the new plan does not. That may be another bug, so read its report.`;

  return [
    ...folded("shrunk", `The failure ${size}, under the ${load}.`),
    ...folded("fails in", rateText(document)),
    ...(document.model_writes === undefined ? [] : folded("writes", document.model_writes.join(", "))),
    ...(hasChanged ? folded("symptom", change) : []),
    ...(variations.length === 0 ? [] : folded("more often", `with ${variations.join(", and with ")}`)),
    ...faults.slice(0, maxNamed).flatMap((fault) => faultLines(fault, document.trials_per_cluster)),
    ...(faults.length > maxNamed ? [labelled("", `and ${faults.length - maxNamed} more`)] : []),
  ];
}

function rateText({ measured, not_counted: notCounted, reproduced_as: reproducedAs }: ShrinkDocument): string {
  const reasons: string[] = [];
  if (notCounted.unknown > 0) reasons.push(`${plural(notCounted.unknown, "run")} without a verdict`);
  if (notCounted.other > 0) reasons.push(`${plural(notCounted.other, "run")} with another failure`);
  const remark = reasons.length === 0 ? "" : ` (not counted: ${reasons.join(", ")})`;
  if (measured.trials === 0) return `no fresh run has measured that yet${remark}`;

  const classes = Object.entries(reproducedAs).map(([name, count]) => `${name} ×${count}`);
  return `${describeRate(measured)}${measured.failures === 0 ? "" : `: ${classes.join(", ")}`}${remark}`;
}

function faultLines(fault: ShrinkDocument["faults"][number], passes: number): readonly string[] {
  const { index, title, looped, needed, clean_trials_without: cleanTrials } = fault;
  const when = looped ? `, in each of up to ${passes} trials` : ", once";
  const evidence =
    cleanTrials === 0 ? "no trial was made without it" : `${plural(cleanTrials, "clean trial")} without it`;
  return [
    ...folded(`fault ${index}`, `${title}${passes === 1 ? "" : when}`),
    ...folded("", `${needed === true ? "needed" : "undecided"}: ${evidence}`),
  ];
}

/** The document of `--json` if an experiment repeats the failure, so that no fault had to be shrunk. */
export function experimentDocument({ folder, plan }: Find, ofFind: ConfirmingRun, others: readonly ConfirmingRun[]) {
  const commandFor = (command: string, path: string): string => commandOnFile(`minos ${command}`, fromHere(path), plan);
  const documentOf = ({ folder: confirming, experiment: { title, steps, measured } }: ConfirmingRun) => {
    const { reportFile, planFile } = runDirectoryAt(confirming);
    const commands = { again: commandFor("run --plan", planFile), keep: commandFor("ci add", confirming) };
    return { title, steps, measured, report: reportFile, plan: planFile, ...commands };
  };

  return { run: folder, end: "finished", reproduced: true, ...documentOf(ofFind), other_finds: others.map(documentOf) };
}

export function experimentLines(document: ReturnType<typeof experimentDocument>): readonly string[] {
  return [document, ...document.other_finds].flatMap((find, index) => [
    ...folded(index === 0 ? "shrunk" : "also found", `${find.title}.`),
    ...stepLines(find.steps),
    labelled("fails in", describeMeasured(find)),
    labelled("report", fromHere(find.report)),
    labelled("rerun", find.again),
    labelled("next", find.keep),
  ]);
}
