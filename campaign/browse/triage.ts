// Triage groups all violations in a results folder by their fingerprints: short texts that are equal for violations
// that probably have the same cause. It tells for each group whether it is new, ongoing, rare or resolved. For that it
// compares the runs of the current build, which is the build of the newest run, with those of earlier builds. Only runs
// of the same subject (see `TriagedRun`) are compared.
import { basename } from "node:path";
import { getOrCreate, type Verdict } from "../../checker/index.js";
import type { Plan } from "../../run/index.js";
import { isSimulated, subjectOf, withKnownBad } from "../../plan/index.js";

/** What triage needs of a run. */
export interface TriagedRun {
  readonly path: string;
  /** The start time, as a sortable string. */
  readonly stamp: string;
  /** What was tested: the system, its deliberate bug (mutant) if it has one, and on real clusters its settings. */
  readonly subject: string;
  /** The hash of the system's code, or an empty text if that is unknown. */
  readonly build: string;
  /** The workload, the nemesis and the backend. Only a run of the same kind could have shown the same violation. */
  readonly kind: string;
  /** How many operations the run had. */
  readonly operations: number;
  readonly violations: readonly { readonly fingerprint: string; readonly message: string }[];
}

/**
 * The state of a violation.
 * - `new`: only the current build shows it.
 * - `ongoing`: earlier builds showed it too.
 * - `resolved`: no current run shows it, and at its earlier rate that would happen with a chance below 5 %.
 * - `rare`: no current run shows it, but there are too few of them to call it resolved.
 */
export type TriageState = "new" | "ongoing" | "resolved" | "rare";

/** How many `runs` could have shown a violation, and in how many it was `shown`. */
interface Count {
  readonly runs: number;
  readonly shown: number;
}

/** The runs of one subject that have a violation with the same fingerprint. */
export interface TriageGroup {
  readonly fingerprint: string;
  readonly subject: string;
  readonly state: TriageState;
  /** How many runs show the violation. */
  readonly count: number;
  /** The timestamps of the first and of the last such run. */
  readonly first: string;
  readonly last: string;
  /** The runs of the current build that have the same subject and kind as a run with the violation. */
  readonly now: Count;
  /** The same count for the runs of earlier builds. */
  readonly before: Count;
  /** The run with the fewest operations that shows the violation. */
  readonly cheapest: { readonly path: string; readonly operations: number; readonly message: string };
}

const stateOrder: readonly TriageState[] = ["new", "ongoing", "rare", "resolved"];
/** A violation counts as resolved if the chance that all current runs have merely missed it is below this value. */
const significance = 0.05;

/** Groups violations: new ones first, then the most frequent. */
export function triage(runs: readonly TriagedRun[]): readonly TriageGroup[] {
  const inOrder = runs.toSorted((one, other) => compare(one.stamp, other.stamp));
  const groups = new Map<string, { readonly fingerprint: string; readonly shown: TriagedRun[] }>();
  for (const run of inOrder) {
    for (const fingerprint of new Set(run.violations.map((violation) => violation.fingerprint))) {
      const key = JSON.stringify([run.subject, fingerprint]);
      getOrCreate(groups, key, () => ({ fingerprint, shown: [] })).shown.push(run);
    }
  }

  return [...groups.values()]
    .map(({ fingerprint, shown }) => groupOf(fingerprint, shown, inOrder))
    .toSorted(
      (one, other) => stateOrder.indexOf(one.state) - stateOrder.indexOf(other.state) || other.count - one.count,
    );
}

/** `shown` are the runs with the fingerprint, and `all` are all runs. Both lists are sorted by time. */
function groupOf(fingerprint: string, shown: readonly TriagedRun[], all: readonly TriagedRun[]): TriageGroup {
  const first = shown[0];
  const last = shown.at(-1);
  const cheapest = shown.toSorted((one, other) => one.operations - other.operations)[0];
  if (first === undefined || last === undefined || cheapest === undefined)
    throw new Error("expected at least one run in each group of violations, but a group is empty");

  const ofSubject = all.filter((run) => run.subject === first.subject);
  const currentBuild = ofSubject.at(-1)?.build ?? "";
  const kinds = new Set(shown.map(({ kind }) => kind));
  const comparable = ofSubject.filter(({ kind }) => kinds.has(kind));
  const countCurrent = (runs: readonly TriagedRun[]): number =>
    runs.filter(({ build }) => build === currentBuild).length;
  const now = { runs: countCurrent(comparable), shown: countCurrent(shown) };
  const before = { runs: comparable.length - now.runs, shown: shown.length - now.shown };

  const message = cheapest.violations.find((violation) => violation.fingerprint === fingerprint)?.message ?? "";
  return {
    fingerprint,
    subject: first.subject,
    state: stateOf(now, before),
    count: shown.length,
    first: first.stamp,
    last: last.stamp,
    now,
    before,
    cheapest: { path: cheapest.path, operations: cheapest.operations, message },
  };
}

function stateOf(now: Count, before: Count): TriageState {
  if (now.shown > 0) return before.shown > 0 ? "ongoing" : "new";
  // The chance that all current runs miss the violation, if it still comes at the rate that it had in earlier builds.
  const chanceOfMiss = (1 - before.shown / before.runs) ** now.runs;
  return now.runs > 0 && chanceOfMiss < significance ? "resolved" : "rare";
}

function compare(one: string, other: string): number {
  if (one === other) return 0;
  return one < other ? -1 : 1;
}

/** What triage needs of a stored run. Null for a canary's run, in which Minos itself has falsified answers. */
export function triagedRun(path: string, plan: Plan, { violations, counts }: Verdict): TriagedRun | null {
  if ((plan.canary ?? null) !== null) return null;

  // The settings are part of the subject. Otherwise clean runs with a safe setting would mark the violation of an
  // unsafe one as resolved. Simulated runs are the exception, because each seed of a hunt draws settings of its own.
  const settings = isSimulated(plan) ? undefined : withKnownBad(plan, null).settings;
  return {
    path,
    stamp: basename(path),
    subject: subjectOf(plan) + (settings === undefined ? "" : ` (${settings})`),
    build: plan.build ?? "",
    kind: [plan.workload.name, plan.nemesis.name, plan.on].join(" "),
    operations: counts.operations,
    violations: violations.map(({ fingerprint, message }) => ({ fingerprint, message })),
  };
}
