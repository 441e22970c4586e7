// Puts the answers of a violation side by side.
import { canonical, nodeOf, show, type Cell, type SideBySide } from "../../checker/index.js";
import type { LogBatch, Operation } from "../../history/index.js";
import type { Log } from "./log.js";
import { batchesOf, sendsOf, type Pair } from "./operations.js";

/** A picture shows so many records on each side of a marked one. */
const context = 2;

/** What an operation polled from a log. */
export function batchIn({ key }: Log, operation: Operation): LogBatch {
  const own = batchesOf(operation).filter((one) => canonical(one.key) === canonical(key));
  return { key, from: own[0]?.from ?? null, pairs: own.flatMap(({ pairs }) => pairs) };
}

const sentTo = (log: Log, operation: Operation): readonly Pair[] =>
  sendsOf(operation).flatMap(({ key, value, offset }) =>
    offset !== null && canonical(key) === canonical(log.key) ? [[offset, value] as const] : [],
  );

const labelOf = (one: Operation): string => `${one.function}, ${nodeOf(one)}`;

const cellOf = ([offset, value]: Pair, isWrong: boolean): Cell => ({
  title: `offset ${offset}`,
  text: show(value),
  ...(isWrong ? { mark: "wrong" } : {}),
});

/** A row for each answer, and a column for each offset near the marked ones. */
export function byOffset(log: Log, operations: readonly Operation[], marked: readonly number[]): SideBySide {
  const answers = operations.map((operation) => {
    const { from, pairs } = batchIn(log, operation);
    const sent = sentTo(log, operation);
    const span = pairs.length > 0 ? pairs : sent;
    const [first, last] = [from ?? span[0]?.[0] ?? Infinity, span.at(-1)?.[0] ?? Infinity];
    return { operation, first, last, pairs: [...sent, ...pairs] };
  });
  const shown = answers.flatMap(({ pairs }) => pairs.map(([offset]) => offset));
  const all = [...new Set([...marked, ...shown])].toSorted((one, other) => one - other);
  const places = marked.map((offset) => all.indexOf(offset));
  const columns = all.filter((_, at) => places.some((place) => Math.abs(place - at) <= context));
  const rows = answers.map(({ operation, first, last, pairs }) => {
    const isLast = operation === operations.at(-1);
    const cells = columns.map((offset): Cell | null => {
      const isMarked = isLast && marked.includes(offset);
      const pair = pairs.findLast(([own]) => own === offset);
      if (pair !== undefined) return cellOf(pair, isMarked);
      return isMarked && first <= offset && offset <= last
        ? { title: `offset ${offset}`, text: "missing", mark: "missing" }
        : null;
    });
    return { label: labelOf(operation), cells };
  });
  return { caption: "The answers, by offset", rows: rows.filter(({ cells }) => cells.some((cell) => cell !== null)) };
}

/** One poll around the pair with this place. */
export function asReceived(log: Log, poll: Operation, place: number): SideBySide {
  const cells = batchIn(log, poll).pairs.flatMap((pair, at) =>
    Math.abs(place - at) <= context ? cellOf(pair, at === place) : [],
  );
  return { caption: "The answer, in the order received", rows: [{ label: labelOf(poll), cells }] };
}
