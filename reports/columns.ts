// The columnar format of a run's operations. Each column holds one field of all calls or ends, in
// recorded order. `encode-operations.ts` writes it and `decode-operations.ts` reads it.
import type { CompleteEvent, HistoryEvent, InvokeEvent } from "../history/index.js";

/** Outcomes of an operation. `open`: no end was recorded, as after `kill -9` of Minos. */
export const outcomes = ["ok", "fail", "info", "open"] as const;
export const outcomeOk = 0;
export const outcomeFail = 1;
export const outcomeInfo = 2;
export const outcomeOpen = 3;

/** Columns of bytes or of LEB128 numbers, in the order in which they are written. */
export const byteColumns = [
  "ends",
  "thread",
  "process",
  "node",
  "function",
  "key",
  "phase",
  "input",
  "endOf",
  "outcome",
  "output",
  "error",
  "attempts",
  "places",
  "errorPlaces",
] as const;
export type ByteColumn = (typeof byteColumns)[number];

/** Columns of numbers of very different sizes: two sections each, symbols and bits. */
export const numberColumns = [
  "callAfterCall",
  "callAfterEnd",
  "endAfterCall",
  "endAfterEnd",
  "newThread",
  "lag",
  "systemIndex",
  "fresh",
  "errorFresh",
] as const;
export type NumberColumn = (typeof numberColumns)[number];

/** One value for each column. */
export function byColumn<Name extends string, Made>(
  names: readonly Name[],
  make: (name: Name, place: number) => Made,
): Readonly<Record<Name, Made>> {
  return Object.fromEntries(names.map((name, place) => [name, make(name, place)])) as Record<Name, Made>;
}

export const sectionCount = byteColumns.length + 2 * numberColumns.length;

/** Bits kept below the leading one of a lag. They give a precision of 3 %. */
export const lagPrecision = 4;

/** The strings and sizes that the columns refer to. They are stored as JSON. */
export interface Dictionaries {
  readonly count: number;
  readonly numbers: number;
  readonly errorNumbers: number;
  readonly functions: readonly string[];
  /** JSON text of each key. */
  readonly keys: readonly string[];
  readonly nodes: readonly string[];
  readonly phases: readonly string[];
  readonly templates: readonly string[];
  readonly errorTemplates: readonly string[];
}

export interface Pair {
  readonly call: InvokeEvent;
  end: CompleteEvent | null;
}

/**
 * Pairs each call with its end. The position in the result is `Operation.index`.
 * Skips an end without a call, because the report of a malformed history must open too.
 */
export function pairs(events: Iterable<HistoryEvent>): readonly Pair[] {
  const open = new Map<number, Pair>();
  const all: Pair[] = [];
  for (const event of events) {
    if (event.type === "invoke") {
      const pair: Pair = { call: event, end: null };
      all.push(pair);
      open.set(event.process, pair);
    } else if (event.type === "ok" || event.type === "fail" || event.type === "info") {
      const pair = open.get(event.process);
      if (pair === undefined) continue;
      pair.end = event;
      open.delete(event.process);
    }
  }
  return all;
}

/** The numbers of `count` operations, as they are before anything is known of them. */
export function emptyColumns(count: number) {
  return {
    /** Rounded down to whole microseconds, as `endNs` is. */
    callNs: new Float64Array(count),
    /** When the client got its answer or gave up; NaN if it did neither. */
    endNs: new Float64Array(count).fill(Number.NaN),
    thread: new Int32Array(count),
    process: new Float64Array(count),
    /** Index into `nodes`, -1 for none. */
    node: new Int32Array(count),
    function: new Int32Array(count),
    key: new Int32Array(count),
    outcome: new Uint8Array(count).fill(outcomeOpen),
    /** Microseconds from the intended to the actual start, within 3 %; 0 if not recorded. */
    lagUs: new Float64Array(count),
    /** Index into `phases`, -1 for none. */
    phase: new Int8Array(count),
    /** The exact position of each call and end among all client events, since times are rounded. */
    callPlace: new Uint32Array(count),
    /** Meaningless for an operation that did not end. */
    endPlace: new Uint32Array(count),
    /** -1 if not recorded. */
    attempts: new Int32Array(count).fill(-1),
    /** The position in the system's own log, or NaN if it was not recorded. */
    systemIndex: new Float64Array(count).fill(Number.NaN),
  };
}

/** All operations, column by column; the row is `Operation.index`. */
export interface Operations extends Dictionaries, Readonly<ReturnType<typeof emptyColumns>> {
  /** Only for transactions, where it replaces `key`: the index into `keys` of each step. */
  readonly stepKeys?: readonly (readonly number[])[];
  /** JSON text, or null. */
  input(row: number): string | null;
  output(row: number): string | null;
  error(row: number): string | null;
}

export const areTransactions = ({ stepKeys }: Operations): boolean => stepKeys !== undefined;

/** The keys that an operation uses, as indices into `keys`. */
export function keysOf({ key, stepKeys }: Operations, row: number): readonly number[] {
  return stepKeys?.[row] ?? [key[row] ?? 0];
}

/** Whether an operation passes the filter for a key. All pass the filter null. */
export function isOnKey(operations: Operations, row: number, key: number | null): boolean {
  return key === null || (operations.stepKeys?.[row]?.includes(key) ?? operations.key[row] === key);
}
