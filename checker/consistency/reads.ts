// Turns one key into a table with a row for each operation, and judges each read by itself. The table is stored in
// columns of numbers (see engines/register/columns.ts), so a million operations need no objects.
import { countWhile } from "../../common/index.js";
import { type JsonValue, type Operation, type Sequence } from "../../history/index.js";
import type { WeakerModel } from "../common/consistency.js";
import type { Scratch } from "../common/scratch.js";
import { canonical } from "../common/values.js";
import { ColumnFiller, readKind, writeKind, type RegisterColumns } from "../engines/register/columns.js";
import { previousIn, statusIn } from "../engines/register/fields.js";
import { initialWrite } from "./sessions.js";
import { uncertain, type Accesses } from "./write-order.js";

/** The source of a read whose value was never written. */
const noWrite = -3;

export interface Rows extends RegisterColumns, Required<Accesses> {
  readonly hasCas: boolean;
  /** Whether the rows hold every answer, and only one write fits each read. If so, no search is needed. */
  readonly isExact: boolean;
}

/** Builds the table from validated operations in order of call. */
export function rowsOf(operations: Sequence<Operation>, initial: JsonValue, scratch: Scratch): Rows {
  const filler = new ColumnFiller(operations.length, initial, scratch);
  const processes = [] as number[];
  let hasCas = false;
  let hasAnswers = false;

  for (const operation of operations) {
    // A delete that found nothing may have written nothing. A fractional process number puts it in a session of its
    // own.
    const isVoid = operation.function === "delete" && statusIn(operation.output) === "not-found";
    const position = processes.push(isVoid ? processes.length + 0.5 : operation.process) - 1;
    if (operation.outcome === "fail") continue;

    const isPut = operation.function === "put" || operation.function === "delete";
    hasCas ||= operation.function === "cas";
    hasAnswers ||= isPut && operation.output !== null;
    const isPlain = !isPut || (operation.function === "put" && operation.output === null);
    // The columns would take a put that replaces an equal value for a read.
    const output =
      isPlain || canonical(previousIn(operation.output) ?? null) === canonical(operation.input)
        ? null
        : operation.output;
    filler.add(isPlain ? operation : { ...operation, function: "put", output }, position);
  }

  const columns = filler.columns();
  const { kind, value, position } = columns;
  const isWrite = (row: number): boolean => (kind[row] ?? readKind) >= writeKind;
  // For each value, the row of its only write, or else `noWrite` or `uncertain`. The value 0 is the initial one.
  const writers = new Int32Array(columns.values.size).fill(noWrite).fill(initialWrite, 0, 1);
  value.forEach((written, row) => {
    if (isWrite(row)) writers[written] = writers[written] === noWrite ? row : uncertain;
  });
  const source = value.map((seen, row) => {
    if (isWrite(row)) return row;
    return kind[row] === readKind ? (writers[seen] ?? 0) : uncertain;
  });

  const isExact = !hasCas && !hasAnswers && !source.includes(uncertain);
  const replacedBy = (old: number, row: number) =>
    columns.return[row] === Infinity ? noWrite : (writers[old] ?? noWrite);
  const replaced = isExact ? new Int32Array() : columns.expected.map(replacedBy);
  const processOf = (row: number) => processes[position[row] ?? 0];
  return { ...columns, source, replaced, isWrite, hasCas, isExact, processOf };
}

/**
 * The row of the first read whose value no write can have left. If it is stale, the row of the write that had replaced
 * the value follows. Only `regular` and `eventual` compare the times of different processes.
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
  /** For each row, the acknowledged write from there on that ends first, or `count`. */
  const firstToEnd = new Int32Array(count + 1).fill(count);
  if (promise === "regular") {
    let first = count;
    for (let row = count - 1; row >= 0; row--) {
      if (isWrite(row) && endNs(row) < endNs(first)) first = row;
      firstToEnd[row] = first;
    }
  }

  /** For each value, the first write that has certainly replaced all of its writes so far, or `count`. */
  const replacedBy = new Int32Array(rows.values.size).fill(noWrite).fill(firstToEnd[0] ?? count, 0, 1);
  for (let row = 0; row < count; row++) {
    const rowValue = value[row] ?? 0;
    const untilNs = endNs(row);
    const known = replacedBy[rowValue] ?? noWrite;
    const hasBegun = (otherRow: number) => (call[otherRow] ?? Infinity) <= untilNs;
    if (isWrite(row)) {
      const next = firstToEnd[countWhile(count, hasBegun)] ?? count;
      if (known === noWrite || endNs(next) > endNs(known)) replacedBy[rowValue] = next;
    } else if (kind[row] === readKind && (known === noWrite || endNs(known) < (call[row] ?? 0))) {
      // No earlier write explains this read. Look for a write of its value that began during the read.
      let later = Math.max(row + 1, source[row] ?? 0);
      while (hasBegun(later) && !(isWrite(later) && value[later] === rowValue)) later += 1;
      if (!hasBegun(later)) return known === noWrite ? [row] : [row, known];
    }
  }
  return [];
}

/**
 * By jepsen.io, a read observes the effects of its process's writes. So it must not return an older one of them than
 * the last, although the formal definition could order the two the other way round.
 */
function readOfReplacedOwnWrite({ count, source, isWrite, processOf }: Rows): readonly number[] {
  const lastWrites = new Map<number | undefined, number>();
  for (let row = 0; row < count; row++) {
    const write = source[row] ?? uncertain;
    const process = processOf(row);
    if (isWrite(row)) lastWrites.set(process, row);
    const last = write >= 0 && processOf(write) === process ? (lastWrites.get(process) ?? write) : write;
    if (write < last) return [row, last];
  }
  return [];
}
