// Most operations of a long history write or read an integer, succeed, and state nothing else. No rule of the
// `Interpreter` applies to them, so the reader takes them from their cells, and makes no entries.
import type { Reading } from "../document.js";
import { nilCell, pairCell } from "../edn/cells.js";
import type { Entries } from "./entries.js";
import type { Shape } from "./entry.js";

/** Where the events of a file have their key and their value, as offsets in their cells. */
export interface PlainLayout {
  readonly key: number | null;
  readonly value: number;
  /** Whether the call and the completion at these places are a plain operation. */
  isPlain(call: number, end: number): boolean;
}

export function plainLayoutOf(entries: Entries, keyed: Reading["keyed"]): PlainLayout {
  const hasKey = entries.hasShape((shape) => shape.hasKey);
  const inPairs = keyed === "yes" && !hasKey;
  const key = keyed === "yes" ? 1 : null;
  const value = inPairs ? 2 : 0;
  const fits = (shape: Shape, at: number): boolean =>
    shape.names.length === 0 &&
    shape.hasValue &&
    shape.hasKey === hasKey &&
    (!inPairs || entries.cell(at, 0) === pairCell);
  const isPlain = (call: number, end: number): boolean => {
    const called = entries.shape(call);
    const ended = entries.shape(end);
    if (ended.type !== "ok" || called.function !== ended.function || !fits(called, call) || !fits(ended, end))
      return false;
    const answer = entries.cell(end, value);
    const input = called.function === "put" ? answer : nilCell;
    if (answer < 0 || entries.cell(call, value) !== input || (input < 0 && called.function !== "get")) return false;
    return (
      key === null || (entries.cell(call, key) === entries.cell(end, key) && entries.isAtom(entries.cell(end, key)))
    );
  };
  // Steps replace the values of a log.
  const isClear = keyed !== "unclear" && (keyed === "yes" || !hasKey) && entries.columns.steps.length === 0;
  return { key, value, isPlain: isClear ? isPlain : () => false };
}
