// Runs the checks of `minos ci` within a budget. A check is a regression, a canary or a seed batch.
import { failureOf, moduleErrorOf, type ExitCode, type Plan } from "../../../run/index.js";
import type { Violation } from "../../../checker/index.js";
import type { JudgedSimulation } from "../../../plan/index.js";

export const parts = ["regressions", "canary", "fixed seeds", "seeds of this commit"] as const;
export type Part = (typeof parts)[number];

export interface Check {
  readonly part: Part;
  readonly name: string;
  /** One sentence about what it tests. */
  readonly title: string;
  /** The file that an annotation belongs to. */
  readonly file: string | null;
  /** Expected processor time; 0: it uses the remaining budget. */
  readonly needMs: number;
  /** No known-bad build shows that it can still detect its bug. */
  readonly lacksKnownBad?: boolean;
  /** An optional check. Skipping it is reported, but does not make the result unknown. */
  readonly isOptional?: boolean;
  /** `leftMs`: the remaining budget, or Infinity. */
  perform(leftMs: number): Promise<Outcome>;
}

/** A reported violation. `minos ci` adds its own classes, such as "slower". */
export type FoundViolation = Pick<Violation, "message" | "fingerprint" | "class"> & Partial<Pick<Violation, "timeNs">>;

export type Outcome =
  /** `leftOut`: what there was no time for. */
  | { readonly kind: "passed"; readonly why: string; readonly runs?: number; readonly leftOut?: string }
  /** `good`: the violating run of the current build, if it was simulated. */
  | {
      readonly kind: "violated";
      readonly violation: FoundViolation;
      readonly good: JudgedSimulation | null;
      /** The command that shows it again, where no replay file can. */
      readonly again?: string;
      /** The plan of a real run. */
      readonly plan?: Partial<Plan>;
      /** The report of the run, where there is one already. */
      readonly report?: string;
      /** What else is known, such as how many of the runs showed it. */
      readonly remarks?: readonly string[];
      readonly runs?: number;
    }
  /** It would not have seen the bug. */
  | { readonly kind: "ineffective"; readonly why: string }
  /** The current build got no verdict, in all runs or in `share` of them. */
  | { readonly kind: "undecided"; readonly why: string; readonly share?: number; readonly runs?: number }
  /** The machine had too little time for it. */
  | { readonly kind: "starved"; readonly why: string; readonly share?: number; readonly runs?: number }
  | { readonly kind: "skipped"; readonly why: string }
  /** It could not be performed. `exitCode` says who is to blame; default: Minos. */
  | { readonly kind: "crashed"; readonly why: string; readonly exitCode?: ExitCode };

/** The violation's sentence, or the reason for another outcome. */
export const reasonOf = (outcome: Outcome): string =>
  outcome.kind === "violated" ? outcome.violation.message : outcome.why;

export interface CheckResult {
  readonly check: Check;
  readonly outcome: Outcome;
  readonly tookMs: number;
}

interface ChecksInput {
  readonly checks: readonly Check[];
  /** Null: no limit. */
  readonly budgetMs: number | null;
  readonly onBegin?: (check: Check) => void;
  readonly onResult: (result: CheckResult) => void;
  readonly signal?: AbortSignal;
  /** Milliseconds by the clock, for tests. */
  readonly nowMs?: () => number;
}

/** Room for a machine that is busier than a moment ago. */
const reserve = 1.5;
/** A machine that is slower by this factor counts as starved. */
const starvedFrom = 2;

/** Performs checks in order. A check that would exceed the budget is reported but not started. */
export async function performChecks(input: ChecksInput): Promise<readonly CheckResult[]> {
  const { checks, budgetMs, onBegin, onResult, signal, nowMs = () => performance.now() } = input;
  const beganMs = nowMs();
  const results: CheckResult[] = [];
  let neededMs = 0;
  let spentOnKnownMs = 0;
  for (const check of checks) {
    const checkBeganMs = nowMs();
    const leftMs = budgetMs === null ? Infinity : budgetMs - (checkBeganMs - beganMs);
    // How much slower this machine is than the one that made the regressions, as seen so far.
    const slowness = neededMs === 0 ? 1 : Math.max(1, spentOnKnownMs / neededMs);
    const whenIdleMs = neededMs + check.needMs * reserve;
    const outcome: Outcome =
      signal?.aborted === true
        ? { kind: "skipped", why: "interrupted" }
        : leftMs > 0 && check.needMs * slowness * reserve <= leftMs
          ? await performed(check, leftMs, onBegin)
          : notBegun(check, slowness, leftMs, whenIdleMs <= (budgetMs ?? Infinity));
    const tookMs = nowMs() - checkBeganMs;
    if (check.needMs > 0 && outcome.kind !== "skipped" && outcome.kind !== "starved") {
      neededMs += check.needMs;
      spentOnKnownMs += tookMs;
    }
    const result = { check, outcome, tookMs };
    results.push(result);
    onResult(result);
  }
  return results;
}

async function performed(check: Check, leftMs: number, onBegin: ChecksInput["onBegin"]): Promise<Outcome> {
  onBegin?.(check);
  try {
    return await check.perform(leftMs);
  } catch (error) {
    const { message, exitCode } = failureOf(moduleErrorOf(error) ?? error);
    return { kind: "crashed", why: message, exitCode };
  }
}

export const seconds = (ms: number): string => `${(Math.max(0, ms) / 1000).toFixed(1)} s`;

function notBegun({ needMs, isOptional }: Check, slowness: number, leftMs: number, fitsWhenIdle: boolean): Outcome {
  const room = `it may need ${seconds(needMs * slowness * reserve)}, and ${seconds(leftMs)} of the budget are left`;
  if (isOptional !== true && fitsWhenIdle && slowness >= starvedFrom)
    return { kind: "starved", why: `this machine takes ${slowness.toFixed(1)} times as long as expected; ${room}` };
  return { kind: "skipped", why: room };
}

/** The share of a check without a verdict. Ineffective checks fail regardless of this share. */
export function unknownShareOf({ check, outcome }: Pick<CheckResult, "check" | "outcome">): number {
  if (outcome.kind === "undecided" || outcome.kind === "starved") return outcome.share ?? 1;
  return outcome.kind === "skipped" && check.isOptional !== true ? 1 : 0;
}
