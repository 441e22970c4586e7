// Decides which failed runs of a hunt on real nodes have met the same bug.
//
// A confirmed find has a cause (run/judge/cause.ts), and takes each run whose failure fits it. The other runs can only be
// grouped by their symptom (failure-key.ts), until the hunt has confirmed one of them:
//
//   run 2   lost write after a kill        confirmed: it needs the kill     find 1
//   run 5   stale read after a kill        fits that cause                  find 1
//   run 6   lost write after a partition   does not fit                     find 2, not confirmed yet
//
// One bug may have several symptoms. A run with the cause therefore fits too if it has a violation that the repeats of the find
// have also shown. If the cause has a crash point, so does any crash or loss of data that has had no other suspect.
//
// A cause may be narrower than its bug, as when a rare failure has kept a fault that only makes it likelier. So a confirmed
// find joins another that looks alike and needs only a part of its conditions, and brings its runs along. Two finds that need
// the same crash point do not have to look alike.
//
// A plain kill may hit the crash point of a confirmed find by luck, and then seldom does so again. So a failure after a kill
// joins such a find too, if it looks alike and its own repeats have shown it seldom or never. The find lists these runs as doubtful.
//
// Damage may also show late. If each power cut damages one replica, the others hide that until a harmless partition leaves only
// damaged ones together. So a failure that looks like a confirmed find, and has had its cause anywhere among its suspects, is a
// doubtful run of that find too. The hunt still repeats it, and it becomes a find of its own as soon as it has come again without
// that cause.
//
// Different faults may also have the same effect. A partition and a long delay both leave a node without a majority
// (run/judge/minority-answers.ts), and a kill and an orderly stop both restart it. So a failure that looks like a confirmed find is a
// doubtful run too if a node has answered without a majority in both, or if that find needs only a restart and the failure has had one.
// A run that has joined by such an answer stays with the find as long as its repeats have that answer too, whatever faults they need.
// A run that has joined by its restart stays only until it is confirmed itself.
import type { Conditions } from "../../checker/index.js";
import {
  commonConditions,
  hasShapeOf,
  isSameConditionOrFile,
  isBiteAtPoint,
  lackingConditions,
  matches,
  signatureOf,
  sizeOfCause,
} from "../../run/index.js";
import { classesOf, type SeenViolation } from "../batch/run-summary.js";
import { areDifferentCrashes, reportsOf } from "./crash-reports.js";
import { isAtCrashPoint, isFindOfItsOwn, type FailedRun } from "./failed-repeats.js";
import { decisiveFailureOf } from "./origin.js";
import type { Repeats } from "../record/repeats.js";

export interface FailureGroup<Run> {
  /** The run that stands for the group: the confirmed one, or else the repeated one that has come furthest, or else the first. */
  readonly subject: Run;
  /** All its runs, in the given order. */
  readonly runs: readonly Run[];
  /** The runs of the group that may have had its cause only by luck, beside other faults, or in an earlier trial than the one that fits best. */
  readonly doubtfulRuns: readonly Run[];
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

/** Whether a run has the bug that the repeats of another have confirmed. */
function fits(run: FailedRun, confirmed: FailedRun): boolean {
  const { repeats } = confirmed;
  if (repeats?.signature === undefined || hasExplanation(run)) return false;

  const { signature } = repeats;
  const reports = reportsIn(run);
  if (areDifferentCrashes(reports, reportsIn(confirmed))) return false;

  return reports.some((report) => matches(signature, report) || isFurtherSymptom(report, repeats));
}

/**
 * Whether a violation may come from a damaged file. One start of a node may refuse such a file and crash, and the next may
 * misread it and lose data.
 */
const isDamage = (violation: SeenViolation): boolean => violation.class === "crash" || isPlainLoss([violation]);

const hasNoOtherSuspect = ({ window }: SeenViolation, cause: Conditions): boolean =>
  window?.conditions?.within.every((name) => cause.within.includes(name)) === true;

/** Whether a violation has the cause of a confirmed find, and is a symptom that this cause is known or likely to have. */
function isFurtherSymptom(violation: SeenViolation, repeats: Repeats): boolean {
  const { fingerprint, window } = violation;
  const { cause, side_effects: sideEffects = [], other_failures: otherFailures } = repeats;
  // One fault may provoke two flaws, and their sites tell them apart.
  if (window?.site !== undefined) return false;
  // Without any condition, nothing ties two symptoms to each other.
  if (cause === undefined || sizeOfCause(cause) === 0) return false;
  if (lackingConditions(cause, window?.conditions).length > 0) return false;
  if (isAtCrashPoint(cause) && isDamage(violation) && hasNoOtherSuspect(violation, cause)) return true;

  const symptoms = otherFailures.filter((other) => !isFindOfItsOwn(other, repeats)).flatMap(reportsIn);
  return sideEffects.includes(fingerprint) || symptoms.some((symptom) => symptom.fingerprint === fingerprint);
}

/**
 * Whether a node has answered without a majority in the failure of a run. The partition of the recorded run may have been innocent, so
 * its repeats decide once they have shown the failure.
 */
function hasMinorityAnswer(run: FailedRun): boolean {
  if (run.repeats?.is_reproduced === true) return run.repeats.has_minority_answer === true;
  return reportsIn(run).some(({ window }) => window?.hasMinorityAnswer === true);
}

/** A node that takes writes alone has another flaw than one that only serves reads alone, so the classes must be equal too. */
const haveSameMinorityAnswer = (first: FailedRun, second: FailedRun): boolean =>
  [first, second].every(hasMinorityAnswer) && decisiveFailureOf(first)?.class === decisiveFailureOf(second)?.class;

/**
 * Compares the proven causes of two confirmed runs. The innocent faults of the runs themselves must not count here. With
 * `allowsDoubt`, a loss may have needed the wider cause in an earlier trial than the one in which it has shown, and any two ways
 * to take a majority away are alike.
 */
function hasWiderCause(wide: FailedRun, narrow: FailedRun, { allowsDoubt = false } = {}): boolean {
  const { signature, cause } = wide.repeats ?? {};
  if (signature === undefined) return false;

  const reports = reportsIn(narrow);
  const hasShape = reports.some((report) => hasShapeOf(signature, report));
  const looksAlike = hasShape && !areDifferentCrashes(reports, reportsIn(wide));
  if (looksAlike && signature.conditions === undefined) return true;
  if (looksAlike && allowsDoubt && haveSameMinorityAnswer(wide, narrow)) return true;

  const sharesCrashPoint = isAtCrashPoint(cause) && narrow.repeats?.signature?.site === undefined;
  if (cause === undefined || !(looksAlike || sharesCrashPoint)) return false;

  const { within = [], before = [] } = narrow.repeats?.cause ?? {};
  const needed = [...within, ...before];
  const conditions = {
    within: allowsDoubt && looksAlike && signature.isLoss === true ? needed : within,
    before: needed,
  };
  return lackingConditions(cause, conditions, looksAlike ? isSameConditionOrFile : undefined).length === 0;
}

/**
 * Whether a confirmed run is only a plain kill that has hit the crash point of `exact` by luck. Enough repeats confirm even such a
 * kill, and its wider cause would then replace the exact one.
 */
const isLuckyFormOf = (run: FailedRun, exact: FailedRun): boolean =>
  !isAtCrashPoint(run.repeats?.cause) && hasWiderCause(run, exact) && haveHitByLuck([run], exact);

/** The groups in the order of their first runs. */
export function groupFailures<Run extends FailedRun>(failed: readonly Run[]): readonly FailureGroup<Run>[] {
  const withCause = failed.filter((run) => run.repeats?.signature !== undefined && !hasExplanation(run));
  const confirmed = withCause
    .filter((run) => !withCause.some((other) => isLuckyFormOf(run, other)))
    .toSorted((first, second) => conditionCountOf(first) - conditionCountOf(second));

  /** For each confirmed run, the one with the widest cause that explains it, which may be that run itself. */
  const subjects = new Map<Run, Run>();
  const joinedWithDoubt = new Set<Run>();
  for (const run of confirmed) {
    const earlier = [...subjects.keys()];
    const certain = earlier.find((other) => hasWiderCause(other, run));
    const wider = certain ?? earlier.find((other) => hasWiderCause(other, run, { allowsDoubt: true }));

    subjects.set(run, (wider && subjects.get(wider)) ?? run);
    // A run that belongs to a find only through a doubtful run is doubtful too.
    const isCertain = wider === undefined || (wider === certain && !joinedWithDoubt.has(wider));
    if (!isCertain) joinedWithDoubt.add(run);
  }

  const explainingOf = (run: Run): Run | undefined =>
    subjects.has(run) ? run : confirmed.findLast((other) => fits(run, other));
  const subjectOf = (run: Run): Run | undefined => {
    const explaining = explainingOf(run);
    return explaining && subjects.get(explaining);
  };

  const doubtfulSubjects = new Map<Run, Run>();
  for (const run of withCause) {
    const exact = confirmed.find((other) => isLuckyFormOf(run, other));
    const subject = exact && subjects.get(exact);
    if (subject !== undefined) doubtfulSubjects.set(run, subject);
  }

  const unexplained = failed.filter((run) => subjectOf(run) === undefined && !doubtfulSubjects.has(run));
  const symptomOf = symptomsAmong(unexplained);
  // The repeats of a confirmed lucky kill speak for the other runs with its symptom too.
  const confirmedLuck = [...doubtfulSubjects.keys()];
  for (const [symptom, runs] of Map.groupBy(unexplained, symptomOf)) {
    const alike = [...runs, ...confirmedLuck.filter((run) => symptomOf(run) === symptom)];
    const subject = [...subjects.values()].find((other) => haveHitByLuck(alike, other));
    if (subject !== undefined) for (const run of runs) doubtfulSubjects.set(run, subject);
  }

  // A cause among a run's own suspects explains it better than luck does.
  for (const run of unexplained) {
    // The narrowest cause is the least likely to be among the suspects by chance.
    const suspected = confirmed.findLast((other) => isAmongSuspects(other, run));
    const subject = suspected && subjects.get(suspected);
    if (subject !== undefined) doubtfulSubjects.set(run, subject);
  }

  const isDoubtful = (run: Run): boolean => doubtfulSubjects.has(run) || joinedWithDoubt.has(explainingOf(run) ?? run);
  const groups = Map.groupBy(failed, (run) => subjectOf(run) ?? doubtfulSubjects.get(run) ?? symptomOf(run));
  return [...groups].flatMap(([key, runs]) => {
    const subject = typeof key === "string" ? (furthestOf(runs) ?? runs[0]) : key;
    return subject === undefined ? [] : { subject, runs, doubtfulRuns: runs.filter(isDoubtful) };
  });
}

/** Whether these runs with one symptom may all have hit the crash point of a confirmed find by luck, and repeats speak for that. */
function haveHitByLuck(runs: readonly FailedRun[], { repeats: ofConfirmed }: FailedRun): boolean {
  const { signature, cause } = ofConfirmed ?? {};
  if (signature === undefined || cause === undefined || !isAtCrashPoint(cause)) return false;

  // Luck can stop a node at a call, but it cannot make that call fail. So an error stays a part of the cause.
  const within = cause.within.filter((name) => name !== "crash-point" && !isBiteAtPoint(name));
  const hasHadOtherConditions = (run: FailedRun, report: SeenViolation): boolean =>
    lackingConditions({ ...cause, within }, suspectsOf(run, report), isSameConditionOrFile).length === 0;
  const mayBeLuck = (run: FailedRun): boolean =>
    !hasExplanation(run) &&
    reportsIn(run).some((report) => hasShapeOf(signature, report) && hasHadOtherConditions(run, report));

  const repeats = runs.flatMap((run) => run.repeats ?? []);
  const hasCleanRepeat = repeats.some(({ clean_trials: cleanTrials }) => cleanTrials > 0);
  return hasCleanRepeat && repeats.every(isRare) && runs.every(mayBeLuck);
}

/** All that may have caused a violation of a run: what its failed repeats have had, or else the faults of its window. */
function suspectsOf({ repeats }: FailedRun, { window }: SeenViolation): Conditions {
  if (repeats?.cause !== undefined) {
    const all = [...repeats.cause.within, ...repeats.cause.before];
    return { within: all, before: all };
  }

  // A fault from before the window cannot have lost the data, which was still there afterwards.
  const { within = [], before = [] } = window?.conditions ?? {};
  return { within: window?.conditionsOfTrials ?? within, before };
}

/** The conditions after which a node starts again with all that it has written to its files. */
const plainRestarts = ["kill", "terminate"];

/**
 * Whether a cause is only one plain restart, and a run has had any such restart. A node that forgets something when it starts does so after
 * a kill and after an orderly stop alike, and shrinking does not try one in place of the other.
 */
function hasHadRestartOf(cause: Conditions, run: FailedRun): boolean {
  // The conditions of a power cut also have a kill, although its node may lose what it has written.
  const hasRestart = ({ within }: Conditions): boolean =>
    within.some((name) => plainRestarts.includes(name)) && !within.includes("power-cut");
  const isPlainRestart = sizeOfCause(cause) === 1 && hasRestart(cause);
  return isPlainRestart && reportsIn(run).some((report) => hasRestart(suspectsOf(run, report)));
}

/** Whether the cause of a confirmed run may have done the damage that another run has shown. */
function isAmongSuspects(confirmed: FailedRun, run: FailedRun): boolean {
  const { signature, cause } = confirmed.repeats ?? {};
  if (signature === undefined || cause === undefined || sizeOfCause(cause) === 0 || hasExplanation(run)) return false;

  const reports = reportsIn(run);
  if (areDifferentCrashes(reports, reportsIn(confirmed))) return false;

  const looksAlike = reports.some((report) => hasShapeOf(signature, report));
  if (looksAlike && (haveSameMinorityAnswer(confirmed, run) || hasHadRestartOf(cause, run))) return true;

  return reports.some((report) => {
    const mayBeSymptom = hasShapeOf(signature, report) || (isDamage(report) && isAtCrashPoint(cause));
    return mayBeSymptom && lackingConditions(cause, suspectsOf(run, report), isSameConditionOrFile).length === 0;
  });
}

/** A failure that comes more often than once in this many trials is more than luck. */
const minTrialsPerLuckyFailure = 20;

/**
 * The failure by which a plan was chosen is not among the measured ones, because it would make the rate too high. A measurement
 * without any failure says nothing until it has had the trials for one.
 */
const isRare = ({ is_reproduced: isReproduced, measured }: Repeats): boolean =>
  !isReproduced || measured.trials >= minTrialsPerLuckyFailure * Math.max(1, measured.failures);

/**
 * Returns a function that gives the key of each run's group. `runs` are those that fit no confirmed find.
 *
 * One loss of data shows under several classes. Suppose that ten runs have lost a write, and a power cut is all that they have
 * in common. If each of the fewer runs with a stale read has had a power cut too, those runs get the key of the lost write.
 */
function symptomsAmong(runs: readonly FailedRun[]): (run: FailedRun) => string {
  const keyOf = (run: FailedRun): string => run.find ?? classesOf(run).join();
  const losses = [...Map.groupBy(runs, keyOf)]
    .filter(([, alike]) => alike.every(hasUnexplainedLoss))
    .toSorted(([, first], [, second]) => second.length - first.length);

  const joinedKeys = new Map<string, string>();
  for (const [index, [key, alike]] of losses.entries()) {
    const [otherKey] = losses.slice(0, index).find(([, others]) => haveFaultsOf(others, alike)) ?? [];
    if (otherKey !== undefined) joinedKeys.set(key, joinedKeys.get(otherKey) ?? otherKey);
  }
  return (run) => joinedKeys.get(keyOf(run)) ?? keyOf(run);
}

/** Whether these reports of a failure show lost data, and no split brain, which is a failure of its own. */
function isPlainLoss(reports: readonly SeenViolation[]): boolean {
  const { isLoss = false, isSplitBrain = false } = signatureOf(reports);
  return isLoss && !isSplitBrain;
}

const hasUnexplainedLoss = (run: FailedRun): boolean => isPlainLoss(reportsIn(run)) && !hasExplanation(run);

const conditionsOf = (run: FailedRun) => decisiveFailureOf(run)?.window?.conditions;

/** Whether the runs in `first` have at least one condition in common, and each run in `second` has had all of those too. */
function haveFaultsOf(first: readonly FailedRun[], second: readonly FailedRun[]): boolean {
  const { within = [] } = commonConditions(first.map(conditionsOf)) ?? {};
  const hasAll = (run: FailedRun): boolean => lackingConditions({ within, before: [] }, conditionsOf(run)).length === 0;
  return within.length > 0 && second.every(hasAll);
}

/** Of the runs that the hunt has repeated, a confirmed one, or else the one that has come again with the fewest faults. */
export function furthestOf<Run extends FailedRun>(runs: readonly Run[]): Run | undefined {
  const faultsOf = ({ repeats }: Run): number => (repeats?.is_reproduced ? repeats.steps.length : Number.MAX_VALUE);
  const repeated = runs.filter(({ repeats }) => repeats !== undefined);
  const confirmed = repeated.find(({ repeats }) => repeats?.is_confirmed === true);
  return confirmed ?? repeated.toSorted((first, second) => faultsOf(first) - faultsOf(second))[0];
}

const conditionCountOf = ({ repeats }: FailedRun): number => sizeOfCause(repeats?.cause);
