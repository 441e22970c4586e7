// What the events of a run say beside its operations.
import {
  canonical,
  nodeEvents,
  runnerEvents,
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

/** The consistency model that a run's header names. */
export function promiseIn([header]: readonly HistoryEvent[]): string | undefined {
  return header?.type === "header" ? header.consistency : undefined;
}

/** Whether the operation was called in this phase. */
export function isCalledIn(events: Sequence<HistoryEvent>, { callEvent }: Operation, phase: Phase): boolean {
  const call = events.at(callEvent);
  return call?.type === "invoke" && call.phase === phase;
}

/** When a phase began. Null if the run did not reach it. */
export function startOfPhase(events: Iterable<HistoryEvent>, phase: Phase | "end"): TimeNs | null {
  for (const event of events) if (event.type === "phase" && event.phase === phase) return event.time;
  return null;
}

/** The common names with which Jepsen's nemesis begins and ends a fault that cuts nodes off. */
const faultNames = [
  [/partition|isolate/, /stop|heal|end-|reconnect/],
  [/kill/, /start(?!-partition|-kill)|recover|revive|heal|stop-kill|^stop$/],
  [/pause/, /resume|unpause|cont|heal|stop-pause|^stop$/],
] as const;

/** Says which fault another tool's file begins and never ends. Null if there is none. */
export function unhealedFault(events: readonly HistoryEvent[]): string | null {
  const entries = runnerEvents(events, "nemesis").map(({ detail }) => detail);
  // Minos' own history.edn has the stages of a fault in its values.
  const foreign = entries.filter(({ value }) => !canonical(value).includes(":stage"));
  const names = foreign.map((entry) => entry.function);
  const pairs = names.every((name) => name === "start" || name === "stop") ? [[/start/, /stop/] as const] : faultNames;
  const after = (ends: RegExp) => names.slice(names.findLastIndex((name) => ends.test(name)) + 1);
  const [fault] = pairs.flatMap(([begins, ends]) => after(ends).filter((name) => begins.test(name)));
  return fault === undefined ? null : `the nemesis never ended its fault "${fault}"`;
}

export interface LeaderChange {
  readonly time: number;
  readonly from: string;
  readonly to: string;
}

export function leaderChanges(events: readonly HistoryEvent[]): readonly LeaderChange[] {
  return nodeEvents(events, "leader-change").map(({ time, node, detail }) => ({ time, from: detail.from, to: node }));
}
