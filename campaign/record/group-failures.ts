// Decides which failed runs of a hunt on real nodes have met the same bug.
//
// A confirmed find has a cause (../failure/cause.ts), and takes each run whose failure fits it. The other runs can only be
// grouped by their symptom (../hunt/failure-key.ts), until the hunt has confirmed one of them:
//
//   run 2   lost write after a kill        confirmed: it needs the kill     find 1
//   run 5   stale read after a kill        fits that cause                  find 1
//   run 6   lost write after a partition   does not fit                     find 2, not confirmed yet
//
// A cause may be narrower than its bug, as when a kill at a crash point was shrunk although any kill would do. So a confirmed
// find joins another that looks alike and needs only a part of its conditions, and brings its runs along.
import { groupBy } from "../../checker/index.js";
import { classesOf, type RunSummary, type SeenViolation } from "../batch/run-summary.js";
import { lackingConditions, sizeOfCause } from "../failure/cause.js";
import { reportsOf } from "../failure/crash-reports.js";
import { hasShapeOf, matches, type Signature } from "../failure/signature.js";
import { decisiveFailureOf } from "./origin.js";
import type { Repeats } from "./repeats.js";

/** What the grouping reads of a run. */
export type FailedRun = Pick<RunSummary, "violations" | "unknown" | "find"> & {
  readonly repeats?: Repeats | undefined;
};

export interface FailureGroup<Run> {
  /** The run that stands for the group: the confirmed one, or else the repeated one that has come furthest, or else the first. */
  readonly subject: Run;
  /** All its runs, in the given order. */
  readonly runs: readonly Run[];
}

/** A known bug and a documented weakness have an explanation already, whatever faults have provoked them. */
function hasExplanation(run: FailedRun): boolean {
  const { known, documented } = decisiveFailureOf(run) ?? {};
  return (known ?? documented) !== undefined;
}

/** The violations that report the failure which stands for a run. */
function reportsIn(run: FailedRun): readonly SeenViolation[] {
  const failure = decisiveFailureOf(run);
  return failure === undefined ? [] : reportsOf(failure, run.violations);
}

const fits = (run: FailedRun, signature: Signature | undefined): boolean =>
  signature !== undefined && !hasExplanation(run) && reportsIn(run).some((report) => matches(signature, report));

/** Compares the proven causes of two confirmed runs. The innocent faults of the runs themselves must not count here. */
function hasWiderCause(wide: FailedRun, narrow: FailedRun): boolean {
  const { signature } = wide.repeats ?? {};
  if (signature === undefined || !reportsIn(narrow).some((report) => hasShapeOf(signature, report))) return false;
  if (signature.conditions === undefined) return true;

  const { within = [], before = [] } = narrow.repeats?.signature?.conditions ?? {};
  return lackingConditions(signature.conditions, { within, before: [...within, ...before] }).length === 0;
}

/** The groups in the order of their first runs. */
export function groupFailures<Run extends FailedRun>(failed: readonly Run[]): readonly FailureGroup<Run>[] {
  const confirmed = failed
    .filter((run) => run.repeats?.signature !== undefined && !hasExplanation(run))
    .toSorted((first, second) => conditionCountOf(first) - conditionCountOf(second));

  /** For each confirmed run, the one with the widest cause that explains it, which may be that run itself. */
  const subjects = new Map<Run, Run>();
  for (const run of confirmed) {
    const wider = [...subjects.keys()].find((other) => hasWiderCause(other, run));
    subjects.set(run, (wider && subjects.get(wider)) ?? run);
  }

  const subjectOf = (run: Run): Run | undefined => {
    const explaining = subjects.has(run) ? run : confirmed.findLast((other) => fits(run, other.repeats?.signature));
    return explaining && subjects.get(explaining);
  };
  const groups = groupBy(failed, (run) => subjectOf(run) ?? run.find ?? classesOf(run).join());

  return [...groups].flatMap(([key, runs]) => {
    const subject = typeof key === "string" ? (furthestOf(runs) ?? runs[0]) : key;
    return subject === undefined ? [] : { subject, runs };
  });
}

/** Of the runs that the hunt has repeated, a confirmed one, or else the one that has come again with the fewest faults. */
function furthestOf<Run extends FailedRun>(runs: readonly Run[]): Run | undefined {
  const faultsOf = ({ repeats }: Run): number => (repeats?.is_reproduced ? repeats.steps.length : Number.MAX_VALUE);
  const repeated = runs.filter(({ repeats }) => repeats !== undefined);
  const confirmed = repeated.find(({ repeats }) => repeats?.is_confirmed === true);
  return confirmed ?? repeated.toSorted((first, second) => faultsOf(first) - faultsOf(second))[0];
}

const conditionCountOf = ({ repeats }: FailedRun): number => sizeOfCause(repeats?.signature?.conditions);
