// Looks for the bugs that a frequent one hides within its own family of faults.
//
// A run ends at its first violation. If every second compaction makes a watcher miss an event, a bug that needs ten
// compactions never shows, however many runs the family gets. So when a pair of a workload and a family has failed twice
// in the same way, it gets one run to itself that goes on after violations. The worst violation of that run is then
// its find.
import { signatureOf } from "../../run/index.js";
import type { Cell } from "../record/header.js";
import { originOf } from "../record/origin.js";
import type { Pair } from "../record/reach.js";
import type { DrawnRun } from "../record/tally.js";

/**
 * The pair of a violation after which the system can go on, or null. A loss of data explains whatever follows it, and so
 * does a failure of no single workload, such as a crash.
 */
function pairOfTransientFailure({ result }: DrawnRun): Pair | null {
  const { violations = [] } = result;
  const mayBeLoss = violations.some((violation) => signatureOf([violation]).isLoss === true);
  if (violations.length === 0 || mayBeLoss) return null;

  const { workload = null, family = null } = originOf(result) ?? {};
  return workload === null || family === null ? null : { workload, family };
}

const wasInterrupted = ({ result }: DrawnRun): boolean =>
  result.unknown?.some(({ cause }) => cause === "cut-short") === true;

/** The pairs that are due for such a run. Each family gets only one. */
export function frequentlyFailingPairs(endedRuns: readonly DrawnRun[], underWay: readonly Cell[]): readonly Pair[] {
  const cells = [...endedRuns.filter((run) => !wasInterrupted(run)).map(({ cell }) => cell), ...underWay];
  const servedFamilies = cells.filter((cell) => cell.on_violation === "continue").map(({ nemesis }) => nemesis);

  const failures = endedRuns.flatMap((run) => {
    const pair = pairOfTransientFailure(run);
    return pair === null || servedFamilies.includes(pair.family)
      ? []
      : [{ pair, key: `${pair.family} ${run.result.find}` }];
  });
  return failures.filter(({ key }) => failures.filter((other) => other.key === key).length > 1).map(({ pair }) => pair);
}
