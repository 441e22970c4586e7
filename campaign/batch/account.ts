// Adds runs up to one result. Hunts, campaigns, replays and `minos ci` all ask this file whether their runs
// are green, so that none of them can overlook a run.
//
// The commands differ in how many clean runs they need. They do not differ in what the other runs mean:
//
//   violation      red, also if it is another one than the command has looked for
//   suspect        never green, because the system has behaved suspiciously
//   unjudged       never green, because a violation may be just what kept the run from its verdict
//   inconclusive   says nothing, as on a busy machine, so further clean runs can make up for it
//   known bug      says nothing either, because the user has accepted it
//
// For example, a rule that throws at a damaged record in three of nine runs leaves six clean ones. Those three are the
// very runs that had the bug.
import { causeOf, isDeath, type Cause, type Validity } from "../../checker/index.js";
import { suspicionOf, type RunSummary } from "./run-summary.js";

export type RunKind = "clean" | "violation" | "suspect" | "unjudged" | "inconclusive" | "known bug";
export type RunCounts = Readonly<Partial<Record<RunKind, number>>>;

/** What the account reads of a run. */
export type AccountedRun = Pick<RunSummary, "valid" | "unknown" | "error" | "cut_off"> & {
  readonly violations?: readonly { readonly class: string; readonly known?: { readonly isAccepted: boolean } }[];
};

/** A checker or a client fails in these ways if the system gives it data that it has never seen. */
const causesOfBadData: ReadonlySet<Cause> = new Set(["checker-failed", "model-does-not-fit"]);

/** Whether a checker has failed on the run's history. Such a run may never come again, so nothing may replace it. */
export const hasFailedChecker = ({ unknown = [] }: AccountedRun): boolean =>
  unknown.some((reason) => causesOfBadData.has(causeOf(reason)));

export function kindOfRun(run: AccountedRun): RunKind {
  const { valid, violations = [], unknown = [], error } = run;
  if (valid === true) return "clean";

  const findings = valid === false ? violations : [suspicionOf(run) ?? []].flat();
  const isAccepted = findings.length > 0 && findings.every(({ known }) => known?.isAccepted === true);
  if (valid === false && !isAccepted) return "violation";
  if (findings.length > 0 && !isAccepted) return "suspect";
  // A high speed may explain why a node has ended, but nobody has measured that.
  if (unknown.some((reason) => reason.withheld !== undefined && isDeath(reason))) return "suspect";
  if (hasFailedChecker(run)) return "unjudged";
  if (isAccepted) return "known bug";
  // A run in a thread has no verdict at all if its node has died during the boot.
  if (unknown.some(isDeath)) return "suspect";
  if (run.cut_off !== undefined) return run.cut_off === "late" ? "inconclusive" : "unjudged";

  // A real system may be too slow for its boot once, or find a port taken. It has had no fault by then.
  if (valid === undefined || error !== undefined) return error?.code === "system" ? "inconclusive" : "unjudged";

  // Only the decisive reason counts here, because a failure of the machine also cuts its run short.
  const [cause] = unknown.map(causeOf);
  return cause === "cut-short" || cause === "client-broke-contract" ? "unjudged" : "inconclusive";
}

export function countKinds(kinds: readonly RunKind[]): RunCounts {
  const counts: Partial<Record<RunKind, number>> = {};
  for (const kind of kinds) counts[kind] = (counts[kind] ?? 0) + 1;
  return counts;
}

/** Whether one such run keeps its series from being green, whatever the other runs show. */
export const rulesOutGreen = (kind: RunKind): boolean => addUp({ [kind]: 1 }, { hasEnoughClean: true }) !== true;

export interface SeriesEnd {
  /** Whether the clean runs are as many and as strong as the command needs. */
  readonly hasEnoughClean: boolean;
  /** Whether a signal, or anything else but the command's own limits, has ended the series. */
  readonly isCutShort?: boolean;
}

/** The result of a whole series of runs. */
export function addUp(counts: RunCounts, { hasEnoughClean, isCutShort = false }: SeriesEnd): Validity {
  const { violation = 0, suspect = 0, unjudged = 0 } = counts;
  if (violation > 0) return false;
  return suspect + unjudged === 0 && hasEnoughClean && !isCutShort ? true : "unknown";
}
