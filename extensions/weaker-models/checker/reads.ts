// Turns one key into a table with a row for each operation, and judges each read by itself. The table is stored in
// columns of numbers (see engines/register/columns.ts), so a million operations need no objects.
// The "source" of a read is the row of the write whose value it returned.
import { countWhile } from "../../../common/index.js";
import { sessionOf, type JsonValue, type Operation, type ReadonlyList } from "../../../history/index.js";
import {
  canonical,
  ColumnFiller,
  previousIn,
  readKind,
  statusIn,
  writeKind,
  type RegisterColumns,
  type Scratch,
  type WeakerModel,
} from "../../../checker/index.js";
import { initialWrite } from "./sessions.js";
import { uncertain, type Accesses } from "./write-order.js";

/** The source of a read whose value was never written. */
const noWrite = -3;

/** The table of one key. Failed operations and indeterminate reads have no row. */
export interface Rows extends RegisterColumns, Required<Accesses> {
  readonly hasCas: boolean;
  /** Whether the row is a delete that found nothing. The table stores such a delete as a write of null. */
  readonly isEmptyDelete: (row: number) => boolean;
  /**
   * Whether the key has no cas, no put that returns anything, and no read of a value that was written twice.
   * If so, ordering the writes (write-order.ts) judges every answer, and no search is needed.
   */
  readonly isExact: boolean;
}

/** Builds the table from validated operations in order of call. */
export function rowsOf(operations: ReadonlyList<Operation>, initial: JsonValue, scratch: Scratch): Rows {
  const filler = new ColumnFiller(operations.length, initial, scratch);
  const sessions = [] as number[];
  const emptyDeletes = new Set<number | undefined>();
  let hasCas = false;
  let hasPutAnswers = false;

  for (const operation of operations) {
    // A delete that found nothing may have written nothing, so it must not constrain the rest of its session. It gets a
    // session of its own, by a fractional number that no other operation has.
    const isEmptyDelete = operation.function === "delete" && statusIn(operation.output) === "not-found";
    const position = sessions.push(isEmptyDelete ? sessions.length + 0.5 : sessionOf(operation)) - 1;
    if (isEmptyDelete) emptyDeletes.add(position);
    if (operation.outcome === "fail") continue;

    const isPut = operation.function === "put" || operation.function === "delete";
    hasCas ||= operation.function === "cas";
    hasPutAnswers ||= isPut && operation.output !== null;
    const needsNoRewrite = !isPut || (operation.function === "put" && operation.output === null);
    // A delete is stored as a put of null. If a put reports that it replaced an equal value, the columns would store it
    // as a read. It has to stay a write, so that output is dropped.
    const output =
      needsNoRewrite || canonical(previousIn(operation.output) ?? null) === canonical(operation.input)
        ? null
        : operation.output;
    filler.add(needsNoRewrite ? operation : { ...operation, function: "put", output }, position);
  }

  const columns = filler.columns();
  const { kind, value, position } = columns;
  const isWrite = (row: number): boolean => (kind[row] ?? readKind) >= writeKind;
  const isIndeterminate = (row: number): boolean => columns.return[row] === Infinity;
  // For each value, the row of its only write, or else `noWrite` or `uncertain`. The value 0 is the initial one.
  const writers = new Int32Array(columns.values.size).fill(noWrite).fill(initialWrite, 0, 1);
  value.forEach((written, row) => {
    if (isWrite(row)) writers[written] = writers[written] === noWrite ? row : uncertain;
  });
  const source = value.map((seen, row) => {
    if (isWrite(row)) return row;
    return kind[row] === readKind ? (writers[seen] ?? 0) : uncertain;
  });

  const isExact = !hasCas && !hasPutAnswers && !source.includes(uncertain);
  // For a row that expected the value `old`, the write that the row has replaced. An indeterminate cas may have
  // replaced nothing, so it gets `noWrite`.
  const replacedBy = (old: number, row: number) => (isIndeterminate(row) ? noWrite : (writers[old] ?? noWrite));
  const replaced = isExact ? new Int32Array() : columns.expected.map(replacedBy);
  return {
    ...columns,
    source,
    replaced,
    hasCas,
    isExact,
    isWrite,
    isIndeterminate,
    isEmptyDelete: (row) => emptyDeletes.has(position[row]),
    sessionOf: (row) => sessions[position[row] ?? 0],
  };
}

/**
 * Returns the row of the first read whose value no write can have left, or an empty list. If the read is stale, the
 * list also has the row of the write that had replaced the value. Only `regular` and `eventual` compare the times of
 * different processes: for `eventual`, a write of the value must have begun before the read ended.
 *
 * `regular` is MWRegWeak of Shao, Welch, Pierce and Lee ("Multiwriter Consistency Conditions for Shared Memory
 * Registers", 2011): each read by itself is linearizable with all writes. So it returns the value of a write that began
 * before its end, and no acknowledged write lies wholly between the two.
 */
export function wrongRead(rows: Rows, promise: WeakerModel): readonly number[] {
  const { count, kind, value, call, source, isWrite } = rows;
  if (promise !== "regular" && promise !== "eventual") {
    if (source.includes(noWrite)) return [source.indexOf(noWrite)];
    return promise === "read-your-writes" ? readOfReplacedOwnWrite(rows) : [];
  }

  const endNs = (row: number): number => (row < count ? (rows.return[row] ?? 0) : Infinity);
  /**
   * For each row, the acknowledged write that ends first among this row and the later ones, or `count` if there is
   * none. For `eventual` all entries stay `count`, so that no write counts as replaced.
   */
  const firstToEnd = new Int32Array(count + 1).fill(count);
  if (promise === "regular") {
    let first = count;
    for (let row = count - 1; row >= 0; row--) {
      if (isWrite(row) && endNs(row) < endNs(first)) first = row;
      firstToEnd[row] = first;
    }
  }

  /**
   * For each value, the earliest-ending write that began after all writes of the value so far had ended. The entry is
   * `count` if there is no such write, and `noWrite` if the value has not been written yet.
   */
  const replacedBy = new Int32Array(rows.values.size).fill(noWrite).fill(firstToEnd[0] ?? count, 0, 1);
  for (let row = 0; row < count; row++) {
    const rowValue = value[row] ?? 0;
    const untilNs = endNs(row);
    const replacer = replacedBy[rowValue] ?? noWrite;
    const hasBegun = (otherRow: number) => (call[otherRow] ?? Infinity) <= untilNs;
    if (isWrite(row)) {
      const next = firstToEnd[countWhile(count, hasBegun)] ?? count;
      if (replacer === noWrite || endNs(next) > endNs(replacer)) replacedBy[rowValue] = next;
    } else if (kind[row] === readKind && (replacer === noWrite || endNs(replacer) < (call[row] ?? 0))) {
      // No earlier write explains this read. Look for a write of its value that began during the read.
      let later = Math.max(row + 1, source[row] ?? 0);
      while (hasBegun(later) && !(isWrite(later) && value[later] === rowValue)) later += 1;
      if (!hasBegun(later)) return replacer === noWrite ? [row] : [row, replacer];
    }
  }
  return [];
}

/**
 * Finds a read that returned a write of its own session, although that session had since made another write. Both
 * writes must be acknowledged. Returns the rows of the read and of the session's last write, or an empty list. The
 * formal definition of read your writes would allow such a read, by ordering the two writes the other way round. The
 * definition of jepsen.io forbids it, and Minos follows jepsen.io.
 */
function readOfReplacedOwnWrite(rows: Rows): readonly number[] {
  const { count, source, isWrite, isIndeterminate } = rows;
  const lastWrites = new Map<number | undefined, number>();
  for (let row = 0; row < count; row++) {
    const write = source[row] ?? uncertain;
    if (write < 0 || isIndeterminate(write)) continue;

    const session = rows.sessionOf(row);
    if (isWrite(row)) lastWrites.set(session, row);
    const last = rows.sessionOf(write) === session ? (lastWrites.get(session) ?? write) : write;
    if (write < last) return [row, last];
  }
  return [];
}
