// Judges each read of one key by itself. The key is in columns, so a million operations need no objects.
import { countWhile } from "../../common/index.js";
import { type JsonValue, type Operation, type Sequence } from "../../history/index.js";
import type { WeakerModel } from "../common/consistency.js";
import type { Scratch } from "../common/scratch.js";
import { canonical } from "../common/values.js";
import { ColumnFiller, readKind, writeKind } from "../engines/register/columns.js";
import { previousIn, statusIn } from "../engines/register/fields.js";
import { initialWrite } from "./sessions.js";
import { uncertain } from "./write-order.js";

/** Stands for the write of a value that has none. */
const none = -3;

export type Rows = ReturnType<typeof rowsOf>;

/** Takes validated operations in order of call. `isExact`: the rows hold every answer, and each read has one source. */
export function rowsOf(operations: Sequence<Operation>, initial: JsonValue, scratch: Scratch) {
  const filler = new ColumnFiller(operations.length, initial, scratch);
  const processes = [] as number[];
  let hasCas = false;
  let hasAnswers = false;
  for (const one of operations) {
    // A delete that found nothing may have written nothing, so its process does not order it.
    const isVoid = one.function === "delete" && statusIn(one.output) === "not-found";
    const position = processes.push(isVoid ? processes.length + 0.5 : one.process) - 1;
    if (one.outcome === "fail") continue;
    const isPut = one.function === "put" || one.function === "delete";
    hasCas ||= one.function === "cas";
    hasAnswers ||= isPut && one.output !== null;
    const isPlain = !isPut || (one.function === "put" && one.output === null);
    // The columns would take a put that replaces an equal value for a read.
    const output = isPlain || canonical(previousIn(one.output) ?? null) === canonical(one.input) ? null : one.output;
    filler.add(isPlain ? one : { ...one, function: "put", output }, position);
  }
  const columns = filler.columns();
  const { kind, value, position } = columns;
  const isWrite = (row: number): boolean => (kind[row] ?? readKind) >= writeKind;
  const writers = new Int32Array(columns.values.size).fill(none).fill(initialWrite, 0, 1);
  value.forEach((one, row) => isWrite(row) && (writers[one] = writers[one] === none ? row : uncertain));
  const source = value.map((one, at) => (isWrite(at) ? at : kind[at] === readKind ? (writers[one] ?? 0) : uncertain));
  const isExact = !hasCas && !hasAnswers && !source.includes(uncertain);
  const replacedBy = (old: number, row: number) => (columns.return[row] === Infinity ? none : (writers[old] ?? none));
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
    if (source.includes(none)) return [source.indexOf(none)];
    return promise === "read-your-writes" ? readOfReplacedOwnWrite(rows) : [];
  }
  const endNs = (row: number): number => (row < count ? (rows.return[row] ?? 0) : Infinity);
  /** By row: the acknowledged write from there on that ends first, or `count`. */
  const firstToEnd = new Int32Array(count + 1).fill(count);
  for (let row = promise === "regular" ? count - 1 : -1, first = count; row >= 0; row--)
    firstToEnd[row] = first = isWrite(row) && endNs(row) < endNs(first) ? row : first;
  /** By value: the first write that has certainly replaced all of its writes so far, or `count`. */
  const replacedBy = new Int32Array(rows.values.size).fill(none).fill(firstToEnd[0] ?? count, 0, 1);
  for (let row = 0; row < count; row++) {
    const own = value[row] ?? 0;
    const untilNs = endNs(row);
    const known = replacedBy[own] ?? none;
    const hasBegun = (other: number) => (call[other] ?? Infinity) <= untilNs;
    if (isWrite(row)) {
      const next = firstToEnd[countWhile(count, hasBegun)] ?? count;
      if (known === none || endNs(next) > endNs(known)) replacedBy[own] = next;
    } else if (kind[row] === readKind && (known === none || endNs(known) < (call[row] ?? 0))) {
      let later = Math.max(row + 1, source[row] ?? 0);
      while (hasBegun(later) && !(isWrite(later) && value[later] === own)) later += 1;
      if (!hasBegun(later)) return known === none ? [row] : [row, known];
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
