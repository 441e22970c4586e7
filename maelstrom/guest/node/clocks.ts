// Each way in which a program can ask for the time.
import { refusing, refusingObject } from "../incarnation/not-simulated.js";
import type { Global } from "../incarnation/realm.js";
import { running } from "../incarnation/turn.js";

/** The date at which each run begins. It lies ahead, because programs subtract recent dates from it. */
const epochMs = Date.UTC(2030, 0, 1);
/** The machine has been up for this long by then. */
const bootNs = 1e12;

export const unixMsOf = (timeNs: number): number => epochMs + timeNs / 1e6;
const unixMs = (): number => Math.floor(unixMsOf(running().loop.readMachineClockNs()));
export const machineNs = (): number => bootNs + running().loop.readMachineClockNs();

/** Processes that are started together do not begin in the same nanosecond. */
const originNs = (): number => running().loop.bornNs + running().loop.lateNs;

/** Since the start of the process. */
export function uptimeMs(): number {
  return (running().loop.readClockNs() - originNs()) / 1e6;
}

export function hrtime([seconds, nanoseconds]: readonly [number, number] = [0, 0]): number[] {
  const passedNs = machineNs() - seconds * 1e9 - nanoseconds;
  return running().realm.global.Array.of(Math.floor(passedNs / 1e9), passedNs % 1e9);
}
hrtime.bigint = (): bigint => BigInt(machineNs());

const missingOfPerformance = Object.fromEntries(
  "mark measure clearMarks clearMeasures getEntries getEntriesByName getEntriesByType timerify eventLoopUtilization"
    .split(" ")
    .map((name) => [name, refusing(`performance.${name}`)]),
);

export const createPerformance = (): object => ({
  ...missingOfPerformance,
  now: uptimeMs,
  get timeOrigin() {
    // With this, `now` becomes a clock of the machine.
    running().loop.readMachineClockNs();
    return unixMsOf(originNs());
  },
});

function replaceDate(global: Global): void {
  const RealDate = global.Date;
  function VirtualDate(...parts: unknown[]): unknown {
    if (new.target === undefined) return new RealDate(unixMs()).toString();
    const made: Function = new.target === VirtualDate ? RealDate : new.target;
    return Reflect.construct(RealDate, parts.length === 0 ? [unixMs()] : parts, made);
  }
  RealDate.now = unixMs;
  RealDate.prototype.constructor = VirtualDate;
  Object.assign(global, { Date: Object.defineProperties(VirtualDate, Object.getOwnPropertyDescriptors(RealDate)) });
}

/** Without a date, these format the present one. */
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
