// Summarises which canaries a campaign caught, missed, or never injected.
import type { CanaryRow } from "../../reports/index.js";
import { canaryKinds, type CanaryOutcome, type CanaryName } from "../../run/canary/index.js";
import { exitCodes, type ExitCode } from "../../run/index.js";
import type { RunSummary } from "../batch/run-summary.js";

/** A canary that no workload of the campaign allows. */
export interface NotApplicable {
  readonly canary: CanaryName;
  readonly why: string;
}

export type CanarySummary = Readonly<ReturnType<typeof summariseCanary>>;

export type CanaryResult = Readonly<ReturnType<typeof canaryResult>>;

/** Reasons for an unknown verdict that are unrelated to the canary. */
const unrelatedCodes: ReadonlySet<string> = new Set(["interrupted", "infrastructure", "starved"]);

/** The result of one canary. `run` is null if it never started. */
export function canaryResult(canary: CanaryName, run: RunSummary | null) {
  const broken = whyBroken(run);
  return {
    canary,
    /** Null: the run gave no document. */
    outcome: (run?.["canary"] ?? null) as CanaryOutcome | null,
    /** Why the run did not finish; absent if it did. */
    ...(broken === null ? {} : { broken }),
    exit_code: run?.exit_code ?? exitCodes.unknown,
    report: run?.report ?? null,
  };
}

function whyBroken(run: RunSummary | null): string | null {
  if (run === null) return "its run was not begun";
  if (run.exit_code >= exitCodes.usage) return `its run crashed (exit code ${run.exit_code})`;
  const reason = run.unknown?.find((one) => unrelatedCodes.has(one.code));
  return reason === undefined ? null : `its run was disturbed: ${reason.message}`;
}

export function summariseCanary(results: readonly CanaryResult[], notApplicable: readonly NotApplicable[]) {
  const caught = results.filter(({ outcome }) => outcome?.caught === true);
  const unfinished = results.filter((result) => !caught.includes(result) && whyUnfinished(result) !== null);
  const others = results.filter((result) => !caught.includes(result) && !unfinished.includes(result));
  const notInjected = others.filter(({ outcome }) => outcome?.falsified === 0);
  const missed = others.filter((result) => !notInjected.includes(result));
  return {
    caught: caught.length,
    of: results.length,
    missed: missed.map(({ canary }) => canary),
    not_injected: notInjected.map(({ canary }) => canary),
    /** Whether they would have been caught is unknown. */
    not_finished: unfinished.map(({ canary }) => canary),
    not_applicable: notApplicable,
    smallest_staleness_caught_ms:
      results.find(({ canary }) => canary === "stale-read")?.outcome?.staleness?.smallest_caught_ms ?? null,
    canaries: results,
  };
}

/** Why a canary's run did not finish. A caught canary counts as finished. */
export function whyUnfinished({ outcome, exit_code: exitCode, broken }: CanaryResult): string | null {
  if (outcome?.caught === true) return null;
  return broken ?? (outcome === null ? `its run gave no verdict (exit code ${exitCode})` : null);
}

/** A campaign that missed a canary, or did not finish one, is unknown, whatever its runs say. */
export const canaryExitCode = ({ caught, of }: CanarySummary): ExitCode =>
  caught === of && of > 0 ? exitCodes.valid : exitCodes.unknown;

/** Describes how stale a read must be to be caught. An `info` operation may explain some reads. */
function sharpness({ canaries }: CanarySummary): string {
  const staleness = canaries.find(({ canary }) => canary === "stale-read")?.outcome?.staleness ?? null;
  if (staleness === null || staleness.bins.length === 0) return "";
  const { bins, smallest_caught_ms: smallest } = staleness;
  const falsified = bins.reduce((sum, bin) => sum + bin.falsified, 0);
  const caught = bins.reduce((sum, bin) => sum + bin.caught, 0);
  const from =
    smallest === null ? "under 90 % at every staleness" : `at least 90 % from ${smallest} ms of staleness on`;
  return `; ${caught} of ${falsified} stale reads are caught on their own, ${from}`;
}

/** One table row per canary. */
export function canaryRows(summary: CanarySummary): readonly CanaryRow[] {
  const falsified = summary.canaries.map((result): CanaryRow => {
    const { canary, outcome } = result;
    const { meaning, oneIn } = canaryKinds[canary];
    const why = whyUnfinished(result);
    if (why !== null || outcome === null)
      return { canary, outcome: "not finished", detail: `${meaning}: ${why ?? ""}` };
    if (outcome.falsified === 0) return { canary, outcome: "not injected", detail: `${meaning}: no opportunity came` };
    const how = `${outcome.falsified} falsified at ${outcome.opportunities} opportunities, one in ${oneIn}`;
    return outcome.caught
      ? { canary, outcome: "caught", detail: `${meaning}: by ${outcome.caught_by ?? "a checker"}; ${how}` }
      : { canary, outcome: "missed", detail: `${meaning}: ${how}` };
  });
  const none = summary.not_applicable.map(({ canary, why }): CanaryRow => ({
    canary,
    outcome: "not applicable",
    detail: why,
  }));
  return [...falsified, ...none];
}

/** One terminal line per canary. Bad outcomes are in capitals. */
export function canaryLines(summary: CanarySummary): readonly string[] {
  const unfinished = summary.not_finished.length;
  const cut = unfinished === 0 ? "" : `; the canary did not finish: ${unfinished} of its runs are incomplete`;
  return [
    `canary   ${summary.caught} of ${summary.of} canaries caught${sharpness(summary)}${cut}`,
    ...canaryRows(summary).map(({ canary, outcome, detail }) => {
      const isFine = outcome === "caught" || outcome === "not applicable";
      return `  ${isFine ? outcome : outcome.toUpperCase()} ${canary}: ${detail}`;
    }),
  ];
}
