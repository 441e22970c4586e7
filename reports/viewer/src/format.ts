// Formats numbers and times. A moment is shown on the clock of its history, which for a run counts the seconds since it
// began. A duration uses the unit that suits its size, from ns to min. A thin space groups thousands.

import { runClock, type PageClock } from "../../payload.js";

const thinSpace = "\u2009";

/** Converts the page's nanoseconds back into the times of the history, which may be line numbers. */
let clock = runClock;

/** Sets the clock for all printed times. One clock for the whole module is enough, as a page shows only one history. */
export function setPageClock(newClock: PageClock = runClock): void {
  clock = newClock;
}

/** A rounded number with its thousands grouped, such as `12 345`. */
export function count(value: number): string {
  return String(Math.round(value)).replaceAll(/\B(?=(\d{3})+(?!\d))/g, thinSpace);
}

/** A moment, such as `12.345 s`. If the history has no times, it is a position, such as `line 17` or `event 17`. */
export function seconds(ns: number, digits = 3): string {
  const time = clock.origin + ns / clock.scale;
  if (clock.unit !== "times") return `${clock.unit === "lines" ? "line" : "event"} ${Math.round(time)}`;
  return clock.scale === 1 ? `${(time / 1e9).toFixed(digits)} s` : `${count(time)}${thinSpace}ns`;
}

/** A duration: `12.4 ms`, or `3 lines` if the history has no times. */
export function duration(ns: number): string {
  const length = ns / clock.scale;
  if (clock.unit === "times") return elapsed(length);
  return plural(Math.round(length), clock.unit === "lines" ? "line" : "event");
}

/** A real length of time, whatever the history's clock: `850 µs`, `12.4 ms`, `1.20 s`, `2 min 5 s`. */
export function elapsed(ns: number): string {
  const size = Math.abs(ns);
  if (size < 1e3) return `${Math.round(ns)} ns`;
  if (size < 1e6) return `${Math.round(ns / 1e3)} µs`;
  if (size < 1e7) return `${(ns / 1e6).toFixed(2)} ms`;
  if (size < 1e8) return `${(ns / 1e6).toFixed(1)} ms`;
  if (size < 1e9) return `${Math.round(ns / 1e6)} ms`;
  if (size < 1e10) return `${(ns / 1e9).toFixed(2)} s`;
  if (size < 12e10) return `${(ns / 1e9).toFixed(1).replace(/\.0$/, "")} s`;
  return `${Math.floor(ns / 6e10)} min ${Math.round((ns % 6e10) / 1e9)} s`;
}

/** A measured value with up to three significant digits, shares as percentages. */
export function measure(value: number, unit: string): string {
  if (unit === "share" || unit === "%") {
    const percent = unit === "%" ? value : value * 100;
    return `${Number(percent.toFixed(percent < 10 ? 1 : 0))}${thinSpace}%`;
  }
  const number =
    Number.isInteger(value) || Math.abs(value) >= 1000 ? count(value) : Number(value.toPrecision(3)).toString();
  return unit === "" ? number : `${number}${thinSpace}${unit}`;
}

export function plural(value: number, noun: string): string {
  return `${count(value)} ${noun}${value === 1 ? "" : "s"}`;
}

/** The distance between ticks that gives about `wanted` ticks over a span. It is 1, 2 or 5 times a power of ten. */
function niceStep(span: number, wanted: number): number {
  const raw = span / Math.max(1, wanted);
  const power = 10 ** Math.floor(Math.log10(raw));
  const mantissa = raw / power;
  return ([1, 2, 5].find((step) => mantissa <= step) ?? 10) * power;
}

/** The ticks of a time axis. Labels have enough digits to differ from their neighbours. */
export function timeTicks(fromNs: number, toNs: number, wanted: number): readonly { ns: number; text: string }[] {
  // `clock.scale` is one unit of the history's clock, such as one line. Ticks are never closer than that.
  const step = Math.max(niceStep(toNs - fromNs, wanted), clock.scale);
  // A step of 0.01 s needs two decimals. The 1e-9 guards against rounding errors of `log10`.
  const digits = Math.max(0, Math.min(9, -Math.floor(Math.log10(step / 1e9) + 1e-9)));
  const ticks = [];
  for (let index = Math.ceil(fromNs / step); index * step <= toNs; index++)
    ticks.push({ ns: index * step, text: seconds(index * step, digits) });
  return ticks;
}

/**
 * The letters for an index from 0: A, B, … Z, AA. Pictures name transactions by letters, because numbers already stand
 * for clients, keys and values.
 */
export function letter(position: number): string {
  return (position < 26 ? "" : letter(Math.floor(position / 26) - 1)) + String.fromCharCode(65 + (position % 26));
}

/** Matches an EDN value that JSON lacks, such as a keyword, in the form in which the readers store it. */
const ednValue = /\{"edn":("(?:[^"\\]|\\["\\])+")\}/g;

/** JSON text of the payload, with each EDN value as its file has it: `:x` in place of `{"edn":":x"}`. */
export const asInFile = (json: string): string =>
  json.replaceAll(ednValue, (_, text: string) => JSON.parse(text) as string);
