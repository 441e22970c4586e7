// Says where in a run of a hunt the cause of its failure probably lies: in which trial, of which family, and under which
// workload. The trials are those of the violation's window (checker/explain/window.ts).
import { failuresOf, type UnknownReason } from "../../checker/index.js";
import { familiesOf } from "../../nemesis/index.js";
import { findAtSpeedOf, suspicionOf, type RunSummary, type SeenViolation } from "../batch/run-summary.js";

export interface Origin {
  /** The trial's number in the run's plan, and its family. Both are null before the first trial. */
  readonly trial: number | null;
  readonly family: string | null;
  /** Null if the failure concerns no single workload of several, as a crash does. */
  readonly workload: string | null;
  /** The other trials that fit, if there are any. */
  readonly other_trials?: readonly number[];
}

type EndedRun = Pick<RunSummary, "valid" | "violations" | "unknown" | "reached">;

/** The failure that stands for its run: the worst one that is neither a known bug nor documented, or else the worst. */
export function decisiveFailureOf(run: Pick<EndedRun, "violations" | "unknown">): SeenViolation | undefined {
  const failures = failuresOf(run);
  return failures.find(({ known, documented }) => (known ?? documented) === undefined) ?? failures[0];
}

/** Whether the find at speed of `run` is the very crash that the run `violated` has as a violation. */
export function isSameCrashAtSpeed(run: EndedRun, violated: EndedRun): boolean {
  const { class: name, fingerprint } = findAtSpeedOf(run)?.withheld ?? {};
  if (name !== "crash" || run.valid === false) return false;
  return (violated.violations ?? []).some((violation) => violation.fingerprint === fingerprint);
}

/** The origin of a run's violation, suspicion or find at speed. Null if it has none, or has not said what it reached. */
export function originOf(run: EndedRun): Origin | null {
  const failure = decisiveFailureOf(run);
  if (failure !== undefined) return originOfFailure(run, failure);

  const reason = suspicionOf(run) ?? findAtSpeedOf(run);
  return reason === undefined ? null : originOfReason(run, reason);
}

function originOfFailure(run: EndedRun, { trial, window, workload }: SeenViolation): Origin | null {
  const origin = originIn(run, trial, workload);
  const others = (window?.trials ?? []).map((other) => other.trial).filter((number) => number !== trial?.trial);
  return origin === null || others.length === 0 ? origin : { ...origin, other_trials: others };
}

/**
 * The origin of a reason for an unknown verdict. A reason without a time belongs to the last trial, because no trial
 * begins after the system has failed to serve.
 */
export function originOfReason(run: EndedRun, { withheld, workload }: UnknownReason): Origin | null {
  const trial = run.reached?.trials.findLast(({ begin_ns: beginNs }) => beginNs <= (withheld?.timeNs ?? Infinity));
  return originIn(run, trial, workload);
}

function originIn({ reached }: EndedRun, trial: SeenViolation["trial"], workload?: string): Origin | null {
  if (reached === undefined) return null;

  const [only] = reached.workloads.length === 1 ? reached.workloads : [];
  return { trial: trial?.trial ?? null, family: trial?.family ?? null, workload: workload ?? only?.name ?? null };
}

/** The origin in words, as in `trial 7, family absence, workload register`. Empty if nothing is known. */
export function describeOrigin(origin: Origin | null): string {
  const { other_trials: others = [], ...best } = origin ?? {};
  const known = Object.entries(best).filter(([, value]) => value !== null);
  const text = known.map(([name, value]) => `${name} ${String(value)}`).join(", ");
  if (others.length === 0) return text;
  return `${text}; ${others.length === 1 ? `trial ${others[0]} fits` : `${others.length} other trials fit`} too`;
}

/** A family that may have caused the failure of a run. */
export interface Blame {
  readonly family: string;
  readonly workloads: readonly string[];
  /** Whether the failure is a violation, and this family fits it best. */
  readonly isBlamed: boolean;
  readonly report: string | undefined;
}

type ListedRun = EndedRun & Pick<RunSummary, "find" | "report">;

function fittingFamiliesOf(run: ListedRun): readonly string[] {
  const { trial, other_trials: others = [] } = originOf(run) ?? {};
  const fitting = run.reached?.trials.filter((begun) => begun.trial === trial || others.includes(begun.trial)) ?? [];
  return [...new Set(fitting.flatMap(familiesOf))];
}

/**
 * The families that may have caused the failures of a hunt. The runs of one find narrow each other down: if some
 * families fit all of them, the others are cleared, and a family that is left alone takes the blame.
 */
export function blamesOf(runs: readonly ListedRun[]): readonly Blame[] {
  const failed = runs.filter((run) => run.valid === false || suspicionOf(run) !== null);

  return [...Map.groupBy(failed, ({ find }) => find).values()].flatMap((alike) => {
    const [first = [], ...others] = alike.map(fittingFamiliesOf);
    const common = first.filter((family) => others.every((families) => families.includes(family)));

    return alike.flatMap((run) => {
      const { family: best = null, workload = null } = originOf(run) ?? {};
      const bestFamilies = best === null ? [] : familiesOf({ family: best });
      // A failure without a workload, such as a crash, belongs to all workloads of its run.
      const workloads = workload === null ? (run.reached?.workloads ?? []).map(({ name }) => name) : [workload];

      return (common.length > 0 ? common : fittingFamiliesOf(run)).map((family) => {
        const isBlamed = run.valid === false && (common.length === 1 || bestFamilies.includes(family));
        return { family, workloads, isBlamed, report: run.report };
      });
    });
  });
}
