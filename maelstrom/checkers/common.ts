// What the checkers of Maelstrom's workloads share.
import { toArray, filter, type HistoryEvent, type Operation, type Sequence } from "../../history/index.js";
import {
  answered,
  endOf,
  groupBy,
  isCalledIn,
  keysIn,
  lastWriteNs,
  nodeOf,
  resultOf,
  show,
  startOfPhase,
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
} from "../../checker/index.js";

export interface ProgramRun extends Pick<Recorded, "faults" | "nodes"> {
  readonly events: Sequence<HistoryEvent>;
  readonly operations: Sequence<Operation>;
  /** The events that are neither calls nor completions, which saves a pass over all. */
  readonly others?: readonly HistoryEvent[];
}

/** One mistake repeats all through a run, and a few examples show it. */
export const maxShown = 5;

export { answered, endOf, nodeOf };

/** A violation that concerns no single key. */
export const mistake = (
  kind: readonly [checker: string, shape: string],
  name: ViolationClass,
  operations: readonly Operation[],
  message: string,
): Violation => ({ ...violationAt(name, kind, operations, message), key: null });

/** The operations that a violation names. */
export const operationsOf = ({ operations, related = [] }: Violation, run: ProgramRun): readonly Operation[] =>
  [...operations, ...related].flatMap((index) => run.operations.at(index) ?? []);

/** The first fault that may have been in force between two times. */
export function faultBetween(faults: readonly FaultSpan[], fromNs: number, toNs: number): FaultSpan | undefined {
  return faults.find(
    ({ requested, confirmedOff }) => (requested ?? Infinity) <= toNs && (confirmedOff ?? Infinity) >= fromNs,
  );
}

/** How long Maelstrom lets the nodes converge after the load. */
export const recoveryNs = 10e9;

/** How long after the end of the load and of all faults an operation began. Null if it is no final read. */
export function pauseBefore({ events }: Pick<ProgramRun, "events">, operation: Operation): number | null {
  const beganNs = isCalledIn(events, operation, "final-read") ? startOfPhase(events, "final-read") : null;
  return beganNs === null ? null : operation.callNs - beganNs;
}

/** The first operation of each node. */
export const firstOfEachNode = (operations: readonly Operation[]): readonly Operation[] =>
  [...groupBy(operations, nodeOf).values()].flatMap((own) => own.slice(0, 1));

/** The answered reads at the end of a run, and an unknown reason if some node has none. */
export function finalReadsOf(run: ProgramRun) {
  const { events, operations, nodes } = run;
  const writtenNs = lastWriteNs(operations);
  const reads = toArray(answered(operations, "get")).filter(
    (read) => read.callNs >= writtenNs && isCalledIn(events, read, "final-read"),
  );
  const all = nodes ?? [...new Set(Array.from(operations, nodeOf))];
  const unread = all.filter((node) => !reads.some((read) => nodeOf(read) === node));
  const reason: UnknownReason = {
    ...unknownReason("final-reads-missing", `no final read was answered by ${unread.join(", ")}`),
    advice: "let each node answer the final reads; minos trace shows what it got and sent",
  };
  return { reads, unknownReasons: unread.length === 0 ? [] : [reason] };
}

/** Lets the check of one object judge each key of a file by itself. */
export const eachKey =
  (check: (run: ProgramRun) => CheckerResult) =>
  (recorded: Recorded): CheckerResult => {
    const run = withSequences(recorded);
    const keys = keysIn(run.operations);
    if (keys.every(({ key }) => key === null)) return check(run);
    const results = keys.map(({ key, operations }) => {
      const nodes = Array.from(
        filter(operations, (one) => isCalledIn(run.events, one, "final-read")),
        nodeOf,
      );
      const result = check({ ...run, operations, ...(nodes.length === 0 ? {} : { nodes: [...new Set(nodes)] }) });
      const violations = result.violations.map((one) => ({ ...one, key }));
      const unknown = result.unknown.map((one) => ({ ...one, message: `key ${show(key)}: ${one.message}` }));
      return { ...result, violations, unknown };
    });
    const violations = results.flatMap((one) => one.violations);
    const unknown = results.flatMap((one) => one.unknown);
    const message = "In the end, the final reads of each key are right.";
    const bound = results.every((one) => one.isBoundByTime) ? ({ isBoundByTime: true } as const) : {};
    return { ...resultOf(results[0]?.checker ?? "", violations, {}, unknown), message, ...bound };
  };

/** The median of some durations, with the greatest beside it. Empty without any. */
export function latencyOf(name: string, durationsNs: readonly number[]): readonly Figure[] {
  const sorted = durationsNs.toSorted((one, other) => one - other);
  const ms = (ns = 0): number => (ns < 1e7 ? Math.round(ns / 1e5) / 10 : Math.round(ns / 1e6));
  const median = ms(sorted[Math.floor(sorted.length / 2)]);
  const max = ms(sorted.at(-1));
  return sorted.length === 0 ? [] : [{ name: `median ${name}`, value: median, unit: "ms", detail: `max ${max} ms` }];
}
