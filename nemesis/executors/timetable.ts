// Decides when each fault of a schedule with fixed times begins. Times are milliseconds since the load began.
//
// A fault lasts for its `for_ms` only once it is confirmed, so it often ends later than planned. The next fault of the
// same group (the nodes that replicate the same keys) then waits, so that faults that were planned apart stay apart:
//
//   planned   |-- A --|   gap   |-- B --|
//   actual    |...confirming...|-- A --|   gap   |-- B --|
//
// Faults that were planned to overlap keep the distance between their starts, because their effect depends on it.
// Faults of different groups do not wait for each other.
import type { Fault } from "../faults/index.js";

export interface TimetableOptions {
  /** The groups that a fault disturbs. */
  readonly groupsOf: (fault: Fault) => ReadonlySet<number> | "all";
  /** The gap that a fault keeps after the end of the one before it, unless the planned gap is shorter. */
  readonly gapMs: number;
  readonly nowMs: () => number;
  /** Resolves at this time, or earlier if the schedule is stopped. */
  readonly sleepUntil: (atMs: number) => Promise<void>;
  /** Resolves when the fault is over. It must not reject. */
  readonly carryOut: (fault: Fault, index: number) => Promise<void>;
}

type Groups = ReadonlySet<number> | "all";

/** A fault that has been scheduled, with the times that later faults may have to wait for. */
interface Entry {
  readonly fault: Fault;
  readonly groups: Groups;
  /** Resolves to the time at which the fault really began. */
  readonly begunMs: Promise<number>;
  /** Resolves to the time at which the fault was really over. */
  readonly overMs: Promise<number>;
}

const shareGroup = (first: Groups, second: Groups): boolean =>
  first === "all" || second === "all" || [...first].some((group) => second.has(group));

/** Carries out each fault when it is due, and resolves when all are over. */
export async function runTimetable(faults: readonly Fault[], options: TimetableOptions): Promise<void> {
  const { groupsOf, gapMs, nowMs, sleepUntil, carryOut } = options;
  const entries: Entry[] = [];
  /** The timers by their due times. Faults that are due together share one, so nothing happens between their starts. */
  const timers = new Map<number, Promise<void>>();

  /** Waits until the fault may begin, and returns that time. */
  async function waitUntilDue({ at_ms: plannedMs }: Fault, groups: Groups): Promise<number> {
    let dueMs = plannedMs;
    for (const earlier of entries) {
      const startDistanceMs = plannedMs - earlier.fault.at_ms;
      // The entries are sorted by their starts, so all further ones are planned for the same time as this fault.
      if (startDistanceMs <= 0) break;
      if (!shareGroup(groups, earlier.groups)) continue;

      const plannedGapMs = startDistanceMs - earlier.fault.for_ms;
      const overlaps = plannedGapMs < 0;
      if (overlaps) dueMs = Math.max(dueMs, (await earlier.begunMs) + startDistanceMs);
      else dueMs = Math.max(dueMs, (await earlier.overMs) + Math.min(gapMs, plannedGapMs));
    }

    const timer = timers.get(dueMs) ?? sleepUntil(dueMs);
    timers.set(dueMs, timer);
    await timer;
    return nowMs();
  }

  const byStart = [...faults.entries()].sort(([, one], [, other]) => one.at_ms - other.at_ms);
  for (const [index, fault] of byStart) {
    const groups = groupsOf(fault);
    const begunMs = waitUntilDue(fault, groups);
    const overMs = begunMs.then(() => carryOut(fault, index)).then(nowMs);
    entries.push({ fault, groups, begunMs, overMs });
  }

  await Promise.all(entries.map(({ overMs }) => overMs));
}
