// Assigns times to entries. In Jepsen's files, the order of lines is the order of events: a call is
// written before its request, and a completion after its answer. Threads may record their times
// slightly out of order. If the times disagree with the lines by more, either may be right.
import type { Reading } from "../document.js";
import type { TimeNs } from "../operation.js";
import type { Entry } from "./entry.js";
import { stepsOfCall } from "./steps.js";

export interface Clock {
  readonly clock: Reading["clock"];
  /** One time per entry, ascending. */
  readonly times: readonly TimeNs[];
  readonly warnings: readonly string[];
  /** The first event that is behind an earlier line, if no race explains the times. */
  readonly contradiction: Entry["place"] | null;
}

/** A time that is further out of order is unreliable. Races and garbage collection are shorter. */
const raceNs = 100_000_000;

export const linesOrTimes =
  "say --order lines if the lines are in the order of events, or --order times if the times are right";

/** Makes the clients' times follow the order of lines. Both readers of Jepsen's files use it. */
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
export function clockOf(entries: readonly Entry[]): Clock {
  if (entries.every(({ time }) => time === null)) return { ...lineTimes(entries), warnings: [], contradiction: null };
  const recorded = recordedTimes(entries);
  const clock = new AscendingClock(keepsTies(entries));
  const times: TimeNs[] = [];
  let firstLate: Entry["place"] | null = null;
  let isWhole = true;
  for (const [at, { process, place, time }] of entries.entries()) {
    const recordedNs = recorded[at] ?? null;
    if (process !== null && typeof time === "number") clock.hasUnit = false;
    if (process !== null && recordedNs === null) isWhole = false;
    else if (process !== null && clock.advance(recordedNs ?? 0)) firstLate ??= place;
    times.push(clock.nowNs);
  }
  const hasTimes = isWhole && clock.isReliable && clock.nowNs <= maxNs + entries.length;
  if (hasTimes) fitNemesis(entries, recorded, times);
  const assigned = hasTimes ? ({ clock: "times", times } as const) : lineTimes(entries);
  if (firstLate === null) return { ...assigned, warnings: [], contradiction: null };
  const where = `line ${firstLate.line}: :time runs backwards${clock.lateCount > 1 ? `, as ${clock.lateCount - 1} more do` : ""}`;
  if (!clock.isRace(hasOverlap(entries))) return { ...assigned, warnings: [where], contradiction: firstLate };
  return { ...assigned, warnings: [`${where}; the order of lines holds`], contradiction: null };
}

const maxNs = Math.floor(Number.MAX_SAFE_INTEGER / 2);

/** The times as numbers. They count from the least of a client if they are negative or too large. */
function recordedTimes(entries: readonly Entry[]): readonly (TimeNs | null)[] {
  const whole = entries
    .map(({ process, time }) => (process === null ? null : time))
    .filter((time) => typeof time === "bigint");
  const hasFractions = entries.some(({ process, time }) => process !== null && typeof time === "number");
  const timeOf = (hasFractions ? null : fromFirst(whole)) ?? Number;
  return entries.map(({ time }) => (typeof time === "bigint" ? timeOf(time) : time));
}

/**
 * The entries in the order of their times. Null if that is no order of events: a client's event has
 * no time, or an operation ends before it begins or while its process is busy.
 */
export function inOrderOfTime(entries: readonly Entry[]): readonly Entry[] | null {
  const recorded = recordedTimes(entries);
  const items = entries.map((entry, at) => ({ entry, time: recorded[at] ?? null, rank: 0 }));
  const operations = new Map<number, (typeof items)[]>();
  for (const [at, item] of items.entries()) {
    const { process, type } = item.entry;
    if (process === null) item.time ??= items[at - 1]?.time ?? 0;
    else if (item.time === null) return null;
    else {
      const own = operations.get(process) ?? [];
      operations.set(process, own);
      if (type !== "invoke" && own.at(-1)?.length === 1) own.at(-1)?.push(item);
      else own.push([item]);
    }
  }
  for (const own of operations.values()) {
    const events = own.sort(([left], [right]) => (left?.time ?? 0) - (right?.time ?? 0)).flat();
    for (const [at, item] of events.entries()) {
      const [before, after] = [events[at - 1], events[at + 1]];
      if ((item.time ?? 0) < (before?.time ?? -Infinity)) return null;
      // Operations that touch are concurrent, so at one time completions come as late as they can.
      const isLast = item.entry.type !== "invoke" && after?.time !== item.time;
      item.rank = isLast ? entries.length : before?.time === item.time ? before.rank + 1 : 0;
    }
  }
  items.sort((left, right) => (left.time ?? 0) - (right.time ?? 0) || left.rank - right.rank);
  return items.map(({ entry }) => entry);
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

function lineTimes(entries: readonly Entry[]): Pick<Clock, "clock" | "times"> {
  const lines = entries.map(({ place }) => place.line);
  const isOneEach = lines.every((line, at) => at === 0 || line > (lines[at - 1] ?? 0));
  return isOneEach ? { clock: "lines", times: lines } : { clock: "events", times: lines.map((_, at) => at + 1) };
}

/** Whether some operation ends after a later one has begun, by their lines. */
function hasOverlap(entries: readonly Entry[]): boolean {
  let latestCaller: number | null = null;
  for (const { process, type } of entries) {
    if (process === null) continue;
    if (type === "invoke") latestCaller = process;
    else if (process !== latestCaller) return true;
  }
  return false;
}

/** Transactions keep equal times, unless the clock never moves. */
function keepsTies(entries: readonly Entry[]): boolean {
  const first = entries.find(({ process }) => process !== null);
  return (
    first !== undefined &&
    stepsOfCall(first) !== null &&
    entries.some(({ process, time }) => process !== null && time !== first.time)
  );
}

/** Moves each time of the nemesis between those of its neighbours. */
function fitNemesis(entries: readonly Entry[], recorded: readonly (TimeNs | null)[], times: TimeNs[]): void {
  // Backwards, so that each event of the nemesis knows the client's that comes next.
  let next = Number.MAX_SAFE_INTEGER;
  for (let at = entries.length - 1; at >= 0; at--) {
    const time = times[at] ?? 0;
    if (entries[at]?.process === null) times[at] = Math.min(Math.max(recorded[at] ?? time, time, 0), next);
    next = times[at] ?? next;
  }
}
