// Makes the finds of a hunt from its failed runs, if some of them have confirmed their own violations by experiments
// (checker/common/experiment.ts). Such a run may bring several finds, and other runs may meet the same bugs:
//
//   run 1   lost effect, with an experiment        find 1, confirmed
//           duplicate effect, with an experiment   find 2, confirmed
//   run 2   lost effect                            the first experiment explains it, so it joins find 1
//   run 3   effects out of order                   group-failures.ts decides, as for any other run
import { alwaysFails, confirmedAmong, describeMeasured, type Experiment } from "../../checker/index.js";
import type { SeenViolation } from "../batch/run-summary.js";
import { experimentKindOf } from "../extension.js";
import { failureKeyOf } from "./failure-key.js";
import type { Repeats } from "../record/repeats.js";
import { withFailedRepeats, type FailedRunOrRepeat } from "./failed-repeats.js";
import { groupFailures, type FailureGroup } from "./group-failures.js";
import { decisiveFailureOf } from "./origin.js";

type NumberedFailure = FailedRunOrRepeat & { readonly run: number; readonly promise?: string | undefined };
type ConfirmedViolation = SeenViolation & { readonly experiment: Experiment };

/** The finds of a hunt: those of experiments, and then the others in the order of their first runs. */
export function groupIntoFinds<Run extends NumberedFailure>(failed: readonly Run[]): readonly FailureGroup<Run>[] {
  const all = withFailedRepeats(failed);
  const ordinary = all.flatMap(withoutExperiments);

  const confirmed = all.flatMap((run) =>
    confirmedAmong(run.violations).map((violation, index) => ({ violation, run: asFind(run, violation, index + 1) })),
  );
  const bugs = Map.groupBy(confirmed, ({ violation: { window, experiment } }) => window?.site ?? experiment.title);

  const unexplained = new Set(ordinary);
  const ofExperiments = [...bugs.values()].flatMap((alike) => {
    const subject = alike.find(({ violation }) => alwaysFails(violation.experiment)) ?? alike[0];
    const explained = [...unexplained].filter((run) => alike.some((find) => explains(find, run)));
    for (const run of explained) unexplained.delete(run);

    const runs = [...alike.map(({ run }) => run), ...explained].toSorted((first, second) => first.run - second.run);
    return subject === undefined ? [] : { subject: subject.run, runs };
  });

  const withDoubts = ofExperiments.map(({ subject, runs }) => {
    const doubtfulRuns = [...unexplained].filter((run) => awaitsSameExperiments(run, subject));
    for (const run of doubtfulRuns) unexplained.delete(run);
    return { subject, runs: [...runs, ...doubtfulRuns], doubtfulRuns };
  });
  return [...withDoubts, ...groupFailures([...unexplained])];
}

/**
 * Whether a run looks like a confirmed find, and has yet to get the experiments that have confirmed that. Only those can tell two
 * such bugs apart, so the run is a doubtful one of the find until its turn.
 */
function awaitsSameExperiments(run: NumberedFailure, confirmed: NumberedFailure): boolean {
  const failure = decisiveFailureOf(run);
  const { experiment, fingerprint } = decisiveFailureOf(confirmed) ?? {};
  if (failure === undefined || experiment === undefined || run.repeats !== undefined) return false;

  const isAlike = failure.fingerprint === fingerprint && failure.known === undefined;
  const kind = experimentKindOf(experiment.kind);
  // A kind with a rule of its own has said already that this is another bug.
  return isAlike && kind?.explains === undefined && kind?.confirmer?.suits(failure) === true;
}

/** The story of a run is about its first violation, so it fits neither part of a run that is divided. */
const withoutStory = { story: [], notes: [], unknown: [] } as const;

/** A run as if it had only this violation, and as if repeats had confirmed that. */
function asFind<Run extends NumberedFailure>(run: Run, violation: ConfirmedViolation, number: number): Run {
  const { experiment, message } = violation;
  const promise = run.violations?.[0]?.class === violation.class ? run.promise : undefined;
  const repeats: Repeats = {
    turns: 0,
    is_confirmed: true,
    is_reproduced: true,
    clean_trials: 0,
    measured: { ...experiment.measured, clusters: 1 },
    rate: describeMeasured(experiment),
    steps: [...experiment.steps],
    latest: { promise, message, report: null },
    other_failures: [],
  };
  const violations = [violation];
  return { ...run, ...withoutStory, violations, find: failureKeyOf({ violations }), repeats, findNumber: number };
}

/** What is left of a run beside its experiments, if anything is. */
function withoutExperiments<Run extends NumberedFailure>(run: Run): readonly Run[] {
  if (confirmedAmong(run.violations).length === 0) return [run];

  const violations = run.violations?.filter(({ experiment }) => experiment === undefined) ?? [];
  const [first] = violations;
  if (first === undefined) return [];

  const ofFailure = { violations, find: failureKeyOf({ violations }), summary: first.message, promise: undefined };
  return [{ ...run, ...withoutStory, ...ofFailure, isBesideExperiments: true }];
}

/** Without a rule of their kind, experiments explain only the run for whose failure they were made. */
function explains(find: { violation: ConfirmedViolation; run: NumberedFailure }, run: NumberedFailure): boolean {
  const failure = decisiveFailureOf(run);
  const kind = experimentKindOf(find.violation.experiment.kind);
  if (failure === undefined) return false;
  if (kind?.explains !== undefined) return kind.explains(find.violation, failure);

  const { repeatFolders = [] } = find.run;
  const isOfSameRun = find.run.run === run.run && find.run.confirmsRepeatedRun === true;
  return isOfSameRun && repeatFolders.slice(0, -1).join() === (run.repeatFolders ?? []).join();
}
