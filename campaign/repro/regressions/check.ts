// Runs the checks of `minos ci` one after another within a time budget. A check is a regression, a canary (a run with
// falsified answers, which the checker must find) or a batch of simulated seeds.
//
// Most checks know how long they took when they were created. Comparing that with the time that they take here shows
// how slow this machine is, and so whether the next check still fits. A check that does not fit is reported as skipped,
// or as starved if only the machine's slowness is to blame.
import { failureOf, moduleErrorOf, type ExitCode, type Plan } from "../../../run/index.js";
import type { Violation } from "../../../checker/index.js";

/** The groups of checks, as the summary names them. */
export const parts = ["regressions", "canary", "fixed seeds", "seeds of this commit"] as const;
export type Part = (typeof parts)[number];

export interface Check {
  readonly part: Part;
  readonly name: string;
  /** One sentence about what the check tests. */
  readonly title: string;
  /** What is tested, if the check has a stored plan. */
  readonly system?: string | undefined;
  /** The command that hunts for further bugs in that system. */
  readonly hunt?: string | undefined;
  /** The file beside which GitHub shows an annotation about the check, if there is one. */
  readonly file: string | null;
  /**
   * The time that the check is expected to take on an idle machine. It is 0 for a check that has no fixed length, and
   * uses whatever is left of the budget.
   */
  readonly needMs: number;
  /** True for a regression without a build that still has the bug. Nothing shows that it could still detect the bug. */
  readonly lacksKnownBad?: boolean;
  /** Skipping an optional check is reported, but does not make the result unknown. */
  readonly isOptional?: boolean;
  /** Whether the run of an earlier check has decided this one too, so that it takes no time. */
  hasOutcome?(): boolean;
  /** Runs the check. `leftMs` is the remaining budget, or Infinity. */
  perform(leftMs: number): Promise<Outcome>;
}

/** A reported violation. `minos ci` adds its own classes, such as "slower". */
export type FoundViolation = Pick<Violation, "message" | "fingerprint" | "class"> & Partial<Pick<Violation, "timeNs">>;

/** A run that has left no files, but can be repeated exactly. */
export interface UnstoredRun {
  /** Says which faults were in force at the violation, and how large the run was. */
  readonly faults: string;
  /** The content of the run's replay file. */
  replayFile(): object;
  /** Repeats the run with a folder, under this `name`, and resolves to the path of its report. `replayPath` names its replay file. */
  store(replayPath: string, resultsFolder: string, name: string): Promise<string>;
}

/** The run that has decided a check. */
export interface DecisiveRun {
  /** The run itself, if it was made in memory. */
  readonly unstored?: UnstoredRun;
  readonly plan?: Partial<Plan>;
  /** The path of its report, if it already has one. */
  readonly report?: string;
}

export type Outcome = Ending & DecisiveRun;

/** How a check has ended. `runs` counts the runs that it made, and `share` is the part of them without a verdict. */
type Ending =
  /** `leftOut` says which part of the check there was no time for. */
  | { readonly kind: "passed"; readonly why: string; readonly runs?: number; readonly leftOut?: string }
  /** The current build has a violation. */
  | {
      readonly kind: "violated";
      readonly violation: FoundViolation;
      /** The command that shows the violation again, for a run that gets no replay file. */
      readonly again?: string;
      /** What else is known, such as how many of the runs showed the violation. */
      readonly remarks?: readonly string[];
      /** Set if the violation is not the bug for which the regression was added. */
      readonly isOtherBug?: true;
      readonly runs?: number;
    }
  /** A parked bug has failed as expected, or is `fixed`, which its team has yet to note. */
  | { readonly kind: "parked" | "fixed"; readonly why: string; readonly runs?: number }
  /** The check would not have seen its bug. For example, a build that is known to have the bug passes it too. */
  | { readonly kind: "ineffective"; readonly why: string }
  /** The current build got no verdict for a reason that may hide a bug, which `--allow-unknown` does not tolerate. */
  | { readonly kind: "suspect"; readonly why: string; readonly runs?: number }
  /** The current build got no verdict for another reason, in all runs or in `share` of them. */
  | { readonly kind: "undecided"; readonly why: string; readonly share?: number; readonly runs?: number }
  /** The machine was too busy or too slow for a verdict. */
  | { readonly kind: "starved"; readonly why: string; readonly share?: number; readonly runs?: number }
  /** The check was not started, because of the budget or an interrupt. */
  | { readonly kind: "skipped"; readonly why: string }
  /** An error ended the check. Without an `exitCode`, such as that for wrong usage, it counts as a crash of Minos. */
  | { readonly kind: "crashed"; readonly why: string; readonly exitCode?: ExitCode };

/** The violation's message, or the reason for another outcome. */
export const reasonOf = (outcome: Outcome): string =>
  outcome.kind === "violated" ? outcome.violation.message : outcome.why;

export interface CheckResult {
  readonly check: Check;
  readonly outcome: Outcome;
  readonly tookMs: number;
}

interface ChecksInput {
  readonly checks: readonly Check[];
  /** The time for all checks together, or null for no limit. */
  readonly budgetMs: number | null;
  readonly onBegin?: (check: Check) => void;
  readonly onResult: (result: CheckResult) => void | Promise<void>;
  readonly signal?: AbortSignal;
  /** The clock, which tests replace. Default: `performance.now`. */
  readonly nowMs?: () => number;
}

/** A check starts only if this multiple of its expected time is left, because the machine may get busier. */
const safetyFactor = 1.5;
/** If the machine is at least this many times slower than expected, a check that does not fit counts as starved. */
const starvedSlowness = 2;

/** Performs checks in order. A check that would exceed the budget is reported but not started. */
export async function performChecks(input: ChecksInput): Promise<readonly CheckResult[]> {
  const { checks, budgetMs, onBegin, onResult, signal, nowMs = () => performance.now() } = input;
  const beganMs = nowMs();
  const results: CheckResult[] = [];
  // Over the checks so far that have an expected time: the sum of those times, and the time that they really took.
  let expectedMs = 0;
  let spentMs = 0;

  for (const check of checks) {
    const checkBeganMs = nowMs();
    const leftMs = budgetMs === null ? Infinity : budgetMs - (checkBeganMs - beganMs);
    // How much slower this machine is than the one that made the regressions, as seen so far.
    const slowness = expectedMs === 0 ? 1 : Math.max(1, spentMs / expectedMs);
    const isFree = check.hasOutcome?.() === true;
    const fits = isFree || (leftMs > 0 && check.needMs * slowness * safetyFactor <= leftMs);
    // Whether the check would fit if all checks, the earlier ones too, took only their expected times.
    const fitsWhenIdle = expectedMs + check.needMs * safetyFactor <= (budgetMs ?? Infinity);

    let outcome: Outcome;
    if (signal?.aborted === true && !isFree) outcome = { kind: "skipped", why: "interrupted" };
    else if (fits) outcome = await performCheck(check, leftMs, onBegin);
    else outcome = outcomeWithoutTime(check, slowness, leftMs, fitsWhenIdle);

    const tookMs = nowMs() - checkBeganMs;
    if (check.needMs > 0 && !isFree && outcome.kind !== "skipped" && outcome.kind !== "starved") {
      expectedMs += check.needMs;
      spentMs += tookMs;
    }
    const result = { check, outcome, tookMs };
    results.push(result);
    await onResult(result);
  }
  return results;
}

async function performCheck(check: Check, leftMs: number, onBegin: ChecksInput["onBegin"]): Promise<Outcome> {
  onBegin?.(check);
  try {
    return await check.perform(leftMs);
  } catch (error) {
    const { message, exitCode } = failureOf(moduleErrorOf(error) ?? error);
    return { kind: "crashed", why: message, exitCode };
  }
}

/** Formats milliseconds as `1.5 s`. */
export const seconds = (ms: number): string => `${(Math.max(0, ms) / 1000).toFixed(1)} s`;

/** The outcome of a check that does not fit into the budget. `fitsWhenIdle`: on a machine of normal speed, it would. */
function outcomeWithoutTime(
  { needMs, isOptional }: Check,
  slowness: number,
  leftMs: number,
  fitsWhenIdle: boolean,
): Outcome {
  const shortage = `it may need ${seconds(needMs * slowness * safetyFactor)}, and ${seconds(leftMs)} of the budget are left`;
  if (isOptional !== true && fitsWhenIdle && slowness >= starvedSlowness)
    return { kind: "starved", why: `this machine takes ${slowness.toFixed(1)} times as long as expected; ${shortage}` };
  return { kind: "skipped", why: shortage };
}

/**
 * The share of a check that has no verdict, from 0 to 1, which `--allow-unknown` may tolerate. An ineffective or
 * suspect check counts 0 here, because it makes `minos ci` end as unknown by itself, whatever that option allows.
 */
export function unknownShareOf({ check, outcome }: Pick<CheckResult, "check" | "outcome">): number {
  if (outcome.kind === "undecided" || outcome.kind === "starved") return outcome.share ?? 1;
  return outcome.kind === "skipped" && check.isOptional !== true ? 1 : 0;
}
