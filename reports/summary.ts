// The *report summary* holds what Minos counts and concludes about one run. The terminal, the page and the JSON each
// format this one value, and JUnit gets the terminal's lines. So no view counts by itself, and none can contradict another.
import { failuresOf, keepsBound } from "../checker/index.js";
import type { KeyResult, Verdict, Violation } from "../checker/index.js";
import { asWritten, canonical } from "../history/index.js";
import type { FaultRecord } from "./payload.js";
import { describeFurtherViolations, isAboutKey, meaningOf } from "./verdict-labels.js";
import { isConfirmed } from "./viewer/src/faults.js";

/** A command that a result offers. `next` is the one that Minos recommends. */
export interface OfferedCommand {
  readonly label: "rerun" | "control" | "inspect" | "next";
  readonly command: string;
}

/**
 * Whether the run has tested enough. A violation does not need that, a file cannot show it, and an unknown run has not
 * shown it, even if it meets each requirement.
 */
export type StrengthStanding = "sufficient" | "too weak" | "not shown" | "not needed" | "not judged";

/** How many keys or workloads were judged, and how many of them are not valid. */
export interface Tally {
  readonly judged: number;
  readonly violated: number;
  readonly unknown: number;
}

export interface ReportSummary {
  /** The name of the first violation, or what the verdict means. */
  readonly headline: string;
  readonly counts: Verdict["counts"];
  readonly faults: {
    readonly recorded: number;
    /** The faults that Minos has seen take effect at their targets. */
    readonly confirmed: number;
    readonly kinds: readonly { readonly kind: string; readonly confirmed: number }[];
  };
  readonly violations: {
    readonly listed: number;
    /** Whether the listed ones are only examples of those in the history. */
    readonly partial: boolean;
    /** Sentences about the violations beyond the first. */
    readonly notes: readonly string[];
  };
  readonly keys: Tally;
  readonly workloads: Tally;
  readonly strength: { readonly standing: StrengthStanding; readonly required: number; readonly met: number };
  /** The first one repeats the run. */
  readonly commands: readonly [OfferedCommand, ...OfferedCommand[]];
}

export interface SummaryInput {
  readonly verdict: Verdict;
  readonly faults: readonly Pick<FaultRecord, "kind" | "state">[];
  /** True for a history that was read from a file. */
  readonly isRecorded?: boolean;
  readonly rerun: string;
  /** The commands that follow `rerun`. */
  readonly next?: readonly OfferedCommand[] | undefined;
}

export function summaryOf({ verdict, faults, isRecorded = false, rerun, next = [] }: SummaryInput): ReportSummary {
  const failures = failuresOf(verdict);
  const [first] = failures;
  const confirmed = faults.filter(isConfirmed);
  const byKind = [...Map.groupBy(confirmed, ({ kind }) => kind)];

  return {
    headline: first === undefined ? meaningOf(verdict) : violationTitle(first),
    counts: verdict.counts,
    faults: {
      recorded: faults.length,
      confirmed: confirmed.length,
      kinds: byKind.map(([kind, { length }]) => ({ kind, confirmed: length })),
    },
    violations: {
      listed: failures.length,
      partial: failures.some(
        ({ counterexample, count = 0 }) => counterexample !== undefined || count > failures.length,
      ),
      notes: describeFurtherViolations(verdict),
    },
    keys: tallyOf(verdict.checkers.flatMap(({ keys = [] }) => keys).map(withGapsOf(verdict))),
    workloads: tallyOf(verdict.workloads ?? []),
    strength: strengthOf(verdict, isRecorded),
    commands: [{ label: "rerun", command: rerun }, ...next],
  };
}

/**
 * Returns a function that gives a key's result in the light of the whole verdict. A checker calls a key valid if it finds
 * nothing wrong, but the key is unknown if the run never wrote or read it.
 */
export function withGapsOf({ unknown }: Pick<Verdict, "unknown">): (result: KeyResult) => KeyResult {
  const gaps = new Map(unknown.flatMap(({ key, message }) => (key === undefined ? [] : [[canonical(key), message]])));
  return (result) => {
    const reason = gaps.size > 0 && result.valid === true ? gaps.get(canonical(result.key)) : undefined;
    return reason === undefined ? result : { ...result, valid: "unknown", reason };
  };
}

/**
 * Names a violation, as in `stale read (key "k4")`. An anomaly of transactions adds its class: `write skew (G2-item)`.
 */
export function violationTitle(violation: Violation): string {
  const { key, counterexample } = violation;
  const name = violation.name ?? violation.class;
  const anomalyName = counterexample?.name ?? name;

  if (anomalyName !== name) return `${anomalyName} (${violation.class})`;
  return isAboutKey(violation) ? `${name} (key ${asWritten(key)})` : name;
}

const tallyOf = (results: readonly Pick<Verdict, "valid">[]): Tally => ({
  judged: results.length,
  violated: results.filter(({ valid }) => valid === false).length,
  unknown: results.filter(({ valid }) => valid === "unknown").length,
});

function strengthOf({ valid, strength, unknown }: Verdict, isRecorded: boolean): ReportSummary["strength"] {
  // `not-asked` marks a requirement that does not apply to this run.
  const required = strength.filter(({ bound }) => bound !== null && bound.kind !== "not-asked");
  const counts = { required: required.length, met: required.filter(keepsBound).length };
  const isWeak = counts.met < counts.required || unknown.some(({ code }) => code === "weak" || code === "vacuous");

  if (valid === false) return { standing: "not needed", ...counts };
  if (isRecorded) return { standing: "not judged", ...counts };
  if (isWeak) return { standing: "too weak", ...counts };
  return { standing: valid === true ? "sufficient" : "not shown", ...counts };
}
