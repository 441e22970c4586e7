// Decides when each fault of a schedule begins. Times are milliseconds since the load began.
import type { Fault } from "../faults/index.js";

export interface TimetableOptions {
  /** The groups that a fault disturbs. */
  readonly groupsOf: (fault: Fault) => ReadonlySet<number> | "all";
  /** The least gap after a late fault, unless the planned gap is shorter. */
  readonly gapMs: number;
  readonly nowMs: () => number;
  /** Resolves at this time, or earlier if the schedule is stopped. */
  readonly sleepUntil: (atMs: number) => Promise<void>;
  /** Resolves when the fault is over. It must not reject. */
  readonly carryOut: (fault: Fault, index: number) => Promise<void>;
}

interface Turn {
  readonly fault: Fault;
  readonly groups: ReturnType<TimetableOptions["groupsOf"]>;
  readonly begunMs: Promise<number>;
  readonly overMs: Promise<number>;
}

const meet = (one: Turn["groups"], other: Turn["groups"]): boolean =>
  one === "all" || other === "all" || [...one].some((group) => other.has(group));

/**
 * Carries out each fault when it is due, and resolves when all are over. A late fault delays later
 * ones of its group. Groups do not wait for each other. Overlapping faults move together, because
 * their effect depends on the time between their starts.
 */
export async function runTimetable(faults: readonly Fault[], options: TimetableOptions): Promise<void> {
  const { groupsOf, gapMs, nowMs, sleepUntil, carryOut } = options;
  const turns: Turn[] = [];
  /** Faults that are due at once share a timer, so that nothing happens between their starts. */
  const timers = new Map<number, Promise<void>>();
  async function untilDue({ at_ms: atMs }: Fault, groups: Turn["groups"]): Promise<number> {
    let dueMs = atMs;
    for (const earlier of turns) {
      const afterMs = atMs - earlier.fault.at_ms;
      if (afterMs <= 0) break;
      if (!meet(groups, earlier.groups)) continue;
      const plannedGapMs = afterMs - earlier.fault.for_ms;
      if (plannedGapMs < 0) dueMs = Math.max(dueMs, (await earlier.begunMs) + afterMs);
      else dueMs = Math.max(dueMs, (await earlier.overMs) + Math.min(gapMs, plannedGapMs));
    }
    timers.set(dueMs, timers.get(dueMs) ?? sleepUntil(dueMs));
    await timers.get(dueMs);
    return nowMs();
  }
  for (const [index, fault] of [...faults.entries()].sort(([, one], [, other]) => one.at_ms - other.at_ms)) {
    const groups = groupsOf(fault);
    const begunMs = untilDue(fault, groups);
    turns.push({ fault, groups, begunMs, overMs: begunMs.then(() => carryOut(fault, index)).then(nowMs) });
  }
  await Promise.all(turns.map(({ overMs }) => overMs));
}
