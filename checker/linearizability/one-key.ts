// A fast path for long register histories, which nearly always have one key and are sorted. It
// validates them and builds columns in one pass, because reading an operation from memory costs
// more than processing it.
import type { JsonValue, Operation, Sequence } from "../../history/index.js";
import { Clients, type KeySequence } from "../common/keys.js";
import type { AnyModel, Model } from "../common/model.js";
import type { Prepared } from "../engines/engine.js";
import { bytesPerOperation, ColumnFiller } from "../engines/register/columns.js";
import { withScratch, type Scratch } from "../common/scratch.js";

export interface OneKey extends Prepared {
  /**
   * Operation.index by position; null where it is the position itself, as in recorded histories.
   */
  readonly indices: Float64Array | null;
}

/**
 * Judges a one-key history with its columns and indices, which `judge` must not keep.
 * Returns null for any other or malformed history, which `refusedOperation` then checks.
 */
export function withOneKey<Result>(
  operations: Sequence<Operation>,
  model: AnyModel,
  initial: JsonValue,
  judge: (key: KeySequence, prepared: OneKey) => Result,
): Result | null {
  const key = operations.at(0)?.key;
  if (key === undefined || !model.register || model.partition !== undefined) return null;
  // Several keys nearly always show at once, before memory is set aside for one.
  if (key !== operations.at(operations.length - 1)?.key || key !== operations.at(operations.length >> 1)?.key)
    return null;
  return withScratch(bytesPerOperation * operations.length, (scratch) => {
    const prepared = model.open((opened) => read(operations, key, opened, initial, scratch));
    return prepared === null ? null : judge({ key, operations }, prepared);
  });
}

function read<State>(
  operations: Sequence<Operation>,
  key: JsonValue,
  model: Model<State>,
  initial: JsonValue,
  scratch: Scratch,
): OneKey | null {
  const clients = new Clients();
  const filler = new ColumnFiller(operations.length, initial, scratch);
  let indices: Float64Array | null = null;
  let contradiction = -1;
  let latestCall = -Infinity;
  let greatestIndex = -Infinity;
  for (let position = 0; position < operations.length; position++) {
    const operation = operations.at(position);
    if (operation === undefined || operation.key !== key) return null;
    const { index, callNs, outcome } = operation;
    if (!(callNs >= latestCall) || !(index > greatestIndex)) return null;
    latestCall = callNs;
    greatestIndex = index;
    if (clients.take(operation) !== null) return null;
    if (indices === null && index !== position) {
      indices = scratch.float64(operations.length);
      for (let earlier = 0; earlier < position; earlier++) indices[earlier] = earlier;
    }
    if (indices !== null) indices[position] = index;
    if (outcome === "fail") continue;
    if (model.validate(operation) !== null) return null;
    if (contradiction === -1 && !filler.add(operation, position)) contradiction = position;
  }
  return { scratch, indices, columns: contradiction === -1 ? filler.columns() : { operations: [contradiction] } };
}
