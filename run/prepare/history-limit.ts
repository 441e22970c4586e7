// One run holds only so many operations. A load without a rate slows down before it reaches that
// limit. So the remaining faults still meet operations, and the run ends as planned.
import { maxEvents } from "../../history/index.js";
import type { Generator } from "../../workloads/index.js";

/** The operations that a load may plan. The rest is for a load that goes on after late faults, and for the final reads. */
export const maxPlannedOperations = 0.9 * (maxEvents / 2);
/** The share of them that is spread over the time limit. */
const reserve = 0.1;

interface Room {
  readonly timeLimitMs: number;
  /** Default: `maxPlannedOperations`. */
  readonly operations?: number;
  /** Called once, when the load first has to wait. */
  onSlowed(message: string): void;
}

/** The same load, which starts at most `operations` until the time limit. */
export function withinRoom(load: Generator, room: Room): Generator {
  const { timeLimitMs, operations = maxPlannedOperations } = room;
  const atOnce = (1 - reserve) * operations;
  const gapMs = timeLimitMs / (reserve * operations);
  let started = 0;
  let isSlowed = false;
  return {
    next(context) {
      const untilMs = (started + 1 - atOnce) * gapMs;
      if (context.nowMs >= untilMs) {
        const step = load.next(context);
        if (step.type === "operation") started += 1;
        return step;
      }
      if (!isSlowed)
        room.onSlowed(
          `the history is nearly full after ${started} operations, so the load goes on with ${Math.round(1000 / gapMs)} a second`,
        );
      isSlowed = true;
      return { type: "wait", untilMs };
    },
    update: (update) => load.update(update),
    droppedArrivals: () => load.droppedArrivals?.() ?? 0,
  };
}
