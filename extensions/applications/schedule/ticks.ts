// Gathers the *ticks* of a schedule, which are the single runs of work that is due in each period. `schedule.ts` judges
// them, and a run uses them to decide whether it must wait for more.
//
// The time at which a tick is seen says nothing about its period. A correct scheduler that was paused, or that catches up
// after an outage, does the work of several periods at once. So each tick states the time for which it was due, either
// in its call to the outside service or in the client's listing, and only these times are compared.
import { fieldOf, type HistoryEvent, type JsonValue, type Operation, type TimeNs } from "../../../history/index.js";
import { arrayOrEmpty } from "../../../checker/index.js";
import { deliveries, serviceCalled, type Delivery, type ServiceCall } from "../effects/events.js";
import { dueMsOf } from "./events.js";

/** The client's function that asks whether a node is up, and the optional one that lists the ticks. */
export const schedulerFunction = "scheduler";
export const ticksFunction = "ticks";

export interface Tick {
  readonly dueMs: number;
  /** When Minos first saw it. */
  readonly seenNs: TimeNs;
  readonly call?: ServiceCall;
  readonly listing?: Operation;
}

/** Two ticks that follow each other by their due times. */
export interface Neighbours {
  readonly earlier: Tick;
  readonly later: Tick;
  /** 0 if they belong to one period, 1 if their periods follow each other, and more if periods are missing. */
  readonly periodsApart: number;
}

export interface Schedule {
  readonly periodMs: number;
  readonly promise: Delivery;
  /** The ticks of each job, in the order in which they were seen. The calls of one job share a route and a path. */
  readonly jobs: readonly (readonly Tick[])[];
}

/** Each operation has the promise as its input, so that a stored history can be judged again. */
export function promiseIn(input: JsonValue): Pick<Schedule, "periodMs" | "promise"> | null {
  const periodMs = fieldOf(input, "period_ms");
  const promise = deliveries.find((delivery) => delivery === fieldOf(input, "promise"));
  return typeof periodMs === "number" && periodMs > 0 && promise !== undefined ? { periodMs, promise } : null;
}

/** The schedule as it was known at `untilNs`. Null if the operations are not those of the workload `schedule`. */
export function scheduleIn(
  operations: Iterable<Operation>,
  events: readonly HistoryEvent[],
  untilNs = Infinity,
): Schedule | null {
  const all = [...operations];
  const promise = promiseIn(all[0]?.input ?? null);
  if (promise === null) return null;

  const listings = all.filter((operation) => operation.function === ticksFunction);
  const ticks = listings.length > 0 ? listedTicks(listings) : calledTicks(events);
  const known = ticks.filter(({ seenNs }) => seenNs <= untilNs);
  return { ...promise, jobs: [...Map.groupBy(known, ({ call }) => `${call?.route} ${call?.path}`).values()] };
}

const calledTicks = (events: readonly HistoryEvent[]): readonly Tick[] =>
  serviceCalled
    .in(events)
    .flatMap(({ time, detail: call }) =>
      call.result === "carried-out" && call.due_ms !== undefined ? { dueMs: call.due_ms, seenNs: time, call } : [],
    );

/**
 * A listing may be stale, and an application may delete old records. So a time counts as often as any one listing has
 * had it. The first listing may hold the records of earlier days, so only later times count.
 */
function listedTicks(listings: readonly Operation[]): readonly Tick[] {
  const dueTimesOf = ({ output }: Operation): readonly number[] =>
    arrayOrEmpty(output).flatMap((entry) => dueMsOf(entry) ?? []);
  const [first, ...later] = listings.filter(({ outcome }) => outcome === "ok");
  const oldUntilMs = first === undefined ? 0 : dueTimesOf(first).reduce((maxMs, dueMs) => Math.max(maxMs, dueMs), 0);

  const ticks: Tick[] = [];
  const counts = new Map<number, number>();
  for (const listing of later) {
    for (const [dueMs, copies] of Map.groupBy(dueTimesOf(listing), (timeMs) => timeMs)) {
      const unseen = copies.slice(counts.get(dueMs) ?? 0);
      if (dueMs <= oldUntilMs || unseen.length === 0) continue;

      counts.set(dueMs, copies.length);
      ticks.push(...unseen.map(() => ({ dueMs, seenNs: listing.returnNs ?? listing.callNs, listing })));
    }
  }
  return ticks;
}

/**
 * Some schedulers count their periods from 1970, as cron does, and others from their last tick. Two ticks share a
 * period, or have one missing between them, only if both ways of counting say so.
 */
function periodsBetween(earlierMs: number, laterMs: number, periodMs: number): number {
  const byCalendar = Math.floor(laterMs / periodMs) - Math.floor(earlierMs / periodMs);
  const byDistance = Math.round((laterMs - earlierMs) / periodMs);
  return byCalendar === 0 && byDistance === 0 ? 0 : Math.max(1, Math.min(byCalendar, byDistance));
}

export function neighboursOf(ticks: readonly Tick[], periodMs: number): readonly Neighbours[] {
  const sorted = ticks.toSorted((one, other) => one.dueMs - other.dueMs);
  return sorted.flatMap((later, index) => {
    const earlier = sorted[index - 1];
    return earlier === undefined
      ? []
      : { earlier, later, periodsApart: periodsBetween(earlier.dueMs, later.dueMs, periodMs) };
  });
}

/**
 * What a job has done since `sinceNs`, and what it still owes. Only the gaps that had begun by then are owed, because
 * newer ticks may only have overtaken each other. A gap before the first tick that was seen may belong to the boot.
 */
export function progressOf(ticks: readonly Tick[], { periodMs, promise }: Schedule, sinceNs: TimeNs) {
  const latestMs = ticks.reduce((maxMs, { dueMs, seenNs }) => (seenNs <= sinceNs ? Math.max(maxMs, dueMs) : maxMs), 0);
  const isOwed = ({ earlier, periodsApart }: Neighbours): boolean =>
    periodsApart > 1 && earlier.dueMs >= (ticks[0]?.dueMs ?? 0) && earlier.dueMs <= latestMs;

  return {
    newTickCount: ticks.filter(({ dueMs }) => dueMs > latestMs).length,
    gaps: promise === "at-most-once" ? [] : neighboursOf(ticks, periodMs).filter(isOwed),
  };
}

export const missingPeriodsIn = (pairs: readonly Neighbours[]): number =>
  pairs.reduce((sum, { periodsApart }) => sum + Math.max(0, periodsApart - 1), 0);
