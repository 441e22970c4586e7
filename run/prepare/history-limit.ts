// Keeps a load within the number of operations that one history can hold. A load with `--rate max` could reach that
// limit long before its time is over. So the load may send nine tenths of its operations at any speed, and the last
// tenth is spread over the time limit. The remaining faults then still meet operations, and the run ends as planned.
import { maxEvents } from "../../history/index.js";
import type { Generator } from "../../workloads/index.js";

/**
 * The operations that a load may plan. Each takes two events. The rest of the history is for a load that goes on after
 * late faults, and for the final reads.
 */
export const maxPlannedOperations = 0.9 * (maxEvents / 2);
/** The share of the planned operations that is spread over the time limit. */
const reserve = 0.1;

interface HistoryLimit {
  readonly timeLimitMs: number;
  /** Default: `maxPlannedOperations`. */
  readonly operations?: number;
  /** Called once, when the load first has to wait. */
  onSlowed(message: string): void;
}

/** The same load, which starts at most `operations` until the time limit. */
export function withinHistoryLimit(load: Generator, limit: HistoryLimit): Generator {
  const { timeLimitMs, operations = maxPlannedOperations } = limit;
  // The operations that may start at any speed, and the time between two of the remaining ones.
  const unthrottledCount = (1 - reserve) * operations;
  const gapMs = timeLimitMs / (reserve * operations);

  let startedCount = 0;
  let isSlowed = false;
  return {
    next(context) {
      const untilMs = (startedCount + 1 - unthrottledCount) * gapMs;
      if (context.nowMs >= untilMs) {
        const step = load.next(context);
        if (step.type === "operation") startedCount += 1;
        return step;
      }

      if (!isSlowed) {
        const ratePerS = Math.round(1000 / gapMs);
        limit.onSlowed(
          `the history is nearly full after ${startedCount} operations, so the load goes on with ${ratePerS} a second`,
        );
      }
      isSlowed = true;
      return { type: "wait", untilMs };
    },
    update: (update) => load.update(update),
    droppedArrivals: () => load.droppedArrivals?.() ?? 0,
  };
}
