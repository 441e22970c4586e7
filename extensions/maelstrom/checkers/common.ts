// Helpers that the checkers of Maelstrom's workloads share: to find faults and final reads, to create violations, and
// to judge a history key by key.
import { toArray, filter, type HistoryEvent, type Operation, type ReadonlyList } from "../../../history/index.js";
import {
  endOf,
  isCalledIn,
  keysIn,
  lastWriteNs,
  nodeOf,
  resultOf,
  show,
  startOfPhase,
  successfulOperations,
  unknownReason,
  violationAt,
  withSequences,
  type CheckerResult,
  type FaultSpan,
  type Figure,
  type Recorded,
  type UnknownReason,
  type Violation,
  type ViolationClass,
} from "../../../checker/index.js";

/** The history of a program's run, as these checkers need it. */
export interface ProgramRun extends Pick<Recorded, "faults" | "nodes"> {
  readonly events: ReadonlyList<HistoryEvent>;
  readonly operations: ReadonlyList<Operation>;
  /** The events that are neither calls nor completions. If they are given, a checker need not search `events`. */
  readonly others?: readonly HistoryEvent[];
}

/** The most violations of one kind to report. One mistake repeats all through a run, and a few examples show it. */
export const maxShown = 5;

export { successfulOperations, endOf, nodeOf };

/**
 * Creates a violation that concerns no single key. `origin` has the name of the checker and the "shape": a short name
 * for this kind of mistake, which becomes the last part of the violation's fingerprint.
 */
export const keylessViolation = (
  origin: readonly [checker: string, shape: string],
  name: ViolationClass,
  operations: readonly Operation[],
  message: string,
): Violation => ({ ...violationAt(name, origin, operations, message), key: null });

/** The operations that a violation names. */
export const operationsOf = ({ operations, related = [] }: Violation, run: ProgramRun): readonly Operation[] =>
  [...operations, ...related].map((index) => run.operations.at(index)).filter((operation) => operation !== undefined);

/** The first fault that may have been in force between two times. */
export function faultBetween(faults: readonly FaultSpan[], fromNs: number, toNs: number): FaultSpan | undefined {
  return faults.find(
    ({ requested, confirmedOff }) => (requested ?? Infinity) <= toNs && (confirmedOff ?? Infinity) >= fromNs,
  );
}

/** How long after the start of the final phase a read was called, in nanoseconds. Null if it is not a final read. */
export function timeIntoFinalReadsNs({ events }: Pick<ProgramRun, "events">, operation: Operation): number | null {
  const beganNs = isCalledIn(events, operation, "final-read") ? startOfPhase(events, "final-read") : null;
  return beganNs === null ? null : operation.callNs - beganNs;
}

/** The first operation of each node. */
export const firstOfEachNode = (operations: readonly Operation[]): readonly Operation[] =>
  [...Map.groupBy(operations, nodeOf).values()].flatMap((ofNode) => ofNode.slice(0, 1));

/** The answered reads at the end of a run, and an unknown reason if some node has none. */
export function finalReadsOf(run: ProgramRun) {
  const { events, operations, nodes } = run;
  const writtenNs = lastWriteNs(operations);
  const reads = toArray(successfulOperations(operations, "get")).filter(
    (read) => read.callNs >= writtenNs && isCalledIn(events, read, "final-read"),
  );

  const requiredNodes = nodes ?? [...new Set(Array.from(operations, nodeOf))];
  const unreadNodes = requiredNodes.filter((node) => !reads.some((read) => nodeOf(read) === node));
  const reason: UnknownReason = {
    ...unknownReason("final-reads-missing", `no final read was answered by ${unreadNodes.join(", ")}`),
    advice:
      "make sure that each node answers the final reads; minos trace shows which messages a node received and sent",
  };
  return { reads, unknownReasons: unreadNodes.length === 0 ? [] : [reason] };
}

/**
 * Turns the check of a single object into one that judges each key by itself. A history from a file may have many keys.
 */
export function eachKey(check: (run: ProgramRun) => CheckerResult): (recorded: Recorded) => CheckerResult {
  return (recorded) => {
    const run = withSequences(recorded);
    const keys = keysIn(run.operations);
    if (keys.every(({ key }) => key === null)) return check(run);

    const results = keys.map(({ key, operations }) => {
      // Only the nodes that were asked for this key in the end must answer for it.
      const finalReads = filter(operations, (operation) => isCalledIn(run.events, operation, "final-read"));
      const nodes = [...new Set(Array.from(finalReads, nodeOf))];
      const result = check({ ...run, operations, ...(nodes.length === 0 ? {} : { nodes }) });
      return {
        ...result,
        violations: result.violations.map((violation) => ({ ...violation, key })),
        unknown: result.unknown.map((reason) => ({ ...reason, message: `key ${show(key)}: ${reason.message}` })),
      };
    });

    const violations = results.flatMap((result) => result.violations);
    const unknown = results.flatMap((result) => result.unknown);
    return {
      ...resultOf(results[0]?.checker ?? "", violations, {}, unknown),
      message: "In the end, the final reads of each key are right.",
      ...boundByTimeIf(results.every((result) => result.isBoundByTime)),
    };
  };
}

/**
 * Returns the field `isBoundByTime` for a result, if its violations only say that something was late. Minos turns such
 * violations into an unknown result if the machine was too busy during the run.
 */
export const boundByTimeIf = (isOnlyLate: boolean) => (isOnlyLate ? ({ isBoundByTime: true } as const) : {});

/** Rounds a duration to whole milliseconds, or to tenths if it is below 10 ms. */
const roundedMs = (durationNs = 0): number =>
  durationNs < 1e7 ? Math.round(durationNs / 1e5) / 10 : Math.round(durationNs / 1e6);

/** Returns a figure for the report with the median and the maximum of some durations, or none if the list is empty. */
export function latencyFigures(name: string, durationsNs: readonly number[]): readonly Figure[] {
  if (durationsNs.length === 0) return [];

  const sorted = durationsNs.toSorted((one, other) => one - other);
  const medianMs = roundedMs(sorted[Math.floor(sorted.length / 2)]);
  return [{ name: `median ${name}`, value: medianMs, unit: "ms", detail: `max ${roundedMs(sorted.at(-1))} ms` }];
}
