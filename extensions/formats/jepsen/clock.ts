// Assigns a time to each entry (each line) of a Jepsen history.
//
// In Jepsen's files, the order of lines is the order of events: a call is written before its request, and a completion
// after its answer. But threads race between reading the clock and writing their line, so a `:time` may be slightly
// before that of an earlier line. Such an event is called late, and gets a time just after its predecessor's.
// If times and lines disagree by more than a race explains, either may be right, and the reader reports a
// contradiction.
import type { Reading, TimeNs } from "../../../history/index.js";
import type { Entries } from "./entries.js";
import { noUnit, type Entry } from "./entry.js";
import { stepsOfCall } from "./steps.js";

/** The times that the entries of a file get in the history. */
export interface Clock {
  /** What `times` holds: recorded times, line numbers, or the numbers of the events. */
  readonly clock: Reading["clock"];
  /** One time per entry, ascending. */
  readonly times: Float64Array;
  readonly warnings: readonly string[];
  /** Where the first late event stands, if races of threads cannot explain the late events. Otherwise null. */
  readonly contradiction: Entry["place"] | null;
}

/**
 * The most by which a race of threads or a garbage collection can make an event late. If an event is later than this,
 * the times count as unreliable.
 */
const raceNs = 100_000_000;

/** The advice for a file whose lines and times disagree. */
export const linesOrTimesAdvice =
  "pass --order lines if the lines are in the order of events, or --order times if the times are right";

/** Makes the clients' times follow the order of lines. */
export class AscendingClock {
  /** The time that was assigned to the latest event, or -1. */
  nowNs = -1;
  /** The number of events whose recorded time is before that of an earlier line. */
  lateCount = 0;
  /** False if some time has a fraction or is a date. Then only the order of the times counts. */
  hasUnit = true;
  /** The furthest that a recorded time has been behind that of an earlier line. */
  #maxLateNs = 0;
  /** The least, the most recent and the greatest of the recorded times so far. */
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

  /** False if the times have no known unit, or if one is further behind than a race explains. */
  get isReliable(): boolean {
    return this.hasUnit && this.#maxLateNs <= raceNs;
  }

  /**
   * Whether races of threads explain all late times. No event may be late by more than a thousandth of the whole run;
   * that limit catches files whose unit is coarser than nanoseconds. `hasOverlap` says whether any operations overlap
   * by their lines. If none do, the tool may have written each call together with its completion, so that the lines are
   * not in the order of events. The answer is then false.
   */
  isRace(hasOverlap: boolean): boolean {
    return hasOverlap && this.isReliable && this.#maxLateNs <= (this.#greatestNs - this.#minNs) / 1000;
  }
}

/** Assigns the times. If the recorded ones are missing or unreliable, line numbers take their role. */
export function clockOf(entries: Entries): Clock {
  const times = recordedTimes(entries);
  if (times.every(Number.isNaN)) return { ...lineTimes(entries, times), warnings: [], contradiction: null };

  const clock = new AscendingClock(keepsTies(entries, times));
  // The index of the first late entry, or -1.
  let firstLate = -1;
  let allHaveTimes = true;
  for (let index = 0; index < entries.length; index++) {
    const recordedNs = times[index] ?? NaN;
    const { isClient } = entries.shape(index);
    if (isClient && entries.columns.nanoseconds[index] === noUnit) clock.hasUnit = false;
    if (isClient && Number.isNaN(recordedNs)) allHaveTimes = false;
    else if (isClient && clock.advance(recordedNs) && firstLate < 0) firstLate = index;
    // An event of the nemesis does not advance the clock. It keeps its own time, unless that is before the clients'.
    times[index] = isClient ? clock.nowNs : Math.max(recordedNs || 0, clock.nowNs, 0);
  }

  const hasTimes = allHaveTimes && clock.isReliable && clock.nowNs <= maxNs + entries.length;
  if (hasTimes && entries.hasShape(({ isClient }) => !isClient)) fitNemesis(entries, times);
  const assigned = hasTimes ? ({ clock: "times", times } as const) : lineTimes(entries, times);

  if (firstLate < 0) return { ...assigned, warnings: [], contradiction: null };
  const { place } = entries.at(firstLate);
  const others = clock.lateCount > 1 ? `, as ${clock.lateCount - 1} more do` : "";
  const warning = `line ${place.line}: :time runs backwards${others}`;
  if (!clock.isRace(hasOverlap(entries))) return { ...assigned, warnings: [warning], contradiction: place };
  return { ...assigned, warnings: [`${warning}; Minos uses the order of the lines`], contradiction: null };
}

/**
 * The largest time that is kept as it is. It is half of the exact range of a double, which leaves room for additions.
 */
const maxNs = Math.floor(Number.MAX_SAFE_INTEGER / 2);

/**
 * The recorded time of each entry, or NaN. If the clients' times are negative or too large for a double, as nanoseconds
 * since 1970 are, the earliest of them is subtracted from all times. Nothing is subtracted if some time has no unit, or
 * if the times would be too large even then.
 */
function recordedTimes(entries: Entries): Float64Array {
  const { seconds, nanoseconds } = entries.columns;
  const nsBetween = (index: number, from: number): number =>
    ((seconds[index] ?? 0) - (seconds[from] ?? 0)) * 1e9 + ((nanoseconds[index] ?? 0) - (nanoseconds[from] ?? 0));

  const times = new Float64Array(entries.length);
  let isExact = true;
  for (let index = 0; index < times.length; index++) {
    times[index] =
      nanoseconds[index] === noUnit ? (seconds[index] ?? 0) : (seconds[index] ?? 0) * 1e9 + (nanoseconds[index] ?? 0);
    if ((times[index] ?? 0) < 0 || (times[index] ?? 0) > maxNs) isExact &&= !entries.shape(index).isClient;
  }
  if (isExact) return times;

  // The indices of the clients' earliest and latest entries.
  let min = -1;
  let max = -1;
  for (let index = 0; index < times.length; index++) {
    if (!entries.shape(index).isClient || Number.isNaN(seconds[index])) continue;
    if (nanoseconds[index] === noUnit) return times;
    if (min < 0 || nsBetween(index, min) < 0) min = index;
    if (max < 0 || nsBetween(index, max) > 0) max = index;
  }
  if (nsBetween(max, min) > maxNs) return times;

  for (let index = 0; index < times.length; index++)
    if (nanoseconds[index] !== noUnit) times[index] = nsBetween(index, min);
  return times;
}

/**
 * Returns a comparator that sorts indices of entries by time. Returns null if the times give no valid order of events:
 * a client's event has no time, or an operation ends before it begins, or begins while its process is busy.
 */
export function orderOfTime(entries: Entries): ((left: number, right: number) => number) | null {
  const times = recordedTimes(entries);
  const timeAt = (index = -1): number => (index < 0 ? NaN : (times[index] ?? NaN));
  /** By entry: its order among the entries with the same time. */
  const ranks = new Int32Array(entries.length);
  /** By the index of an operation's call: the index of its completion, or 0 if it has none. */
  const ends = new Int32Array(entries.length);
  /** By process: the indices of its calls. */
  const operationsByProcess = new Map<number, number[]>();

  // Pair the entries of each process into operations. An entry of the nemesis without a time takes its predecessor's.
  for (let index = 0; index < entries.length; index++) {
    const process = entries.process(index);
    if (process === null) times[index] = Number.isNaN(timeAt(index)) ? timeAt(index - 1) || 0 : timeAt(index);
    else if (Number.isNaN(timeAt(index))) return null;
    else {
      const ofProcess = operationsByProcess.get(process) ?? [];
      const last = ofProcess.at(-1);
      if (last === undefined) operationsByProcess.set(process, ofProcess);
      if (entries.shape(index).type !== "invoke" && last !== undefined && ends[last] === 0) ends[last] = index;
      else ofProcess.push(index);
    }
  }

  // Put the operations of each process in order of time, check that its events then ascend, and rank those that tie.
  for (const ofProcess of operationsByProcess.values()) {
    const events: number[] = [];
    for (const index of ofProcess.sort((left, right) => timeAt(left) - timeAt(right)))
      if (ends[index] === 0) events.push(index);
      else events.push(index, ends[index] ?? 0);
    // `before` is the index of the previous entry of this process, or -1.
    for (let position = 0, before = -1; position < events.length; before = events[position++] ?? 0) {
      const index = events[position] ?? 0;
      if (timeAt(index) < timeAt(before)) return null;
      // If one operation ends at the very time at which another process calls, the two count as concurrent. So a
      // completion is sorted after all other entries of its time, unless its own process goes on at that time.
      const isLast = entries.shape(index).type !== "invoke" && timeAt(events[position + 1]) !== timeAt(index);
      if (isLast) ranks[index] = entries.length;
      else ranks[index] = timeAt(before) === timeAt(index) ? (ranks[before] ?? 0) + 1 : 0;
    }
  }
  return (left, right) => timeAt(left) - timeAt(right) || (ranks[left] ?? 0) - (ranks[right] ?? 0);
}

/**
 * Returns a function that converts these times to numbers. If any time is negative or too large, the function subtracts
 * the earliest time from each. Returns null if the times lie too far apart for a double even then.
 */
export function createTimeConverter(times: readonly bigint[]): ((time: bigint) => TimeNs) | null {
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

/** Overwrites `times` with line numbers, or with the numbers of the events if some share a line. */
function lineTimes(entries: Entries, times: Float64Array): Pick<Clock, "clock" | "times"> {
  let isOnePerLine = true;
  for (let index = 1; index < times.length; index++) isOnePerLine &&= entries.line(index) > entries.line(index - 1);
  for (let index = 0; index < times.length; index++) times[index] = isOnePerLine ? entries.line(index) : index + 1;
  return { clock: isOnePerLine ? "lines" : "events", times };
}

const anyShape = () => true;

/** Whether some operation ends after a later one has begun, by their lines. */
function hasOverlap(entries: Entries): boolean {
  let latestCaller: number | null = null;
  return entries.some(anyShape, (index) => {
    if (entries.shape(index).type === "invoke") latestCaller = entries.process(index);
    return entries.process(index) !== latestCaller;
  });
}

/**
 * Whether events with equal recorded times keep equal times, and so count as concurrent. They do only in a history of
 * transactions, unless all of its times are the same. In any other history, the order of the lines breaks ties.
 */
function keepsTies(entries: Entries, recorded: Float64Array): boolean {
  const first = recorded.findIndex((_, index) => entries.shape(index).isClient);
  const differs = (index: number): boolean => !Object.is(recorded[index], recorded[first]);
  return first >= 0 && stepsOfCall(entries.at(first)) !== null && entries.some(anyShape, differs);
}

/** Makes sure that no event of the nemesis has a later time than the next event. */
function fitNemesis(entries: Entries, times: Float64Array): void {
  // Going backwards, each event of the nemesis knows the time of the event after it.
  let nextTime = Number.MAX_SAFE_INTEGER;
  for (let index = entries.length - 1; index >= 0; index--) {
    if (!entries.shape(index).isClient) times[index] = Math.min(times[index] ?? 0, nextTime);
    nextTime = times[index] ?? nextTime;
  }
}
