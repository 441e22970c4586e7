// Assigns times to entries. In Jepsen's files, the order of lines is the order of events: a call is
// written before its request, and a completion after its answer. Threads may record their times
// slightly out of order. If the times disagree with the lines by more, either may be right.
import type { Reading } from "../document.js";
import type { TimeNs } from "../operation.js";
import type { Entries } from "./entries.js";
import { noUnit, type Entry } from "./entry.js";
import { stepsOfCall } from "./steps.js";

export interface Clock {
  readonly clock: Reading["clock"];
  /** One time per entry, ascending. */
  readonly times: Float64Array;
  readonly warnings: readonly string[];
  /** The first event that is behind an earlier line, if no race explains the times. */
  readonly contradiction: Entry["place"] | null;
}

/** A time that is further out of order is unreliable. Races and garbage collection are shorter. */
const raceNs = 100_000_000;

export const linesOrTimes =
  "say --order lines if the lines are in the order of events, or --order times if the times are right";

/** Makes the clients' times follow the order of lines. */
export class AscendingClock {
  /** The time of the latest event, or -1. */
  nowNs = -1;
  /** The number of events whose recorded time is before that of an earlier line. */
  lateCount = 0;
  /** False if some time has a fraction or is a date. Then only the order of the times counts. */
  hasUnit = true;
  #maxLateNs = 0;
  #minNs = Infinity;
  #recordedNs = NaN;
  #greatestNs = -Infinity;

  /** With `keepsTies`, neighbours with equal times stay equal, and so count as concurrent. */
  constructor(private readonly keepsTies: boolean) {}

  /** Takes the recorded time of the next event. Returns whether it is late. */
  advance(recordedNs: TimeNs): boolean {
    if (!this.keepsTies || recordedNs !== this.#recordedNs) this.nowNs = Math.max(recordedNs, this.nowNs + 1);
    this.#recordedNs = recordedNs;
    if (recordedNs < this.#minNs) this.#minNs = recordedNs;
    if (recordedNs >= this.#greatestNs) {
      this.#greatestNs = recordedNs;
      return false;
    }
    this.lateCount++;
    this.#maxLateNs = Math.max(this.#maxLateNs, this.#greatestNs - recordedNs);
    return true;
  }

  /** False once a time is further behind than a race explains. */
  get isReliable(): boolean {
    return this.hasUnit && this.#maxLateNs <= raceNs;
  }

  /**
   * Whether races of threads explain all late times. They are short beside the whole run too, which
   * matters if the unit is not nanoseconds. Lines without overlap may be grouped by operation.
   */
  isRace(hasOverlap: boolean): boolean {
    return hasOverlap && this.isReliable && this.#maxLateNs <= (this.#greatestNs - this.#minNs) / 1000;
  }
}

/** Assigns the times. */
export function clockOf(entries: Entries): Clock {
  const times = recordedTimes(entries);
  if (times.every(Number.isNaN)) return { ...lineTimes(entries, times), warnings: [], contradiction: null };
  const clock = new AscendingClock(keepsTies(entries, times));
  let firstLate = -1;
  let isWhole = true;
  for (let at = 0; at < entries.length; at++) {
    const recordedNs = times[at] ?? NaN;
    const { isClient } = entries.shape(at);
    if (isClient && entries.columns.nanoseconds[at] === noUnit) clock.hasUnit = false;
    if (isClient && Number.isNaN(recordedNs)) isWhole = false;
    else if (isClient && clock.advance(recordedNs) && firstLate < 0) firstLate = at;
    times[at] = isClient ? clock.nowNs : Math.max(recordedNs || 0, clock.nowNs, 0);
  }
  const hasTimes = isWhole && clock.isReliable && clock.nowNs <= maxNs + entries.length;
  if (hasTimes && entries.hasShape(({ isClient }) => !isClient)) fitNemesis(entries, times);
  const assigned = hasTimes ? ({ clock: "times", times } as const) : lineTimes(entries, times);
  if (firstLate < 0) return { ...assigned, warnings: [], contradiction: null };
  const { place } = entries.at(firstLate);
  const where = `line ${place.line}: :time runs backwards${clock.lateCount > 1 ? `, as ${clock.lateCount - 1} more do` : ""}`;
  if (!clock.isRace(hasOverlap(entries))) return { ...assigned, warnings: [where], contradiction: place };
  return { ...assigned, warnings: [`${where}; the order of lines holds`], contradiction: null };
}

const maxNs = Math.floor(Number.MAX_SAFE_INTEGER / 2);

/** The times as numbers, or NaN. They count from the least of a client if they are negative or too large. */
function recordedTimes(entries: Entries): Float64Array {
  const { seconds, nanoseconds } = entries.columns;
  const since = (at: number, from: number): number =>
    ((seconds[at] ?? 0) - (seconds[from] ?? 0)) * 1e9 + ((nanoseconds[at] ?? 0) - (nanoseconds[from] ?? 0));
  const times = new Float64Array(entries.length);
  let isExact = true;
  for (let at = 0; at < times.length; at++) {
    times[at] = nanoseconds[at] === noUnit ? (seconds[at] ?? 0) : (seconds[at] ?? 0) * 1e9 + (nanoseconds[at] ?? 0);
    if ((times[at] ?? 0) < 0 || (times[at] ?? 0) > maxNs) isExact &&= !entries.shape(at).isClient;
  }
  if (isExact) return times;
  let min = -1;
  let max = -1;
  for (let at = 0; at < times.length; at++) {
    if (!entries.shape(at).isClient || Number.isNaN(seconds[at])) continue;
    if (nanoseconds[at] === noUnit) return times;
    if (min < 0 || since(at, min) < 0) min = at;
    if (max < 0 || since(at, max) > 0) max = at;
  }
  if (since(max, min) > maxNs) return times;
  for (let at = 0; at < times.length; at++) if (nanoseconds[at] !== noUnit) times[at] = since(at, min);
  return times;
}

/**
 * Compares places of entries by their times. Null if that is no order of events: a client's event
 * has no time, or an operation ends before it begins or while its process is busy.
 */
export function orderOfTime(entries: Entries): ((left: number, right: number) => number) | null {
  const times = recordedTimes(entries);
  const timeAt = (at = -1): number => (at < 0 ? NaN : (times[at] ?? NaN));
  const ranks = new Int32Array(entries.length);
  /** By the first event of an operation: its second, or 0. */
  const ends = new Int32Array(entries.length);
  const operations = new Map<number, number[]>();
  for (let at = 0; at < entries.length; at++) {
    const process = entries.process(at);
    if (process === null) times[at] = Number.isNaN(timeAt(at)) ? timeAt(at - 1) || 0 : timeAt(at);
    else if (Number.isNaN(timeAt(at))) return null;
    else {
      const own = operations.get(process) ?? [];
      const last = own.at(-1);
      if (last === undefined) operations.set(process, own);
      if (entries.shape(at).type !== "invoke" && last !== undefined && ends[last] === 0) ends[last] = at;
      else own.push(at);
    }
  }
  for (const own of operations.values()) {
    const events: number[] = [];
    for (const at of own.sort((left, right) => timeAt(left) - timeAt(right)))
      if (ends[at] === 0) events.push(at);
      else events.push(at, ends[at] ?? 0);
    for (let place = 0, before = -1; place < events.length; before = events[place++] ?? 0) {
      const at = events[place] ?? 0;
      if (timeAt(at) < timeAt(before)) return null;
      // Operations that touch are concurrent, so at one time completions come as late as they can.
      const isLast = entries.shape(at).type !== "invoke" && timeAt(events[place + 1]) !== timeAt(at);
      ranks[at] = isLast ? entries.length : timeAt(before) === timeAt(at) ? (ranks[before] ?? 0) + 1 : 0;
    }
  }
  return (left, right) => timeAt(left) - timeAt(right) || (ranks[left] ?? 0) - (ranks[right] ?? 0);
}

/**
 * Converts times to numbers, and subtracts the least if they are negative or too large.
 * Returns null if their range is too large even then.
 */
export function fromFirst(times: readonly bigint[]): ((time: bigint) => TimeNs) | null {
  const limit = BigInt(maxNs);
  let min = times[0] ?? 0n;
  let max = min;
  for (const time of times) {
    if (time < min) min = time;
    if (time > max) max = time;
  }
  const from = min < 0n || max > limit ? min : 0n;
  return max - from > limit ? null : (time) => Number(time - from);
}

/** Overwrites `times`. */
function lineTimes(entries: Entries, times: Float64Array): Pick<Clock, "clock" | "times"> {
  let isOneEach = true;
  for (let at = 1; at < times.length; at++) isOneEach &&= entries.line(at) > entries.line(at - 1);
  for (let at = 0; at < times.length; at++) times[at] = isOneEach ? entries.line(at) : at + 1;
  return { clock: isOneEach ? "lines" : "events", times };
}

const anyShape = () => true;

/** Whether some operation ends after a later one has begun, by their lines. */
function hasOverlap(entries: Entries): boolean {
  let latestCaller: number | null = null;
  return entries.some(anyShape, (at) => {
    if (entries.shape(at).type === "invoke") latestCaller = entries.process(at);
    return entries.process(at) !== latestCaller;
  });
}

/** Transactions keep equal times, unless the clock never moves. */
function keepsTies(entries: Entries, recorded: Float64Array): boolean {
  const first = recorded.findIndex((_, at) => entries.shape(at).isClient);
  const differs = (at: number): boolean => !Object.is(recorded[at], recorded[first]);
  return first >= 0 && stepsOfCall(entries.at(first)) !== null && entries.some(anyShape, differs);
}

/** Moves each time of the nemesis before that of the next client. */
function fitNemesis(entries: Entries, times: Float64Array): void {
  // Backwards, so that each event of the nemesis knows the client's that comes next.
  let next = Number.MAX_SAFE_INTEGER;
  for (let at = entries.length - 1; at >= 0; at--) {
    if (!entries.shape(at).isClient) times[at] = Math.min(times[at] ?? 0, next);
    next = times[at] ?? next;
  }
}
