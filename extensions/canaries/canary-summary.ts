// Summarises the canaries of a campaign. A canary is a run in which Minos falsifies some answers.
// Each ends in one of four ways: a checker caught it, the checkers missed it, no answer was falsified because no
// opportunity came, or its run did not finish. Unless all are caught, the campaign's valid runs prove too little.
import { prose, reportLine, type NotApplicable, type RunSummary, type SummaryLine } from "../../campaign/index.js";
import type { ScoreTable } from "../../reports/index.js";
import { isOfSystem, type CanaryOutcome } from "./canary.js";
import { canaryKinds, type CanaryName } from "./kinds.js";
import { exitCodes, type ExitCode } from "../../run/index.js";

export interface CanaryResult {
  readonly canary: CanaryName;
  /** What the run's verdict says about the canary, or null if there is no verdict. */
  readonly outcome: CanaryOutcome | null;
  /** Why the run did not finish. Absent if it did. */
  readonly broken?: string;
  /** A violation of the run that no falsified answer can explain, and that the user has not accepted as a known bug. */
  readonly violation?: string;
  readonly exit_code: ExitCode;
  /** The path of the run's report, if it has one. */
  readonly report: string | null;
}

/** The field `canary` of a campaign's `summary.json`. */
export interface CanarySummary {
  /** How many canaries a checker has noticed. */
  readonly caught: number;
  /** How many canaries the campaign has, without those that are not applicable. */
  readonly of: number;
  /** The canaries that falsified answers, and that no checker noticed. */
  readonly missed: readonly CanaryName[];
  /** The canaries that had no opportunity to falsify an answer. */
  readonly not_injected: readonly CanaryName[];
  /** The canaries whose runs did not finish. Whether they would have been caught is unknown. */
  readonly not_finished: readonly CanaryName[];
  readonly not_applicable: readonly NotApplicable[];
  /**
   * How stale a read must be for the checker to find it reliably: it finds at least 90 % of the reads whose value had
   * been overwritten at least this long before. Null if the checker stays below 90 % however stale the reads are, or if
   * the canary `stale-read` has measured nothing.
   */
  readonly smallest_staleness_caught_ms: number | null;
  readonly canaries: readonly CanaryResult[];
}

/** The reasons for an unknown verdict that mean that something other than the canary has disturbed its run. */
const unrelatedCodes: ReadonlySet<string> = new Set(["interrupted", "infrastructure", "starved"]);

/** The result of one canary. `run` is null if its run never started. */
export function canaryResult(canary: CanaryName, run: RunSummary | null): CanaryResult {
  const broken = whyBroken(run);
  const outcome = (run?.["canary"] ?? null) as CanaryOutcome | null;
  const violation = run?.violations?.find((seen) => isOfSystem(seen, outcome) && seen.known?.isAccepted !== true);
  return {
    canary,
    outcome,
    ...(violation && { violation: `${violation.class}: ${violation.message}` }),
    ...(broken === null ? {} : { broken }),
    exit_code: run?.exit_code ?? exitCodes.unknown,
    report: run?.report ?? null,
  };
}

function whyBroken(run: RunSummary | null): string | null {
  if (run === null) return "its run was not begun";
  if (run.exit_code >= exitCodes.usage) return `its run crashed (exit code ${run.exit_code})`;
  const reason = run.unknown?.find(({ code }) => unrelatedCodes.has(code));
  return reason === undefined ? null : `its run was disturbed: ${reason.message}`;
}

/** What the canary `stale-read` has measured: how many reads of each staleness were caught. Null if it has not. */
const stalenessIn = (results: readonly CanaryResult[]) =>
  results.find(({ canary }) => canary === "stale-read")?.outcome?.staleness ?? null;

export function summariseCanary(
  results: readonly CanaryResult[],
  notApplicable: readonly NotApplicable[],
): CanarySummary {
  const caught = results.filter(({ outcome }) => outcome?.caught === true);
  const unfinished = results.filter((result) => !caught.includes(result) && whyUnfinished(result) !== null);
  const notCaught = results.filter((result) => !caught.includes(result) && !unfinished.includes(result));
  const notInjected = notCaught.filter(({ outcome }) => outcome?.falsified === 0);
  const missed = notCaught.filter((result) => !notInjected.includes(result));

  return {
    caught: caught.length,
    of: results.length,
    missed: missed.map(({ canary }) => canary),
    not_injected: notInjected.map(({ canary }) => canary),
    not_finished: unfinished.map(({ canary }) => canary),
    not_applicable: notApplicable,
    smallest_staleness_caught_ms: stalenessIn(results)?.smallest_caught_ms ?? null,
    canaries: results,
  };
}

/** Why a canary's run did not finish, or null if it did. A caught canary counts as finished. */
export function whyUnfinished({ outcome, exit_code: exitCode, broken }: CanaryResult): string | null {
  if (outcome?.caught === true) return null;
  return broken ?? (outcome === null ? `its run gave no verdict (exit code ${exitCode})` : null);
}

/** Valid only if there are canaries and all were caught. Otherwise the campaign cannot be better than unknown. */
export function canaryExitCode({ caught, of, canaries }: CanarySummary): ExitCode {
  if (canaries.some(({ violation }) => violation !== undefined)) return exitCodes.violation;
  return caught === of && of > 0 ? exitCodes.valid : exitCodes.unknown;
}

/** The lines about the violations that the system itself has shown in the runs of canaries. */
export const canaryViolationLines = ({ canaries }: CanarySummary): readonly SummaryLine[] =>
  canaries.flatMap(({ canary, violation, report }) => {
    if (violation === undefined) return [];
    const headline = `a violation in the run of the canary ${canary}, which no falsified answer explains`;
    return [...prose("found", headline, violation), ...reportLine(report)];
  });

/**
 * Says how stale a read must be to be caught, as a clause that begins with a semicolon. Some stale reads cannot be
 * caught at all, because an indeterminate write of the old value may explain them.
 */
function describeStaleness({ canaries }: CanarySummary): string {
  const staleness = stalenessIn(canaries);
  if (staleness === null || staleness.bins.length === 0) return "";

  const { bins, smallest_caught_ms: smallestMs } = staleness;
  const falsified = bins.reduce((sum, bin) => sum + bin.falsified, 0);
  const caught = bins.reduce((sum, bin) => sum + bin.caught, 0);
  const threshold =
    smallestMs === null ? "under 90 % at every staleness" : `at least 90 % from ${smallestMs} ms of staleness on`;
  return `; ${caught} of ${falsified} stale reads are caught on their own, ${threshold}`;
}

/** A canary's outcome is drawn with the sign and colour of a run's state. A missed canary is as bad as a violation. */
const statesByOutcome = {
  caught: "valid",
  missed: "violation",
  "not injected": "unknown",
  "not finished": "unknown",
  "not applicable": "not run",
} as const;

interface CanaryRow {
  readonly canary: string;
  readonly outcome: keyof typeof statesByOutcome;
  /** The text that explains the outcome. */
  readonly detail: string;
}

function rowOf(result: CanaryResult): CanaryRow {
  const { canary, outcome } = result;
  const { meaning, oneIn } = canaryKinds[canary];
  const why = whyUnfinished(result);
  if (why !== null || outcome === null) return { canary, outcome: "not finished", detail: `${meaning}: ${why ?? ""}` };
  if (outcome.falsified === 0) return { canary, outcome: "not injected", detail: `${meaning}: no opportunity came` };

  const counts = `${outcome.falsified} falsified at ${outcome.opportunities} opportunities, one in ${oneIn}`;
  if (!outcome.caught) return { canary, outcome: "missed", detail: `${meaning}: ${counts}` };
  return { canary, outcome: "caught", detail: `${meaning}: by ${outcome.caught_by ?? "a checker"}; ${counts}` };
}

/** One table row per canary. */
export function canaryRows(summary: CanarySummary): readonly CanaryRow[] {
  const notApplicable = summary.not_applicable.map(({ canary, why }): CanaryRow => ({
    canary,
    outcome: "not applicable",
    detail: why,
  }));
  return [...summary.canaries.map(rowOf), ...notApplicable];
}

/** The table on the campaign's page. */
export function canaryTable(summary: CanarySummary): ScoreTable {
  const rows = canaryRows(summary);
  const caught = rows.filter(({ outcome }) => outcome === "caught").length;
  const applicable = rows.filter(({ outcome }) => outcome !== "not applicable").length;
  return {
    heading: `Canaries: ${caught} of ${applicable} caught`,
    noun: "canary",
    rows: rows.map(({ canary, outcome, detail }) => ({
      state: statesByOutcome[outcome],
      outcome,
      name: canary,
      detail,
    })),
  };
}

/** A headline, and one terminal line for each canary that keeps the campaign from passing. The page has all canaries. */
export function canaryLines(summary: CanarySummary): readonly SummaryLine[] {
  const unfinished = summary.not_finished.length;
  const incomplete = unfinished === 0 ? "" : `; the canary did not finish: ${unfinished} of its runs are incomplete`;
  const failed = canaryRows(summary).filter(({ outcome }) => outcome !== "caught" && outcome !== "not applicable");
  return prose(
    "canary",
    `${summary.caught} of ${summary.of} canaries caught${describeStaleness(summary)}${incomplete}`,
    ...failed.map(({ canary, outcome, detail }) => `${outcome.toUpperCase()} ${canary}: ${detail}`),
  );
}
