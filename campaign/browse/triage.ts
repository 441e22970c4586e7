// Groups all violations in a results folder by fingerprint, with their state: new, ongoing, rare or
// resolved. Only runs of the same system and mutant are compared; "now" is the build of the
// newest run.
import { basename } from "node:path";
import { getOrCreate, type Verdict } from "../../checker/index.js";
import type { Plan } from "../../run/index.js";
import { isSimulated, subjectOf, withKnownBad } from "../../plan/index.js";

export type TriagedRun = Readonly<NonNullable<ReturnType<typeof triagedRun>>>;

/**
 * The state of a violation.
 * - `new`: only the current build shows it.
 * - `ongoing`: earlier builds showed it too.
 * - `resolved`: absent from enough current runs for 95 % confidence, at its earlier rate.
 * - `rare`: absent from the current runs, but they are too few.
 */
export type TriageState = "new" | "ongoing" | "resolved" | "rare";

export type TriageGroup = Readonly<ReturnType<typeof groupOf>>;

const order: readonly TriageState[] = ["new", "ongoing", "rare", "resolved"];
/** A violation is resolved if the chance of missing it is below this. */
const significance = 0.05;

/** Groups violations: new ones first, then the most frequent. */
export function triage(runs: readonly TriagedRun[]): readonly TriageGroup[] {
  const inOrder = runs.toSorted((one, other) => compare(one.stamp, other.stamp));
  const groups = new Map<string, { readonly fingerprint: string; readonly shown: TriagedRun[] }>();
  for (const run of inOrder)
    for (const fingerprint of new Set(run.violations.map((violation) => violation.fingerprint)))
      getOrCreate(groups, JSON.stringify([run.subject, fingerprint]), () => ({ fingerprint, shown: [] })).shown.push(
        run,
      );
  return [...groups.values()]
    .map(({ fingerprint, shown }) => groupOf(fingerprint, shown, inOrder))
    .toSorted((one, other) => order.indexOf(one.state) - order.indexOf(other.state) || other.count - one.count);
}

function groupOf(fingerprint: string, shown: readonly TriagedRun[], all: readonly TriagedRun[]) {
  const subject = all.filter((run) => run.subject === shown[0]?.subject);
  const build = subject.at(-1)?.build ?? "";
  const kinds = new Set(shown.map(({ kind }) => kind));
  const able = subject.filter(({ kind }) => kinds.has(kind));
  const count = (list: readonly TriagedRun[], now: boolean): number =>
    list.filter((run) => (run.build === build) === now).length;
  const now = { runs: count(able, true), shown: count(shown, true) };
  const before = { runs: count(able, false), shown: count(shown, false) };
  const first = shown[0];
  const last = shown.at(-1);
  const cheapest = shown.toSorted((one, other) => one.operations - other.operations)[0];
  if (first === undefined || last === undefined || cheapest === undefined) throw new Error("a group without runs");
  const message = cheapest.violations.find((one) => one.fingerprint === fingerprint)?.message ?? "";
  return {
    fingerprint,
    subject: first.subject,
    state: stateOf(now, before),
    count: shown.length,
    first: first.stamp,
    last: last.stamp,
    /** Runs with the present build that could have reproduced it, and how many did. */
    now,
    /** The same with earlier builds. */
    before,
    /** The run with the fewest operations that shows it. */
    cheapest: { path: cheapest.path, operations: cheapest.operations, message },
  };
}

type Count = Readonly<Record<"shown" | "runs", number>>;

function stateOf(now: Count, before: Count): TriageState {
  if (now.shown > 0) return before.shown > 0 ? "ongoing" : "new";
  const chanceOfMiss = (1 - before.shown / before.runs) ** now.runs;
  return now.runs > 0 && chanceOfMiss < significance ? "resolved" : "rare";
}

const compare = (one: string, other: string): number => (one < other ? -1 : one > other ? 1 : 0);

/** What triage needs of a run. Null for a canary run, whose violations are not the system's. */
export function triagedRun(path: string, plan: Plan, { violations, counts }: Verdict) {
  if ((plan.canary ?? null) !== null) return null;
  // Runs with a right setting must not resolve the violation of a wrong one. Each seed of a hunt draws its own.
  const settings = isSimulated(plan) ? undefined : withKnownBad(plan, null).settings;
  return {
    path,
    /** The start time, as a sortable string. */
    stamp: basename(path),
    /** System, mutant and, on real clusters, settings. */
    subject: subjectOf(plan) + (settings === undefined ? "" : ` (${settings})`),
    build: plan.build ?? "",
    /** Only runs of the same kind are compared. */
    kind: [plan.workload.name, plan.nemesis.name, plan.on].join(" "),
    operations: counts.operations,
    violations: violations.map(({ fingerprint, message }) => ({ fingerprint, message })),
  };
}
