// Keeps a large campaign small in memory and on disk. The result of one run takes about 10 KB. So a large campaign logs
// only some fields of each result, and its summary lists only some runs. Each run's own folder still has everything.
import { runnerStrain, strengthOf } from "../../checker/index.js";
import { exitCodes } from "../../run/index.js";
import { exitLabels, labelOf, withoutProof, type RunSummary } from "../batch/run-summary.js";
import { isCanaryRun, isRealHunt, type Header } from "./header.js";
import type { SummaryRow } from "../summary/summary.js";

/**
 * The summary of a hunt or a large campaign lists the first this many runs of each label, such as "violation",
 * "known bug" or "unknown" (see `labelOf`). Valid runs are only counted.
 */
export const maxListed = 1_000;
/** A campaign with more runs than this is large. */
const maxRunsShownWhole = 2_000;

export const isLarge = ({ work }: Header): boolean => work.kind === "campaign" && work.runs > maxRunsShownWhole;

/** The fields of a result that a large campaign keeps as they are. */
const briefFields: ReadonlySet<string> = new Set(
  "exit_code duration_ms summary valid error seed counts unknown directory report coverage machine setup_warnings interrupted".split(
    " ",
  ),
);

/** The fields that a hunt on real nodes keeps of a valid run. */
const fieldsOfValidHuntRun: ReadonlySet<string> = new Set(
  "exit_code duration_ms summary valid sizes states warnings setup_warnings reached".split(" "),
);

const withOnly = (fields: ReadonlySet<string>, result: RunSummary): RunSummary =>
  Object.fromEntries(Object.entries(result).filter(([name]) => fields.has(name))) as RunSummary;

/**
 * What is kept of a run's result. A large campaign drops much, except for its few canary runs. So does a hunt on real
 * nodes, for its valid runs.
 */
export function retainedResult(header: Header, run: number, result: RunSummary): RunSummary {
  if (isRealHunt(header) && result.exit_code === exitCodes.valid) return withOnly(fieldsOfValidHuntRun, result);
  if (!isLarge(header) || isCanaryRun(header, run)) return result;
  return {
    ...withOnly(briefFields, result),
    violations: (result.violations ?? []).map(withoutProof),
    // A run's measures of test strength include how far its runner, the process that drives clients and faults, fell
    // behind schedule. Keep only such a measure that is over its limit, because `isStarved` tells by it that the
    // machine was overloaded.
    strength: strengthOf(result).filter((measure) => runnerStrain([measure]) > 1),
  };
}

/**
 * The runs that the summary of a large campaign lists: the first `maxListed` of each label other than "valid". A later
 * run is listed too if it is the first with some violation's fingerprint, so that no distinct failure is hidden.
 */
export function rowsToList(rows: readonly SummaryRow[]): readonly SummaryRow[] {
  /** How often each label and each fingerprint has come so far. */
  const timesSeen = new Map<string, number>();
  const countAnother = (key: string): number => {
    const times = (timesSeen.get(key) ?? 0) + 1;
    timesSeen.set(key, times);
    return times;
  };

  return rows.filter((row) => {
    const { exit_code: code, violations = [] } = row;
    if (code === null || code === exitCodes.valid) return false;
    const newViolations = violations.filter(({ fingerprint }) => countAnother(fingerprint) === 1);
    const rankInLabel = countAnother(labelOf(row));
    return rankInLabel <= maxListed || newViolations.length > 0;
  });
}

/** The runs of a campaign that differ only in their seeds. */
export interface Combination extends Pick<SummaryRow, "workload" | "nemesis" | "settings" | "on"> {
  /** How many of these runs have each result, such as `{ valid: 98, violation: 2 }`. */
  readonly counts: Readonly<Record<string, number>>;
}

/** Groups the runs by their workload, nemesis, settings and backend, and counts the results of each group. */
export function combinationsOf(rows: readonly SummaryRow[]): readonly Combination[] {
  const groups = Map.groupBy(rows, ({ workload, nemesis, settings, on }) =>
    JSON.stringify([workload, nemesis, settings, on]),
  );

  const combinations: Combination[] = [];
  for (const sameRows of groups.values()) {
    const [first] = sameRows;
    if (first === undefined) continue;
    const byResult = Map.groupBy(sameRows, ({ exit_code: code }) => (code === null ? "not run" : exitLabels[code]));
    const counts = Object.fromEntries([...byResult].map(([result, { length }]) => [result, length]));
    const { workload, nemesis, settings, on } = first;
    combinations.push({ workload, nemesis, settings, on, counts });
  }
  return combinations;
}
