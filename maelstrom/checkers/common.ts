// What the checkers of Maelstrom's workloads share.
import type { Operation, Phase } from "../../history/index.js";
import {
  isCalledIn,
  seconds,
  violationAt,
  type FaultSpan,
  type Figure,
  type Recorded,
  type UnknownReason,
  type Violation,
  type ViolationClass,
} from "../../checker/index.js";

export type ProgramRun = Pick<Recorded, "events" | "operations" | "faults" | "nodes">;

/** One mistake repeats all through a run, and a few examples show it. */
export const shownAtMost = 5;

export const answered = (operations: readonly Operation[], name: string): readonly Operation[] =>
  operations.filter((one) => one.function === name && one.outcome === "ok");

export const nodeOf = ({ node }: Operation): string => node ?? "a node";
export const endOf = ({ returnNs, callNs }: Operation): string => seconds(returnNs ?? callNs);

/** A violation that concerns no single key. */
export const mistake = (
  kind: readonly [checker: string, shape: string],
  name: ViolationClass,
  operations: readonly Operation[],
  sentence: string,
): Violation => ({ ...violationAt(name, kind, operations, sentence), key: null });

/** The first fault that may have been in force between two times. */
export function faultBetween(faults: readonly FaultSpan[], fromNs: number, toNs: number): FaultSpan | undefined {
  return faults.find(
    ({ requested, confirmedOff }) => (requested ?? Infinity) <= toNs && (confirmedOff ?? Infinity) >= fromNs,
  );
}

export const readsIn = ({ events, operations }: ProgramRun, phase: Phase): readonly Operation[] =>
  answered(operations, "get").filter((read) => isCalledIn(events, read, phase));

/** The answered reads at the end of a run, and a doubt if some node has none. */
export function finalReadsOf(run: ProgramRun) {
  const { operations, nodes } = run;
  const reads = readsIn(run, "final-read");
  const all = nodes ?? [...new Set(operations.map(nodeOf))];
  const unread = all.filter((node) => !reads.some((read) => nodeOf(read) === node));
  const doubts: readonly UnknownReason[] =
    unread.length === 0 ? [] : [{ code: "vacuous", sentence: `no final read was answered by ${unread.join(", ")}` }];
  return { reads, doubts };
}

/** The median of some durations, with the greatest beside it. Empty without any. */
export function latencyOf(name: string, durationsNs: readonly number[]): readonly Figure[] {
  const sorted = durationsNs.toSorted((one, other) => one - other);
  const ms = (ns = 0): number => (ns < 1e7 ? Math.round(ns / 1e5) / 10 : Math.round(ns / 1e6));
  const [median, most] = [ms(sorted[Math.floor(sorted.length / 2)]), ms(sorted.at(-1))];
  return sorted.length === 0 ? [] : [{ name: `median ${name}`, value: median, unit: "ms", detail: `max ${most} ms` }];
}
