// Reads how a run that repeats a failure has ended, and counts it in trials.
//
//   plan      | earlier | pass 1 | pass 2 | pass 3 | pass 4 | pass 5 |
//   the run   |---------|--------|--------|----✗
//
// This run has made three trials, of which one failed. Only the first failure of a run counts, and nothing after it,
// because the damage that it has done may last and would show again and again. A plan without a loop is one trial.
import { failuresOf, ownerOf, type Conditions, type UnknownReason } from "../../../checker/index.js";
import type { JsonValue } from "../../../history/index.js";
import { certainByMs, damagedByMs, matches, type Reached, type Signature } from "../../../run/index.js";
import { exitCodes, sideEffectNameOf } from "../../../run/index.js";
import { kindOfRun, rulesOutGreen, type RunKind } from "../../batch/account.js";
import { isStarved } from "../../batch/parallel.js";
import type { RunSummary, SeenViolation } from "../../batch/run-summary.js";
import { symptomOf, type Symptom } from "./find.js";
import { hasLoop, loopedTrialsOf } from "./loop.js";

/**
 * The ways in which such a run ends. With `other`, it had only another violation. With `suspect`, it had no verdict, and
 * may have hidden the failure. Minos has `refused` an invalid plan.
 */
export const ends = ["failed", "clean", "other", "suspect", "unknown", "refused"] as const;

/** What each end means for the question whether the failure is gone. */
export const kindOfEnd = {
  failed: "violation",
  clean: "clean",
  other: "violation",
  suspect: "suspect",
  unknown: "inconclusive",
  refused: "inconclusive",
} as const satisfies Record<(typeof ends)[number], RunKind>;

export interface Outcome {
  readonly end: (typeof ends)[number];
  /**
   * For each trial up to the first violation, what it has done and what the checks have looked at, such as
   * `["pause", "election", "answer to get"]`. What the earlier trials have done is listed in each, as in "earlier kill".
   */
  readonly trials: readonly (readonly string[])[];
  /**
   * How many of the plan's trials had begun when the violation showed, if that was before the end of the first pass.
   */
  readonly seenAfterTrials: number | null;
  /** How the failure has shown. Null unless the run has `failed`. */
  readonly symptom: Symptom | null;
  /** The message of the failure, and what the faults had done by then. Absent unless the run has `failed`. */
  readonly failure?: {
    readonly message: string;
    readonly conditions?: Conditions | undefined;
    readonly isSplitBrain?: boolean | undefined;
    readonly hasMinorityAnswer?: boolean | undefined;
  };
  /** The names (`sideEffectNameOf`) of the violations that are not the failure, the worst first. Absent if there are none. */
  readonly otherViolations?: readonly string[];
  /** Set if the run is unknown because of the test itself, as when a fault has missed, and not because of the machine. */
  readonly isTestAtFault?: true;
  /** The message of a violation that the run has shown, and that its verdict has not counted, as on a busy machine. */
  readonly downgraded?: string;
  /** The kinds of requests that the services have sent each other, if any. */
  readonly requests?: readonly { readonly link: string; readonly kind: string }[];
  readonly tookMs: number;
  readonly summary: string;
  readonly report: string | null;
}

/** Where the loop lies among the trials of a plan. */
interface Loop {
  readonly firstTrial: number;
  readonly trialsPerPass: number;
}

/** Without a loop, all trials of the plan form a single pass. */
function loopOf(trials: readonly JsonValue[]): Loop {
  const looped = hasLoop(trials) ? loopedTrialsOf(trials) : null;
  if (looped?.loop == null) return { firstTrial: 1, trialsPerPass: Infinity };
  return { firstTrial: looped.earlier.length + 1, trialsPerPass: looped.loop.faults.length };
}

/** `trials` is the list in the plan file of the run. */
export function outcomeOf(run: RunSummary, trials: readonly JsonValue[], signature: Signature): Outcome {
  const violations = failuresOf(run);
  const matching = violations.filter((violation) => matches(signature, violation));
  const [failure] = matching;
  const others = violations.filter((violation) => !matching.includes(violation));

  // The failure counts for the last trial of its window. That can only make it seem rarer than it is.
  const decisive = failure === undefined ? violations : matching;
  const begunBy = (timeMs: number) => (run.reached?.trials ?? []).filter((trial) => trial.begin_ns / 1e6 <= timeMs);
  const seenMs = certainByMs(decisive);
  const begun = begunBy(seenMs);
  const loop = loopOf(trials);
  const isInFirstPass =
    seenMs < Infinity && run.reached !== undefined && begun.length < loop.firstTrial + loop.trialsPerPass;

  const { looks = [], requests } = run.reached ?? {};
  const downgraded = run.unknown?.find(standsForViolation)?.message;
  const passes = run.valid === undefined ? [] : effectsByPass(begunBy(damagedByMs(decisive)), loop);
  // A failure counts even if its trial has needed an excuse for something else.
  if (failure !== undefined) passes.push((passes.pop() ?? []).filter((effect) => !effect.startsWith(excusePrefix)));

  return {
    end: failure === undefined ? endWithoutFailure(run) : "failed",
    trials: passes.map((effects) => [...effects, ...looks]),
    seenAfterTrials: isInFirstPass ? begun.length : null,
    symptom: failure === undefined ? null : symptomOf(failure),
    ...(failure !== undefined && { failure: detailsOf(failure, matching) }),
    ...(others.length > 0 && { otherViolations: [...new Set(others.map(sideEffectNameOf))] }),
    ...(isTestAtFault(run) && { isTestAtFault: true }),
    ...(downgraded !== undefined && { downgraded }),
    ...(requests !== undefined && { requests: requests.map(({ link, kind }) => ({ link, kind })) }),
    tookMs: run.duration_ms,
    summary: run.summary,
    report: run.report ?? null,
  };
}

/** `matching` are all violations of the run that are the failure. A split brain may show in only some of them. */
const detailsOf = ({ message, window }: SeenViolation, matching: readonly SeenViolation[]) => ({
  message,
  conditions: window?.conditions,
  ...(matching.some(({ splitBrain }) => splitBrain !== undefined) && { isSplitBrain: true }),
  ...(matching.some((violation) => violation.window?.hasMinorityAnswer === true) && { hasMinorityAnswer: true }),
});

const standsForViolation = ({ isDowngraded, suspected, withheld }: UnknownReason): boolean =>
  isDowngraded === true || suspected !== undefined || withheld !== undefined;

function isTestAtFault(run: RunSummary): boolean {
  const [reason] = run.unknown ?? [];
  return run.valid === "unknown" && reason !== undefined && ownerOf(reason) === "setup" && !isStarved(run);
}

function endWithoutFailure(run: RunSummary): Outcome["end"] {
  const { valid, exit_code: exitCode } = run;
  if (exitCode === exitCodes.usage) return "refused";
  if (typeof valid !== "boolean") return rulesOutGreen(kindOfRun(run)) ? "suspect" : "unknown";
  return valid ? "clean" : "other";
}

/** Begins the entry among the effects of a trial that says why it has needed an excuse. Such a trial is not clean. */
export const excusePrefix = "excused, because ";

/** The effects of each pass that has begun. A run that has not reached its loop has still made one try. */
function effectsByPass(begun: Reached["trials"], { firstTrial, trialsPerPass }: Loop): (readonly string[])[] {
  const earlierEffects = begun
    .filter(({ trial }) => trial < firstTrial)
    .flatMap(({ effects = [] }) => effects.map((effect) => `earlier ${effect}`));

  const passes = new Map([[0, earlierEffects]]);
  for (const { trial, effects = [], looks = [], excuse } of begun.filter(({ trial: number }) => number >= firstTrial)) {
    const pass = Math.floor((trial - firstTrial) / trialsPerPass);
    const excuses = excuse === undefined ? [] : [`${excusePrefix}${excuse}`];
    passes.set(pass, [...(passes.get(pass) ?? earlierEffects), ...effects, ...looks, ...excuses]);
  }
  return [...passes.values()].map((effects) => [...new Set(effects)]);
}
