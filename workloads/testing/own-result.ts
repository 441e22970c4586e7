// What a workload's checker says beyond linearizability.
import { resultsOf, type CheckerResult, type Recorded } from "../../checker/index.js";
import type { Workload, WorkloadRun } from "../workload.js";

export type History = Pick<Recorded, "operations" | "events">;

export const isOwn = ({ checker }: CheckerResult): boolean => !["linearizability", "failed-but-seen"].includes(checker);

/** Null if the workload leaves everything to its model. */
export function ownResult({ checker }: Workload, { setup }: WorkloadRun, history: History): CheckerResult | null {
  // The search stops at once: these tests do not ask for it.
  const quick = { engine: "wing-gong", budget: { configurations: 1 }, corruptions: { count: 0 } } as const;
  const results = resultsOf(checker, { mode: "run", initial: null, faults: [], setup, ...quick, ...history });
  return results.find(isOwn) ?? null;
}
