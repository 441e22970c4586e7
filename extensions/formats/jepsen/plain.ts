// The fast path of the reader. An operation is plain if it writes or reads a small integer, succeeds, and has no
// further fields. Most operations of a long history are plain. No rule of the `Interpreter` applies to them, so the
// reader takes them straight from the integers into which they were parsed (their cells; see edn/cells.ts), and makes
// no `Entry` objects.
import { nilCell, pairCell, type Reading } from "../../../history/index.js";
import type { Entries } from "./entries.js";
import type { Shape } from "./entry.js";

/** Where the events of a file have their key and their value, as offsets from an event's first cell. */
export interface PlainLayout {
  /** Null if the history has no keys. */
  readonly key: number | null;
  readonly value: number;
  /** Whether the call and the completion with these indices are a plain operation. */
  isPlain(call: number, end: number): boolean;
}

export function plainLayoutOf(entries: Entries, keyed: Reading["keyed"]): PlainLayout {
  const hasKey = entries.hasShape((shape) => shape.hasKey);
  const inPairs = keyed === "yes" && !hasKey;
  // `[key value]` takes three cells: the vector, the key and the value. With a separate `:key`, the value comes first.
  const key = keyed === "yes" ? 1 : null;
  const value = inPairs ? 2 : 0;

  /** Whether an entry has no further fields, and has its key and value where the layout expects them. */
  const fits = (shape: Shape, index: number): boolean =>
    shape.names.length === 0 &&
    shape.hasValue &&
    shape.hasKey === hasKey &&
    (!inPairs || entries.cell(index, 0) === pairCell);

  const isPlain = (call: number, end: number): boolean => {
    const called = entries.shape(call);
    const ended = entries.shape(end);
    if (ended.type !== "ok" || called.function !== ended.function || !fits(called, call) || !fits(ended, end))
      return false;

    // A write repeats its value in the completion, and a read is called with nil. A negative cell is no small integer.
    // `input` is the cell that the call must have as its value.
    const answer = entries.cell(end, value);
    const input = called.function === "put" ? answer : nilCell;
    if (answer < 0 || entries.cell(call, value) !== input || (input < 0 && called.function !== "get")) return false;
    return (
      key === null || (entries.cell(call, key) === entries.cell(end, key) && entries.isAtom(entries.cell(end, key)))
    );
  };

  // In a history of Kafka-style logs (see log.ts), `Entry.steps` replace the values. The cells then do not tell what an
  // operation does, so none is plain.
  const hasPlainOperations = keyed !== "unclear" && (keyed === "yes" || !hasKey) && entries.columns.steps.length === 0;
  return { key, value, isPlain: hasPlainOperations ? isPlain : () => false };
}
