// `Run` is the decoded data (the "payload") of a report, which nearly every function of the viewer takes. This file
// decodes it, and reads single operations from it. An operation is identified by its row, its index in order of call.
// The core of a violation is the few operations that contradict each other. Each has the same number in all pictures.
import { ByteReader } from "../../encoding/bytes.js";
import { areTransactions, keysOf, sectionCount, type Operations } from "../../encoding/columns.js";
import { decodeOperations } from "../../encoding/decode-operations.js";
import { operationsByKey, readLinearization } from "../../encoding/linearizations.js";
import { pageClock, payloadVersion, type Payload } from "../../payload.js";
import type { KeyResult, Verdict, Violation } from "../../../checker/index.js";
import { faultSpans, type FaultSpan } from "./faults.js";
import { asInFile, letter, setPageClock } from "./format.js";
import { withStepKeys } from "./steps.js";

/** One row of the table of keys: a key's result, and the name of the checker that gave it. */
export interface KeyRow extends Omit<KeyResult, "linearization"> {
  readonly checker: string;
  /** The rows of the key's operations in an order that explains every answer, or null if the checker gave none. */
  readonly linearization: Int32Array | null;
}

export interface Run {
  readonly payload: Payload;
  readonly operations: Operations;
  /** The verdict of each key, for the table of keys. */
  readonly keyRows: readonly KeyRow[];
  /** The end of the time axis, which is always above zero. */
  readonly endNs: number;
  readonly faults: readonly FaultSpan[];
  /** For each violation, a map from each row of its core to that operation's number in the pictures, from 1. */
  readonly cores: readonly ReadonlyMap<number, number>[];
}

/** Whether Minos could ask the nodes for their status. Otherwise the page has no leaders and no disks to show. */
export const hasStatus = ({ payload }: Pick<Run, "payload">): boolean => payload.subject?.hasStatus !== false;

/** Whether the run was simulated. */
export const isVirtual = ({ payload }: Pick<Run, "payload">): boolean =>
  Reflect.get(Object(payload.environment), "virtual_time") === true;

/** Joins the results of the keys with their linearizations, which `section` holds in the same order. */
function readKeyRows({ checkers }: Verdict, section: Uint8Array, { key, keys: names }: Operations): readonly KeyRow[] {
  const reader = new ByteReader(section);
  const byKey = section.length === 0 ? [] : operationsByKey(key, names.length);
  return checkers.flatMap(({ checker, keys = [] }) =>
    keys.map((key) => ({ ...key, checker, linearization: readLinearization(reader, byKey) })),
  );
}

/** Decodes the inflated sections of a payload, and sets the clock of `format.ts`. Throws if the data is damaged. */
export function decodeRun(sections: readonly Uint8Array[]): Run {
  const [json, linearizations, ...columns] = sections;
  if (json === undefined || linearizations === undefined || columns.length !== sectionCount)
    throw new Error("the data of this report is incomplete");

  const payload = JSON.parse(new TextDecoder().decode(json)) as Payload;
  if (payload.version !== payloadVersion)
    throw new Error(
      `the data of this report has version ${String(payload.version)}, but this page reads version ${String(payloadVersion)}`,
    );

  setPageClock(pageClock(payload.plan));
  const operations = withStepKeys(decodeOperations(columns, payload.operations));
  // A run in which nothing happened still needs an axis.
  const endNs = payload.endNs > 0 ? payload.endNs : 1e9;
  return {
    payload,
    operations,
    keyRows: readKeyRows(payload.verdict, linearizations, operations),
    endNs,
    faults: faultSpans(payload.faults, endNs),
    cores: payload.verdict.violations.map(
      (violation) => new Map(coreOf(violation).map((operation, index) => [operation, index + 1])),
    ),
  };
}

const emptyCore: ReadonlyMap<number, number> = new Map();

/** The core of the violation that the view has selected, as a map from rows to numbers. */
export const selectedCore = (run: Run, view: { readonly violation: number }) => run.cores[view.violation] ?? emptyCore;

/** The rows of a violation's core: in order of call, or in the order of the cycle for transactions. */
export function coreOf(violation: Violation): readonly number[] {
  if (violation.counterexample !== undefined) return violation.counterexample.transactions.map(({ index }) => index);
  // A violation of the class `unavailable` has no core, because the order of unanswered requests explains nothing.
  const { operations, related = [], writes = [] } = violation;
  return violation.class === "unavailable"
    ? []
    : [...new Set([...operations, ...related, ...writes])].sort((a, b) => a - b);
}

/** The text in the badge of a core's operation: its number, or a letter for a transaction. */
export function badgeOf({ operations, payload }: Run, number: number): string {
  const isAboutTransactions =
    areTransactions(operations) || payload.verdict.violations[0]?.counterexample !== undefined;
  return isAboutTransactions ? letter(number - 1) : String(number);
}

/** One row of the columns, with names in place of indices. */
export interface NamedOperation {
  readonly function: string;
  /** The key as it is shown. Commas separate the keys of a transaction. */
  readonly key: string;
  readonly node: string | null;
  readonly process: number;
  readonly callNs: number;
  /** Null if the operation never ended. */
  readonly endNs: number | null;
  /** Index into `outcomes`. */
  readonly outcome: number;
}

export function operationOf({ operations }: Run, row: number): NamedOperation {
  const endNs = operations.endNs[row] ?? Number.NaN;
  return {
    function: operations.functions[operations.function[row] ?? 0] ?? "?",
    key: [...new Set(keysOf(operations, row))].map((key) => asInFile(operations.keys[key] ?? "")).join(", "),
    node: operations.nodes[operations.node[row] ?? -1] ?? null,
    process: operations.process[row] ?? 0,
    callNs: operations.callNs[row] ?? 0,
    endNs: Number.isNaN(endNs) ? null : endNs,
    outcome: operations.outcome[row] ?? 0,
  };
}

/** The client of an operation, such as `process 17 on n2`. A history that was read from a file may name no nodes. */
export function describeClient({ process, node }: NamedOperation): string {
  return node === null ? `process ${process}` : `process ${process} on ${node}`;
}
