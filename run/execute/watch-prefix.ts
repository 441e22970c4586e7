// Judges the history while it grows, so that a run can end at its first violation.
//
// The checks run in the runner's own thread, so the clients wait during each of them. On the real clock, a check is
// therefore followed by a pause of many times its length, and the checks stop altogether if they become slow. On a
// virtual clock the checks cost no time, and come at growing intervals. Either way, the finished run is judged once
// more in full. The history so far is called a prefix, because the whole history will begin with it.
import {
  all,
  faultSpans,
  growingRun,
  resultsOf,
  runStoppable,
  type Checker,
  type Recorded,
  type Violation,
} from "../../checker/index.js";
import { messageOf } from "../../common/index.js";
import { type Recorder } from "../../history/index.js";
import type { Driver } from "../../cluster/index.js";

export interface PrefixWatch {
  /** The checkers of the workload and the system. Only those with `checkPrefix` take part. */
  readonly checkers: readonly (Checker | undefined)[];
  /** What the checkers get besides the history. */
  readonly known: Pick<Recorded, "initial" | "consistency" | "setup" | "workloads">;
  readonly recorder: Pick<Recorder, "history" | "subscribe">;
  readonly clock: Pick<Driver, "now" | "at">;
  /** On a virtual clock, neither the machine's speed nor its memory may decide anything. */
  readonly isVirtual: boolean;
  /** Whether the checks follow each other closely, so that a freeze of the nodes comes soon. Default: false. */
  readonly isUrgent?: boolean;
  /** Whether the load mostly rests, so that there is seldom much to check. Default: false. */
  readonly loadRests?: boolean;
  /** Called at most once, and never while the recorder writes an event. */
  onViolation(violation: Violation): void;
  /** Called at most once, if the checks end early. The finished run is still judged. */
  onGivenUp(why: string): void;
}

/** The limits of one check, on the real clock and on a virtual one. */
const realBudget = { timeMs: 150 };
const virtualBudget = { timeMs: Infinity, memoryMb: Infinity };
/** The shortest pause between two checks. Each check judges some old operations again, so rare checks cost far less. */
const minRealPauseNs = { resting: 2_000e6, normal: 500e6, urgent: 50e6 };
/**
 * Once this many answers are unchecked, the next check does not wait for `minRealPauseNs`. More answers would make the
 * check long, and it would delay the clients.
 */
const maxUnchecked = 2_000;
/** The longest pause between two checks. A longer one would only leave more work for the next check. */
const maxRealPauseNs = 1e9;
/** A pause is this many times as long as the check before it. */
const pausePerCheck = 12;
/**
 * The shortest pause in virtual time. The value is large, because a simulated run can be repeated and so need not end
 * promptly, and because few checks keep a search through thousands of runs fast.
 */
const minVirtualPauseNs = 1e9;
/** A check that takes longer than this counts as slow. The clients wait during a check. */
const slowMs = 100;
/** The checks end for good once slow checks in a row have taken this long together. */
const maxSlowMs = 2_000;

/** Starts the checks. Returns a function that ends them. */
export function watchPrefix(watch: PrefixWatch): () => void {
  const { recorder, clock, isVirtual } = watch;
  const prefixCheckers = watch.checkers
    .filter((checker) => checker !== undefined)
    .filter((checker) => checker.checkPrefix !== undefined);
  if (prefixCheckers.length === 0) return () => undefined;

  const checker = all(...prefixCheckers);
  const { history } = recorder;
  // The time limit of one check. Only a user's checker in an endless loop takes this long.
  const timeoutMs = isVirtual ? 60_000 : 10_000;
  const usualPauseNs = watch.loadRests === true ? minRealPauseNs.resting : minRealPauseNs.normal;
  const minPauseNs = watch.isUrgent === true ? minRealPauseNs.urgent : usualPauseNs;
  const prefix = growingRun({
    ...watch.known,
    mode: "run",
    history,
    budget: isVirtual ? virtualBudget : realBudget,
    get faults() {
      return faultSpans(history.others);
    },
  });

  /** When the next check is due. */
  let dueNs = isVirtual ? minVirtualPauseNs : 0;
  /**
   * The earliest time of the next check, which follows from how long the last check took. Once `maxUnchecked` answers
   * wait, the next check is moved forward from `dueNs` to this time.
   */
  let soonestNs = 0;
  /** How long the latest slow checks in a row have taken together. */
  let slowStreakNs = 0;
  let uncheckedAnswers = 0;
  /** Cancels the timer that is set for the next check or for a finding. Null if there is no such timer. */
  let cancel: (() => void) | null = null;

  // Only an `ok` or a `fail` can make a history wrong, so only these lead to a check.
  const unsubscribe = recorder.subscribe(({ type }) => {
    if (type !== "ok" && type !== "fail") return;

    uncheckedAnswers += 1;
    if (!isVirtual && uncheckedAnswers === maxUnchecked && soonestNs < dueNs) {
      cancel?.();
      cancel = null;
      dueNs = soonestNs;
    }

    if (cancel !== null) return;
    if (!isVirtual) {
      cancel = clock.at(Math.max(dueNs, clock.now()), () => end(judge()));
    } else if (clock.now() >= dueNs) {
      // A virtual timer is an event of the simulation, and would change the history of a correct system. So the check
      // is made at once, and only a finding gets a timer.
      const found = judge();
      if (found !== null) cancel = clock.at(clock.now(), () => end(found));
    }
  });

  function stop(): void {
    unsubscribe();
    cancel?.();
  }

  /** Returns a violation, or the reason to give up, or null to go on. */
  function judge(): Violation | string | null {
    const beganNs = clock.now();
    const cpuBegan = process.cpuUsage();
    try {
      const results = runStoppable(() => resultsOf(checker, prefix, "checkPrefix"), { timeout: timeoutMs });
      if (results === null) return `a check did not end within ${timeoutMs / 1000} s, and was stopped`;
      const [violation] = results.flatMap(({ violations }) => violations);
      const failure = results.flatMap(({ unknown }) => unknown).find(({ code }) => code === "checker-threw");
      if (violation !== undefined) return violation;
      if (failure !== undefined) return failure.message;
    } catch (error) {
      return messageOf(error);
    }

    const nowNs = clock.now();
    const { user, system } = process.cpuUsage(cpuBegan);
    // A busy machine makes a check long but not costly, so the processor time counts if it is less than the elapsed
    // time.
    const tookNs = Math.min(nowNs - beganNs, (user + system) * 1e3);
    const pauseNs = isVirtual
      ? Math.max(minVirtualPauseNs, nowNs / 2)
      : Math.min(maxRealPauseNs, pausePerCheck * tookNs);
    soonestNs = nowNs + Math.round(pauseNs);
    dueNs = Math.max(soonestNs, nowNs + minPauseNs);
    uncheckedAnswers = 0;

    // A single long check may only have met the garbage collector, so no check counts for more than `maxRealPauseNs`.
    slowStreakNs = tookNs > slowMs * 1e6 ? slowStreakNs + Math.min(tookNs, maxRealPauseNs) : 0;
    return slowStreakNs < maxSlowMs * 1e6 ? null : `a check takes more than ${slowMs} ms, and would delay the clients`;
  }

  /** Stops the checks and reports what the last one has found, unless that is nothing. */
  function end(found: Violation | string | null): void {
    cancel = null;
    if (found === null) return;
    stop();
    if (typeof found === "string") watch.onGivenUp(found);
    else watch.onViolation(found);
  }

  return stop;
}
