// Watches a run: checks it live on another thread, and reports progress.
import { modelNamed, watchInWorker, type LiveVerdict, type LiveViolation } from "../../checker/index.js";
import type { HistoryEvent, JsonValue, MonotonicClock, Recorder } from "../../history/index.js";
import type { Executor } from "../../nemesis/index.js";
import type { PreparedTest } from "../test.js";
import { noProgress, type RunObserver } from "../progress.js";
import type { RunLoop } from "../run-loop.js";

export interface WatchOptions extends PreparedTest {
  readonly observer: RunObserver;
  readonly recorder: Recorder;
  readonly loop: RunLoop;
  readonly nemesis: Executor;
  /** The run's clock, which stamps its events. */
  readonly clock: MonotonicClock;
  /** Called once, as soon as a violation is seen. */
  onViolation(seen: SeenLive): void;
  /** Called once, `evidenceMs` after the violation. */
  onEvidence(): void;
}

/** A violation found by the live checker, with its detection delays. */
export interface SeenLive {
  readonly violation: LiveViolation;
  /** Time since the deciding event. Older open operations can put that after the return. */
  readonly delayMs: number;
  /** Time since the return of the violating operation. */
  readonly afterReturnMs: number;
}

const everyMs = 100;
/** Load after a violation. Later reads distinguish stale reads from lost or resurrected writes. */
const evidenceMs = 3000;

/** Starts watching. Returns a function that stops it. */
export function watchRun(options: WatchOptions): () => void {
  const { plan, system, observer, recorder, loop, nemesis } = options;
  let evidence: NodeJS.Timeout | undefined;
  const model = options.workload.checker.model ?? "the workload";
  if (modelNamed(model) === null && system.owesRecovery !== false)
    observer.note(`no live verdict: ${model} is judged when the run has ended`);
  const live =
    modelNamed(model) === null
      ? null
      : watchInWorker({
          model,
          initial: system.initialValue,
          onVerdict: (verdict, decidedByNs) => {
            if (verdict.valid === "unknown") observer.note(`no live verdict any more: ${reasonsOf(verdict)}`);
            if (verdict.valid !== false) return;
            const seen = seenLive(verdict.violation, options.clock(), decidedByNs);
            observer.note(`a violation was seen: ${seen.violation.sentence}`);
            options.onViolation(seen);
            evidence = setTimeout(() => options.onEvidence(), evidenceMs);
          },
        });
  // Skip patient clients: the live verdict would wait for their long operations.
  const threads = recorder.events.find((event) => event.type === "header")?.concurrency ?? plan.concurrency;
  const feed = (event: HistoryEvent): void => {
    if (!("process" in event) || event.process % threads < plan.concurrency) live?.feed(event);
  };
  for (const event of recorder.events) feed(event);
  let confirmed = 0;
  const unsubscribe = recorder.subscribe((event) => {
    feed(event);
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
    live?.stop();
  };
}

function seenLive(violation: LiveViolation, nowNs: number, decidedByNs: number | null): SeenLive {
  const { callNs, returnNs } = violation.operation;
  const since = (ns: number): number => Math.max(0, nowNs - ns) / 1e6;
  const afterReturnMs = since(returnNs ?? callNs);
  return { violation, delayMs: decidedByNs === null ? afterReturnMs : since(decidedByNs), afterReturnMs };
}

/** The history's record of a live violation. */
export function detailOfSeen({ violation, delayMs, afterReturnMs }: SeenLive): JsonValue {
  const { key, operation, sentence } = violation;
  const delays = { delay_ms: delayMs, after_return_ms: afterReturnMs };
  return { live_violation: { key, operation: operation.index, sentence, ...delays } };
}

/** Describes the detection delays. */
export function howSoon({ delayMs, afterReturnMs, violation }: SeenLive): string {
  return `the live verdict saw a violation ${delayMs.toFixed(1)} ms after the last event that it had to wait for, ${afterReturnMs.toFixed(1)} ms after the return of operation ${violation.operation.index}`;
}

function reasonsOf(verdict: LiveVerdict & { readonly valid: "unknown" }): string {
  return verdict.unknown.map(({ sentence }) => sentence).join("; ");
}
