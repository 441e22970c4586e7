// Watches a run: judges its history so far, and reports progress.
import type { Recorded, Violation } from "../checker/index.js";
import type { Driver } from "../cluster/index.js";
import type { Recorder } from "../history/index.js";
import type { Executor } from "../nemesis/index.js";
import type { ExecutionInput } from "./execution.js";
import { noProgress } from "./progress.js";
import type { RunLoop } from "./run-loop.js";
import { watchPrefix } from "./watch-prefix.js";

export interface Watched {
  readonly recorder: Recorder;
  readonly setup: Recorded["setup"];
  readonly loop: RunLoop;
  readonly nemesis: Executor;
  readonly driver: Driver;
  /** Called once, as soon as a violation is seen. */
  readonly onViolation: (seen: Violation) => void;
}

const everyMs = 100;

/** Starts watching. Returns a function that stops it. */
export function watchRun({ plan, system, on, workload, observer, live }: ExecutionInput, watched: Watched): () => void {
  const { recorder, setup, loop, nemesis, driver, onViolation } = watched;
  const stopChecks =
    live === false
      ? null
      : watchPrefix({
          checkers: [workload.checker, system.checker],
          known: { initial: system.initialValue, isolation: plan.isolation, setup },
          recorder,
          clock: driver,
          isVirtual: on.isVirtual === true,
          onGivenUp: (why) => observer.note(`the run is judged only at its end from now on: ${why}`),
          onViolation,
        });
  let confirmed = 0;
  const unsubscribe = recorder.subscribe((event) => {
    if (event.type === "fault" && event.stage === "confirmed-on") confirmed += 1;
  });
  // The user's clock paces the progress, also in virtual time.
  const timer = setInterval(() => {
    const elapsedMs = driver.now() / 1e6;
    observer.progress({
      ...noProgress(plan, elapsedMs < plan.time_limit_ms ? "load" : "quiet"),
      ...loop.counts,
      elapsedMs,
      active: nemesis.active(),
      faultsConfirmed: confirmed,
    });
  }, everyMs);
  return () => {
    clearInterval(timer);
    unsubscribe();
    stopChecks?.();
  };
}
