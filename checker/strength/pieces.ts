// Cuts a long register history into pieces that can be judged alone. Judging a damaged copy then
// costs the same in a run of any length, so a long run gets as large a sample as a short one.
import type { JsonValue, Operation } from "../../history/index.js";
import { isRefusedCas, valueWritten } from "../common/access.js";

export interface Piece {
  /** In order of call. */
  readonly operations: readonly Operation[];
  /** The register's value before the piece. */
  readonly initial: JsonValue;
  /** Operation.index. */
  readonly linearization: readonly number[];
}

/** A history up to this size stays whole. */
const wholeUpTo = 1_000;
const pieceSize = 500;
/** A piece keeps so many of the latest unknown writes that took no effect. They could explain a damage. */
const idleWrites = 50;

/** Cuts along the linearization, so each piece has one too. */
export function piecesOf(whole: Piece): readonly Piece[] {
  const { operations, linearization } = whole;
  if (operations.length <= wholeUpTo) return [whole];
  const byIndex = new Map(operations.map((operation) => [operation.index, operation]));
  const placed = new Set(linearization);
  const idle = operations.filter((one) => one.outcome === "info" && one.function !== "get" && !placed.has(one.index));
  const pieces: Piece[] = [];
  let [{ initial }, idleSoFar] = [whole, 0];
  for (let from = 0; from < linearization.length; from += pieceSize) {
    const order = linearization.slice(from, from + pieceSize);
    const own = order.flatMap((index) => byIndex.get(index) ?? []);
    const endNs = Math.max(...own.map(({ callNs, returnNs }) => returnNs ?? callNs));
    while ((idle[idleSoFar]?.callNs ?? Infinity) <= endNs) idleSoFar += 1;
    const all = [...idle.slice(Math.max(0, idleSoFar - idleWrites), idleSoFar), ...own];
    all.sort((left, right) => left.callNs - right.callNs || left.index - right.index);
    pieces.push({ operations: all, initial, linearization: order });
    const last = own.findLast((one) => one.function !== "get" && !(one.outcome === "ok" && isRefusedCas(one)));
    if (last !== undefined) initial = valueWritten(last) ?? null;
  }
  return pieces;
}
