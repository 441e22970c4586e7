// Warns of a history in which almost nothing succeeded, as a whole or under its faults.
//
// An operation that fails contradicts nothing. So a system that refuses every request during a partition is consistent,
// and the verdict "valid" is true. But a reader takes that word to mean that the system's answers under the partition
// were right, and there were none. The warning says how little the verdict rests on.
import type { HistoryEvent, TimeNs } from "../../history/index.js";
import { foreignFaultPeriods } from "../common/events.js";
import type { PackedRun } from "../common/packed-run.js";

/** The operations of a history, by their indices in the order of their calls. */
export interface Attempts {
  readonly length: number;
  hasSucceeded(index: number): boolean;
  functionOf(index: number): string;
  /** Whether no system could have answered the operation, as when its only node was down (outages.ts). */
  isExcused(index: number): boolean;
  /** The number of calls up to this time of an event. */
  calledBy(time: TimeNs): number;
}

type Period = readonly [from: TimeNs, until: TimeNs];

/** Almost nothing has succeeded if the successes are at most this share of the operations. */
const maxShareOfSuccesses = 0.1;
/** Fewer operations than these may all fail by chance. Clients that hang make only one call each during a fault. */
const minOperations = 3;
/** A function is named as one that always failed only if it was called at least this often. */
const minCallsOfFunction = 3;

/** The warning for a run or a recorded history, if it needs one. `excused` has the indices of excused operations. */
export function warningsOfFewSuccesses(
  { history, faults }: PackedRun,
  excused: ReadonlySet<number>,
): readonly string[] {
  const attempts: Attempts = {
    length: history.length,
    hasSucceeded: (index) => history.outcome(index) === "ok",
    functionOf: (index) => history.function(index),
    isExcused: (index) => excused.has(index),
    calledBy: (time) => history.calledBy(time),
  };
  const periods = faults.flatMap(({ confirmedOn, healRequested, isBackground }): Period[] =>
    confirmedOn === null || isBackground ? [] : [[confirmedOn, healRequested ?? Infinity]],
  );
  return warningsOfAttempts(attempts, history.others, periods);
}

/** The same for any list of operations. Faults are those of a nemesis in `events`, and Minos' own in `ownFaults`. */
export function warningsOfAttempts(
  attempts: Attempts,
  events: readonly HistoryEvent[],
  ownFaults: readonly Period[] = [],
): readonly string[] {
  const isUnderFault = new Uint8Array(attempts.length);
  for (const [from, until] of [...ownFaults, ...foreignFaultPeriods(events)])
    isUnderFault.fill(1, attempts.calledBy(from), attempts.calledBy(until));

  const inAll = tallyOf(attempts, () => true);
  const underFaults = tallyOf(attempts, (index) => isUnderFault[index] === 1);
  if (!isAlmostNothing(inAll) && !isAlmostNothing(underFaults)) return [];

  const among = functionsWithoutSuccess(attempts).map((name) => `every ${name}`);
  if (isAlmostNothing(underFaults)) {
    const share = underFaults.failed === underFaults.calls ? "all" : `${underFaults.failed} of the`;
    among.push(`${share} ${underFaults.calls} that were called during the faults`);
  }

  const counts = `${inAll.failed} of the ${inAll.calls} operations failed or got no answer`;
  const details = among.length === 0 ? "" : `, among them ${among.join(" and ")}`;
  const subject = isAlmostNothing(underFaults) ? "the system under faults" : "the system";
  return [`${counts}${details}, so this verdict says little about ${subject}`];
}

interface Tally {
  readonly calls: number;
  /** The calls that failed or are indeterminate. */
  readonly failed: number;
}

function tallyOf(attempts: Attempts, isCounted: (index: number) => boolean): Tally {
  let calls = 0;
  let failed = 0;
  for (let index = 0; index < attempts.length; index++) {
    if (!isCounted(index) || attempts.isExcused(index)) continue;
    calls += 1;
    if (!attempts.hasSucceeded(index)) failed += 1;
  }
  return { calls, failed };
}

const isAlmostNothing = ({ calls, failed }: Tally): boolean =>
  calls >= minOperations && calls - failed <= calls * maxShareOfSuccesses;

function functionsWithoutSuccess(attempts: Attempts): readonly string[] {
  const callsByFunction = new Map<string, number>();
  const succeeded = new Set<string>();
  for (let index = 0; index < attempts.length; index++) {
    const name = attempts.functionOf(index);
    callsByFunction.set(name, (callsByFunction.get(name) ?? 0) + 1);
    if (attempts.hasSucceeded(index)) succeeded.add(name);
  }

  const failing = [...callsByFunction].filter(([name, calls]) => calls >= minCallsOfFunction && !succeeded.has(name));
  return failing.map(([name]) => name);
}
