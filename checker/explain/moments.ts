// Formats the times in a message. They appear as seconds since the start of the run, with just enough digits to tell
// the times of one message apart. A history without times uses line numbers or event numbers instead.
import type { Operation, Reading } from "../../history/index.js";

/** What the times of a history are: real "times", or the numbers of "lines" or "events". */
export type Clock = Reading["clock"];

/** One of the two ends of an operation's interval. */
export type End = "call" | "return";

/** Describes the moments in one text. */
export interface Moments {
  /** `at 1.203 s`, or `on line 7`. */
  at(operation: Operation, end: End): string;
  /** `by 1.203 s`, or `by line 7`. */
  by(operation: Operation, end: End): string;
  /** `1.203 s to 1.204 s`, or `line 7 to line 9`. */
  span(operation: Operation): string;
}

/**
 * Builds a text that mentions moments. With real times it calls `write` twice, because the number of digits depends on
 * all times in the text, and the first call only collects them.
 */
export function withMoments<Text>(write: (moments: Moments) => Text, clock: Clock = "times"): Text {
  if (clock === "lines") return write(momentsOf("on", (line) => `line ${line}`));
  if (clock === "events") return write(momentsOf("at", (event) => `event ${event}`));

  const times = new Set<number>();
  const collect = (timeNs: number): string => {
    times.add(timeNs);
    return "";
  };
  write(momentsOf("at", collect));

  const digits = digitsFor([...times]);
  return write(momentsOf("at", (timeNs) => seconds(timeNs, digits)));
}

/** Formats the times of one sentence as seconds, with enough digits to distinguish them. */
export function secondsOf(...timesNs: readonly number[]): readonly string[] {
  const digits = digitsFor(timesNs);
  return timesNs.map((timeNs) => seconds(timeNs, digits));
}

/** Formats a time, such as `1.203 s`. */
export function seconds(timeNs: number, digits = minDigits): string {
  return `${(timeNs / 1e9).toFixed(digits)} s`;
}

/** Removes the times that `seconds` has formatted from a text, with their "at" or their parentheses. */
export const withoutMoments = (text: string): string => text.replaceAll(/ at \d+\.\d{3} s| \(\d+\.\d{3} s\)/g, "");

const minDigits = 3;
const maxDigits = 9;

/** The fewest decimal places with which different times also look different. */
function digitsFor(timesNs: readonly number[]): number {
  const different = new Set(timesNs);
  for (let digits = minDigits; digits < maxDigits; digits++)
    if (new Set([...different].map((timeNs) => seconds(timeNs, digits))).size === different.size) return digits;
  return maxDigits;
}

function momentsOf(preposition: string, format: (time: number) => string): Moments {
  const timeOf = ({ callNs, returnNs }: Operation, end: End): string =>
    format(end === "call" ? callNs : (returnNs ?? callNs));
  return {
    at: (operation, end) => `${preposition} ${timeOf(operation, end)}`,
    by: (operation, end) => `by ${timeOf(operation, end)}`,
    span: (operation) =>
      `${timeOf(operation, "call")} to ${operation.returnNs === null ? "the end" : timeOf(operation, "return")}`,
  };
}

/** Names the node that answered an operation, or its process if the node is unknown. */
export const nodeOf = ({ node, process }: Operation): string => node ?? `process ${process}`;

/** Formats the time of an operation's answer, or of its call if it has none. */
export const endOf = ({ returnNs, callNs }: Operation): string => seconds(returnNs ?? callNs);
