// The result of one run takes about 10 KB. So a large campaign keeps only a brief of each, and its
// summary lists only some runs. The folder of each run still has everything.
import { grouped, runnerStrain, strengthOf } from "../../checker/index.js";
import { exitCodes } from "../../run/index.js";
import { exitLabels, labelOf, seenOf, type RunSummary } from "../batch/run-summary.js";
import { isCanaryRun, type Header } from "./header.js";
import type { SummaryRow } from "./summary.js";

/** For each exit code, a hunt or a large campaign lists this many runs: those with the lowest numbers. */
export const maxListed = 1_000;
const maxRunsShownWhole = 2_000;

export const isLarge = ({ work }: Header): boolean => work.kind === "campaign" && work.runs > maxRunsShownWhole;

const briefFields: ReadonlySet<string> = new Set(
  "exit_code duration_ms summary valid error seed counts unknown directory report coverage machine".split(" "),
);

/** What the record and the summary keep of a result. */
export function keptOf(header: Header, run: number, result: RunSummary): RunSummary {
  if (!isLarge(header) || isCanaryRun(header, run)) return result;
  return {
    ...(Object.fromEntries(Object.entries(result).filter(([name]) => briefFields.has(name))) as RunSummary),
    violations: (result.violations ?? []).map(seenOf),
    // These measures show that a run was starved.
    strength: strengthOf(result).filter((measure) => runnerStrain([measure]) > 1),
  };
}

/** The first runs of each result but "valid", and the first run of each fingerprint. */
export function listedOfLarge(rows: readonly SummaryRow[]): readonly SummaryRow[] {
  const times = new Map<number | string, number>();
  const count = (key: number | string): number => times.set(key, (times.get(key) ?? 0) + 1).get(key) ?? 0;
  return rows.filter(({ exit_code: code, violations = [] }) => {
    if (code === null || code === exitCodes.valid) return false;
    const unseen = violations.filter(({ fingerprint }) => count(fingerprint) === 1);
    return count(labelOf({ exit_code: code, violations })) <= maxListed || unseen.length > 0;
  });
}

/** How the runs that differ only in their seeds have ended. */
export function combinationsOf(rows: readonly SummaryRow[]) {
  const groups = grouped(rows, ({ workload, nemesis, settings, on }) =>
    JSON.stringify([workload, nemesis, settings, on]),
  );
  return [...groups.values()].flatMap((own) => {
    const states = grouped(own, ({ exit_code: code }) => (code === null ? "not run" : exitLabels[code]));
    const counts = Object.fromEntries([...states].map(([state, { length }]) => [state, length]));
    return own.slice(0, 1).map(({ workload, nemesis, settings, on }) => ({ workload, nemesis, settings, on, counts }));
  });
}
