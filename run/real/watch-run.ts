// Watches a run: judges its history so far, and reports progress.
import type { Recorded, Violation } from "../../checker/index.js";
import type { Recorder } from "../../history/index.js";
import type { Executor } from "../../nemesis/index.js";
import type { Driver } from "../../cluster/index.js";
import type { PreparedTest } from "../test.js";
import { noProgress, type RunObserver } from "../progress.js";
import type { RunLoop } from "../run-loop.js";
import { watchPrefix } from "../watch-prefix.js";

export interface WatchOptions extends PreparedTest {
  readonly observer: RunObserver;
  readonly recorder: Recorder;
  readonly setup: Recorded["setup"];
  readonly loop: RunLoop;
  readonly nemesis: Executor;
  /** The run's clock, which stamps its events. */
  readonly clock: Pick<Driver, "now" | "at">;
  /** Called once, as soon as a violation is seen. */
  onViolation(seen: Violation): void;
  /** Called once, `evidenceMs` after the violation. */
  onEvidence(): void;
}

const everyMs = 100;
/** Load after a violation. Later reads distinguish stale reads from lost or resurrected writes. */
const evidenceMs = 3000;

/** Starts watching. Returns a function that stops it. */
export function watchRun(options: WatchOptions): () => void {
  const { plan, system, observer, recorder, loop, nemesis } = options;
  let evidence: NodeJS.Timeout | undefined;
  const stopChecks = watchPrefix({
    checkers: [options.workload.checker, system.checker],
    known: { initial: system.initialValue, isolation: plan.isolation, setup: options.setup },
    recorder,
    clock: options.clock,
    isVirtual: false,
    onGivenUp: (why) => observer.note(`the run is judged only at its end from now on: ${why}`),
    onViolation: (seen) => {
      observer.note(`a violation was seen: ${seen.sentence}`);
      options.onViolation(seen);
      evidence = setTimeout(() => options.onEvidence(), evidenceMs);
    },
  });
  let confirmed = 0;
  const unsubscribe = recorder.subscribe((event) => {
    if (event.type === "fault" && event.stage === "confirmed-on") confirmed += 1;
  });
  const origin = performance.now();
  const timer = setInterval(() => {
    const elapsedMs = performance.now() - origin;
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
    clearTimeout(evidence);
    unsubscribe();
    stopChecks();
  };
}
