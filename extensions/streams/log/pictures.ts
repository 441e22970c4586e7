// Draws the pictures of the violations of logs. A picture is a small table that puts the answers involved side by side:
//
//               offset 4   offset 5   offset 6
//   send, n1               "m9"
//   poll, n2    "m7"       missing    "m12"
import { canonical, nodeOf, show, type Cell, type SideBySide } from "../../../checker/index.js";
import { transactInputOf, type JsonValue, type Operation, type LogBatch } from "../../../history/index.js";
import type { Log, Observation } from "./log.js";
import { batchesOf, sendsOf, type Pair } from "./operations.js";

/** A picture shows this many records on each side of a marked one. */
const recordsAround = 2;

/** All that an operation polled from one log, as one "batch": the offset asked for, and the [offset, value] pairs. */
export function batchIn({ key }: Log, operation: Operation): LogBatch {
  const batches = batchesOf(operation).filter((batch) => canonical(batch.key) === canonical(key));
  return { key, from: batches[0]?.from ?? null, pairs: batches.flatMap(({ pairs }) => pairs) };
}

/** The messages that an operation sent to one log, as far as it learnt their offsets. */
function sentTo(log: Log, operation: Operation): readonly Pair[] {
  const pairs: Pair[] = [];
  for (const { key, value, offset } of sendsOf(operation)) {
    if (offset !== null && canonical(key) === canonical(log.key)) pairs.push([offset, value]);
  }
  return pairs;
}

function labelOf(operation: Operation): string {
  const id = transactInputOf(operation)?.id;
  return `${id === undefined ? operation.function : `transaction ${id}`}, ${nodeOf(operation)}`;
}

const cellOf = ([offset, value]: Pair, isWrong: boolean): Cell => ({
  title: `offset ${offset}`,
  text: show(value),
  ...(isWrong ? { mark: "wrong" } : {}),
});

/** Draws a row for each operation, and a column for each offset near the marked ones. Only the last row gets marks. */
export function drawByOffset(log: Log, operations: readonly Operation[], marked: readonly number[]): SideBySide {
  const answers = operations.map((operation) => {
    const { from, pairs } = batchIn(log, operation);
    const sent = sentTo(log, operation);
    // The answer spans the offsets from `firstOffset` to `lastOffset`. Only within them can a message be "missing".
    const covered = pairs.length > 0 ? pairs : sent;
    const firstOffset = from ?? covered[0]?.[0] ?? Infinity;
    const lastOffset = covered.at(-1)?.[0] ?? Infinity;
    return { operation, firstOffset, lastOffset, pairs: [...sent, ...pairs] };
  });

  const answeredOffsets = answers.flatMap(({ pairs }) => pairs.map(([offset]) => offset));
  const offsets = [...new Set([...marked, ...answeredOffsets])].toSorted((one, other) => one - other);
  const markedIndices = marked.map((offset) => offsets.indexOf(offset));
  const columns = offsets.filter((_, index) =>
    markedIndices.some((markedIndex) => Math.abs(markedIndex - index) <= recordsAround),
  );

  const rows = answers.map(({ operation, firstOffset, lastOffset, pairs }) => {
    const isLast = operation === operations.at(-1);
    const cells = columns.map((column): Cell | null => {
      const isMarked = isLast && marked.includes(column);
      const pair = pairs.findLast(([offset]) => offset === column);
      if (pair !== undefined) return cellOf(pair, isMarked);

      const isMissing = isMarked && firstOffset <= column && column <= lastOffset;
      return isMissing ? { title: `offset ${column}`, text: "missing", mark: "missing" } : null;
    });
    return { label: labelOf(operation), cells };
  });
  return { caption: "The answers, by offset", rows: rows.filter(({ cells }) => cells.some((cell) => cell !== null)) };
}

/** Draws the answer to one poll in its own order, around the wrong pair with the index `wrongIndex`. */
export function drawAsReceived(log: Log, poll: Operation, wrongIndex: number): SideBySide {
  const start = Math.max(0, wrongIndex - recordsAround);
  const pairs = batchIn(log, poll).pairs.slice(start, wrongIndex + recordsAround + 1);
  const cells = pairs.map((pair, index) => cellOf(pair, start + index === wrongIndex));
  return { caption: "The answer, in the order received", rows: [{ label: labelOf(poll), cells }] };
}

/** Draws two messages of a torn transaction: one that polls show, and one that they lack. */
export function drawTransaction(
  sender: string,
  shown: { readonly log: Log; readonly record: Observation },
  lost: { readonly log: Log; readonly value: JsonValue },
): SideBySide {
  const shownCell = { title: `key ${show(shown.log.key)}`, text: show(shown.record.value) };
  const lostCell = { title: `key ${show(lost.log.key)}`, text: show(lost.value) };
  const rows = [
    { label: sender, cells: [shownCell, lostCell] },
    { label: "polls", cells: [shownCell, { ...lostCell, text: "missing", mark: "missing" } as const] },
  ];
  return { caption: "Two messages of one transaction", rows };
}
