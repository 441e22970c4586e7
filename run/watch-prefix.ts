// Judges the history while it grows, so that a run can end at its first violation. The checks run
// in the runner's thread, between its operations, and on the run's clock.
import { all, faultSpans, resultsOf, type Checker, type Recorded, type Violation } from "../checker/index.js";
import { messageOf, Pairing, type Recorder } from "../history/index.js";
import type { Driver } from "../cluster/index.js";

export interface PrefixWatch {
  /** Those of the workload and the system. Only those with `checkPrefix` take part. */
  readonly checkers: readonly (Checker | undefined)[];
  /** What the checkers get besides the history. */
  readonly known: Pick<Recorded, "initial" | "isolation" | "setup">;
  readonly recorder: Pick<Recorder, "events" | "subscribe">;
  readonly clock: Pick<Driver, "now" | "at">;
  /** On a virtual clock, neither the machine's speed nor its memory may decide anything. */
  readonly isVirtual: boolean;
  /** Called at most once, and never while the recorder writes an event. */
  onViolation(violation: Violation): void;
  /** Called at most once, if the checks end early. The finished run is still judged. */
  onGivenUp(why: string): void;
}

const realBudget = { timeMs: 150 };
const virtualBudget = { timeMs: Infinity, memoryMb: Infinity };
const leastRealPauseNs = 50e6;
/** A longer pause would only leave more for the next check. */
const mostRealPauseNs = 1e9;
/** A pause is this many times as long as the check before it. */
const pausePerCheck = 12;
/** A simulated run can be repeated, so it need not end promptly. Few checks keep a hunt fast. */
const leastVirtualPauseNs = 1e9;
/** The clients wait during a check. So the checks end when slow ones in a row add up to much. */
const slowMs = 100;
const mostSlowMs = 2_000;

/** Starts the checks. Returns a function that ends them. */
export function watchPrefix(watch: PrefixWatch): () => void {
  const { recorder, clock, isVirtual } = watch;
  const early = watch.checkers.flatMap((one) => (one?.checkPrefix === undefined ? [] : [one]));
  if (early.length === 0) return () => undefined;
  const checker = all(...early);
  const pairing = new Pairing();
  const prefix: Recorded = {
    ...watch.known,
    mode: "run",
    events: recorder.events,
    operations: pairing.operations,
    budget: isVirtual ? virtualBudget : realBudget,
    get faults() {
      return faultSpans(recorder.events);
    },
  };
  let dueNs = isVirtual ? leastVirtualPauseNs : 0;
  let slowNs = 0;
  let cancel: (() => void) | null = null;
  // Only an answer can make a history wrong.
  const unsubscribe = recorder.subscribe(({ type }) => {
    if ((type !== "ok" && type !== "fail") || cancel !== null) return;
    if (!isVirtual) cancel = clock.at(Math.max(dueNs, clock.now()), () => end(judge()));
    // A virtual timer is an event of the world, and would change the history of a correct system.
    const found = isVirtual && clock.now() >= dueNs ? judge() : null;
    if (found !== null) cancel = clock.at(clock.now(), () => end(found));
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
      pairing.catchUp(recorder.events);
      const results = resultsOf(checker, prefix, "checkPrefix");
      const [violation] = results.flatMap(({ violations }) => violations);
      const failure = results.flatMap(({ unknown }) => unknown).find(({ code }) => code === "checker-threw");
      if (violation !== undefined || failure !== undefined) return violation ?? failure?.sentence ?? null;
    } catch (error) {
      return messageOf(error);
    }
    const nowNs = clock.now();
    const { user, system } = process.cpuUsage(cpuBegan);
    // A busy machine makes a check long but not costly. On a virtual clock a check takes no time.
    const tookNs = Math.min(nowNs - beganNs, (user + system) * 1e3);
    const pauseNs = isVirtual
      ? Math.max(leastVirtualPauseNs, nowNs / 2)
      : Math.max(leastRealPauseNs, Math.min(mostRealPauseNs, pausePerCheck * tookNs));
    dueNs = nowNs + Math.round(pauseNs);
    // One long check alone may have met the garbage collector.
    slowNs = tookNs > slowMs * 1e6 ? slowNs + Math.min(tookNs, mostRealPauseNs) : 0;
    return slowNs < mostSlowMs * 1e6 ? null : `a check takes more than ${slowMs} ms, and would delay the clients`;
  }

  function end(found: ReturnType<typeof judge>): void {
    cancel = null;
    if (found === null) return;
    stop();
    if (typeof found === "string") watch.onGivenUp(found);
    else watch.onViolation(found);
  }

  return stop;
}
