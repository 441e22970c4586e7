// Summarises which lies a campaign caught, missed, or never injected.
import type { CanaryRow } from "../../reports/index.js";
import { lieKinds, type CanaryOutcome, type LieName } from "../../run/canary/index.js";
import { exitCodes, type ExitCode } from "../../run/index.js";
import type { RunSummary } from "../batch/run-summary.js";

/** A lie that no workload of the campaign allows. */
export interface NotApplicable {
  readonly lie: LieName;
  readonly why: string;
}

export type CanarySummary = Readonly<ReturnType<typeof summariseCanary>>;

export interface CanaryResult {
  readonly lie: LieName;
  /** Null: the run gave no document. */
  readonly outcome: CanaryOutcome | null;
  /** Why the run did not finish; absent if it did. */
  readonly broken?: string;
  readonly exit_code: number;
  readonly report: string | null;
}

/** Reasons for an unknown verdict that are unrelated to the lie. */
const unrelatedCodes: ReadonlySet<string> = new Set(["interrupted", "infrastructure", "starved"]);

/** The result of one lie. `run` is null if it never started. */
export function canaryResult(lie: LieName, run: RunSummary | null): CanaryResult {
  const broken = whyBroken(run);
  return {
    lie,
    outcome: (run?.["canary"] ?? null) as CanaryOutcome | null,
    ...(broken === null ? {} : { broken }),
    exit_code: run?.exit_code ?? exitCodes.unknown,
    report: run?.report ?? null,
  };
}

function whyBroken(run: RunSummary | null): string | null {
  if (run === null) return "its run was not begun";
  if (run.exit_code >= exitCodes.usage) return `its run crashed (exit code ${run.exit_code})`;
  const reason = run.unknown?.find((one) => unrelatedCodes.has(one.code));
  return reason === undefined ? null : `its run was disturbed: ${reason.sentence}`;
}

export function summariseCanary(results: readonly CanaryResult[], notApplicable: readonly NotApplicable[]) {
  const caught = results.filter(({ outcome }) => outcome?.caught === true);
  const unfinished = results.filter((result) => !caught.includes(result) && whyUnfinished(result) !== null);
  const others = results.filter((result) => !caught.includes(result) && !unfinished.includes(result));
  const silent = others.filter(({ outcome }) => outcome?.told === 0);
  const missed = others.filter((result) => !silent.includes(result));
  return {
    caught: caught.length,
    of: results.length,
    missed: missed.map(({ lie }) => lie),
    not_told: silent.map(({ lie }) => lie),
    /** Whether they would have been caught is unknown. */
    not_finished: unfinished.map(({ lie }) => lie),
    not_applicable: notApplicable,
    smallest_staleness_caught_ms:
      results.find(({ lie }) => lie === "stale-read")?.outcome?.staleness?.smallest_caught_ms ?? null,
    lies: results,
  };
}

/** Why a lie's run did not finish. A caught lie counts as finished. */
export function whyUnfinished({ outcome, exit_code: exitCode, broken }: CanaryResult): string | null {
  if (outcome?.caught === true) return null;
  return broken ?? (outcome === null ? `its run gave no verdict (exit code ${exitCode})` : null);
}

/** A campaign whose canary missed a lie, or did not finish, is unknown, whatever its runs say. */
export const canaryExitCode = ({ caught, of }: CanarySummary): ExitCode =>
  caught === of && of > 0 ? exitCodes.valid : exitCodes.unknown;

/** Describes how stale a read must be to be caught. An `info` operation may excuse some reads. */
function sharpness({ lies }: CanarySummary): string {
  const staleness = lies.find(({ lie }) => lie === "stale-read")?.outcome?.staleness ?? null;
  if (staleness === null || staleness.bins.length === 0) return "";
  const { bins, smallest_caught_ms: smallest } = staleness;
  const told = bins.reduce((sum, bin) => sum + bin.told, 0);
  const caught = bins.reduce((sum, bin) => sum + bin.caught, 0);
  const from =
    smallest === null ? "under 90 % at every staleness" : `at least 90 % from ${smallest} ms of staleness on`;
  return `; ${caught} of ${told} stale reads are caught on their own, ${from}`;
}

/** One table row per lie. */
export function canaryRows(summary: CanarySummary): readonly CanaryRow[] {
  const told = summary.lies.map((result): CanaryRow => {
    const { lie, outcome } = result;
    const { meaning, oneIn } = lieKinds[lie];
    const why = whyUnfinished(result);
    if (why !== null || outcome === null) return { lie, outcome: "not finished", detail: `${meaning}: ${why ?? ""}` };
    if (outcome.told === 0) return { lie, outcome: "not told", detail: `${meaning}: no opportunity came` };
    const how = `${outcome.told} told at ${outcome.opportunities} opportunities, one in ${oneIn}`;
    return outcome.caught
      ? { lie, outcome: "caught", detail: `${meaning}: by ${outcome.caught_by ?? "a checker"}; ${how}` }
      : { lie, outcome: "missed", detail: `${meaning}: ${how}` };
  });
  const none = summary.not_applicable.map(({ lie, why }): CanaryRow => ({
    lie,
    outcome: "not applicable",
    detail: why,
  }));
  return [...told, ...none];
}

/** One terminal line per lie. Bad outcomes are in capitals. */
export function canaryLines(summary: CanarySummary): readonly string[] {
  const unfinished = summary.not_finished.length;
  const cut = unfinished === 0 ? "" : `; the canary did not finish: ${unfinished} of its runs are incomplete`;
  return [
    `canary   ${summary.caught} of ${summary.of} lies caught${sharpness(summary)}${cut}`,
    ...canaryRows(summary).map(({ lie, outcome, detail }) => {
      const isFine = outcome === "caught" || outcome === "not applicable";
      return `  ${isFine ? outcome : outcome.toUpperCase()} ${lie}: ${detail}`;
    }),
  ];
}
