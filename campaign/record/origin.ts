// Says where in a run of a hunt its failure has shown: in which trial, of which family, and under which workload.
//
// That is where to begin a search for the cause, and no more. Damage can lie unseen for several trials, until a read or
// a restart brings it to light.
import type { UnknownReason } from "../../checker/index.js";
import { suspicionOf, type RunSummary, type SeenViolation } from "../batch/run-summary.js";

export interface Origin {
  /** The trial's number in the run's plan, and its family. Both are null before the first trial. */
  readonly trial: number | null;
  readonly family: string | null;
  /** Null if the failure concerns no single workload of several, as a crash does. */
  readonly workload: string | null;
}

type EndedRun = Pick<RunSummary, "valid" | "violations" | "unknown" | "reached">;

/** The violation that stands for its run: the worst one that is neither a known bug nor documented, or else the worst. */
const decisiveViolationOf = ({ violations = [] }: Pick<EndedRun, "violations">): SeenViolation | undefined =>
  violations.find(({ known, documented }) => (known ?? documented) === undefined) ?? violations[0];

/** The reason that stands for a find which counts only at normal speed (docs/speed.md), if the run has one. */
export const findAtSpeedOf = ({ unknown = [] }: Pick<EndedRun, "unknown">): UnknownReason | undefined =>
  unknown.find(({ withheld }) => withheld?.dependsOnTime === false) ??
  unknown.find(({ withheld }) => withheld !== undefined);

/** The origin of a run's violation, suspicion or find at speed. Null if it has none, or has not said what it reached. */
export function originOf(run: EndedRun): Origin | null {
  const violation = decisiveViolationOf(run);
  if (violation !== undefined) return originAt(run, violation.happenedByNs ?? violation.timeNs, violation.workload);

  const reason = suspicionOf(run) ?? findAtSpeedOf(run);
  return reason === undefined ? null : originOfReason(run, reason);
}

/** The origin of a reason for an unknown verdict. */
export const originOfReason = (run: EndedRun, { withheld, workload }: UnknownReason): Origin | null =>
  originAt(run, withheld?.timeNs, workload);

/** A failure without a time belongs to the last trial, because no trial begins after the system has failed to serve. */
function originAt({ reached }: EndedRun, timeNs: number | null | undefined, workload?: string): Origin | null {
  if (reached === undefined) return null;

  const trial = reached.trials.findLast(({ begin_ns: beginNs }) => beginNs <= (timeNs ?? Infinity));
  const [only] = reached.workloads.length === 1 ? reached.workloads : [];
  return { trial: trial?.trial ?? null, family: trial?.family ?? null, workload: workload ?? only?.name ?? null };
}

/** The origin in words, as in `trial 7, family absence, workload register`. Empty if nothing is known. */
export function describeOrigin(origin: Origin | null): string {
  const known = Object.entries(origin ?? {}).filter(([, value]) => value !== null);
  return known.map(([name, value]) => `${name} ${value}`).join(", ");
}
