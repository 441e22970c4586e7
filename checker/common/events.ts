// Small queries on the events of a history, for facts that its operations do not hold: phases, retries, leader changes,
// and the faults in another tool's file.
import {
  canonical,
  nodeEvents,
  runnerEvents,
  type History,
  type HistoryEvent,
  type Operation,
  type Phase,
  type ReadonlyList,
  type TimeNs,
} from "../../history/index.js";

/** How often the client sent the operation. Null if the history does not say. */
export function attemptsOf(events: ReadonlyList<HistoryEvent>, { returnEvent }: Operation): number | null {
  const event = returnEvent === null ? undefined : events.at(returnEvent);
  return event !== undefined && "attempts" in event ? (event.attempts ?? null) : null;
}

/**
 * When the load generator meant an operation to start, or the time of its call if that is not recorded. The call comes
 * later if the client had to wait, for example for a connection.
 */
export function dueNs(history: History, index: number): TimeNs {
  return Math.min(history.callNs(index), history.intendedNs(index) ?? Infinity);
}

/** The consistency model that a run's header names. */
export function promisedConsistencyIn([header]: readonly HistoryEvent[]): string | undefined {
  return header?.type === "header" ? header.consistency : undefined;
}

/** Whether the operation was called in this phase. */
export function isCalledIn(events: ReadonlyList<HistoryEvent>, { callEvent }: Operation, phase: Phase): boolean {
  const call = events.at(callEvent);
  return call?.type === "invoke" && call.phase === phase;
}

/** When a phase began. Null if the run did not reach it. */
export function startOfPhase(events: Iterable<HistoryEvent>, phase: Phase | "end"): TimeNs | null {
  for (const event of events) if (event.type === "phase" && event.phase === phase) return event.time;
  return null;
}

/** Patterns for the function names with which a nemesis of Jepsen begins and ends one kind of fault. */
interface FaultNames {
  readonly begins: RegExp;
  readonly ends: RegExp;
}

/**
 * The common names of partitions, kills and pauses. A name with "start" in it restarts the killed nodes, and so ends a
 * kill. The exceptions are "start-partition" and "start-kill", which begin a fault.
 */
const namedFaults: readonly FaultNames[] = [
  { begins: /partition|isolate/, ends: /stop|heal|end-|reconnect/ },
  { begins: /kill/, ends: /start(?!-partition|-kill)|recover|revive|heal|stop-kill|^stop$/ },
  { begins: /pause/, ends: /resume|unpause|cont|heal|stop-pause|^stop$/ },
];

/** A nemesis with a single kind of fault just says `:start` and `:stop`. */
const unnamedFault: FaultNames = { begins: /start/, ends: /stop/ };

/** A fault in another tool's file. `until` is Infinity if the nemesis never ended it. */
interface ForeignFault {
  /** The name of the nemesis' function that began it. */
  readonly name: string;
  readonly from: TimeNs;
  readonly until: TimeNs;
}

/**
 * Minos can write its own run as a history.edn. The nemesis entries there have a `:stage` in their value, and are
 * skipped, because their names do not follow Jepsen's conventions.
 */
const foreignEntries = (events: readonly HistoryEvent[]) =>
  runnerEvents(events, "nemesis").filter(({ detail }) => !canonical(detail.value).includes(":stage"));

function foreignFaults(events: readonly HistoryEvent[]): readonly ForeignFault[] {
  const entries = foreignEntries(events);
  const hasOnlyStartAndStop = entries.every(({ detail }) => detail.function === "start" || detail.function === "stop");

  const faults: ForeignFault[] = [];
  for (const { begins, ends } of hasOnlyStartAndStop ? [unnamedFault] : namedFaults) {
    let open: ForeignFault | null = null;
    for (const { time, detail } of entries) {
      if (ends.test(detail.function)) {
        if (open !== null) faults.push({ name: open.name, from: open.from, until: time });
        open = null;
      } else if (begins.test(detail.function)) {
        open ??= { name: detail.function, from: time, until: Infinity };
      }
    }
    if (open !== null) faults.push(open);
  }
  return faults;
}

/**
 * When the partitions, kills and pauses in another tool's file began and ended. If its nemesis has other names for them,
 * they lie somewhere between its first entry and its last.
 */
export function foreignFaultPeriods(events: readonly HistoryEvent[]): readonly (readonly [TimeNs, TimeNs])[] {
  const faults = foreignFaults(events);
  if (faults.length > 0) return faults.map(({ from, until }) => [from, until]);

  const [first, ...later] = foreignEntries(events);
  return first === undefined ? [] : [[first.time, (later.at(-1) ?? first).time]];
}

/** Says which fault another tool's file begins and never ends. Null if there is none. */
export function unhealedFault(events: readonly HistoryEvent[]): string | null {
  const fault = foreignFaults(events).find(({ until }) => until === Infinity);
  return fault === undefined ? null : `the nemesis never ended its fault "${fault.name}"`;
}

export interface LeaderChange {
  /** When Minos saw the new leader in the nodes' status, in nanoseconds. */
  readonly time: number;
  /** The names of the old and of the new leader. */
  readonly from: string;
  readonly to: string;
}

export function leaderChanges(events: readonly HistoryEvent[]): readonly LeaderChange[] {
  return nodeEvents(events, "leader-change").map(({ time, node, detail }) => ({ time, from: detail.from, to: node }));
}
