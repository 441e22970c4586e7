// Precomputes what the search for a register's linearization (the "sweep", sweep.ts) needs for one key: the order of
// events, the kinds of writes, the slot of each operation, and the last write and read of each value. An operation is
// "open" between its call and its return, an "unknown" one is indeterminate, and a "plain" write is one that is no cas.
// A "slot" is the bit that an operation has in the bit sets of a configuration (configurations.ts) while it is open.
import type { Scratch } from "../../common/scratch.js";
import { sortByTime } from "../../common/sort-by-time.js";
import { firstWord, wordsFor, type Layout } from "./configurations.js";
import { observedValue, type NumberedRegister, type RegisterOperation } from "./normalise.js";

/** Writes with equal effect: a plain write of a value, or a cas from one value to another. */
export interface WriteKind {
  readonly isCas: boolean;
  /** The value that a cas expects, or -1 for a plain write. */
  readonly expected: number;
  readonly value: number;
  /** Unknown operations in order of call. They are interchangeable, so the earliest goes first. */
  readonly unknown: number[];
  /** The offset of the cell in a configuration that counts how many of `unknown` it has used. -1 if there are none. */
  cell: number;
  /** How many operations of `unknown` have been called. The search changes this. */
  called: number;
  /** The completed operations of this kind that are open, earliest return first. The search changes this. */
  readonly open: number[];
}

/** Operations are given by their index in `operations`, and moments by an index into `events`. */
export interface SweepPlan {
  readonly operations: readonly RegisterOperation[];
  /** 2 · operation for a call, and one more for a return. Sorted by time, with calls first on ties. */
  readonly events: Int32Array;
  /** For each operation, the moment of its return. For an unknown one, the number of events. */
  readonly deadline: Int32Array;
  /** The moments of all returns, in order. */
  readonly returns: Int32Array;
  /** For each completed operation, its slot among the open writes or among the open reads. */
  readonly slotOf: Int32Array;
  /** For each operation, its kind of write, or null for a read. */
  readonly kindOf: readonly (WriteKind | null)[];
  readonly casKinds: readonly WriteKind[];
  /** For each value, all kinds that write it. */
  readonly writersOf: readonly (readonly WriteKind[])[];
  /** For each value, the plain kinds that write it. */
  readonly plainOf: readonly (readonly WriteKind[])[];
  /** For each value, the kinds of cas that expect it. */
  readonly casFrom: readonly (readonly WriteKind[])[];
  /** For each value, the moment of the last call that writes it, or -1. */
  readonly lastWriter: Int32Array;
  /** For each value, the moment of the last call that certainly observes it, or -1. */
  readonly lastObserver: Int32Array;
  /** Like `lastObserver`, but an unknown cas counts too. */
  readonly lastPossibleObserver: Int32Array;
  /** Whether any operation has the kind `not`: a refused cas that does not report the value that it found. */
  readonly hasNot: boolean;
  readonly layout: Layout;
}

/** Builds the plan. Its arrays are allocated in `scratch`, and so are valid only while that is. */
export function planSweep({ operations, values }: NumberedRegister, scratch: Scratch): SweepPlan {
  const valueCount = values.length;
  const events = orderEvents(operations, scratch);
  const { kinds, kindOf } = kindsOf(operations, valueCount);
  const deadline = scratch.int32(operations.length).fill(events.length);
  const lastWriter = scratch.int32(valueCount).fill(-1);
  const lastObserver = scratch.int32(valueCount).fill(-1);
  const lastPossibleObserver = scratch.int32(valueCount).fill(-1);
  const returns = scratch.int32(events.length - operations.length);
  let returnCount = 0;
  const slotOf = scratch.int32(operations.length);
  const writes = new Slots();
  const reads = new Slots();
  let hasNot = false;

  for (let eventIndex = 0; eventIndex < events.length; eventIndex++) {
    const event = events[eventIndex] ?? 0;
    const index = event >> 1;
    const operation = operations[index];
    if (operation === undefined)
      throw new Error("the checker expected each event to belong to an operation, but found one that does not");
    const kind = kindOf[index] ?? null;
    const slots = kind === null ? reads : writes;
    const isUnknown = operation.return === Infinity;
    if ((event & 1) === 1) {
      slots.release(slotOf[index] ?? 0);
      deadline[index] = eventIndex;
      returns[returnCount++] = eventIndex;
      continue;
    }

    if (!isUnknown) slotOf[index] = slots.take();
    if (kind !== null) {
      lastWriter[operation.value] = eventIndex;
      if (isUnknown) kind.unknown.push(index);
    }
    if (operation.kind === "not") hasNot = true;
    const observed = observedValue(operation);
    if (observed === null) continue;
    lastPossibleObserver[observed] = eventIndex;
    if (operation.required) lastObserver[observed] = eventIndex;
  }

  const { writersOf, plainOf, casFrom, casKinds } = indexKinds(kinds, valueCount);
  return {
    operations,
    events,
    deadline,
    returns,
    slotOf,
    kindOf,
    casKinds,
    writersOf,
    plainOf,
    casFrom,
    lastWriter,
    lastObserver,
    lastPossibleObserver,
    hasNot,
    layout: layoutFor(writes.used, reads.used, writersOf),
  };
}

/** Builds the lists of `SweepPlan` that find the kinds of writes by value. */
function indexKinds(kinds: Iterable<WriteKind>, valueCount: number) {
  const writersOf: WriteKind[][] = [];
  const plainOf: WriteKind[][] = [];
  const casFrom: WriteKind[][] = [];
  const casKinds: WriteKind[] = [];
  for (let value = 0; value < valueCount; value++) {
    writersOf.push([]);
    plainOf.push([]);
    casFrom.push([]);
  }

  for (const kind of kinds) {
    writersOf[kind.value]?.push(kind);
    if (kind.isCas) {
      casKinds.push(kind);
      casFrom[kind.expected]?.push(kind);
    } else plainOf[kind.value]?.push(kind);
  }
  return { writersOf, plainOf, casFrom, casKinds };
}

/** Finds the distinct kinds of writes, and the kind of each operation. */
function kindsOf(operations: readonly RegisterOperation[], valueCount: number) {
  const known = new Map<number, WriteKind>();
  const kindOf: (WriteKind | null)[] = [];
  for (const operation of operations) {
    const { kind, expected, value } = operation;
    if (kind !== "write" && kind !== "cas") {
      kindOf.push(null);
      continue;
    }
    // One number for each pair of expected and written value. A plain write expects -1.
    const kindKey = (expected + 1) * valueCount + value;
    let writeKind = known.get(kindKey);
    if (writeKind === undefined) {
      const isCas = kind === "cas";
      writeKind = { isCas, expected, value, unknown: [], cell: -1, called: 0, open: [] };
      known.set(kindKey, writeKind);
    }
    kindOf.push(writeKind);
  }
  return { kinds: known.values(), kindOf };
}

/** Builds `SweepPlan.events`. */
function orderEvents(operations: readonly RegisterOperation[], scratch: Scratch): Int32Array {
  const count = operations.length;
  const calls = scratch.int32(count);
  const returns = scratch.int32(count);
  const callTimes = scratch.float64(count);
  const returnTimes = scratch.float64(count);
  let returnCount = 0;
  for (let index = 0; index < count; index++) {
    const operation = operations[index];
    if (operation === undefined)
      throw new Error(`the checker expected an operation with the index ${index}, but found none`);
    if (operation.required !== (operation.return !== Infinity))
      throw new Error(`operation ${index} must have a return time if it certainly happened, and none otherwise`);
    callTimes[index] = operation.call;
    returnTimes[index] = operation.return;
    calls[index] = index;
    if (operation.return !== Infinity) returns[returnCount++] = index;
  }

  sortByTime(calls, callTimes);
  sortByTime(returns, returnTimes, 0, returnCount);

  const events = scratch.int32(count + returnCount);
  let eventIndex = 0;
  let nextReturn = 0;
  for (let rank = 0; rank < count; rank++) {
    const index = calls[rank] ?? 0;
    const call = callTimes[index] ?? 0;
    for (; nextReturn < returnCount && (returnTimes[returns[nextReturn] ?? 0] ?? 0) < call; nextReturn++)
      events[eventIndex++] = 2 * (returns[nextReturn] ?? 0) + 1;
    events[eventIndex++] = 2 * index;
  }
  for (; nextReturn < returnCount; nextReturn++) events[eventIndex++] = 2 * (returns[nextReturn] ?? 0) + 1;
  return events;
}

/** Allocates small numbers, and reuses the most recently freed one first. */
class Slots {
  /** How many distinct slots were used. */
  used = 0;
  readonly #free: number[] = [];

  take(): number {
    return this.#free.pop() ?? this.used++;
  }

  release(slot: number): void {
    this.#free.push(slot);
  }
}

/** Lays out the row of a configuration for so many slots of writes and reads. Sets the `cell` of each kind. */
function layoutFor(writes: number, reads: number, writersOf: readonly WriteKind[][]): Layout {
  const writeWords = wordsFor(writes);
  const readWords = wordsFor(reads);
  const counts = firstWord + 2 * (writeWords + readWords);

  let cell = counts;
  const targets: number[] = [];
  for (const writers of writersOf) {
    let plain = -1;
    for (const kind of writers) {
      if (kind.isCas || kind.unknown.length === 0) continue;
      kind.cell = cell++;
      plain = kind.cell;
    }
    const casStart = cell;
    for (const kind of writers) if (kind.isCas && kind.unknown.length > 0) kind.cell = cell++;
    if (plain !== -1 || cell > casStart) targets.push(plain, casStart, cell);
  }
  return { writeWords, readWords, counts, targets: new Int32Array(targets), size: cell };
}
