// A pure state machine that decides when each fault begins and is healed. The executor reports the
// result of each step. Times are milliseconds since the load began.
import type { Fault } from "./faults/index.js";

export type TimetableStep =
  | { readonly type: "begin"; readonly fault: number }
  | { readonly type: "heal"; readonly fault: number }
  /** Nothing before `untilMs` (null: nothing before the next update). */
  | { readonly type: "wait"; readonly untilMs: number | null }
  | { readonly type: "done" };

export type TimetableUpdate =
  /** The fault was seen at its target; it stays on for its `for_ms` from now. */
  | { readonly type: "on"; readonly fault: number; readonly nowMs: number }
  /** It was requested but not confirmed, so it is healed at once. */
  | { readonly type: "not-seen"; readonly fault: number; readonly nowMs: number }
  /** It never started, or its healing has come to an end. */
  | { readonly type: "over"; readonly fault: number; readonly nowMs: number };

type State =
  | { readonly stage: "waiting" }
  | { readonly stage: "beginning" }
  | { readonly stage: "on"; readonly healAtMs: number }
  | { readonly stage: "healing" }
  | { readonly stage: "over"; readonly overAtMs: number };

export interface Timetable {
  next(nowMs: number): TimetableStep;
  update(update: TimetableUpdate): void;
  /** Starts no more faults, and makes all active ones due for healing. */
  stop(): void;
  /** Faults that have not begun. */
  pending(): readonly number[];
}

interface Earlier {
  /** Faults planned to end before this one begins. It must not overlap them. */
  readonly ended: readonly number[];
  /** Faults planned to be active when this one begins. */
  readonly under: readonly number[];
}

/** For each fault, finds the earlier faults that share a group with it. */
function earlierOf(
  faults: readonly Fault[],
  groupsOf: (fault: Fault) => ReadonlySet<number> | "all",
): readonly Earlier[] {
  const groups = faults.map(groupsOf);
  const meet = (one: number, other: number): boolean => {
    const [left, right] = [groups[one], groups[other]];
    if (left === undefined || right === undefined || left === "all" || right === "all") return true;
    return [...left].some((group) => right.has(group));
  };
  return faults.map((fault, index) => {
    const met = faults.flatMap((earlier, other) =>
      other !== index && earlier.at_ms <= fault.at_ms && meet(index, other) ? [{ earlier, other }] : [],
    );
    const hasEnded = ({ earlier }: (typeof met)[number]): boolean => earlier.at_ms + earlier.for_ms <= fault.at_ms;
    return {
      ended: met.filter(hasEnded).map(({ other }) => other),
      under: met.filter((one) => !hasEnded(one) && one.earlier.at_ms < fault.at_ms).map(({ other }) => other),
    };
  });
}

/**
 * Creates the timetable of a schedule. `groupsOf` gives the groups that a fault disturbs.
 * A late fault delays later ones of its group, to keep `gapMs` or the shorter planned gap. Groups
 * do not wait for each other. Overlapping faults move together, because their effect depends on the
 * time between their starts.
 */
export function createTimetable(
  faults: readonly Fault[],
  groupsOf: (fault: Fault) => ReadonlySet<number> | "all",
  gapMs: number,
): Timetable {
  const before = earlierOf(faults, groupsOf);
  const begunMs = new Map<number, number>();
  const states: State[] = faults.map(() => ({ stage: "waiting" }));
  let stopped = false;

  /** When the fault may begin; null while an earlier one is not over. */
  function dueMs(index: number): number | null {
    const fault = faults[index];
    if (fault === undefined) throw new Error(`no fault ${index}`);
    let due = fault.at_ms;
    for (const other of before[index]?.under ?? []) {
      const [earlier, begun] = [faults[other], begunMs.get(other)];
      if (earlier === undefined || begun === undefined) return null;
      due = Math.max(due, begun + fault.at_ms - earlier.at_ms);
    }
    for (const other of before[index]?.ended ?? []) {
      const [earlier, state] = [faults[other], states[other]];
      if (earlier === undefined || state?.stage !== "over") return null;
      const plannedGap = fault.at_ms - (earlier.at_ms + earlier.for_ms);
      due = Math.max(due, state.overAtMs + Math.min(gapMs, plannedGap));
    }
    return due;
  }

  return {
    next(nowMs) {
      let untilMs: number | null = null;
      const later = (time: number): void => {
        untilMs = untilMs === null ? time : Math.min(untilMs, time);
      };
      // Heal first, so that a due fault does not prolong an active one.
      for (const [index, state] of states.entries()) {
        if (state.stage !== "on") continue;
        if (stopped || state.healAtMs <= nowMs) {
          states[index] = { stage: "healing" };
          return { type: "heal", fault: index };
        }
        later(state.healAtMs);
      }
      for (const [index, state] of states.entries()) {
        if (stopped || state.stage !== "waiting") continue;
        const due = dueMs(index);
        if (due !== null && due <= nowMs) {
          states[index] = { stage: "beginning" };
          begunMs.set(index, nowMs);
          return { type: "begin", fault: index };
        }
        if (due !== null) later(due);
      }
      const unfinished = states.some(({ stage }) => (stage === "waiting" ? !stopped : stage !== "over"));
      return unfinished ? { type: "wait", untilMs } : { type: "done" };
    },

    update(update) {
      const [fault, state] = [faults[update.fault], states[update.fault]];
      if (fault === undefined || state === undefined) throw new Error(`no fault ${update.fault}`);
      if (update.type === "over") {
        if (state.stage !== "beginning" && state.stage !== "healing")
          throw new Error(`fault ${update.fault} is over, but it was ${state.stage}`);
        states[update.fault] = { stage: "over", overAtMs: update.nowMs };
        return;
      }
      if (state.stage !== "beginning")
        throw new Error(`fault ${update.fault} is ${update.type}, but it was ${state.stage}`);
      const lastsMs = update.type === "on" ? fault.for_ms : 0;
      states[update.fault] = { stage: "on", healAtMs: update.nowMs + lastsMs };
    },

    stop() {
      stopped = true;
    },

    pending: () => states.flatMap((state, index) => (state.stage === "waiting" ? [index] : [])),
  };
}
