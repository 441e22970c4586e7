// Concludes from the results of the checks of `minos ci` (check.ts). The summary is the document of `--json`, and the terminal,
// the page and the tools of CI only word it (ci-report.ts, ci-page.ts).
import { dirname, resolve } from "node:path";
import { commandOnFile } from "../../../plan/index.js";
import { combineExitCodes, exitCodes, type ExitCode } from "../../../run/index.js";
import { parts, reasonOf, unknownShareOf, type CheckResult, type Outcome, type Part } from "./check.js";
import { commandOfRegression } from "./regressions.js";

/** A check's result, with the files that show its run. */
export interface CiResult extends CheckResult {
  /** The path of the replay file, if a simulated run has not passed. */
  readonly replayFile: string | null;
  readonly reportFile: string | null;
}

export interface CheckSummary {
  readonly part: Part;
  readonly name: string;
  readonly title: string;
  readonly system: string | undefined;
  /** The `regression.json` of a regression. */
  readonly file: string | null;
  readonly optional: boolean;
  /** False for a regression without a build that still has its bug. */
  readonly has_known_bad: boolean;
  readonly outcome: Outcome["kind"];
  /** The exit code that the outcome forces, if it forces one. */
  readonly exit_code: ExitCode | null;
  /** The violation's message, or the reason for another outcome. `why` has a word for the outcome before it. */
  readonly reason: string;
  readonly why: string;
  /** What else is known of a violation, such as the trial in which it came. */
  readonly remarks: readonly string[];
  /** The faults that were in force at the violation of a simulated run. */
  readonly faults: string | null;
  /** The part of a passed check for which there was no time. */
  readonly left_out: string | null;
  readonly runs: number;
  readonly took_ms: number;
  /** The command that shows the outcome again, unless the check has passed. */
  readonly again: string | null;
  /** The absolute paths of the replay file, and of the report of the run that has decided the check. */
  readonly replay: string | null;
  readonly report: string | null;
  readonly violation: { readonly class: string; readonly fingerprint: string; readonly other_bug: boolean } | null;
}

export interface CiSummary {
  readonly passed: boolean | "unknown";
  readonly exit_code: ExitCode;
  /** The `share` of the checks that has no verdict, from 0 to 1. With more than `allowed`, the command ends as unknown. */
  readonly unknown: { readonly share: number; readonly allowed: number };
  /** The checks in the order in which they were made. */
  readonly checks: readonly CheckSummary[];
  readonly setup_warnings: readonly string[];
  /** After a pass, the command that hunts for further bugs. */
  readonly next: string | null;
}

/** `allowed` is the share of the checks that may be skipped or undecided. */
export function summariseCi(results: readonly CiResult[], allowed = 0, warnings: readonly string[] = []): CiSummary {
  const checks = results.map(summariseCheck);
  const share = unknownShareOfAll(results);
  const forced = checks.flatMap((check) => check.exit_code ?? []);
  const exitCode = combineExitCodes([...forced, share > allowed ? exitCodes.unknown : exitCodes.valid]);

  const hasVerdict = exitCode === exitCodes.valid || exitCode === exitCodes.violation;
  const passed = hasVerdict ? exitCode === exitCodes.valid : "unknown";
  const next = passed === true ? (results[0]?.check.hunt ?? "minos hunt") : null;
  return { passed, exit_code: exitCode, unknown: { share, allowed }, checks, setup_warnings: warnings, next };
}

/** All checks have equal weight. Optional checks that were skipped do not count. */
function unknownShareOfAll(results: readonly CheckResult[]): number {
  const counted = results.filter(({ check, outcome }) => check.isOptional !== true || outcome.kind !== "skipped");
  const sum = counted.reduce((total, result) => total + unknownShareOf(result), 0);
  return counted.length === 0 ? 1 : sum / counted.length;
}

function summariseCheck(result: CiResult): CheckSummary {
  const { check, outcome, tookMs, replayFile, reportFile } = result;
  const violated = outcome.kind === "violated" ? outcome : null;

  return {
    part: check.part,
    name: check.name,
    title: check.title,
    system: check.system,
    file: check.file,
    optional: check.isOptional === true,
    has_known_bad: check.part === "regressions" && check.lacksKnownBad !== true,
    outcome: outcome.kind,
    exit_code: exitCodeOfOutcome(outcome) ?? null,
    reason: reasonOf(outcome),
    why: whyOf(outcome),
    remarks: violated?.remarks ?? [],
    faults: violated?.unstored?.faults ?? null,
    left_out: (outcome.kind === "passed" && outcome.leftOut) || null,
    runs:
      ("runs" in outcome ? outcome.runs : undefined) ??
      (outcome.kind === "skipped" || check.isOptional === true ? 0 : 1),
    took_ms: Math.round(tookMs),
    again: rerunCommandOf(result),
    replay: replayFile && resolve(replayFile),
    report: reportFile && resolve(reportFile),
    violation: violated && {
      class: violated.violation.class,
      fingerprint: violated.violation.fingerprint,
      other_bug: violated.isOtherBug === true,
    },
  };
}

/** The outcomes that decide the exit code by themselves. The others count only through the share without a verdict. */
const exitCodeByKind: Partial<Record<Outcome["kind"], ExitCode>> = {
  violated: exitCodes.violation,
  crashed: exitCodes.crash,
  suspect: exitCodes.unknown,
  ineffective: exitCodes.unknown,
  // Nothing is wrong with the system, but hunts would accept the bug's return until somebody closes it.
  fixed: exitCodes.unknown,
};

/** The exit code that an outcome forces, or undefined if it forces none. */
export const exitCodeOfOutcome = (outcome: Outcome): ExitCode | undefined =>
  (outcome.kind === "crashed" ? outcome.exitCode : undefined) ?? exitCodeByKind[outcome.kind];

/** The reason for an outcome, after a word for its kind, as in `unknown: starved: …`. */
function whyOf(outcome: Outcome): string {
  const reason = reasonOf(outcome);
  if (outcome.kind === "violated") return outcome.isOtherBug === true ? `probably another bug: ${reason}` : reason;
  if (outcome.kind === "passed") return `passed; ${reason}`;
  const isUnknown = !["skipped", "crashed", "parked", "fixed"].includes(outcome.kind);
  const prefix = isUnknown ? "unknown: " : "";
  return `${prefix}${outcome.kind}: ${reason}`;
}

function rerunCommandOf({ check, outcome, replayFile }: CiResult): string | null {
  if (["passed", "parked", "fixed"].includes(outcome.kind)) return null;
  if (replayFile !== null) return commandOnFile("minos replay", replayFile, outcome.plan ?? {});
  if (outcome.kind === "violated" && outcome.again !== undefined) return outcome.again;
  return check.file === null ? null : commandOfRegression(dirname(check.file));
}

export const outcomesWorstFirst = [
  "violated",
  "crashed",
  "suspect",
  "ineffective",
  "fixed",
  "undecided",
  "starved",
  "skipped",
  "parked",
  "passed",
] as const;

/** Sorts the worst outcome first. Among equals a regression comes first, because its title already names the bug. */
export const worstFirst = ({ checks }: Pick<CiSummary, "checks">): readonly CheckSummary[] =>
  checks.toSorted(
    (first, second) =>
      outcomesWorstFirst.indexOf(first.outcome) - outcomesWorstFirst.indexOf(second.outcome) ||
      parts.indexOf(first.part) - parts.indexOf(second.part),
  );

/** Whether the user has to look at a check: it has not ended as expected, and is no optional one that was skipped. */
export const hasFailed = ({ outcome, optional }: CheckSummary): boolean =>
  outcome !== "passed" && outcome !== "parked" && !(outcome === "skipped" && optional);
