// The format in which a report stores operations. A report must hold millions of them in one HTML file, so they are
// stored by column: each column holds one field of all calls, or of all ends, in the order of the history. (The "end"
// of an operation is its `ok`, `fail` or `info` event.) Values in one column resemble each other, and most are stored
// as a small index or difference, so deflate shrinks an operation to a few bytes.
//
// `encode-operations.ts` writes the columns, and `decode-operations.ts` reads them back into typed arrays. The index
// into those arrays is called a row. It equals `Operation.index`, the position of the operation in order of call.
import type { CompleteEvent, HistoryEvent, InvokeEvent } from "../../history/index.js";

/** The outcomes of an operation. An operation is `open` if no end was recorded, as after `kill -9` of Minos. */
export const outcomes = ["ok", "fail", "info", "open"] as const;
// The column `outcome` holds these indices into `outcomes`.
export const outcomeOk = 0;
export const outcomeFail = 1;
export const outcomeInfo = 2;
export const outcomeOpen = 3;

/** The columns of bytes or of variable-length integers (`bytes.ts`), in the order in which they are written. */
export const byteColumns = [
  // For each call, how many ends lie between the previous call and this one. One last entry counts the ends after the
  // last call. With these counts, the decoder restores the order of calls and ends.
  "endsBeforeCall",
  // One entry for each call.
  "thread",
  "process",
  "node",
  "function",
  "key",
  "phase",
  "input",
  // One entry for each end. `pendingIndex` says which operation ends, as an index into the operations that have been
  // called and have not ended yet.
  "pendingIndex",
  "outcome",
  "output",
  "error",
  "attempts",
  // One entry for each number inside a value or an error; see `compact-values.ts`.
  "recentIndices",
  "errorRecentIndices",
] as const;
export type ByteColumn = (typeof byteColumns)[number];

/**
 * The columns whose numbers differ widely in size. Each is stored in two sections of the payload: one for the
 * magnitudes of its numbers, and one for their low bits (`numbers.ts`).
 */
export const numberColumns = [
  // The microseconds since the previous event. The four kinds of gap have different typical sizes, so they compress
  // better in separate columns.
  "callAfterCall",
  "callAfterEnd",
  "endAfterCall",
  "endAfterEnd",
  // The number of a thread, at its first call.
  "newThread",
  // See `lagUs` and `systemIndex` in `OperationColumns`.
  "lag",
  "systemIndex",
  // The numbers inside values and errors that were not used recently; see `compact-values.ts`.
  "newNumbers",
  "errorNewNumbers",
] as const;
export type NumberColumn = (typeof numberColumns)[number];

/** Creates an object with one entry, such as a writer or a reader, for each column. */
export function byColumn<Name extends string, Value>(
  names: readonly Name[],
  create: (name: Name, index: number) => Value,
): Readonly<Record<Name, Value>> {
  return Object.fromEntries(names.map((name, index) => [name, create(name, index)])) as Record<Name, Value>;
}

/** How many sections of the payload (`pack-sections.ts`) the columns take. */
export const sectionCount = byteColumns.length + 2 * numberColumns.length;

/**
 * The precision with which a lag (`OperationColumns.lagUs`) is stored: it keeps this many bits below its highest set
 * bit, so its error is at most about 3 %.
 */
export const lagPrecision = 4;

/** The strings and sizes that the columns refer to. The payload stores them as JSON. */
export interface Dictionaries {
  /** The number of operations. */
  readonly count: number;
  /** How many numbers were taken out of inputs and outputs; see `compact-values.ts`. */
  readonly numbers: number;
  /** How many numbers were taken out of errors. */
  readonly errorNumbers: number;
  readonly functions: readonly string[];
  /** The JSON text of each key. */
  readonly keys: readonly string[];
  readonly nodes: readonly string[];
  readonly phases: readonly string[];
  /** The JSON texts of inputs and outputs, with a placeholder for each number. */
  readonly templates: readonly string[];
  /** Like `templates`, for the texts of errors. */
  readonly errorTemplates: readonly string[];
}

/** The two events of one operation. `end` is null if none was recorded. */
export interface OperationEvents {
  readonly call: InvokeEvent;
  end: CompleteEvent | null;
}

/**
 * Pairs each call with its end. The position in the result is `Operation.index`.
 * An end without a call is skipped, because the report of a malformed history must open too.
 */
export function pairEvents(events: Iterable<HistoryEvent>): readonly OperationEvents[] {
  const pendingByProcess = new Map<number, OperationEvents>();
  const operations: OperationEvents[] = [];
  for (const event of events) {
    if (event.type === "invoke") {
      const pair: OperationEvents = { call: event, end: null };
      operations.push(pair);
      pendingByProcess.set(event.process, pair);
    } else if (event.type === "ok" || event.type === "fail" || event.type === "info") {
      const pair = pendingByProcess.get(event.process);
      if (pair === undefined) continue;
      pair.end = event;
      pendingByProcess.delete(event.process);
    }
  }
  return operations;
}

/** The numeric fields of all operations. Each array has one entry for each row. */
export interface OperationColumns {
  /** When the operation was called, rounded down to whole microseconds. */
  readonly callNs: Float64Array;
  /** When the client got its answer or gave up, rounded down to whole microseconds. NaN if it did neither. */
  readonly endNs: Float64Array;
  readonly thread: Int32Array;
  readonly process: Float64Array;
  /** An index into `Dictionaries.nodes`, or -1 if the client named no node. */
  readonly node: Int32Array;
  /** An index into `functions`. */
  readonly function: Int32Array;
  /** An index into `keys`. */
  readonly key: Int32Array;
  /** An index into `outcomes`. */
  readonly outcome: Uint8Array;
  /** How much later the operation was called than Minos had scheduled, within 3 %. 0 if that was not recorded. */
  readonly lagUs: Float64Array;
  /** The phase of the run in which the operation was called, as an index into `phases`, or -1 if none was recorded. */
  readonly phase: Int8Array;
  /** The position of the call among all calls and ends. It keeps the exact order, which the rounded times lose. */
  readonly callPosition: Uint32Array;
  /** The position of the end among all calls and ends. It is meaningless for an operation that did not end. */
  readonly endPosition: Uint32Array;
  /** How many attempts the client made, or -1 if that was not recorded. */
  readonly attempts: Int32Array;
  /** The operation's position in the log of the system under test, or NaN if the client did not record one. */
  readonly systemIndex: Float64Array;
}

/** Allocates the columns for `count` operations. Until the decoder reads its end, an operation is open. */
export function emptyColumns(count: number): OperationColumns {
  return {
    callNs: new Float64Array(count),
    endNs: new Float64Array(count).fill(Number.NaN),
    thread: new Int32Array(count),
    process: new Float64Array(count),
    node: new Int32Array(count),
    function: new Int32Array(count),
    key: new Int32Array(count),
    outcome: new Uint8Array(count).fill(outcomeOpen),
    lagUs: new Float64Array(count),
    phase: new Int8Array(count),
    callPosition: new Uint32Array(count),
    endPosition: new Uint32Array(count),
    attempts: new Int32Array(count).fill(-1),
    systemIndex: new Float64Array(count).fill(Number.NaN),
  };
}

/** All decoded operations of a run. */
export interface Operations extends Dictionaries, OperationColumns {
  /**
   * Only a history of transactions has this column, which replaces `key`. For each row, it lists the key of each step
   * (micro-operation) of the transaction.
   */
  readonly stepKeys?: readonly (readonly number[])[];
  // `input`, `output` and `error` return JSON text, or null if the operation has no such field.
  input(row: number): string | null;
  output(row: number): string | null;
  error(row: number): string | null;
}

export const areTransactions = ({ stepKeys }: Operations): boolean => stepKeys !== undefined;

/** The keys that an operation uses, as indices into `keys`. */
export function keysOf({ key, stepKeys }: Operations, row: number): readonly number[] {
  return stepKeys?.[row] ?? [key[row] ?? 0];
}

/** Whether an operation uses the key with this index. A null key means "no filter", and matches every operation. */
export function isOnKey(operations: Operations, row: number, key: number | null): boolean {
  return key === null || (operations.stepKeys?.[row]?.includes(key) ?? operations.key[row] === key);
}
