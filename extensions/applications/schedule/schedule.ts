// Judges whether scheduled work was done once in each period, by its ticks (ticks.ts).
//
//   rule                                         holds under
//   No period has two ticks.                     at most once, exactly once
//   Each period has a tick in the end.           at least once, exactly once
//   The schedule goes on after the faults.       every promise
//
// A tick may be late by any time. So the last two rules are broken only if the run has waited in vain on a healed system
// (extensions/applications/progress/late-ticks.ts). That is a violation under a bound that the user has stated, and otherwise a suspect.
import { formatDuration, plural } from "../../../common/index.js";
import { type DeclaredEvent, type HistoryEvent } from "../../../history/index.js";
import {
  answers,
  faultSpans,
  listsOf,
  maxShown,
  overdueReason,
  resultOf,
  seconds,
  shapedModel,
  startOfPhase,
  takes,
  unknownReason,
  violationAt,
  withWarnings,
  type CauseWindow,
  type Checker,
  type CheckerResult,
  type Recorded,
  type UnknownReason,
  type Violation,
} from "../../../checker/index.js";
import {
  missingPeriodsIn,
  neighboursOf,
  progressOf,
  promiseIn,
  scheduleIn,
  schedulerFunction,
  ticksFunction,
  type Neighbours,
  type Schedule,
  type Tick,
} from "./ticks.js";
import { warningsOfIdleNodes } from "./idle-nodes.js";
import {
  minTicksOfRhythm,
  shorterPeriodMsOf,
  unseenReason,
  warningsOfOtherRoutes,
  whyPeriodIsDoubtful,
  whyTicksAreUnseen,
} from "./premises.js";
import { effectsAwaited, type Delivery, type EffectsAwaited } from "../effects/events.js";

const name = "schedule";
/** Each job must go from one period to the next this often. Otherwise its period may not be the stated one. */
const minSteps = 2;

const timeOfDay = (timeMs: number): string => `${new Date(timeMs).toISOString().slice(11, 23)} UTC`;

function describeTick({ call, seenNs }: Tick): string {
  if (call === undefined) return `the client's listing at ${seconds(seenNs)}`;
  const disturbed = call.trouble === undefined ? "" : " (a call that Minos disturbed)";
  return `${call.method} ${call.path} by ${call.caller} at ${seconds(seenNs)}${disturbed}`;
}

function violationOf(kind: string, { listing }: Tick, message: string, window: CauseWindow): Violation {
  const violation = violationAt(kind, [name, "ticks"], listing === undefined ? [] : [listing], message);
  return { ...violation, timeNs: window.toNs, window };
}

function explainRepeat({ earlier, later }: Neighbours): Violation {
  const first = earlier.seenNs <= later.seenNs ? earlier : later;
  const second = first === earlier ? later : earlier;
  const evidence =
    first.call === undefined
      ? `${describeTick(second)} shows`
      : `${describeTick(first)} and ${describeTick(second)} show`;

  const message = `The work that was due at ${timeOfDay(earlier.dueMs)} was done twice, as ${evidence}.`;
  return violationOf("repeated period", second, message, {
    fromNs: first.seenNs,
    likelyNs: first.seenNs,
    toNs: second.seenNs,
  });
}

/** Two ticks with different due times are a repeat only if the stated period is right, which a growing history may not show yet. */
function repeatsOf(schedule: Schedule | null, { isGrowing = false } = {}): readonly Violation[] {
  if (schedule === null || schedule.promise === "at-least-once") return [];

  const pairs = schedule.jobs.flatMap((ticks) => {
    const isPeriodSure =
      shorterPeriodMsOf(ticks, schedule) === null && !(isGrowing && ticks.length < 2 * minTicksOfRhythm);
    return neighboursOf(ticks, schedule.periodMs).filter(
      ({ earlier, later }) => isPeriodSure || earlier.dueMs === later.dueMs,
    );
  });
  return pairs
    .filter(({ periodsApart }) => periodsApart === 0)
    .slice(0, maxShown)
    .map(explainRepeat);
}

/** What the run has waited for in vain, as it was at the end of that wait. */
function debtsAfter({ time, detail }: DeclaredEvent<EffectsAwaited>, schedule: Schedule): readonly Violation[] {
  const waited = `All faults were healed, and Minos had waited for ${formatDuration(detail.bound_ms)}.`;

  const explainGap = ({ earlier, later, periodsApart }: Neighbours): Violation => {
    const message = `The work of ${plural(periodsApart - 1, "period")} between ${timeOfDay(earlier.dueMs)} and ${timeOfDay(later.dueMs)} was never done. Minos saw the tick before in ${describeTick(earlier)}, and the one after in ${describeTick(later)}. ${waited}`;
    const fromNs = Math.min(earlier.seenNs, later.seenNs);
    const window = { fromNs, likelyNs: fromNs, toNs: Math.max(earlier.seenNs, later.seenNs) };
    return { ...violationOf("missed period", later, message, window), timeNs: time };
  };

  return schedule.jobs.flatMap((ticks) => {
    const { newTickCount, gaps } = progressOf(ticks, schedule, detail.began_ns ?? time);
    const last = ticks.at(-1);
    if (gaps.length > 0 || newTickCount >= ticksOfRecovery || last === undefined)
      return gaps.slice(0, maxShown).map(explainGap);

    const message = `The schedule has stopped. Minos saw its last tick in ${describeTick(last)}. ${waited}`;
    return violationOf("stopped schedule", last, message, { fromNs: last.seenNs, likelyNs: last.seenNs, toNs: time });
  });
}

/** A schedule has recovered after this many new ticks. A single one may have been under way before the fault. */
export const ticksOfRecovery = 2;

/** Judges the rules that need a wait. */
function judgeWaits(run: Recorded): { readonly violations?: readonly Violation[]; readonly unknown?: UnknownReason } {
  const { operations, others } = listsOf(run);
  const waits = effectsAwaited.in(others);
  const inVain = waits.find(({ detail }) => detail.outcome === "stopped");
  const hasLastWait = waits.some(({ time }) => time >= (startOfPhase(others, "final-read") ?? Infinity));
  if (inVain === undefined && hasLastWait) return {};

  const schedule = scheduleIn(operations, others, inVain?.time);
  const debts = inVain === undefined || schedule === null ? [] : debtsAfter(inVain, schedule);
  const [first] = debts;
  const lastListing = [...operations].findLast(
    (operation) => operation.function === ticksFunction && operation.callNs <= (inVain?.time ?? 0),
  );
  const isBlind = lastListing !== undefined && lastListing.outcome !== "ok";
  if (first === undefined || run.isUnsettled === true || isBlind)
    return {
      unknown: unknownReason("not-settled", "Minos could not wait for the schedule on a system that had recovered"),
    };

  const obstacles = obstaclesToViolation(inVain?.detail, schedule?.promise, others);
  if (obstacles.length === 0) return { violations: debts };

  const reasons = obstacles.map(({ because }) => because).join(", and ");
  const advice = `to make this a violation, ${obstacles.map(({ remedy }) => remedy).join(", and ")} (docs/applications.md#exclusive-and-scheduled-jobs)`;
  return { unknown: { ...overdueReason(first, `scheduled work is overdue, but ${reasons}`), advice } };
}

/** All that keeps overdue work from breaking a promise, each with what the user can do about it. */
function obstaclesToViolation(
  wait: EffectsAwaited | undefined,
  promise: Delivery | undefined,
  others: readonly HistoryEvent[],
): readonly { readonly because: string; readonly remedy: string }[] {
  const obstacles = [
    promise === "at-most-once" && {
      because: "doing nothing keeps the promise at most once",
      remedy: "promise at least once, with at-least-once or exactly-once in the workload's option promise",
    },
    wait?.is_bound_assumed === true && {
      because: "no bound says how late it may be",
      remedy: "state how long the system may take, with --recovery-bound or `x-minos.recovery_bound`",
    },
    // A clock that jumps ahead skips periods, and after its return, a correct scheduler has nothing to do for a while.
    faultSpans(others).some(({ kind }) => kind.startsWith("clock-")) && {
      because: "a wrong clock may have skipped periods",
      remedy: "repeat the run without its faults of clocks",
    },
  ];
  return obstacles.filter((obstacle) => obstacle !== false);
}

function check(run: Recorded): CheckerResult {
  const schedule = scheduleIn(listsOf(run).operations, listsOf(run).others);
  if (schedule === null || schedule.jobs.length === 0) {
    const advice = "let the job send scheduled_at to the outside service, or give the client the function ticks";
    return resultOf(name, [], undefined, [unseenReason("Minos saw no tick of the schedule", advice)]);
  }

  const period = formatDuration(schedule.periodMs);
  const pairsByJob = schedule.jobs.map((ticks) => neighboursOf(ticks, schedule.periodMs));
  const counts = { ticks: schedule.jobs.flat().length, skipped_periods: missingPeriodsIn(pairsByJob.flat()) };
  const doubtOfPeriod = whyPeriodIsDoubtful(schedule);
  if (doubtOfPeriod !== null) return resultOf(name, repeatsOf(schedule), counts, [doubtOfPeriod]);

  if (pairsByJob.some((pairs) => pairs.filter(({ periodsApart }) => periodsApart === 1).length < minSteps)) {
    const reason = unseenReason(
      `too few ticks of a job were one period of ${period} apart`,
      "state the period in the option period_ms, and let each job always call the same path",
    );
    return resultOf(name, repeatsOf(schedule), counts, [reason]);
  }

  // Nobody has waited in a history from elsewhere. It can still show that each of its periods has kept the promise.
  const owesNothing = schedule.promise === "at-most-once" || counts.skipped_periods === 0;
  const isRunOfMinos = run.mode === "run" || listsOf(run).others.some(({ type }) => type === "phase");
  const { violations = [], unknown = [] } = !isRunOfMinos && owesNothing ? {} : judgeWaits(run);
  const reasons = [unknown, whyTicksAreUnseen(schedule, listsOf(run).others) ?? []].flat();
  const message = `The promise was ${schedule.promise.replaceAll("-", " ")} in each period of ${period}. Minos saw ${plural(counts.ticks, "tick")}, and ${plural(counts.skipped_periods, "period")} without one.`;
  const result = { ...resultOf(name, [...repeatsOf(schedule), ...violations], counts, reasons), message };
  return withWarnings(result, [
    ...warningsOfOtherRoutes(schedule, listsOf(run).others),
    ...warningsOfIdleNodes([...listsOf(run).operations], schedule),
  ]);
}

const checker: Checker = {
  name,
  question: "whether scheduled work was done once in each period",
  functions: [schedulerFunction, ticksFunction],
  traits: { provesWrite: (operation) => operation.function === schedulerFunction },
  check,
  checkPrefix: (run) =>
    resultOf(name, repeatsOf(scheduleIn(listsOf(run).operations, listsOf(run).others), { isGrowing: true })),
};

export const { checker: oncePerPeriod, validate: problemOfScheduleOperation } = shapedModel(checker, {
  [schedulerFunction]: takes((input) => promiseIn(input) !== null, "an object with period_ms and promise"),
  [ticksFunction]: answers((times) => times === null || Array.isArray(times), "a list of times"),
});
