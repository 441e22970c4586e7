// Ends a hunt on real nodes at most a tenth after its budget, even if a run is stuck.
//
// Each run is told when its verdict is due, and begins no trial that it could not end by then (nemesis/executors/trial-times.ts).
// But a run has many waits, each with its own limit, and together they can take minutes. Its process may even hang. So the
// hunt does not rely on the run, and counts back from the latest time at which it must be over:
//
//   … runs | time for a late run | time for a clean end | time to look at what is left |
//       planned              interrupt                 kill                   1.1 × budget
//
// An interrupted run heals its faults and judges what it has recorded. The history of a killed one is judged afterwards
// (../many-runs/campaign-runs.ts). So a violation stands in either case, and without one the run is unknown.
import { formatDuration } from "../../common/index.js";
import type { RunSummary } from "../batch/run-summary.js";

/** The moments of the picture above, counted from the start of the budget. */
export interface EndOfHunt {
  /** The runs get lengths with which they should have ended by this time. */
  readonly plannedMs: number;
  /** The runs should have their verdicts by this time, which is later than planned only if the budget is too short for any run. */
  readonly verdictMs: number;
  readonly interruptMs: number;
  readonly killMs: number;
}

const maxOverrunShare = 0.1;
/** Each stage takes this share of the budget, and at least `minMs`. */
const stages = {
  lateRun: { share: 0.05, minMs: 15_000 },
  cleanEnd: { share: 0.04, minMs: 5_000 },
  lookAtRest: { share: 0.02, minMs: 3_000 },
} as const;
/** A budget that is too short for any run asks for just one run, which may then be this late. */
const maxLatenessOfOnlyRunMs = 90_000;

/** `shortestRunMs` is the expected time of the shortest run, with its boot and its end. The first run always gets that. */
export function endOfHunt(budgetMs: number, shortestRunMs: number): EndOfHunt {
  const lengthOf = (stage: keyof typeof stages): number =>
    Math.max(stages[stage].minMs, stages[stage].share * budgetMs);
  const latestInterruptMs = (1 + maxOverrunShare) * budgetMs - lengthOf("lookAtRest") - lengthOf("cleanEnd");
  const forFirstRunMs = shortestRunMs + (budgetMs < shortestRunMs ? maxLatenessOfOnlyRunMs : stages.lateRun.minMs);
  const interruptMs = Math.max(latestInterruptMs, forFirstRunMs);

  const verdictMs = interruptMs - lengthOf("lateRun");
  const plannedMs = Math.min(budgetMs, verdictMs);
  return { plannedMs, verdictMs, interruptMs, killMs: interruptMs + lengthOf("cleanEnd") };
}

/** A sound run may wait one recovery bound in its last trial, and another one at its end. */
const boundsOfSoundRun = 2;

/**
 * Tells a run that the end of the hunt has merely caught from one that was stuck, and says which it is. `expectedMs` is
 * the time that the run should have taken. A run that has come to a verdict of its own is returned unchanged.
 */
export function withLateness(run: RunSummary, expectedMs: number, recoveryBoundMs: number): RunSummary {
  if (run.cut_off === undefined) return run;

  const lateMs = Math.max(0, run.duration_ms - expectedMs);
  const isOnlyLate = run.error === undefined && lateMs <= stages.lateRun.minMs + boundsOfSoundRun * recoveryBoundMs;
  const lateness = lateMs === 0 ? "" : `, ${formatDuration(lateMs)} after it should have ended`;
  const message = `the budget was used up, so Minos ended the run${lateness}`;
  const unknown = run.unknown?.map((reason) => (reason.code === "interrupted" ? { ...reason, message } : reason));
  return { ...run, cut_off: isOnlyLate ? "late" : "stuck", summary: message, ...(unknown && { unknown }) };
}
