// What the events of a run say beside its operations.
import {
  fieldOf,
  type History,
  type HistoryEvent,
  type Operation,
  type Phase,
  type Sequence,
  type TimeNs,
} from "../../history/index.js";

/** How often the client sent the operation. Null if the history does not say. */
export function attemptsOf(events: Sequence<HistoryEvent>, { returnEvent }: Operation): number | null {
  const event = returnEvent === null ? undefined : events.at(returnEvent);
  return event !== undefined && "attempts" in event ? (event.attempts ?? null) : null;
}

/** When an operation was due. A client without a connection calls late, or never. */
export function dueNs(history: History, index: number): TimeNs {
  return Math.min(history.callNs(index), history.intendedNs(index) ?? Infinity);
}

/** Whether the operation was called in this phase. */
export function isCalledIn(events: readonly HistoryEvent[], { callEvent }: Operation, phase: Phase): boolean {
  const call = events[callEvent];
  return call?.type === "invoke" && call.phase === phase;
}

/** When a phase began. Null if the run did not reach it. */
export function startOfPhase(events: readonly HistoryEvent[], phase: Phase | "end"): TimeNs | null {
  for (const event of events) if (event.type === "phase" && event.phase === phase) return event.time;
  return null;
}

export interface LeaderChange {
  readonly time: number;
  readonly from: string;
  readonly to: string;
}

export function leaderChanges(events: readonly HistoryEvent[]): readonly LeaderChange[] {
  return events.flatMap((event) => {
    if (event.type !== "node" || event.what !== "leader-change") return [];
    const from = fieldOf(event.detail, "from");
    return [{ time: event.time, from: typeof from === "string" ? from : "", to: event.node }];
  });
}
