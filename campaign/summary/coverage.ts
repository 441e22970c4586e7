// What the runs of a campaign have covered together. Coverage is counted in pairs of a fault and an operation, such as
// a kill of the leader while a put was in flight. The fault is given by its kind and by the role of its target.
// Each run lists the pairs that it has seen, and those that its plan made possible.
import type { Coverage } from "../../run/index.js";

export interface CampaignCoverage {
  /** How many distinct pairs any run has seen. */
  readonly seen: number;
  /** How many distinct pairs any run could have seen. */
  readonly possible: number;
  /** The possible pairs that no run has seen. */
  readonly never_seen: readonly string[];
}

export function sumCoverage(runs: readonly Coverage[]): CampaignCoverage {
  const seen = new Set(runs.flatMap((run) => run.seen));
  const possible = new Set(runs.flatMap((run) => [...run.possible, ...run.seen]));
  return { seen: seen.size, possible: possible.size, never_seen: [...possible].filter((pair) => !seen.has(pair)) };
}
