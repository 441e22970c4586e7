// Judges the history while it grows, so that a run can end at its first violation.
//
// The checks run in the runner's own thread, so the clients wait during each of them. On the real clock, a check is
// therefore followed by a pause of many times its length, and the checks stop altogether if they become slow. On a
// virtual clock they cost no time, and come at growing intervals. Either way, the finished run is judged once more in
// full.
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
  readonly known: Pick<Recorded, "initial" | "consistency" | "setup">;
  readonly recorder: Pick<Recorder, "history" | "subscribe">;
  readonly clock: Pick<Driver, "now" | "at">;
  /** On a virtual clock, neither the machine's speed nor its memory may decide anything. */
  readonly isVirtual: boolean;
  /** Checks follow each other closely, as a freeze needs. Default: false. */
  readonly isUrgent?: boolean;
  /** Called at most once, and never while the recorder writes an event. */
  onViolation(violation: Violation): void;
  /** Called at most once, if the checks end early. The finished run is still judged. */
  onGivenUp(why: string): void;
}

const realBudget = { timeMs: 150 };
const virtualBudget = { timeMs: Infinity, memoryMb: Infinity };
/** Each check judges some old operations again, so rare checks cost far less. */
const minRealPauseNs = { normal: 500e6, urgent: 50e6 };
/**
 * After this many unchecked answers, the minimal pause no longer holds, because a long check would delay the clients.
 */
const maxUnchecked = 2_000;
/** A longer pause would only leave more for the next check. */
const maxRealPauseNs = 1e9;
/** A pause is this many times as long as the check before it. */
const pausePerCheck = 12;
/** A simulated run can be repeated, so it need not end promptly. Few checks keep a hunt fast. */
const minVirtualPauseNs = 1e9;
/** The clients wait during a check. So the checks end when slow ones in a row add up to much. */
const slowMs = 100;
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
  // Only a user's checker in an endless loop takes this long.
  const timeoutMs = isVirtual ? 60_000 : 10_000;
  const minPauseNs = minRealPauseNs[watch.isUrgent === true ? "urgent" : "normal"];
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
  /** The end of the pause that the last check has earned. No number of answers brings a check before it. */
  let soonestNs = 0;
  let slowStreakNs = 0;
  let uncheckedAnswers = 0;
  let cancel: (() => void) | null = null;

  // Only an answer can make a history wrong.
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
    // A busy machine makes a check long but not costly. On a virtual clock a check takes no time.
    const tookNs = Math.min(nowNs - beganNs, (user + system) * 1e3);
    const pauseNs = isVirtual
      ? Math.max(minVirtualPauseNs, nowNs / 2)
      : Math.min(maxRealPauseNs, pausePerCheck * tookNs);
    soonestNs = nowNs + Math.round(pauseNs);
    dueNs = Math.max(soonestNs, nowNs + minPauseNs);
    uncheckedAnswers = 0;

    // One long check alone may have met the garbage collector.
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
