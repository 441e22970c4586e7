// The virtual versions of every clock that a program can read: `Date`, `performance.now`, `process.hrtime`, and the
// date formats of `Intl`. All of them ask the event loop of the simulated process that is running for the time.
import { refusing, refusingObject } from "../incarnation/not-simulated.js";
import type { Global } from "../incarnation/realm.js";
import { running } from "../incarnation/turn.js";

/**
 * The date at which each run begins. Some programs subtract a recent date from the present time, for instance to build
 * ids. This date lies in the future, so that such a difference is positive.
 */
const epochMs = Date.UTC(2030, 0, 1);
/** The uptime of the simulated machine at the start of a run. */
const bootNs = 1e12;

/** Converts a time of the simulation to milliseconds since 1970. */
export const unixMsOf = (timeNs: number): number => epochMs + timeNs / 1e6;
const unixMs = (): number => Math.floor(unixMsOf(running().loop.readMachineClockNs()));
/** Reads the machine's monotonic clock. */
export const machineNs = (): number => bootNs + running().loop.readMachineClockNs();

/**
 * When the process started. Adding `lateNs`, which each process draws for itself, keeps processes that are started
 * together from beginning in the same nanosecond.
 */
const originNs = (): number => running().loop.bornNs + running().loop.lateNs;

/** Reads the time since the start of the process. */
export function uptimeMs(): number {
  return (running().loop.readClockNs() - originNs()) / 1e6;
}

export function hrtime([seconds, nanoseconds]: readonly [number, number] = [0, 0]): number[] {
  const passedNs = machineNs() - seconds * 1e9 - nanoseconds;
  return running().realm.global.Array.of(Math.floor(passedNs / 1e9), passedNs % 1e9);
}
hrtime.bigint = (): bigint => BigInt(machineNs());

/** Stand-ins for the functions of `performance` that are not simulated. A call of one ends the program. */
const missingOfPerformance = Object.fromEntries(
  "mark measure clearMarks clearMeasures getEntries getEntriesByName getEntriesByType timerify eventLoopUtilization"
    .split(" ")
    .map((name) => [name, refusing(`performance.${name}`)]),
);

export const createPerformance = (): object => ({
  ...missingOfPerformance,
  now: uptimeMs,
  get timeOrigin() {
    // `timeOrigin + now()` is a reading of the machine's clock. Reading that clock here makes later calls of `now`
    // include the time that Node.js needs to start, so that the sum agrees with `Date.now()`.
    running().loop.readMachineClockNs();
    return unixMsOf(originNs());
  },
});

function replaceDate(global: Global): void {
  const RealDate = global.Date;
  function VirtualDate(...parts: unknown[]): unknown {
    // Without `new`, `Date()` returns the present time as a string.
    if (new.target === undefined) return new RealDate(unixMs()).toString();
    const dateClass: Function = new.target === VirtualDate ? RealDate : new.target;
    return Reflect.construct(RealDate, parts.length === 0 ? [unixMs()] : parts, dateClass);
  }

  RealDate.now = unixMs;
  RealDate.prototype.constructor = VirtualDate;
  Object.assign(global, { Date: Object.defineProperties(VirtualDate, Object.getOwnPropertyDescriptors(RealDate)) });
}

/** Without an argument, `format` and `formatToParts` use the real present time, so they need a virtual default. */
function replaceFormats({ prototype }: Intl.DateTimeFormatConstructor): void {
  const formatOf = Object.getOwnPropertyDescriptor(prototype, "format")?.get;
  const { formatToParts } = prototype;
  Object.defineProperty(prototype, "format", {
    get(this: Intl.DateTimeFormat) {
      const format = formatOf?.call(this) as (date: unknown) => string;
      return (date: unknown = unixMs()) => format(date);
    },
  });
  prototype.formatToParts = function (date = unixMs()) {
    return formatToParts.call(this, date);
  };
}

/** Replaces the clocks of the language itself. */
export function replaceClocks(global: Global): void {
  replaceDate(global);
  replaceFormats(global.Intl.DateTimeFormat);
  Object.assign(global["Temporal"] ?? {}, { Now: refusingObject("Temporal.Now") });
}
